/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/packer.h"

#include "lib/gossip/items/items_state.h"
#include "lib/gossip/node/core.h"

/* Stop packing a class after this many records have failed to fit. */
#define MISFITS_MAX 4

/* High-rate originators have low priority, but are guaranteed 1/BUSY_SHARE of a frame. */
#define BUSY_SHARE 4

/* Sends that make up one round of HAVEs, and the maximum number of such rounds per item. */
#define SENDS_PER_HAVE_ROUND 3
#define HAVE_ROUNDS_MAX      4
/* Add one round of HAVEs for every 1/LOSS_PER_HAVE_ROUND of WANTs that are lost. */
#define LOSS_PER_HAVE_ROUND  7

/* ---- records ---- */

static bool pack_record(struct sl_engine *e, struct sl_items *o, struct sl_packer *packer,
                        uint32_t entry, uint32_t limit_bytes)
{
    uint8_t *record = packer->frame + packer->length_bytes;
    uint32_t bytes = sl_items_encode_slot(e, o, sl_rumor_item(&o->rumors, entry), record,
                                          limit_bytes - packer->length_bytes);
    if (bytes == 0)
        return false;
    /* Take the hop count from the rumor, because simulated nodes share the stored record. */
    record[SL_STATE_AT_HOPS] = o->rumors.all[entry].hops;
    packer->records.entries[packer->records.count++] = entry;
    packer->length_bytes += bytes;
    return true;
}

/*
 * Pack the first record that did not fit in the previous frame, so that newer small items cannot
 * starve a large one. Return false if it needs more budget, which the caller then saves up.
 */
static bool pack_leftover(struct sl_engine *e, struct sl_items *o, struct sl_packer *packer,
                          uint32_t entry, uint32_t limit_bytes, bool is_whole_frame)
{
    if (entry != SL_ENTRY_NONE && !pack_record(e, o, packer, entry, limit_bytes) && !is_whole_frame)
        return false;
    packer->first = entry;
    o->leftover = 0;
    return true;
}

/* Return the rumor left over from the previous frame, or SL_ENTRY_NONE. */
static uint32_t find_leftover(const struct sl_items *o)
{
    uint32_t entry =
        o->leftover == 0 ? SL_ENTRY_NONE : sl_slot_map_find(&o->rumors.map, o->leftover - 1);
    if (entry == SL_ENTRY_NONE)
        return entry;
    const struct sl_rumor *rumor = &o->rumors.all[entry];
    return rumor->pushed && rumor->sends < SL_SENDS_EAGER ? entry : SL_ENTRY_NONE;
}

/*
 * Append the full records of a class that follow `entry` in queue order, stopping at rumors that
 * are due only for a HAVE. Return the last entry visited.
 */
static uint32_t pack_class(struct sl_engine *e, struct sl_items *o, struct sl_packer *packer,
                           enum sl_class traffic, uint32_t entry, uint32_t limit_bytes)
{
    uint32_t misfits = 0;
    while (packer->records.count < SL_STEP_RECORDS_MAX && misfits < MISFITS_MAX) {
        uint32_t next = sl_rumors_walk(&o->rumors, traffic, entry);
        if (next == SL_ENTRY_NONE || o->rumors.all[next].sends >= SL_SENDS_EAGER)
            break;
        entry = next;
        if (entry == packer->first || pack_record(e, o, packer, entry, limit_bytes))
            continue;
        misfits++;
        if (o->leftover == 0)
            o->leftover = sl_rumor_item(&o->rumors, entry) + 1;
    }
    return entry;
}

void sl_packer_add_local_updates(struct sl_engine *e, struct sl_items *o, struct sl_packer *packer,
                                 uint32_t limit_bytes)
{
    uint32_t left = SL_STEP_RECORDS_MAX;
    for (int traffic = SL_CLASS_POLICY; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = o->rumors.lists[traffic][0].head;
        for (; entry != SL_ENTRY_NONE && left > 0; entry = o->rumors.all[entry].next, left--) {
            if (o->rumors.all[entry].hops == 0)
                (void)pack_record(e, o, packer, entry, limit_bytes);
        }
    }
}

/* ---- HAVEs ---- */

/* Collect up to `max` rumors that are due for a HAVE, in queue order. */
static void collect_haves(const struct sl_rumors *rumors, struct sl_packer *packer, uint32_t max)
{
    for (enum sl_class traffic = SL_CLASS_POLICY; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = sl_rumors_walk_from(rumors, traffic, SL_SENDS_EAGER);
        while (entry != SL_ENTRY_NONE && rumors->all[entry].sends < SL_SENDS_DELAYED &&
               packer->announced_count < max) {
            packer->announced[packer->announced_count++] = entry;
            entry = sl_rumors_walk(rumors, traffic, entry);
        }
    }
}

