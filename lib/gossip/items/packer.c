/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/packer.h"

#include "lib/gossip/items/schedule.h"
#include "lib/gossip/node/core.h"

/* Stop adding records of a traffic class to a frame after this many have failed to fit. */
#define SKIPPED_RECORDS_MAX 4

/*
 * Updates from members that write very often have low priority, but are guaranteed 1/BUSY_SHARE of
 * a frame.
 */
#define BUSY_SHARE 4

/*
 * After an item has been pushed in full, it is only announced, in HAVE records. These are the
 * transmissions per round of announcements, and the maximum rounds per item.
 */
#define SENDS_PER_HAVE_ROUND 3
#define HAVE_ROUNDS_MAX      4
/*
 * Announce items for one more round for each 1/LOSS_PER_HAVE_ROUND of measured loss among item
 * requests (WANTs).
 */
#define LOSS_PER_HAVE_ROUND  7

/* ---- records ---- */

static bool pack_record(struct sl_engine *e, struct sl_items *items, struct sl_packer *packer,
                        uint32_t entry, uint32_t limit_bytes)
{
    uint8_t *record = packer->frame + packer->length_bytes;
    uint32_t bytes = sl_items_encode_slot(e, items, sl_rumor_item(&items->rumors, entry), record,
                                          limit_bytes - packer->length_bytes);
    if (bytes == 0)
        return false;
    /* Take the hop count from the rumor, because simulated nodes share the stored record. */
    record[SL_STATE_AT_HOPS] = items->rumors.all[entry].hops;
    packer->records.entries[packer->records.count++] = entry;
    packer->length_bytes += bytes;
    return true;
}

/*
 * Pack the first record that did not fit in the previous frame, so that newer small items cannot
 * starve a large one. Return false if it needs more budget, which the caller then saves up.
 */
static bool pack_leftover_record(struct sl_engine *e, struct sl_items *items,
                                 struct sl_packer *packer, uint32_t entry, uint32_t limit_bytes,
                                 bool is_whole_frame)
{
    if (entry != SL_ENTRY_NONE && !pack_record(e, items, packer, entry, limit_bytes) &&
        !is_whole_frame)
        return false;
    packer->first = entry;
    items->leftover = 0;
    return true;
}

/* Return the rumor left over from the previous frame, or SL_ENTRY_NONE. */
static uint32_t find_leftover_rumor(const struct sl_items *items)
{
    uint32_t entry = items->leftover == 0
                         ? SL_ENTRY_NONE
                         : sl_slot_map_find(&items->rumors.map, items->leftover - 1);
    if (entry == SL_ENTRY_NONE)
        return entry;
    const struct sl_rumor *rumor = &items->rumors.all[entry];
    return rumor->pushed && rumor->sends < SL_SENDS_EAGER ? entry : SL_ENTRY_NONE;
}

/*
 * Append the full records of a class that follow `entry` in queue order, stopping at rumors that
 * are due only for a HAVE. Return the last entry visited.
 */
static uint32_t pack_traffic_class(struct sl_engine *e, struct sl_items *items,
                                   struct sl_packer *packer, enum sl_class traffic, uint32_t entry,
                                   uint32_t limit_bytes)
{
    uint32_t skipped_count = 0;
    while (packer->records.count < SL_STEP_RECORDS_MAX && skipped_count < SKIPPED_RECORDS_MAX) {
        uint32_t next = sl_rumors_next_in_class(&items->rumors, traffic, entry);
        if (next == SL_ENTRY_NONE || items->rumors.all[next].sends >= SL_SENDS_EAGER)
            break;
        entry = next;
        if (entry == packer->first || pack_record(e, items, packer, entry, limit_bytes))
            continue;
        skipped_count++;
        if (items->leftover == 0)
            items->leftover = sl_rumor_item(&items->rumors, entry) + 1;
    }
    return entry;
}

void sl_packer_add_local_updates(struct sl_engine *e, struct sl_items *items,
                                 struct sl_packer *packer, uint32_t limit_bytes)
{
    uint32_t left = SL_STEP_RECORDS_MAX;
    for (int traffic = SL_CLASS_POLICY; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = items->rumors.lists[traffic][0].head;
        for (; entry != SL_ENTRY_NONE && left > 0; entry = items->rumors.all[entry].next, left--) {
            if (items->rumors.all[entry].hops == 0)
                (void)pack_record(e, items, packer, entry, limit_bytes);
        }
    }
}

/* ---- HAVEs ---- */

/*
 * Collect up to `max` rumors that are to be announced (HAVE) rather than sent in full, in queue
 * order.
 */
static void collect_have_entries(const struct sl_rumors *rumors, struct sl_packer *packer,
                                 uint32_t max)
{
    for (enum sl_class traffic = SL_CLASS_POLICY; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = sl_rumors_first_with_min_sends(rumors, traffic, SL_SENDS_EAGER);
        while (entry != SL_ENTRY_NONE && packer->announced_count < max) {
            packer->announced[packer->announced_count++] = entry;
            entry = sl_rumors_next_in_class(rumors, traffic, entry);
        }
    }
}

