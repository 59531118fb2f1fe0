/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists all facts in etcd, in pages of one snapshot. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/modules/authority/etcd_private.h"

#define PAGE_PAIRS 128
#define EVERY_NS   30000000000ull

json_t *sl_etcd_range(const struct sl_etcd *e, const char *from)
{
    char first[SL_ETCD_KEY_BYTES], last[SL_ETCD_KEY_BYTES];
    sl_store_key(e->in->store, "", first);
    memcpy(last, first, sizeof(last));
    last[strlen(last) - 1]++; /* the character behind '/': no key of the store is greater */
    if (from == NULL)
        from = first;
    return json_pack("{s:o, s:o}", "key", sl_etcd_bytes(from, strlen(from)), "range_end",
                     sl_etcd_bytes(last, strlen(last)));
}

/* The first page is a linearizable read, which proves that the store is up to date. */
static void ask_page(struct sl_etcd *e)
{
    json_t *body = sl_etcd_range(e, e->list_from[0] != '\0' ? e->list_from : NULL);
    json_object_set_new(body, "limit", sl_etcd_from_number(PAGE_PAIRS));
    if (e->list_at != 0)
        json_object_set_new(body, "revision", sl_etcd_from_number(e->list_at));
    if (sl_etcd_call_begin(&e->list, e->http, sl_etcd_server(e), "/v3/kv/range", e->token, body) !=
        0)
        sl_etcd_plan(e, &e->list_ns, sl_loop_now_ns() + EVERY_NS);
}

/* The next page begins at the next greater key: the last key plus one character. A key too long for
 * the buffer cannot be a fact's, so the page skips all keys with that prefix. Returns false if the
 * list makes no progress. */
static bool note_last(struct sl_etcd *e, const json_t *pair)
{
    char next[SL_ETCD_KEY_BYTES];
    size_t bytes = 0;
    char *key = sl_etcd_text(json_object_get(pair, "key"), &bytes);
    if (key == NULL)
        return false;
    snprintf(next, sizeof(next), "%s\x01", key);
    free(key);
    if (bytes >= sizeof(next) - 1) {
        size_t last = strlen(next) - 1;
        while (last > 0 && (uint8_t)next[last] == UINT8_MAX)
            last--;
        next[last]++;
        next[last + 1] = '\0';
    }
    if (strcmp(next, e->list_from) <= 0)
        e->reason = "the server repeats a part of its list";
    strcpy(e->list_from, next);
    return e->reason == NULL;
}

static bool take_page(void *context, const json_t *answer)
{
    struct sl_etcd *e = context;
    const json_t *pairs = json_object_get(answer, "kvs"), *pair;
    size_t i, count = json_array_size(pairs);
    if (e->list_at == 0 && !sl_etcd_is_newer(e, answer, e->list_since))
        return false;
    if (e->list_at == 0)
        e->list_at = sl_etcd_number(json_object_get(answer, "header"), "revision");
    json_array_foreach(pairs, i, pair)
    {
        uint64_t revision = sl_etcd_take(e, pair, &e->list_counter);
        if (revision > e->list_greatest)
            e->list_greatest = revision;
        e->list_count += revision != 0;
    }
    if (json_is_true(json_object_get(answer, "more")))
        return note_last(e, json_array_get(pairs, count - 1));
    e->list_from[0] = '\0';
    return true;
}

/* The watch may be ahead of the list, which took a while. */
static void end_list(struct sl_etcd *e)
{
    uint64_t now_ns = sl_loop_now_ns();
    bool is_watched = sl_etcd_call_is_busy(&e->watch);
    if (e->good_ns == 0)
        e->good_ns = now_ns;
    if (!is_watched || e->list_at + 1 >= e->watch_next)
        e->taken = e->list_counter;
    sl_etcd_compare(e);
    uint64_t revision = e->taken.revision;
    sl_intake_end_list(e->in, e->list_greatest > revision ? e->list_greatest : revision,
                       e->list_count);
    sl_intake_prove(e->in, revision, true);
    sl_etcd_plan(e, &e->list_ns, e->list_again ? now_ns : now_ns + sl_etcd_about(e, EVERY_NS));
    if (is_watched)
        return;
    e->watch_next = e->list_at + 1;
    sl_etcd_watch(e);
    sl_etcd_plan(e, &e->beat_ns, now_ns);
}

static void end_page(void *context, const char *why)
{
    struct sl_etcd *e = context;
    if (why != NULL)
        sl_etcd_fail(e, why);
    else if (e->list_from[0] != '\0')
        ask_page(e);
    else
        end_list(e);
}

void sl_etcd_list(struct sl_etcd *e)
{
    if (sl_etcd_call_is_busy(&e->list))
        return;
    e->list.context = e;
    e->list.answer = take_page;
    e->list.end = end_page;
    e->list_ns = SL_ETCD_NEVER;
    e->list_again = false;
    e->list_since = e->read_revision;
    e->list_at = e->list_greatest = 0;
    e->list_counter = (struct sl_etcd_counter){0};
    e->list_count = 0;
    e->list_from[0] = '\0';
    sl_intake_begin_list(e->in);
    ask_page(e);
}

void sl_etcd_list_soon(struct sl_etcd *e)
{
    if (sl_etcd_call_is_busy(&e->list))
        e->list_again = true;
    else
        sl_etcd_plan(e, &e->list_ns, 0);
}
