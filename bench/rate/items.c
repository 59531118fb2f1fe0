/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/items.h"

#include <string.h>

#include "lib/gossip/items/merge.h"
#include "lib/wire/state_record.h"

#define KEY_BYTES   (sizeof(BENCH_ITEM_KEY) - 1)
#define VALUE_BYTES 64

uint32_t bench_item_put_stale(const struct bench_members *m, uint32_t number, uint8_t *at,
                              uint32_t room_bytes)
{
    char text[KEY_BYTES + VALUE_BYTES];
    memcpy(text, BENCH_ITEM_KEY, KEY_BYTES);
    memset(text + KEY_BYTES, 'a' + (int)(m->versions[number] % 26), VALUE_BYTES);
    const struct sl_state_record record = {
        .id = sl_item_id(&m->cluster, m->ids[number], BENCH_ITEM_KEY, KEY_BYTES),
        .word = m->versions[number] << SL_ITEM_STATUS_BITS,
        .owner_id = m->ids[number],
        .key_bytes = KEY_BYTES,
        .value_bytes = VALUE_BYTES,
        .text = text,
    };
    return sl_state_record_write(at, room_bytes, SL_RECORD_STATE, &record);
}

uint32_t bench_item_put_novel(struct bench_members *m, uint32_t number, uint8_t *at,
                              uint32_t room_bytes)
{
    m->versions[number]++;
    uint32_t bytes = bench_item_put_stale(m, number, at, room_bytes);
    m->versions[number] -= bytes == 0;
    return bytes;
}

void bench_items_preload(const struct bench_members *m, struct sl_engine *engine)
{
    uint8_t record[SL_FRAME_BYTES];
    for (uint32_t i = 1; i < m->count; i++)
        sl_owned_merge(engine, record, bench_item_put_stale(m, i, record, sizeof(record)),
                       (struct sl_merge_source){.is_repair = false});
}
