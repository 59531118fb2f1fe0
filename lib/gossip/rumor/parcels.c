/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/rumor/parcels.h"

#include <string.h>

#include "lib/gossip/rumor/spread_state.h"
#include "lib/wire/record_prefix.h"

/* A word is sent for SENT_PATIENCES times repair_delay, and remembered for KNOWN_PATIENCES
 * times. By then, all nodes that got it later have stopped sending as well, so it never counts as
 * new again. */
#define SENT_PATIENCES  4
#define KNOWN_PATIENCES 16

void sl_parcels_create(struct sl_parcels *parcels, struct sl_arena *arena)
{
    parcels->ids = sl_arena_take(arena, SL_PARCELS_MAX, sizeof(parcels->ids[0]));
    parcels->all = sl_arena_take(arena, SL_PARCELS_MAX, sizeof(parcels->all[0]));
}

/* ---- types that this version knows ---- */

typedef void read_fn(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes);

#define DECLARE(number, name, read) read_fn read;
SL_PARCEL_RECORDS(DECLARE)

static read_fn *const readers[UINT8_MAX + 1] = {
#define READER(number, name, read) [number] = read,
    SL_PARCEL_RECORDS(READER)
#undef READER
};

/* ---- the store ---- */

/* Index of the parcel with this type and id, else of a free place, else SL_PARCELS_MAX. */
static uint32_t find(const struct sl_parcels *p, uint8_t type, uint64_t id)
{
    uint32_t free_place = SL_PARCELS_MAX;
    for (uint32_t i = 0; i < SL_PARCELS_MAX; i++) {
        if (p->ids[i] == id && p->all[i].record[0] == type)
            return i;
        if (p->ids[i] == 0 && free_place == SL_PARCELS_MAX)
            free_place = i;
    }
    return free_place;
}

void sl_parcels_put(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes)
{
    struct sl_parcels *p = &e->spread->parcels;
    uint64_t id = sl_be64_load(record + SL_RECORD_AT_ID);
    uint64_t word = sl_be64_load(record + SL_RECORD_AT_WORD);
    uint32_t place =
        id != 0 && length_bytes <= SL_PARCEL_BYTES_MAX ? find(p, record[0], id) : SL_PARCELS_MAX;
    if (place == SL_PARCELS_MAX) {
        sl_engine_drop(e, SL_DROP_TRANSITIVE_REJECTED);
        return;
    }
    struct sl_parcel *parcel = &p->all[place];
    if (p->ids[place] != 0 && word <= sl_be64_load(parcel->record + SL_RECORD_AT_WORD))
        return;
    p->count += p->ids[place] == 0;
    p->ids[place] = id;
    parcel->taken_ns = e->now_ns;
    parcel->length_bytes = (uint16_t)length_bytes;
    memcpy(parcel->record, record, length_bytes);
    if (readers[record[0]] != NULL)
        readers[record[0]](e, record, length_bytes);
    sl_gossip_spread(e, sl_item(SL_ITEM_PARCEL, place), record[0], sl_record_class(record[0]), 0);
}

/* Has its word been sent for long enough? */
static bool is_over(const struct sl_engine *e, const struct sl_parcel *parcel)
{
    return e->now_ns - parcel->taken_ns >= SENT_PATIENCES * e->config.repair_delay_ns;
}

void sl_parcels_expire(struct sl_engine *e)
{
    struct sl_parcels *p = &e->spread->parcels;
    for (uint32_t i = 0; p->count > 0 && i < SL_PARCELS_MAX; i++) {
        if (p->ids[i] == 0 || !is_over(e, &p->all[i]))
            continue;
        sl_rumors_remove(&e->spread->rumors, sl_item(SL_ITEM_PARCEL, i));
        if (e->now_ns - p->all[i].taken_ns < KNOWN_PATIENCES * e->config.repair_delay_ns)
            continue;
        p->ids[i] = 0;
        p->count--;
    }
}

/* ---- sending ---- */

uint32_t sl_parcels_budget(struct sl_engine *e)
{
    struct sl_parcels *p = &e->spread->parcels;
    uint64_t most = e->config.bandwidth_limit / 4 / SL_PARCEL_SHARE;
    uint64_t sent = sl_meter_sum(&p->meter, e->now_ns);
    return sent < most ? (uint32_t)(most - sent) / e->config.gossip_fanout + 1 : 0;
}

uint32_t sl_parcels_write(struct sl_engine *e, uint8_t *out, uint32_t room_bytes, uint32_t number,
                          uint8_t record_type, uint64_t accuser_id)
{
    (void)record_type, (void)accuser_id;
    const struct sl_parcel *parcel = &e->spread->parcels.all[number];
    if (is_over(e, parcel) || parcel->length_bytes > room_bytes)
        return 0;
    memcpy(out, parcel->record, parcel->length_bytes);
    return parcel->length_bytes;
}
