/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/rumor/transitives.h"

#include <string.h>

#include "lib/gossip/rumor/gossip_state.h"
#include "lib/wire/record_prefix.h"

/*
 * How long a record is sent and retained, in multiples of repair_delay. Retention must outlast the
 * sending by nodes that got the record later, or it would be treated as new again.
 */
#define SEND_REPAIR_DELAYS   4
#define RETAIN_REPAIR_DELAYS 16

void sl_transitives_create(struct sl_transitives *transitives, struct sl_arena *arena)
{
    transitives->ids = sl_arena_alloc(arena, SL_TRANSITIVES_MAX, sizeof(transitives->ids[0]));
    transitives->all = sl_arena_alloc(arena, SL_TRANSITIVES_MAX, sizeof(transitives->all[0]));
}

/* ---- types that this version knows ---- */

typedef void read_fn(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes);

#define DECLARE(number, name, read) read_fn read;
SL_TRANSITIVE_TYPES(DECLARE)

static read_fn *const readers[UINT8_MAX + 1] = {
#define READER(number, name, read) [number] = read,
    SL_TRANSITIVE_TYPES(READER)
#undef READER
};

/* ---- the store ---- */

/* Return the index of the matching or a free entry, or SL_TRANSITIVES_MAX if the table is full. */
static uint32_t find_entry(const struct sl_transitives *table, uint8_t type, uint64_t id)
{
    uint32_t free_index = SL_TRANSITIVES_MAX;
    for (uint32_t i = 0; i < SL_TRANSITIVES_MAX; i++) {
        if (table->ids[i] == id && table->all[i].record[0] == type)
            return i;
        if (table->ids[i] == 0 && free_index == SL_TRANSITIVES_MAX)
            free_index = i;
    }
    return free_index;
}

void sl_transitives_merge(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes)
{
    struct sl_transitives *table = &e->gossip->transitives;
    uint64_t id = sl_be64_load(record + SL_RECORD_AT_ID);
    uint64_t word = sl_be64_load(record + SL_RECORD_AT_WORD);
    uint32_t index = id != 0 && length_bytes <= SL_TRANSITIVE_BYTES_MAX
                         ? find_entry(table, record[0], id)
                         : SL_TRANSITIVES_MAX;
    if (index == SL_TRANSITIVES_MAX) {
        sl_engine_count_drop(e, SL_DROP_TRANSITIVE_REJECTED);
        return;
    }
    struct sl_transitive *transitive = &table->all[index];
    if (table->ids[index] != 0 && word <= sl_be64_load(transitive->record + SL_RECORD_AT_WORD))
        return;
    table->count += table->ids[index] == 0;
    table->ids[index] = id;
    transitive->received_ns = e->now_ns;
    transitive->length_bytes = (uint16_t)length_bytes;
    memcpy(transitive->record, record, length_bytes);
    if (readers[record[0]] != NULL)
        readers[record[0]](e, record, length_bytes);
    sl_gossip_disseminate(e, sl_item(SL_ITEM_TRANSITIVE, index), record[0],
                          sl_record_class(record[0]), 0);
}

static bool is_expired(const struct sl_engine *e, const struct sl_transitive *transitive)
{
    return e->now_ns - transitive->received_ns >= SEND_REPAIR_DELAYS * e->config.repair_delay_ns;
}

void sl_transitives_expire(struct sl_engine *e)
{
    struct sl_transitives *table = &e->gossip->transitives;
    for (uint32_t i = 0; table->count > 0 && i < SL_TRANSITIVES_MAX; i++) {
        if (table->ids[i] == 0 || !is_expired(e, &table->all[i]))
            continue;
        sl_rumors_remove(&e->gossip->rumors, sl_item(SL_ITEM_TRANSITIVE, i));
        if (e->now_ns - table->all[i].received_ns <
            RETAIN_REPAIR_DELAYS * e->config.repair_delay_ns)
            continue;
        table->ids[i] = 0;
        table->count--;
    }
}

/* ---- sending ---- */

uint32_t sl_transitives_budget(struct sl_engine *e)
{
    struct sl_transitives *table = &e->gossip->transitives;
    uint64_t max = e->config.bandwidth_limit / 4 / SL_TRANSITIVE_SHARE;
    uint64_t sent = sl_meter_sum(&table->meter, e->now_ns);
    return sent < max ? (uint32_t)(max - sent) / e->config.gossip_fanout + 1 : 0;
}

uint32_t sl_transitives_write(struct sl_engine *e, uint8_t *out, uint32_t capacity, uint32_t number,
                              uint8_t record_type, uint64_t accuser_id)
{
    (void)record_type, (void)accuser_id;
    const struct sl_transitive *transitive = &e->gossip->transitives.all[number];
    if (is_expired(e, transitive) || transitive->length_bytes > capacity)
        return 0;
    memcpy(out, transitive->record, transitive->length_bytes);
    return transitive->length_bytes;
}