static void pack_haves(struct sl_items *o, struct sl_packer *packer, uint32_t limit_bytes)
{
    const uint32_t free_bytes = limit_bytes - packer->length_bytes,
                   rest = free_bytes % SL_HAVES_BYTES_MAX;
    const uint32_t fit = free_bytes / SL_HAVES_BYTES_MAX * SL_HAVES_MAX +
                         (rest > SL_HAVES_HEAD ? (rest - SL_HAVES_HEAD) / SL_HAVE_BYTES : 0);
    collect_haves(&o->rumors, packer, fit < SL_PACKER_HAVES_MAX ? fit : SL_PACKER_HAVES_MAX);
    for (uint32_t i = 0; i < packer->announced_count;) {
        struct sl_haves haves = {.type = SL_RECORD_HAVE, .kind = (uint8_t)o->config.kind};
        for (; i < packer->announced_count && haves.count < SL_HAVES_MAX; i++) {
            const uint32_t slot = sl_rumor_item(&o->rumors, packer->announced[i]);
            haves.all[haves.count++] = sl_have_from_item(sl_store_slot_id(&o->store, slot),
                                                         sl_store_slot_word(&o->store, slot));
        }
        packer->length_bytes += sl_haves_write(packer->frame + packer->length_bytes,
                                               limit_bytes - packer->length_bytes, &haves);
    }
}

/* ---- a round's frame ---- */

void sl_packer_add_updates(struct sl_engine *e, struct sl_items *o, struct sl_packer *packer,
                           uint32_t limit_bytes, bool is_whole_frame)
{
    uint32_t leftover = find_leftover(o);
    /*
     * A leftover record may need the whole frame, so skip the HAVEs unless the store is busy and
     * relies on them. If there are urgent records, HAVEs get at most half of the space.
     */
    const uint32_t urgent_bytes =
        sl_items_has_urgent(o) ? (limit_bytes - packer->length_bytes) / 2 : 0;
    if (leftover == SL_ENTRY_NONE || sl_items_is_busy(e, o))
        pack_haves(o, packer, limit_bytes - urgent_bytes);
    packer->first = SL_ENTRY_NONE;
    if (leftover != SL_ENTRY_NONE && o->rumors.all[leftover].traffic == SL_CLASS_POLICY)
        leftover = SL_ENTRY_NONE;
    pack_class(e, o, packer, SL_CLASS_POLICY, SL_ENTRY_NONE, limit_bytes);
    if (!pack_leftover(e, o, packer, leftover, limit_bytes, is_whole_frame))
        return;
    bool are_busy = o->rumors.used_lists[SL_CLASS_BULK] != 0;
    uint32_t reserved = are_busy ? (limit_bytes - packer->length_bytes) / BUSY_SHARE : 0;
    uint32_t reached =
        pack_class(e, o, packer, SL_CLASS_STATE, SL_ENTRY_NONE, limit_bytes - reserved);
    pack_class(e, o, packer, SL_CLASS_BULK, SL_ENTRY_NONE, limit_bytes);
    if (reserved > 0)
        pack_class(e, o, packer, SL_CLASS_STATE, reached, limit_bytes);
}

bool sl_packer_is_full(const struct sl_items *o, const struct sl_packer *packer)
{
    return packer->records.count == SL_STEP_RECORDS_MAX ||
           packer->announced_count == SL_PACKER_HAVES_MAX ||
           (o->leftover != 0 && packer->records.count + packer->announced_count > 0);
}

/*
 * Return the send count at which a rumor is retired. Without loss, one round of HAVEs is enough,
 * because it includes the ring successor. Use the maximum during a mass failure, and for items of
 * departed originators, which anti-entropy does not repair.
 */
static uint32_t retransmit_limit(const struct sl_engine *e, const struct sl_items *o,
                                 uint32_t entry)
{
    const uint64_t word = sl_store_slot_word(&o->store, sl_rumor_item(&o->rumors, entry));
    uint32_t rounds = 1 + o->wants.loss_rate * LOSS_PER_HAVE_ROUND / SL_WANTS_ALL;
    if (rounds > HAVE_ROUNDS_MAX || word & SL_ITEM_HIDDEN || sl_health_is_mass_failure(&e->health))
        rounds = HAVE_ROUNDS_MAX;
    return SL_SENDS_EAGER + rounds * SENDS_PER_HAVE_ROUND;
}

void sl_packer_count_sends(struct sl_engine *e, struct sl_items *o, const struct sl_packer *packer,
                           uint32_t sends)
{
    for (uint32_t i = 0; i < packer->announced_count; i++)
        sl_rumors_add_sends(&o->rumors, packer->announced[i], sends,
                            retransmit_limit(e, o, packer->announced[i]), e->now_ns);
    /*
     * Cap the send count at SL_SENDS_EAGER, so that every pushed item is later announced in a round
     * of HAVEs too.
     */
    for (uint32_t i = 0; i < packer->records.count; i++) {
        const uint32_t entry = packer->records.entries[i];
        const uint32_t left = SL_SENDS_EAGER - o->rumors.all[entry].sends;
        sl_rumors_add_sends(&o->rumors, entry, sends < left ? sends : left, SL_SENDS_MAX,
                            e->now_ns);
    }
    sl_rumors_expire(&o->rumors, e->now_ns, SL_PACKER_HAVES_MAX);
}
