/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/faults/forgeries.h"

#include <stdlib.h>

#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/picking.h"
#include "bench/sim/world/world.h"
#include "lib/fastpath/lane.h"
#include "lib/wire/frame.h"

/* ---- single forged records ---- */

/* Writes the header of a gossip frame from `sender_id`. Returns the offset of its records. */
static uint32_t write_gossip_header(struct sim_world *w, uint64_t sender_id, uint64_t boot_salt)
{
    struct sl_header header = {
        .type = SL_FRAME_GOSSIP,
        .cluster_id = w->directory.cluster.id,
        .sender_id = sender_id,
        .boot_salt = boot_salt,
        .unsettled = 1,
    };
    sl_header_write(w->tx_buffer, &header);
    return sl_frame_records_offset(SL_FRAME_GOSSIP);
}

/* Raise the member's state word by a->number incarnations. Invent one if the member never ran. */
static uint64_t forged_word(const struct sim_node *member, const struct sim_action *a)
{
    uint64_t word = member->issued != 0 ? member->issued : sl_word(SIM_WALL_S, 0, SL_ALIVE);
    for (uint32_t i = 0; i < a->number; i++)
        word = sl_word_refute(word);
    return sl_word_with_status(word, a->status);
}

static uint32_t write_record(struct sim_world *w, struct sim_node *member,
                             const struct sim_action *a, uint64_t sender_id, uint32_t at)
{
    const struct sim_entry *entry = &w->directory.entries[member->number];
    uint32_t capacity = w->scenario->options.config.frame_bytes - at;
    uint64_t word = forged_word(member, a);
    member->forged = sl_word_merge(member->forged, word);
    if (a->status == SL_ALIVE || a->status == SL_LEFT)
        return at + sim_signer_forge(w, a->from == SIM_FROM_STRANGER ? 0 : a->from, member->number,
                                     word, w->tx_buffer + at, capacity);
    uint32_t signer = a->from == SIM_FROM_STRANGER ? SIM_NODE_NONE : a->from;
    return at +
           sim_signer_accuse(w, signer, entry->id, word, sender_id, w->tx_buffer + at, capacity);
}

static void send_forged_record(struct sim_world *w, struct sim_node *member,
                               const struct sim_action *a, uint32_t to)
{
    bool from_stranger = a->from == SIM_FROM_STRANGER;
    if (member->number == a->from && (a->status == SL_SUSPECT || a->status == SL_DEAD))
        return; /* the wire format has no self-accusation */
    struct sim_node *sender = from_stranger ? NULL : &w->nodes[a->from];
    uint64_t id =
        from_stranger ? sim_non_member_id(&w->directory) : w->directory.entries[a->from].id;
    uint64_t salt = from_stranger ? 1 : sl_engine_fast_path_state(sender->engine)->boot_salt;
    uint32_t length = write_gossip_header(w, id, salt);
    length = write_record(w, member, a, id, length);
    if (from_stranger) {
        sl_header_set_counter(w->tx_buffer, 0, ++w->strange_frames);
        sim_world_send_from_outside(w, to, w->tx_buffer, length);
        return;
    }
    struct sl_endpoint endpoint = sim_node_endpoint(&w->nodes[to]);
    sl_lane_seal_frame(sender->lane, w->tx_buffer, length, 0);
    sender->has_forged = true;
    sim_world_send_unmetered(w, a->from, &endpoint, w->tx_buffer, length);
}

void sim_run_forge_action(struct sim_world *w, const struct sim_action *a)
{
    if (a->from != SIM_FROM_STRANGER && w->nodes[a->from].state != SIM_NODE_UP)
        return;
    uint8_t *members = sim_world_pick_node_set(w, &a->selector, a->verb);
    uint8_t *receivers = sim_world_pick_node_set(w, &a->a, a->verb);
    for (uint32_t member = 0; member < w->scenario->node_count; member++) {
        for (uint32_t to = 0; to < w->scenario->node_count; to++) {
            if (members[member] != 0 && receivers[to] != 0 && to != a->from &&
                w->nodes[to].state != SIM_NODE_DOWN)
                send_forged_record(w, &w->nodes[member], a, to);
        }
    }
    free(members);
    free(receivers);
}

/* ---- nodes that keep sending false records ---- */

#define FORGERIES_PER_FRAME 8

void sim_forgeries_create(struct sim_world *w)
{
    w->forgeries.prng.state = sl_prng_next(&w->prng);
    w->forgeries.next_ns = SIM_NEVER;
}

void sim_forgeries_begin(struct sim_world *w, uint32_t node, uint64_t until_ns,
                         enum sim_forgery_mode forgery_mode)
{
    struct sim_forgeries *l = &w->forgeries;
    if (l->count == SIM_ADVERSARIES_MAX)
        return;
    l->adversaries[l->count++] = (struct sim_adversary){node, forgery_mode, until_ns};
    w->nodes[node].has_forged = true;
    l->next_ns = w->now_ns;
}

