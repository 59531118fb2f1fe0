/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/lies.h"

#include "bench/sim/forge.h"
#include "bench/sim/world.h"
#include "lib/fastpath/lane.h"
#include "lib/wire/frame.h"

#define LIES_PER_FRAME 8

void sim_lies_create(struct sim_world *w)
{
    w->lies.prng.state = sl_prng_next(&w->prng);
    w->lies.next_ns = SIM_NEVER;
}

void sim_lies_begin(struct sim_world *w, uint32_t node, uint64_t until_ns, enum sim_lying lying)
{
    struct sim_lies *l = &w->lies;
    if (l->count == SIM_LIARS_MAX)
        return;
    l->liars[l->count++] = (struct sim_liar){node, lying, until_ns};
    w->nodes[node].has_lied = true;
    l->next_ns = w->now_ns;
}

/* In whose name it accuses: a random member that never ran, or one that runs. SIM_NODE_NONE: there
 * is none. */
static uint32_t draw_accuser(struct sim_world *w, const struct sim_liar *liar)
{
    if (liar->lying != SIM_INVENTING && liar->lying != SIM_NAMING)
        return liar->node;
    uint32_t count = w->scenario->node_count, first = sl_prng_below(&w->lies.prng, count);
    for (uint32_t i = 0; i < count; i++) {
        struct sim_node *node = &w->nodes[(first + i) % count];
        if (liar->lying == SIM_INVENTING ? node->issued != 0 : node->state != SIM_NODE_UP)
            continue;
        node->has_lied = true; /* because others see it as the accuser */
        return node->number;
    }
    return SIM_NODE_NONE;
}

/* Writes a lie about a running member: that it is suspect or dead, or, if forged, a higher claim in
 * its name. */
static uint32_t write_lie(struct sim_world *w, const struct sim_liar *liar, uint32_t number,
                          uint8_t *out, uint32_t room_bytes)
{
    struct sim_node *victim = &w->nodes[number];
    const struct sim_entry *entry = &w->directory.entries[number];
    uint64_t kind = sl_prng_next(&w->lies.prng);
    if (victim->state == SIM_NODE_DOWN || number == liar->node || !sl_word_is_live(victim->word))
        return 0;
    uint32_t accuser = draw_accuser(w, liar);
    if (accuser == SIM_NODE_NONE || accuser == number)
        return 0;
    if (liar->lying == SIM_INVENTING && kind % 8 == 0)
        return sim_origin_invent(w, liar->node, accuser, out, room_bytes);
    if (liar->lying == SIM_FORGING && kind % 2 == 0) {
        uint64_t word = sl_word_refute(victim->word);
        victim->forged = sl_word_merge(victim->forged, word);
        if (w->origin.credentials != NULL && (kind & 2) != 0)
            word = sl_word_with_status(word, SL_LEFT);
        return sim_origin_forge(w, liar->node, number, word, out, room_bytes);
    }
    uint64_t word = sl_word_with_status(victim->word, kind & 2 ? SL_DEAD : SL_SUSPECT);
    /* The liar has the keys of the members that it invented, but no others. */
    uint32_t signer = liar->lying == SIM_INVENTING ? accuser : liar->node;
    if (liar->lying == SIM_NAMING && (kind & 4) != 0)
        signer = SIM_NODE_NONE;
    return sim_origin_accuse(w, signer, entry->id, word, w->directory.entries[accuser].id, out,
                             room_bytes);
}

static void lie(struct sim_world *w, const struct sim_liar *liar)
{
    struct sim_node *node = &w->nodes[liar->node];
    const struct sl_config *c = &w->scenario->options.config;
    uint32_t length = sim_gossip_begin(w, w->directory.entries[liar->node].id,
                                       sl_engine_fast(node->engine)->boot_salt);
    uint32_t victim = 0;
    for (uint32_t i = 0; i < LIES_PER_FRAME; i++) {
        /* Its accusers agree with each other. */
        if (i == 0 || liar->lying < SIM_INVENTING)
            victim = sl_prng_below(&w->lies.prng, w->scenario->node_count);
        length += write_lie(w, liar, victim, w->lent + length, c->frame_bytes - length);
    }
    sl_lane_seal(node->lane, w->lent, length, 0);
    for (uint32_t i = 0; i < c->gossip_fanout; i++) {
        uint32_t who = sl_prng_below(&w->lies.prng, w->scenario->node_count);
        struct sl_endpoint to = sim_node_endpoint(&w->nodes[who]);
        sim_world_send_false(w, liar->node, &to, w->lent, length);
    }
}

void sim_lies_run(struct sim_world *w)
{
    struct sim_lies *l = &w->lies;
    l->next_ns = w->now_ns + w->scenario->options.config.gossip_interval_ns;
    for (uint32_t i = 0; i < l->count;) {
        if (w->now_ns >= l->liars[i].until_ns) {
            l->liars[i] = l->liars[--l->count];
            continue;
        }
        if (w->nodes[l->liars[i].node].state == SIM_NODE_UP)
            lie(w, &l->liars[i]);
        i++;
    }
    if (l->count == 0)
        l->next_ns = SIM_NEVER;
}
