/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/indirect.h"

#include "lib/api/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* With 5 % of the frames lost, three tries and their answers fail once in a thousand probes. So a
 * detour needs two usual probes, or four of those that have one try. */
#define TRIES_WANTED         4
#define TRIES_OF_A_PROBE_MAX (TRIES_WANTED - 1)

/* A member may be reachable only through helpers from everywhere. All nodes together then send it
 * SHARE times as many PINGs as other members get. */
#define SHARE        16
#define AGAIN_NS_MIN SL_SECOND_NS /* between two probes of a member out of its turn */

static struct sl_indirect *find(struct sl_engine *e, uint64_t id)
{
    struct sl_indirect *all = e->detect->detours;
    uint32_t i = 0;
    while (i < SL_DETOURS_MAX && all[i].id != id)
        i++;
    return i < SL_DETOURS_MAX ? &all[i] : NULL;
}

static void set(struct sl_engine *e, struct sl_indirect *d, uint64_t id, uint32_t lost_tries)
{
    uint64_t needed = e->stats.indirect_members;
    needed -= d->lost_tries >= TRIES_WANTED;
    needed += lost_tries >= TRIES_WANTED;
    if (needed != e->stats.indirect_members)
        sl_engine_note_member(e, d->slot);
    __atomic_store_n(&d->lost_tries, lost_tries, __ATOMIC_RELAXED);
    __atomic_store_n(&d->id, id, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.indirect_members, needed, __ATOMIC_RELAXED);
}

/* The path works, so the tries before were lost by chance. */
static void note_direct(struct sl_engine *e, struct sl_indirect *d)
{
    if (d->lost_tries < TRIES_WANTED) {
        sl_round_trip_note_tries(sl_probe_round_trip(e, d->slot), d->lost_tries, 0);
        sl_engine_publish_paths(e);
    }
    set(e, d, 0, 0);
}

static void note_helped(struct sl_engine *e, struct sl_indirect *d, const struct sl_probe *p)
{
    const uint32_t tries = p->tries < TRIES_OF_A_PROBE_MAX ? p->tries : TRIES_OF_A_PROBE_MAX;
    d->slot = p->slot;
    if (d->lost_tries == 0)
        d->since_ns = e->now_ns;
    if (d->lost_tries < TRIES_WANTED)
        set(e, d, p->target_id, d->lost_tries + tries);
    /* An open question is settled soon. */
    if (d->lost_tries < TRIES_WANTED)
        d->due_ns = e->now_ns;
}

void sl_indirect_note(struct sl_engine *e, const struct sl_probe *p, bool direct)
{
    struct sl_indirect *d = find(e, p->target_id);
    if (direct) {
        if (d != NULL)
            note_direct(e, d);
        return;
    }
    /* The direct answers may have waited in this node's own queue. */
    if (p->cheap || p->first_try_ns < e->detect->stalled_ns)
        return;
    if (d == NULL)
        d = find(e, 0);
    if (d != NULL)
        note_helped(e, d, p);
}

/* The wait grows with the detour's age, so that a fault costs about as long as it lasts. */
static uint64_t again_ns(const struct sl_engine *e, const struct sl_indirect *d)
{
    const uint64_t most_ns = e->peers.count * e->config.probe_period_ns / SHARE;
    const uint64_t age_ns = e->now_ns - d->since_ns;
    const uint64_t wait_ns = age_ns < most_ns ? age_ns : most_ns;
    return wait_ns > AGAIN_NS_MIN ? wait_ns : AGAIN_NS_MIN;
}

void sl_indirect_turn(struct sl_engine *e)
{
    struct sl_indirect *all = e->detect->detours, *next = NULL;
    for (struct sl_indirect *d = all; d < all + SL_DETOURS_MAX; d++) {
        if (d->id == 0)
            continue;
        if (sl_view_slot_id(e->view, d->slot) != d->id ||
            !sl_word_is_live(sl_view_slot_word(e->view, d->slot)))
            set(e, d, 0, 0);
        else if (next == NULL || d->due_ns < next->due_ns)
            next = d;
    }
    if (next == NULL || e->now_ns < next->due_ns)
        return;
    next->due_ns = e->now_ns + again_ns(e, next);
    /* One PING is enough to find a repaired path. Helpers and checks of the zone would overload the
     * members behind a cut of one direction, which get every PING. */
    const enum sl_probe_purpose purpose =
        next->lost_tries < TRIES_WANTED ? SL_PROBE_ROUND : SL_PROBE_RECONNECT;
    (void)sl_probe_start(e, next->slot, purpose, sl_view_slot_word(e->view, next->slot));
}

bool sl_indirect_is_needed(const struct sl_engine *e, uint64_t id)
{
    const struct sl_indirect *all = e->detect->detours;
    for (uint32_t i = 0; i < SL_DETOURS_MAX; i++) {
        if (__atomic_load_n(&all[i].id, __ATOMIC_RELAXED) == id)
            return __atomic_load_n(&all[i].lost_tries, __ATOMIC_RELAXED) >= TRIES_WANTED;
    }
    return false;
}
