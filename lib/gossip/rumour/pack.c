/* SPDX-License-Identifier: BSD-3-Clause */
/* Packs rumours into frames, the most urgent first. */
#include "lib/gossip/rumour/spread_state.h"

/* A frame is full after this many records that did not fit. */
#define MISFITS_MAX 8

/* Guaranteed shares of a frame's room. The most urgent class takes the rest, so no flood of a class
 * delays a more urgent one. The shares of members' classes add up to SHARES_OF_MEMBERS; the shares
 * of other classes are added while these have news. */
#define SHARES_OF_MEMBERS 8
static const uint32_t shares[SL_CLASS_COUNT] = {[SL_CLASS_REFUTATION] = 3,
                                                [SL_CLASS_SUSPICION] = 3,
                                                [SL_CLASS_MEMBERSHIP] = 2,
                                                [SL_CLASS_HARD] = 1,
                                                [SL_CLASS_SOFT] = 1};

static uint32_t sum_of_shares(const struct sl_rumours *rumours)
{
    uint32_t sum = SHARES_OF_MEMBERS;
    for (int c = SL_CLASS_MEMBERSHIP + 1; c < SL_CLASS_COUNT; c++)
        sum += rumours->used_lists[c] != 0 ? shares[c] : 0;
    return sum;
}

/* A frame being filled with rumours. */
struct load {
    uint8_t *frame;
    uint32_t length_bytes;
    uint32_t limit_bytes;
    struct sl_payload *payload;
    uint32_t first;        /* entry that was loaded before all others */
    uint32_t parcels_most; /* no further parcel once they take this many bytes */
};

/* false: it does not fit. */
static bool load_one(struct sl_engine *e, struct load *load, uint32_t entry)
{
    const struct sl_rumours *rumours = &e->spread->rumours;
    const struct sl_rumour *rumour = &rumours->all[entry];
    uint32_t item = sl_rumour_item(rumours, entry);
    uint32_t bytes = sl_item_writers[item >> SL_ITEM_KIND_SHIFT](
        e, load->frame + load->length_bytes, load->limit_bytes - load->length_bytes,
        sl_item_number(item), rumour->record_type, rumour->accuser_id);
    if (bytes == 0)
        return false;
    load->length_bytes += bytes;
    load->payload->entries[load->payload->count++] = entry;
    load->payload->parcel_bytes += rumour->traffic > SL_CLASS_MEMBERSHIP ? bytes : 0;
    return true;
}

/* Have parcels used up their share of this frame? */
static bool is_over(const struct load *load, uint32_t traffic)
{
    return traffic > SL_CLASS_MEMBERSHIP && load->payload->parcel_bytes >= load->parcels_most;
}

static struct load begin(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                         uint32_t limit_bytes, struct sl_payload *payload)
{
    uint32_t most = (limit_bytes - length_bytes) / SL_PARCEL_SHARE;
    uint32_t affordable = sl_parcels_budget(e);
    return (struct load){frame,   length_bytes,  limit_bytes,
                         payload, SL_ENTRY_NONE, most < affordable ? most : affordable};
}

/* Loads one class from after `entry` on, until `until_bytes`. Returns the last entry looked at. */
static uint32_t load_class(struct sl_engine *e, struct load *load, enum sl_class traffic,
                           uint32_t entry, uint32_t until_bytes)
{
    uint32_t misfits = 0;
    while (load->payload->count < SL_STEP_RECORDS_MAX && misfits < MISFITS_MAX) {
        uint32_t next = sl_rumours_walk(&e->spread->rumours, traffic, entry);
        if (next == SL_ENTRY_NONE || load->length_bytes >= until_bytes || is_over(load, traffic))
            break;
        entry = next;
        if (next != load->first)
            misfits += !load_one(e, load, next);
    }
    return entry;
}

bool sl_pack_puts_deaths_first(const struct sl_engine *e)
{
    return e->evidence.is_signed && !sl_health_is_mass_death(&e->health);
}

uint32_t sl_pack_rumours(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                         uint32_t limit_bytes, struct sl_payload *payload)
{
    uint32_t reached[SL_CLASS_COUNT];
    const struct sl_rumours *rumours = &e->spread->rumours;
    struct load load = begin(e, frame, length_bytes, limit_bytes, payload);
    /* This node's own claim goes first, because no other node can begin to spread it. */
    load.first = sl_slot_map_find(&rumours->map, e->spread->own_item);
    if (sl_rumours_class(rumours, e->spread->own_item) != SL_CLASS_COUNT)
        load_one(e, &load, load.first);
    uint32_t room = load.limit_bytes - load.length_bytes, sum = sum_of_shares(rumours);
    for (int c = 0; c < SL_CLASS_COUNT; c++)
        reached[c] = SL_ENTRY_NONE;
    if (sl_pack_puts_deaths_first(e))
        reached[SL_CLASS_SUSPICION] =
            load_class(e, &load, SL_CLASS_SUSPICION, SL_ENTRY_NONE, load.length_bytes + 1);
    for (int c = 0; c < SL_CLASS_COUNT; c++) {
        uint32_t until = load.length_bytes + room * shares[c] / sum;
        reached[c] = load_class(e, &load, (enum sl_class)c, reached[c], until);
    }
    for (int c = 0; c < SL_CLASS_COUNT; c++) {
        /* SL_ENTRY_NONE: nothing of this class was loaded yet, so this begins at its start. */
        if (shares[c] != 0)
            load_class(e, &load, (enum sl_class)c, reached[c], load.limit_bytes);
    }
    return load.length_bytes;
}

uint32_t sl_pack_pull_only(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                           uint32_t limit_bytes, struct sl_payload *payload)
{
    const struct sl_rumours *rumours = &e->spread->rumours;
    struct load load = begin(e, frame, length_bytes, limit_bytes, payload);
    uint32_t misfits = 0;
    uint32_t entry = sl_rumours_walk_pull_only(rumours, SL_ENTRY_NONE);
    while (entry != SL_ENTRY_NONE && payload->count < SL_STEP_RECORDS_MAX &&
           misfits < MISFITS_MAX && rumours->all[entry].pull_only_until_ns > e->now_ns) {
        if (!is_over(&load, rumours->all[entry].traffic))
            misfits += !load_one(e, &load, entry);
        entry = sl_rumours_walk_pull_only(rumours, entry);
    }
    return load.length_bytes;
}
