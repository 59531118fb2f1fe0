/* SPDX-License-Identifier: BSD-3-Clause */
/* Actions of a node's users: leave, claim the identity anew, remove a member, write soft state, and
 * send events. */
#include <stdio.h>
#include <string.h>

#include "bench/sim/world.h"
#include "lib/api/soft_state.h"
#include "lib/api/user_event.h"
#include "lib/modules/aggregate/aggregate.h"

/* Keys that take turns are counted from the action's first time on. */
static void write_key(const struct sim_world *w, const struct sim_action *a, uint32_t time,
                      struct sl_soft_write *write)
{
    uint64_t turn = a->every_ns == 0 ? 0 : (sim_world_ns(w) - a->at_ns) / a->every_ns;
    int bytes = a->keys == 0 ? snprintf(write->bytes, sizeof(write->bytes), "%s", a->text)
                             : snprintf(write->bytes, sizeof(write->bytes), "%s%u", a->text,
                                        (uint32_t)((turn * a->times + time) % a->keys));
    write->key_bytes = (uint8_t)bytes;
}

/* The product of three shares: mostly small, seldom large, as load is. Its standard deviation is
 * 1.17 times its mean, which is an eighth of the greatest. */
static int64_t draw_skewed(struct sl_prng *prng, uint32_t greatest)
{
    uint64_t value = greatest;
    for (int i = 0; i < 3; i++)
        value = value * (sl_prng_next(prng) >> 32) >> 32;
    return (int64_t)value;
}

static void write_value(const struct sim_node *node, const struct sim_action *a,
                        struct sl_soft_write *write)
{
    struct sl_prng prng = {sl_mix(node->number, node->world->now_ns)};
    if (a->values != SIM_VALUES_BYTES) {
        write->type = SL_VALUE_NUMBER;
        write->number = a->values == SIM_VALUES_SKEWED ? draw_skewed(&prng, a->number)
                                                       : sl_prng_below(&prng, a->number + 1);
        return;
    }
    for (uint32_t i = 0; i < a->number; i++)
        write->bytes[write->key_bytes + i] = (char)sl_prng_next(&prng);
    write->value_bytes = (uint16_t)a->number;
}

void sim_node_write(struct sim_node *node, const struct sim_action *a)
{
    struct sl_soft_write write = {.type = SL_VALUE_BYTES, .ttl_ns = a->duration_ns};
    uint64_t own_ns = sim_node_now_ns(node);
    for (uint32_t i = 0; i < a->times; i++) {
        write_key(node->world, a, i, &write);
        if (a->verb == SIM_SET)
            write_value(node, a, &write);
        int error = a->verb == SIM_SET
                        ? sl_soft_set(node->engine, own_ns, &write, sizeof(write))
                        : sl_soft_delete(node->engine, own_ns, &write, sizeof(write));
        sim_world_count(node->world, SIM_METRIC_state_written, error == 0);
        sim_world_count(node->world, SIM_METRIC_state_refused, error != 0 && a->verb == SIM_SET);
    }
    sim_node_step(node, NULL);
}

void sim_node_send_event(struct sim_node *node, const char *name)
{
    struct sl_user_event event = {.name_bytes = (uint8_t)strlen(name)};
    memcpy(event.bytes, name, event.name_bytes);
    int error = sl_user_event_send(node->engine, sim_node_now_ns(node), &event, sizeof(event));
    sim_world_count(node->world, SIM_METRIC_events_sent, error == 0);
    sim_node_step(node, NULL);
}

void sim_node_ask(struct sim_node *node, const char *key)
{
    (void)sl_aggregate_ask(node->engine, sim_node_now_ns(node), key, (uint32_t)strlen(key));
    sim_node_step(node, NULL);
}

void sim_node_leave(struct sim_node *node)
{
    if (sl_engine_leave(node->engine, sim_node_now_ns(node)) == 0)
        sim_node_step(node, NULL);
}

/* Viewers that already hold the removal have nothing to learn. */
static void exclude_informed(const struct sim_world *w, uint64_t id, struct sim_news *news)
{
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        uint64_t word = 0;
        if (w->nodes[i].state == SIM_NODE_DOWN)
            continue;
        const struct sl_view *view = sl_engine_view(w->nodes[i].engine);
        uint32_t slot = sl_view_find(view, id, &word);
        if (slot != SL_SLOT_NONE && sl_word_status(word) == SL_LEFT &&
            sl_view_is_removed(view, slot))
            sim_watch_blind(news, i);
    }
}

void sim_node_remove(struct sim_node *node, uint32_t number)
{
    struct sim_world *w = node->world;
    struct sim_node *member = &w->nodes[number];
    uint64_t id = w->directory.entries[number].id;
    char name[SL_NAME_BYTES_MAX + 1];
    uint32_t name_bytes = sim_node_name(member, name);
    uint64_t held = sl_view_word(sl_engine_view(node->engine), id);
    if (held == 0 || sl_word_is_live(held))
        return;
    struct sim_news news = {
        .at_ns = sim_world_ns(w),
        .word = sl_word_with_status(held, SL_LEFT),
        .node = number,
        .earlier = member->removal,
    };
    exclude_informed(w, id, &news);
    /* Noted first, because its own event comes before the call returns. */
    member->removal = sim_watch_news(&w->watch, SIM_NEWS_REMOVAL, &news);
    (void)sl_engine_remove(node->engine, sim_node_now_ns(node), name, name_bytes);
    sim_node_step(node, NULL);
}

void sim_node_update(struct sim_node *node)
{
    struct sim_world *w = node->world;
    if (sl_engine_announce(node->engine, sim_node_now_ns(node)) != 0)
        return;
    struct sim_news news = {
        .at_ns = sim_world_ns(w),
        .word = sl_engine_self_word(node->engine),
        .node = node->number,
        .earlier = node->update,
    };
    node->update = sim_watch_news(&w->watch, SIM_NEWS_UPDATE, &news);
    sim_node_step(node, NULL);
}
