/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/event_order.h"

#include <stdlib.h>

#include "ports/cli/event_show.h"

struct sl_held_event {
    uint64_t due_ns;
    uint64_t lamport_time, sender_id;
    json_t *event;
};

/* The senders' ids order events with equal Lamport times. */
static bool is_before(const struct sl_held_event *a, const struct sl_held_event *b)
{
    return a->lamport_time != b->lamport_time ? a->lamport_time < b->lamport_time
                                              : a->sender_id < b->sender_id;
}

static bool reserve(struct sl_event_order *o)
{
    if (o->count < o->room)
        return true;
    size_t room = o->room != 0 ? 2 * o->room : 64;
    struct sl_held_event **grown = realloc(o->held, room * sizeof(struct sl_held_event *));
    if (grown == NULL)
        return false;
    o->held = grown;
    o->room = room;
    return true;
}

bool sl_event_order_add(struct sl_event_order *o, json_t *event, uint64_t due_ns)
{
    struct sl_held_event *held = reserve(o) ? malloc(sizeof(*held)) : NULL;
    if (held == NULL)
        return false;
    *held = (struct sl_held_event){due_ns, sl_json_number(event, "lamport_time"),
                                   sl_json_id(event, "id"), json_incref(event)};
    size_t at = o->count++;
    for (; at > 0 && is_before(held, o->held[at - 1]); at--)
        o->held[at] = o->held[at - 1];
    o->held[at] = held;
    if (o->count == 1 || due_ns < o->due_ns)
        o->due_ns = due_ns;
    return true;
}

/* Closes the gap that the first `gone` events left, and updates the deadline. */
static void note_rest(struct sl_event_order *o, size_t gone)
{
    o->due_ns = UINT64_MAX;
    for (size_t i = 0; i < o->count; i++) {
        o->held[i] = o->held[gone + i];
        if (o->held[i]->due_ns < o->due_ns)
            o->due_ns = o->held[i]->due_ns;
    }
}

int sl_event_order_show(struct sl_event_order *o, const struct sl_cli *cli, uint64_t now_ns)
{
    int code = SL_CLI_OK;
    size_t due = sl_event_order_due_ns(o) <= now_ns ? o->count : 0;
    while (due > 0 && o->held[due - 1]->due_ns > now_ns)
        due--;
    for (size_t i = 0; i < due; i++) {
        if (code == SL_CLI_OK)
            code = sl_event_show(cli, o->held[i]->event);
        json_decref(o->held[i]->event);
        free(o->held[i]);
    }
    o->count -= due;
    if (due > 0)
        note_rest(o, due);
    return code;
}

uint64_t sl_event_order_due_ns(const struct sl_event_order *o)
{
    return o->count > 0 ? o->due_ns : UINT64_MAX;
}

void sl_event_order_free(struct sl_event_order *o)
{
    for (size_t i = 0; i < o->count; i++) {
        json_decref(o->held[i]->event);
        free(o->held[i]);
    }
    free(o->held);
}
