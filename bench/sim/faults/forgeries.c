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
static uint32_t write_gossip_header(struct sim_world *world, uint64_t sender_id, uint64_t boot_salt)
{
    struct sl_header header = {
        .type = SL_FRAME_GOSSIP,
        .cluster_id = world->directory.cluster.id,
        .sender_id = sender_id,
        .boot_salt = boot_salt,
        .probe = (uint32_t)sim_world_unix_s(world),
        .unsettled = 1,
    };
    sl_header_write(world->tx_buffer, &header);
    return sl_frame_records_offset(SL_FRAME_GOSSIP);
}

/*
 * Return the member's state word, raised by action->number incarnations and with the action's
 * status. Invent one if the member never ran.
 */
static uint64_t make_forged_state_word(const struct sim_node *member,
                                       const struct sim_action *action)
{
    uint64_t word = member->issued != 0 ? member->issued : sl_word(SIM_WALL_S, 0, SL_ALIVE);
    for (uint32_t i = 0; i < action->number; i++)
        word = sl_word_refute(word);
    return sl_word_with_status(word, action->status);
}

static uint32_t write_record(struct sim_world *world, struct sim_node *member,
                             const struct sim_action *action, uint64_t sender_id, uint32_t at)
{
    const struct sim_entry *entry = &world->directory.entries[member->number];
    uint32_t capacity = world->scenario->options.config.frame_bytes - at;
    uint64_t word = make_forged_state_word(member, action);
    member->forged = sl_word_merge(member->forged, word);
    if (action->status == SL_ALIVE)
        member->forged_alive = sl_word_merge(member->forged_alive, word);
    if (action->status == SL_ALIVE || action->status == SL_LEFT)
        return at + sim_signer_forge_claim(world,
                                           action->from == SIM_FROM_OUTSIDER ? 0 : action->from,
                                           member->number, word, world->tx_buffer + at, capacity);
    uint32_t signer = action->from == SIM_FROM_OUTSIDER ? SIM_NODE_NONE : action->from;
    return at + sim_signer_write_accusation(world, signer, entry->id, word, sender_id,
                                            world->tx_buffer + at, capacity);
}

static void send_forged_record(struct sim_world *world, struct sim_node *member,
                               const struct sim_action *action, uint32_t to)
{
    bool from_outsider = action->from == SIM_FROM_OUTSIDER;
    if (member->number == action->from &&
        (action->status == SL_SUSPECT || action->status == SL_DEAD))
        return; /* the wire format does not let a member accuse itself */
    struct sim_node *sender = from_outsider ? NULL : &world->nodes[action->from];
    uint64_t id = from_outsider ? sim_non_member_id(&world->directory)
                                : world->directory.entries[action->from].id;
    uint64_t salt = from_outsider ? 1 : sl_engine_fast_path_state(sender->engine)->boot_salt;
    uint32_t length = write_gossip_header(world, id, salt);
    length = write_record(world, member, action, id, length);
    if (from_outsider) {
        sl_header_set_counter(world->tx_buffer, 0, ++world->outsider_tx_counter);
        sim_world_send_from_outside(world, to, world->tx_buffer, length);
        return;
    }
    struct sl_endpoint endpoint = sim_node_endpoint(&world->nodes[to]);
    sl_lane_seal_frame(sender->lane, world->tx_buffer, length, 0, 0);
    sender->has_forged = true;
    sim_world_send_unmetered(world, action->from, &endpoint, world->tx_buffer, length);
}

void sim_run_forge_action(struct sim_world *world, const struct sim_action *action)
{
    if (action->from != SIM_FROM_OUTSIDER && world->nodes[action->from].state != SIM_NODE_UP)
        return;
    uint8_t *members = sim_world_pick_node_set(world, &action->selector, action->verb);
    uint8_t *receivers = sim_world_pick_node_set(world, &action->a, action->verb);
    for (uint32_t member = 0; member < world->scenario->node_count; member++) {
        for (uint32_t to = 0; to < world->scenario->node_count; to++) {
            if (members[member] != 0 && receivers[to] != 0 && to != action->from &&
                world->nodes[to].state != SIM_NODE_DOWN)
                send_forged_record(world, &world->nodes[member], action, to);
        }
    }
    free(members);
    free(receivers);
}

/* ---- nodes that keep sending false records ---- */

#define FORGERIES_PER_FRAME 8

void sim_forgeries_create(struct sim_world *world)
{
    world->forgeries.prng.state = sl_prng_next(&world->prng);
    world->forgeries.next_ns = SIM_NEVER;
}

void sim_forgeries_add_adversary(struct sim_world *world, uint32_t node, uint64_t until_ns,
                                 enum sim_forgery_mode forgery_mode)
{
    struct sim_forgeries *forgeries = &world->forgeries;
    if (forgeries->count == SIM_ADVERSARIES_MAX)
        return;
    forgeries->adversaries[forgeries->count++] =
        (struct sim_adversary){node, forgery_mode, until_ns};
    world->nodes[node].has_forged = true;
    forgeries->next_ns = world->now_ns;
}

