/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/peers.h"

#include <stddef.h>

#include "lib/base/assert.h"
#include "lib/store/view/view.h"

static void alloc_array(struct sl_peer_array *numbers, struct sl_arena *arena, uint32_t max_members)
{
    if (max_members <= UINT16_MAX)
        numbers->narrow = sl_arena_alloc(arena, max_members, sizeof(numbers->narrow[0]));
    else
        numbers->wide = sl_arena_alloc(arena, max_members, sizeof(numbers->wide[0]));
}

static uint32_t get_position(const struct sl_peers *peers, uint32_t slot)
{
    return peers->positions.narrow != NULL ? peers->positions.narrow[slot]
                                           : peers->positions.wide[slot];
}

static void set_element(struct sl_peer_array *numbers, uint32_t at, uint32_t number)
{
    if (numbers->narrow != NULL)
        numbers->narrow[at] = (uint16_t)number;
    else
        numbers->wide[at] = number;
}

void sl_peers_create(struct sl_peers *peers, struct sl_arena *arena, uint32_t max_members)
{
    alloc_array(&peers->slots, arena, max_members);
    alloc_array(&peers->positions, arena, max_members);
    peers->count = 0;
    peers->cursor = 0;
}

void sl_peers_finish_clone(struct sl_peers *peers, const struct sl_peers *from)
{
    peers->count = from->count;
    peers->cursor = from->cursor;
}

static void store_peer(struct sl_peers *peers, uint32_t at, uint32_t slot)
{
    set_element(&peers->slots, at, slot);
    set_element(&peers->positions, slot, at + 1);
}

/*
 * A new peer may land in the already probed part. Otherwise a flapping member would be among the
 * last of every cycle, and nodes whose cycles are in phase would all probe it at once.
 */
void sl_peers_add(struct sl_peers *peers, uint32_t slot, struct sl_random *random)
{
    if (get_position(peers, slot) != 0)
        return;
    uint32_t at = peers->count++;
    if (sl_random_below(random, peers->count) < peers->cursor) {
        if (peers->cursor < at)
            store_peer(peers, at, sl_peers_get_slot(peers, peers->cursor));
        at = peers->cursor++;
    }
    store_peer(peers, at, slot);
}

void sl_peers_remove(struct sl_peers *peers, uint32_t slot)
{
    uint32_t position = get_position(peers, slot);
    if (position == 0)
        return;
    uint32_t hole = position - 1;
    set_element(&peers->positions, slot, 0);
    if (hole < peers->cursor) {
        /* Move the hole to the edge of the probed part, so that no unprobed peer lands in it. */
        uint32_t boundary = --peers->cursor;
        if (hole != boundary)
            store_peer(peers, hole, sl_peers_get_slot(peers, boundary));
        hole = boundary;
    }
    uint32_t last = --peers->count;
    if (hole != last)
        store_peer(peers, hole, sl_peers_get_slot(peers, last));
}

uint32_t sl_peers_next(struct sl_peers *peers, struct sl_random *random)
{
    if (peers->count == 0)
        return SL_SLOT_NONE;
    if (peers->cursor >= peers->count)
        peers->cursor = 0;
    uint32_t at = peers->cursor++;
    uint32_t chosen = at + sl_random_below(random, peers->count - at);
    uint32_t slot = sl_peers_get_slot(peers, chosen);
    store_peer(peers, chosen, sl_peers_get_slot(peers, at));
    store_peer(peers, at, slot);
    return slot;
}

static bool contains_slot(const uint32_t *slots, uint32_t count, uint32_t slot)
{
    for (uint32_t i = 0; i < count; i++) {
        if (slots[i] == slot)
            return true;
    }
    return false;
}

/* With few peers, a partial shuffle is cheaper than rejection sampling. */
static uint32_t pick_by_shuffle(const struct sl_peers *peers, struct sl_random *random,
                                uint32_t except, uint32_t *out, uint32_t count)
{
    uint32_t eligible[2 * SL_PICK_MAX];
    uint32_t left = 0;
    for (uint32_t i = 0; i < peers->count; i++) {
        uint32_t slot = sl_peers_get_slot(peers, i);
        if (slot != except)
            eligible[left++] = slot;
    }
    uint32_t picked = 0;
    while (picked < count && left > 0) {
        uint32_t chosen = sl_random_below(random, left);
        out[picked++] = eligible[chosen];
        eligible[chosen] = eligible[--left];
    }
    return picked;
}

uint32_t sl_peers_pick(const struct sl_peers *peers, struct sl_random *random, uint32_t except,
                       uint32_t *out, uint32_t count)
{
    SL_ASSERT(count <= SL_PICK_MAX);
    if (peers->count <= 2 * count)
        return pick_by_shuffle(peers, random, except, out, count);
    uint32_t picked = 0;
    while (picked < count) {
        uint32_t slot = sl_peers_get_slot(peers, sl_random_below(random, peers->count));
        if (slot != except && !contains_slot(out, picked, slot))
            out[picked++] = slot;
    }
    return picked;
}

/* ---- responders ---- */

void sl_responders_add(struct sl_responders *responders, uint64_t id,
                       const struct sl_endpoint *endpoint)
{
    for (uint32_t i = 0; i < responders->count; i++) {
        if (responders->all[i].id == id) {
            responders->all[i].endpoint = *endpoint;
            return;
        }
    }
    responders->all[responders->next] = (struct sl_responder){id, *endpoint};
    responders->next = (responders->next + 1) % SL_RESPONDERS_MAX;
    if (responders->count < SL_RESPONDERS_MAX)
        responders->count++;
}

const struct sl_responder *sl_responders_pick(const struct sl_responders *responders,
                                              struct sl_random *random)
{
    return responders->count == 0 ? NULL
                                  : &responders->all[sl_random_below(random, responders->count)];
}