/*
 * Choose the accuser to put in a record, according to the mode. Return SIM_NODE_NONE if no node
 * qualifies.
 */
static uint32_t draw_accuser(struct sim_world *w, const struct sim_adversary *adversary)
{
    if (adversary->forgery_mode != SIM_INVENTING && adversary->forgery_mode != SIM_NAMING)
        return adversary->node;
    uint32_t count = w->scenario->node_count, first = sl_prng_below(&w->forgeries.prng, count);
    for (uint32_t i = 0; i < count; i++) {
        struct sim_node *node = &w->nodes[(first + i) % count];
        if (adversary->forgery_mode == SIM_INVENTING ? node->issued != 0
                                                     : node->state != SIM_NODE_UP)
            continue;
        node->has_forged = true; /* peers will attribute the forgery to this node */
        return node->number;
    }
    return SIM_NODE_NONE;
}

/*
 * Write a false accusation of a running member, or a forged ALIVE or LEFT record. Return its
 * length, or 0 if nothing was written.
 */
static uint32_t write_forgery(struct sim_world *w, const struct sim_adversary *adversary,
                              uint32_t number, uint8_t *out, uint32_t capacity_bytes)
{
    struct sim_node *victim = &w->nodes[number];
    const struct sim_entry *entry = &w->directory.entries[number];
    uint64_t kind = sl_prng_next(&w->forgeries.prng);
    if (victim->state == SIM_NODE_DOWN || number == adversary->node ||
        !sl_word_is_live(victim->word))
        return 0;
    uint32_t accuser = draw_accuser(w, adversary);
    if (accuser == SIM_NODE_NONE || accuser == number)
        return 0;
    if (adversary->forgery_mode == SIM_INVENTING && kind % 8 == 0)
        return sim_signer_invent_member(w, adversary->node, accuser, out, capacity_bytes);
    if (adversary->forgery_mode == SIM_FORGING && kind % 2 == 0) {
        uint64_t word = sl_word_refute(victim->word);
        victim->forged = sl_word_merge(victim->forged, word);
        if (w->signer.credentials != NULL && (kind & 2) != 0)
            word = sl_word_with_status(word, SL_LEFT);
        return sim_signer_forge(w, adversary->node, number, word, out, capacity_bytes);
    }
    uint64_t word = sl_word_with_status(victim->word, kind & 2 ? SL_DEAD : SL_SUSPECT);
    /* Apart from its own key, the adversary has only those of members that it invented. */
    uint32_t signer = adversary->forgery_mode == SIM_INVENTING ? accuser : adversary->node;
    if (adversary->forgery_mode == SIM_NAMING && (kind & 4) != 0)
        signer = SIM_NODE_NONE;
    return sim_signer_accuse(w, signer, entry->id, word, w->directory.entries[accuser].id, out,
                             capacity_bytes);
}

static void send_forgery_round(struct sim_world *w, const struct sim_adversary *adversary)
{
    struct sim_node *node = &w->nodes[adversary->node];
    const struct sl_config *c = &w->scenario->options.config;
    uint32_t length = write_gossip_header(w, w->directory.entries[adversary->node].id,
                                          sl_engine_fast_path_state(node->engine)->boot_salt);
    uint32_t victim = 0;
    for (uint32_t i = 0; i < FORGERIES_PER_FRAME; i++) {
        /* Spoofed accusers all target one victim, so that they confirm each other. */
        if (i == 0 || adversary->forgery_mode < SIM_INVENTING)
            victim = sl_prng_below(&w->forgeries.prng, w->scenario->node_count);
        length +=
            write_forgery(w, adversary, victim, w->tx_buffer + length, c->frame_bytes - length);
    }
    sl_lane_seal_frame(node->lane, w->tx_buffer, length, 0);
    for (uint32_t i = 0; i < c->gossip_fanout; i++) {
        uint32_t selector = sl_prng_below(&w->forgeries.prng, w->scenario->node_count);
        struct sl_endpoint to = sim_node_endpoint(&w->nodes[selector]);
        sim_world_send_unmetered(w, adversary->node, &to, w->tx_buffer, length);
    }
}

void sim_forgeries_run(struct sim_world *w)
{
    struct sim_forgeries *l = &w->forgeries;
    l->next_ns = w->now_ns + w->scenario->options.config.gossip_interval_ns;
    for (uint32_t i = 0; i < l->count;) {
        if (w->now_ns >= l->adversaries[i].until_ns) {
            l->adversaries[i] = l->adversaries[--l->count];
            continue;
        }
        if (w->nodes[l->adversaries[i].node].state == SIM_NODE_UP)
            send_forgery_round(w, &l->adversaries[i]);
        i++;
    }
    if (l->count == 0)
        l->next_ns = SIM_NEVER;
}