static void pack_have_records(struct sl_items *items, struct sl_packer *packer,
                              uint32_t limit_bytes)
{
    const uint32_t free_bytes = limit_bytes - packer->length_bytes,
                   rest = free_bytes % SL_HAVES_BYTES_MAX;
    const uint32_t fit = free_bytes / SL_HAVES_BYTES_MAX * SL_HAVES_MAX +
                         (rest > SL_HAVES_HEAD ? (rest - SL_HAVES_HEAD) / SL_HAVE_BYTES : 0);
    collect_have_entries(&items->rumors, packer, SL_MIN(fit, SL_PACKER_HAVES_MAX));
    for (uint32_t i = 0; i < packer->announced_count;) {
        struct sl_haves haves = {.type = SL_RECORD_HAVE, .kind = (uint8_t)items->config.kind};
        for (; i < packer->announced_count && haves.count < SL_HAVES_MAX; i++) {
            const uint32_t slot = sl_rumor_item(&items->rumors, packer->announced[i]);
            haves.all[haves.count++] = sl_have_from_item(haves.kind == SL_STORE_POLICIES,
                                                         sl_store_slot_id(&items->store, slot),
                                                         sl_store_slot_word(&items->store, slot));
        }
        packer->length_bytes += sl_haves_write(packer->frame + packer->length_bytes,
                                               limit_bytes - packer->length_bytes, &haves);
    }
}

/* ---- a round's frame ---- */

void sl_packer_add_updates(struct sl_engine *e, struct sl_items *items, struct sl_packer *packer,
                           uint32_t limit_bytes, bool is_whole_frame)
{
    uint32_t leftover = find_leftover_rumor(items);
    /*
     * A record that did not fit in the previous frame may need all of this one, so skip the HAVE
     * announcements unless the store is busy and relies on them. If there are urgent records, HAVEs
     * get at most half of the space.
     */
    const uint32_t urgent_bytes =
        sl_items_has_urgent_updates(items) ? (limit_bytes - packer->length_bytes) / 2 : 0;
    if (leftover == SL_ENTRY_NONE || sl_items_is_busy(e, items))
        pack_have_records(items, packer, limit_bytes - urgent_bytes);
    packer->first = SL_ENTRY_NONE;
    if (leftover != SL_ENTRY_NONE && items->rumors.all[leftover].traffic == SL_CLASS_POLICY)
        leftover = SL_ENTRY_NONE;
    pack_traffic_class(e, items, packer, SL_CLASS_POLICY, SL_ENTRY_NONE, limit_bytes);
    if (!pack_leftover_record(e, items, packer, leftover, limit_bytes, is_whole_frame))
        return;
    bool are_busy = items->rumors.used_lists[SL_CLASS_BULK] != 0;
    uint32_t reserved = are_busy ? (limit_bytes - packer->length_bytes) / BUSY_SHARE : 0;
    uint32_t reached =
        pack_traffic_class(e, items, packer, SL_CLASS_STATE, SL_ENTRY_NONE, limit_bytes - reserved);
    pack_traffic_class(e, items, packer, SL_CLASS_BULK, SL_ENTRY_NONE, limit_bytes);
    if (reserved > 0)
        pack_traffic_class(e, items, packer, SL_CLASS_STATE, reached, limit_bytes);
}

bool sl_packer_is_full(const struct sl_items *items, const struct sl_packer *packer)
{
    return packer->records.count == SL_STEP_RECORDS_MAX ||
           packer->announced_count == SL_PACKER_HAVES_MAX ||
           (items->leftover != 0 && packer->records.count + packer->announced_count > 0);
}

/*
 * Return the send count at which a rumor is retired. Without loss, one round of announcements
 * (HAVEs) is enough, because each node also sends it to the next member in ID order (ring.h). Use
 * the maximum during a mass failure, and for items of departed originators, which anti-entropy does
 * not repair.
 */
static uint32_t retransmit_limit(const struct sl_engine *e, const struct sl_items *items,
                                 uint32_t entry)
{

    uint32_t rounds = 1 + items->wants.loss_rate * LOSS_PER_HAVE_ROUND / SL_WANTS_Q16_ONE;
    if (rounds > HAVE_ROUNDS_MAX || items->rumors.all[entry].is_orphan ||
        sl_health_is_mass_failure(&e->health))
        rounds = HAVE_ROUNDS_MAX;
    return SL_SENDS_EAGER + rounds * SENDS_PER_HAVE_ROUND;
}

void sl_packer_count_sends(struct sl_engine *e, struct sl_items *items,
                           const struct sl_packer *packer, uint32_t sends)
{
    for (uint32_t i = 0; i < packer->announced_count; i++)
        sl_rumors_add_sends(&items->rumors, packer->announced[i], sends,
                            retransmit_limit(e, items, packer->announced[i]), e->now_ns);
    /*
     * Cap the send count at SL_SENDS_EAGER, so that every pushed item is later announced in a round
     * of HAVEs too.
     */
    for (uint32_t i = 0; i < packer->records.count; i++) {
        const uint32_t entry = packer->records.entries[i];
        const uint32_t left = SL_SENDS_EAGER - items->rumors.all[entry].sends;
        sl_rumors_add_sends(&items->rumors, entry, SL_MIN(sends, left), SL_SENDS_MAX, e->now_ns);
    }
    sl_rumors_expire(&items->rumors, e->now_ns, SL_PACKER_HAVES_MAX);
}
