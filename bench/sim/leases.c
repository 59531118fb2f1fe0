/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/leases.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/sim/world.h"
#include "lib/modules/lease/lease_record.h"

/* The leases' clock is not the engine's, so that a mix of the two shows. */
#define CLOCK_AHEAD_NS (1ull << 50)
#define HEADERS_BYTES  42 /* Ethernet, IPv4 and UDP */

struct sim_ownership {
    struct sl_ownership_config is;
    struct sl_owner_group groups[];
};

static uint64_t read_clock(void *context)
{
    return sim_node_now_ns(context) + CLOCK_AHEAD_NS;
}

static void set_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    sim_gates_set(context, group, until_ns == 0 ? 0 : until_ns - CLOCK_AHEAD_NS);
}

static bool has(const uint32_t *nodes, uint32_t count, uint32_t node)
{
    while (count > 0 && nodes[count - 1] != node)
        count--;
    return count > 0;
}

static bool is_named(const struct sim_owners *o, uint32_t node)
{
    bool is_found = false;
    for (uint32_t i = 0; i < o->list_count; i++)
        is_found |= has(o->witnesses[i], o->lists[i].count, node);
    for (uint32_t i = 0; i < o->group_count; i++)
        is_found |= has(o->candidates[i], o->groups[i].candidate_count, node);
    return is_found;
}

/* Any two of the three forms have one thing in common: the name, or one of the addresses. */
static void change(struct sl_owner_group *g, uint32_t index, uint32_t form)
{
    if (form == 0)
        snprintf(g->name, sizeof(g->name), "#%u", index);
    if (form != 1)
        sl_be32_store(g->address4, 1 + index);
    if (form != 2)
        sl_be32_store(g->address6 + 12, 1 + index);
}

const struct sl_ownership_config *sim_leases_config(struct sim_node *node)
{
    const struct sim_scenario *s = node->world->scenario;
    struct sim_leases *l = &node->leases;
    if (!is_named(&s->owners, node->number))
        return NULL;
    const size_t bytes = sizeof(*l->config) + s->owners.group_count * sizeof(*s->owners.groups);
    if (l->config == NULL && (l->config = malloc(bytes)) == NULL)
        errx(1, "out of memory for groups");
    struct sl_ownership_config *c = &l->config->is;
    *c = sim_scenario_ownership(s, l->list);
    c->groups = l->config->groups;
    c->context = node;
    c->read_clock = read_clock;
    c->set_deadline = set_deadline;
    l->starts++;
    for (uint32_t i = 0; i < c->group_count; i++) {
        l->config->groups[i] = s->owners.groups[i];
        if (s->owners.is_changing[i])
            change(&l->config->groups[i], i, (node->number + l->starts + i) % 3);
    }
    return c;
}

bool sim_leases_count(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes,
                      bool is_received)
{
    if (frame[SL_HEADER_TYPE_AT] != SL_FRAME_GOSSIP ||
        !sl_lease_record_is(frame + SL_HEADER_BYTES, length_bytes - SL_HEADER_BYTES))
        return false;
    node->leases.bytes[is_received] += HEADERS_BYTES + length_bytes;
    return true;
}

void sim_leases_absorb(struct sim_node *node)
{
    struct sim_world *w = node->world;
    uint64_t *bytes = node->leases.bytes;
    const uint64_t most = bytes[0] > bytes[1] ? bytes[0] : bytes[1];
    const uint64_t rate = most * 1000 / ((w->now_ns - node->born_ns) / 1000000 + 1);
    uint64_t *owner_bytes = &w->metrics.values[SIM_METRIC_owner_bytes];
    if (node->leases.config == NULL)
        sim_world_count(w, SIM_METRIC_bystander_bytes, most);
    else if (rate > *owner_bytes && sim_gates_is_owner(node))
        *owner_bytes = rate;
    sim_world_count(w, SIM_METRIC_leases_expired, sl_engine_stats(node->engine)->owners_expired);
    bytes[0] = bytes[1] = 0;
}

void sim_leases_excuse(struct sim_node *node)
{
    const struct sim_scenario *s = node->world->scenario;
    const uint64_t promise_ns = s->owners.promise_ns != 0
                                    ? s->owners.promise_ns
                                    : sl_ownership_usual_promise_ns(s->options.config.max_pause_ns);
    node->leases.excused_until_ns = sim_node_now_ns(node) + promise_ns / 5 * 4;
}

void sim_leases_set_fit(struct sim_node *node, bool is_fit)
{
    const struct sl_owner_obstacle o = {SL_OWNER_ALL_GROUPS, SL_OWNER_CHECK_FAILED, !is_fit};
    (void)sl_ownership_set_obstacle(node->engine, sim_node_now_ns(node), &o, sizeof(o));
}

void sim_leases_hand(struct sim_node *node, uint32_t to)
{
    struct sl_owner_move move = {.group = 0};
    snprintf(move.to, sizeof(move.to), "n%u", to + 1);
    for (; move.group < node->world->scenario->owners.group_count; move.group++)
        (void)sl_ownership_move(node->engine, sim_node_now_ns(node), &move, sizeof(move));
}

void sim_leases_relist(struct sim_node *node)
{
    const struct sim_owners *o = &node->world->scenario->owners;
    const uint32_t next = node->leases.list + 1;
    if (next == o->list_count ||
        sl_ownership_set_witnesses(node->engine, sim_node_now_ns(node), &o->lists[next],
                                   sizeof(*o->lists)) != 0)
        return;
    node->leases.list = next;
    sim_world_count(node->world, SIM_METRIC_lists_taken, 1);
}
