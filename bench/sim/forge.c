/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/forge.h"

#include <stdlib.h>

#include "bench/sim/world.h"
#include "lib/fastpath/lane.h"
#include "lib/wire/frame.h"

uint32_t sim_gossip_begin(struct sim_world *w, uint64_t sender_id, uint64_t boot_salt)
{
    struct sl_header header = {
        .type = SL_FRAME_GOSSIP,
        .cluster_id = w->directory.cluster.id,
        .sender_id = sender_id,
        .boot_salt = boot_salt,
        .unsettled = 1,
    };
    sl_header_write(w->lent, &header);
    return sl_frame_records_at(SL_FRAME_GOSSIP);
}

/* The member's own word, `up` incarnations higher. A member that never ran is made up. */
static uint64_t word_of(const struct sim_node *member, const struct sim_action *a)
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
    uint32_t room = w->scenario->options.config.frame_bytes - at;
    uint64_t word = word_of(member, a);
    member->forged = sl_word_merge(member->forged, word);
    if (a->status == SL_ALIVE || a->status == SL_LEFT)
        return at + sim_origin_forge(w, a->from == SIM_FROM_STRANGER ? 0 : a->from, member->number,
                                     word, w->lent + at, room);
    uint32_t signer = a->from == SIM_FROM_STRANGER ? SIM_NODE_NONE : a->from;
    return at + sim_origin_accuse(w, signer, entry->id, word, sender_id, w->lent + at, room);
}

static void send(struct sim_world *w, struct sim_node *member, const struct sim_action *a,
                 uint32_t to)
{
    bool strange = a->from == SIM_FROM_STRANGER;
    if (member->number == a->from && (a->status == SL_SUSPECT || a->status == SL_DEAD))
        return; /* no node can accuse itself: there is no such record */
    struct sim_node *sender = strange ? NULL : &w->nodes[a->from];
    uint64_t id = strange ? sim_stranger_id(&w->directory) : w->directory.entries[a->from].id;
    uint64_t salt = strange ? 1 : sl_engine_fast(sender->engine)->boot_salt;
    uint32_t length = sim_gossip_begin(w, id, salt);
    length = write_record(w, member, a, id, length);
    if (strange) {
        sl_header_stamp(w->lent, 0, ++w->strange_frames);
        sim_world_send_strange(w, to, w->lent, length);
        return;
    }
    struct sl_endpoint endpoint = sim_node_endpoint(&w->nodes[to]);
    sl_lane_seal(sender->lane, w->lent, length, 0);
    sender->has_lied = true;
    sim_world_send_false(w, a->from, &endpoint, w->lent, length);
}

void sim_forge(struct sim_world *w, const struct sim_action *a)
{
    if (a->from != SIM_FROM_STRANGER && w->nodes[a->from].state != SIM_NODE_UP)
        return;
    uint8_t *members = sim_world_pick_set(w, &a->who, a->verb);
    uint8_t *receivers = sim_world_pick_set(w, &a->a, a->verb);
    for (uint32_t member = 0; member < w->scenario->node_count; member++) {
        for (uint32_t to = 0; to < w->scenario->node_count; to++) {
            if (members[member] != 0 && receivers[to] != 0 && to != a->from &&
                w->nodes[to].state != SIM_NODE_DOWN)
                send(w, &w->nodes[member], a, to);
        }
    }
    free(members);
    free(receivers);
}
