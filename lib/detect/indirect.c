/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/detect/indirect.h"

#include "lib/detect/detect_state.h"

/* With 5 % of the frames lost, three tries and their answers fail once in a thousand probes. */
#define PROBES_WANTED 2

/* A member may be reachable only through helpers from everywhere. All nodes together then probe it
 * SHARE times as often as other members. */
#define SHARE        4
#define AGAIN_NS_MIN 1000000000ull /* between two probes of a member out of its turn */

static struct sl_indirect *find(struct sl_engine *e, uint64_t id)
{
    struct sl_indirect *all = e->detect->detours;
    uint32_t i = 0;
    while (i < SL_DETOURS_MAX && all[i].id != id)
        i++;
    return i < SL_DETOURS_MAX ? &all[i] : NULL;
}

static void set(struct sl_engine *e, struct sl_indirect *d, uint64_t id, uint32_t probes)
{
    uint64_t needed = e->stats.detours;
    needed -= d->probes >= PROBES_WANTED;
    needed += probes >= PROBES_WANTED;
    if (needed != e->stats.detours)
        sl_engine_note_change(e);
    __atomic_store_n(&d->probes, probes, __ATOMIC_RELAXED);
    __atomic_store_n(&d->id, id, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.detours, needed, __ATOMIC_RELAXED);
}

void sl_indirect_note(struct sl_engine *e, const struct sl_probe *p, bool direct)
{
    struct sl_indirect *d = find(e, p->target_id);
    if (direct) {
        if (d != NULL)
            set(e, d, 0, 0);
        return;
    }
    /* The direct answers may have waited in this node's own queue. */
    if (p->cheap || p->first_try_ns < e->detect->stalled_ns)
        return;
    if (d == NULL)
        d = find(e, 0);
    if (d == NULL)
        return;
    if (d->id == 0)
        d->asked_ns = 0; /* so that it is probed again in the next period */
    d->slot = p->slot;
    set(e, d, p->target_id, d->probes + 1);
}

static uint64_t again_ns(const struct sl_engine *e)
{
    uint64_t turn_ns = e->peers.count * e->config.probe_period_ns;
    return turn_ns / SHARE > AGAIN_NS_MIN ? turn_ns / SHARE : AGAIN_NS_MIN;
}

void sl_indirect_turn(struct sl_engine *e)
{
    struct sl_indirect *all = e->detect->detours, *oldest = NULL;
    for (struct sl_indirect *d = all; d < all + SL_DETOURS_MAX; d++) {
        if (d->id == 0)
            continue;
        if (sl_view_slot_id(e->view, d->slot) != d->id ||
            !sl_word_is_live(sl_view_slot_word(e->view, d->slot)))
            set(e, d, 0, 0);
        else if (oldest == NULL || d->asked_ns < oldest->asked_ns)
            oldest = d;
    }
    if (oldest == NULL || e->now_ns - oldest->asked_ns < again_ns(e))
        return;
    oldest->asked_ns = e->now_ns;
    (void)sl_probe_start(e, oldest->slot, SL_PROBE_ROUND, sl_view_slot_word(e->view, oldest->slot));
}

bool sl_indirect_is_needed(const struct sl_engine *e, uint64_t id)
{
    const struct sl_indirect *all = e->detect->detours;
    for (uint32_t i = 0; i < SL_DETOURS_MAX; i++) {
        if (__atomic_load_n(&all[i].id, __ATOMIC_RELAXED) == id)
            return __atomic_load_n(&all[i].probes, __ATOMIC_RELAXED) >= PROBES_WANTED;
    }
    return false;
}
