/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/authority/relays.h"

#include "lib/gossip/sync/sync_state.h"
#include "lib/modules/authority/facts_state.h"

/* Members that are looked at in one call. With few zones the search ends after a dozen. */
#define LOOKED_AT_MAX 256

/* A turn is long enough to connect to the store and to read it. */
#define TURN_NS 10000000000ull
#define TURN_S  10

/* ---- election ---- */

static bool is_candidate(const struct sl_engine *e, const struct sl_item *item)
{
    return sl_word_is_live(item->word) &&
           sl_zones_of(&e->zones, item->slot) == sl_zones_of(&e->zones, e->self_slot) &&
           !sl_engine_denies(e, item->id);
}

/* Counts members of the own zone with lesser ids, until there are enough, or no more. */
static void elect(struct sl_engine *e, struct sl_relays *r)
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t looked_at = 0;
    sl_store_range_begin(&range, sl_view_store(e->view), r->next_id + 1, e->self_id - 1);
    while (r->found < SL_RELAYS_PER_ZONE && sl_store_range_next(&range, &item)) {
        r->next_id = item.id;
        r->found += is_candidate(e, &item);
        if (++looked_at == LOOKED_AT_MAX)
            return;
    }
    r->is_elected = r->found < SL_RELAYS_PER_ZONE;
    r->next_id = 0;
    r->found = 0;
}

/* ---- turns ---- */

static uint32_t members_of_zone(const struct sl_engine *e)
{
    uint32_t zone = sl_zones_of(&e->zones, e->self_slot), others = 0;
    if (zone != SL_ZONE_NONE)
        return e->zones.all[zone].live_count;
    for (uint32_t i = 1; i < e->zones.count; i++)
        others += e->zones.all[i].live_count;
    return e->peers.count + 1 > others ? e->peers.count + 1 - others : 1;
}

/* On average, one member of a zone has its turn at a time. */
static void draw_turn(struct sl_engine *e, struct sl_relays *r)
{
    bool is_missed = sl_freshness_age_ns(e, e->now_ns) > e->config.fresh_ns;
    if (is_missed && e->now_ns >= r->until_ns &&
        sl_random_below(&e->random, TURN_S * members_of_zone(e)) == 0)
        r->until_ns = e->now_ns + TURN_NS;
}

/* A node that joins knows nobody yet, and would elect itself. After a power cut that would be all
 * nodes at once. */
#define JOINING_NS 10000000000ull

static bool must_wait(struct sl_engine *e, struct sl_relays *r)
{
    if (r->patience_ns == 0)
        r->patience_ns = JOINING_NS + sl_random_next(&e->random) % (2 * JOINING_NS);
    return e->phase == SL_PHASE_JOINING && e->now_ns - e->started_ns < r->patience_ns;
}

void sl_relays_look(struct sl_engine *e)
{
    struct sl_relays *r = &e->facts->relays;
    if (must_wait(e, r))
        return;
    elect(e, r);
    draw_turn(e, r);
    __atomic_store_n(&r->is_relay, r->is_elected || e->now_ns < r->until_ns, __ATOMIC_RELAXED);
}

/* ---- revisions that others hold ---- */

/* Did a read of the store after the report show that it lacks the revision? Then the report was
 * false. */
static bool is_disproven(const struct sl_engine *e, const struct sl_relays *r)
{
    return r->unseen > e->proof.revision && r->unseen_since_ns < e->proof.at_ns;
}

void sl_relays_heard(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_relays *r = &e->facts->relays;
    uint64_t revision = input->header.authority_revision;
    if (r->unseen != 0 && (r->unseen <= sl_facts_revision(e) || is_disproven(e, r)))
        __atomic_store_n(&r->unseen, 0, __ATOMIC_RELAXED);
    if (revision <= sl_facts_revision(e) ||
        sl_view_find(e->view, input->header.sender_id, NULL) == SL_SLOT_NONE)
        return;
    if (r->unseen == 0)
        r->unseen_since_ns = e->now_ns;
    if (revision > r->unseen)
        __atomic_store_n(&r->unseen, revision, __ATOMIC_RELAXED);
    /* The sender's store has another hash than this node's. */
    sl_sync_note_state(e, SL_STORE_FACTS, input->header.sender_id, &input->from,
                       ~e->stores[SL_STORE_FACTS]->totals.hash, 0);
}
