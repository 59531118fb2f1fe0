/* SPDX-License-Identifier: BSD-3-Clause */
/* New facts of an etcd, as they are written. */
#include <stdio.h>
#include <string.h>

#include "ports/modules/authority/etcd_private.h"

#define SILENCE_NS 5000000000ull /* a progress report is requested each second */

static void take_events(struct sl_etcd *e, const json_t *events)
{
    const json_t *event;
    bool has_gap = false, has_deleted = false;
    struct sl_etcd_counter last = e->taken;
    size_t i;
    json_array_foreach(events, i, event)
    {
        const json_t *pair = json_object_get(event, "kv");
        const char *type = json_string_value(json_object_get(event, "type"));
        struct sl_etcd_counter counter = last;
        uint64_t at = sl_etcd_number(pair, "mod_revision");
        if (at >= e->watch_next)
            e->watch_next = at + 1;
        /* A fact that is deleted in the store stays in force. */
        if (type != NULL && strcmp(type, "DELETE") == 0)
            has_deleted = true;
        else
            sl_etcd_take(e, pair, &counter);
        has_gap |= counter.writes > last.writes + 1; /* an event was lost */
        if (counter.writes > last.writes)
            last = counter;
    }
    /* Only a list shows that a bad fact has gone. */
    if (has_gap || has_deleted || e->in->list_has_bad)
        sl_etcd_list_soon(e);
    else
        e->taken = last;
}

/* When etcd cancels a watch, for example because its revision was compacted, it sends "canceled"
 * and leaves the stream open. Revisions of answers without events are ignored, because they may be
 * older than those of earlier events. */
static bool take_answer(void *context, const json_t *answer)
{
    struct sl_etcd *e = context;
    if (!sl_etcd_is_same(e, answer))
        return false;
    e->watch_heard_ns = sl_loop_now_ns();
    if (json_is_true(json_object_get(answer, "canceled"))) {
        e->reason = sl_etcd_number(answer, "compact_revision") != 0
                        ? "the revisions after the last one seen were compacted away"
                        : "the server has cancelled the watch";
        return false;
    }
    take_events(e, json_object_get(answer, "events"));
    return true;
}

static void end_watch(void *context, const char *why)
{
    sl_etcd_fail(context, why != NULL ? why : "the server has ended the watch");
}

void sl_etcd_watch(struct sl_etcd *e)
{
    json_t *range = sl_etcd_range(e, NULL);
    sl_etcd_call_cancel(&e->watch);
    e->watch.context = e;
    e->watch.answer = take_answer;
    e->watch.end = end_watch;
    e->watch_heard_ns = sl_loop_now_ns();
    json_object_set_new(range, "start_revision", sl_etcd_from_number(e->watch_next));
    /* Without a watch, the next beat begins another session. */
    sl_etcd_stream_begin(&e->watch, e->http, sl_etcd_server(e), "/v3/watch", e->token,
                         json_pack("{s:o}", "create_request", range));
}

void sl_etcd_watch_check(struct sl_etcd *e)
{
    if (!sl_etcd_call_is_busy(&e->watch))
        sl_etcd_fail(e, "no memory for a watch");
    else if (sl_loop_now_ns() - e->watch_heard_ns > SILENCE_NS)
        sl_etcd_watch(e);
    else
        sl_etcd_call_send(&e->watch, "{\"progress_request\":{}}\n");
}