/*
 * Choose the node to name as the accuser in a forged record, according to the forgery mode. Return
 * SIM_NODE_NONE if no node qualifies.
 */
static uint32_t choose_accuser(struct sim_world *world, const struct sim_adversary *adversary)
{
    if (adversary->forgery_mode != SIM_INVENTING && adversary->forgery_mode != SIM_NAMING)
        return adversary->node;
    uint32_t count = world->scenario->node_count,
             first = sl_prng_below(&world->forgeries.prng, count);
    for (uint32_t i = 0; i < count; i++) {
        struct sim_node *node = &world->nodes[(first + i) % count];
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
static uint32_t write_forgery(struct sim_world *world, const struct sim_adversary *adversary,
                              uint32_t number, uint8_t *out, uint32_t capacity_bytes)
{
    struct sim_node *victim = &world->nodes[number];
    const struct sim_entry *entry = &world->directory.entries[number];
    uint64_t kind = sl_prng_next(&world->forgeries.prng);
    if (victim->state == SIM_NODE_DOWN || number == adversary->node ||
        !sl_word_is_live(victim->word))
        return 0;
    uint32_t accuser = choose_accuser(world, adversary);
    if (accuser == SIM_NODE_NONE || accuser == number)
        return 0;
    if (adversary->forgery_mode == SIM_INVENTING && kind % 8 == 0)
        return sim_signer_invent_member(world, adversary->node, accuser, out, capacity_bytes);
    if (adversary->forgery_mode == SIM_FORGING && kind % 2 == 0) {
        uint64_t word = sl_word_refute(victim->word);
        victim->forged = sl_word_merge(victim->forged, word);
        victim->forged_alive = sl_word_merge(victim->forged_alive, word);
        if (world->signer.credentials != NULL && (kind & 2) != 0)
            word = sl_word_with_status(word, SL_LEFT);
        return sim_signer_forge_claim(world, adversary->node, number, word, out, capacity_bytes);
    }
    uint64_t word = sl_word_with_status(victim->word, kind & 2 ? SL_DEAD : SL_SUSPECT);
    /*
     * Choose the signing key. The adversary has only its own and those of members that it invented.
     */
    uint32_t signer = adversary->forgery_mode == SIM_INVENTING ? accuser : adversary->node;
    if (adversary->forgery_mode == SIM_NAMING && (kind & 4) != 0)
        signer = SIM_NODE_NONE;
    return sim_signer_write_accusation(world, signer, entry->id, word,
                                       world->directory.entries[accuser].id, out, capacity_bytes);
}

static void send_forgery_round(struct sim_world *world, const struct sim_adversary *adversary)
{
    struct sim_node *node = &world->nodes[adversary->node];
    const struct sl_config *config = &world->scenario->options.config;
    uint32_t length = write_gossip_header(world, world->directory.entries[adversary->node].id,
                                          sl_engine_fast_path_state(node->engine)->boot_salt);
    uint32_t victim = 0;
    for (uint32_t i = 0; i < FORGERIES_PER_FRAME; i++) {
        /* Spoofed accusers all target one victim, so that they confirm each other. */
        if (i == 0 || adversary->forgery_mode < SIM_INVENTING)
            victim = sl_prng_below(&world->forgeries.prng, world->scenario->node_count);
        length += write_forgery(world, adversary, victim, world->tx_buffer + length,
                                config->frame_bytes - length);
    }
    sl_lane_seal_frame(node->lane, world->tx_buffer, length, 0, 0);
    for (uint32_t i = 0; i < config->gossip_fanout; i++) {
        uint32_t selector = sl_prng_below(&world->forgeries.prng, world->scenario->node_count);
        struct sl_endpoint to = sim_node_endpoint(&world->nodes[selector]);
        sim_world_send_unmetered(world, adversary->node, &to, world->tx_buffer, length);
    }
}

void sim_forgeries_run(struct sim_world *world)
{
    struct sim_forgeries *forgeries = &world->forgeries;
    forgeries->next_ns = world->now_ns + world->scenario->options.config.gossip_interval_ns;
    for (uint32_t i = 0; i < forgeries->count;) {
        if (world->now_ns >= forgeries->adversaries[i].until_ns) {
            forgeries->adversaries[i] = forgeries->adversaries[--forgeries->count];
            continue;
        }
        if (world->nodes[forgeries->adversaries[i].node].state == SIM_NODE_UP)
            send_forgery_round(world, &forgeries->adversaries[i]);
        i++;
    }
    if (forgeries->count == 0)
        forgeries->next_ns = SIM_NEVER;
}
