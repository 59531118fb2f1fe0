/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/emulated_members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/limits.h"
#include "lib/gossip/items/merge.h"
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"

struct sl_endpoint bench_member_v4(uint32_t number)
{
    uint8_t ip[4] = {10, (uint8_t)(1 + (number >> 16)), (uint8_t)(number >> 8), (uint8_t)number};
    return sl_endpoint_v4(ip, SL_UDP_PORT);
}

struct sl_endpoint bench_member_v6(uint32_t number)
{
    uint8_t ip[16] = {0xfd, 1};
    sl_be32_store(ip + 12, 1 + number);
    return sl_endpoint_v6(ip, SL_UDP_PORT);
}

struct sl_identity bench_member_identity(const struct bench_members *m, uint32_t number,
                                         char name[BENCH_NAME_BYTES])
{
    struct sl_identity identity;
    memset(&identity, 0, sizeof(identity));
    identity.v4 = bench_member_v4(number);
    if (m->v6)
        identity.v6 = bench_member_v6(number);
    identity.name = name;
    identity.name_bytes = (uint8_t)snprintf(name, BENCH_NAME_BYTES, "bench-%06u", number);
    identity.zone = "";
    return identity;
}

int bench_members_create(struct bench_members *m, const char *cluster, uint32_t count, bool v6)
{
    memset(m, 0, sizeof(*m));
    m->cluster = sl_cluster_from_name(cluster);
    m->count = count;
    m->v6 = v6;
    m->ids = calloc(count, sizeof(*m->ids));
    m->words = calloc(count, sizeof(*m->words));
    m->versions = calloc(count, sizeof(*m->versions));
    if (m->ids == NULL || m->words == NULL || m->versions == NULL) {
        fprintf(stderr, "starling-bench: no memory for %u members\n", count);
        bench_members_destroy(m);
        return -1;
    }
    for (uint32_t i = 0; i < count; i++) {
        char name[BENCH_NAME_BYTES];
        struct sl_identity identity = bench_member_identity(m, i, name);
        m->ids[i] = sl_member_id(&m->cluster, name, identity.name_bytes);
        m->words[i] = sl_word(BENCH_GENERATION + i, 1, SL_ALIVE);
        m->versions[i] = BENCH_GENERATION * 1000000;
    }
    return 0;
}

void bench_members_destroy(struct bench_members *m)
{
    free(m->ids);
    free(m->words);
    free(m->versions);
    m->ids = m->words = m->versions = NULL;
}

static uint32_t put_claim(const struct bench_members *m, uint32_t number, uint8_t *at,
                          uint32_t capacity_bytes)
{
    char name[BENCH_NAME_BYTES];
    struct sl_identity identity = bench_member_identity(m, number, name);
    return sl_record_write_alive(at, capacity_bytes, m->ids[number], m->words[number], &identity);
}

uint32_t bench_member_put_refuted_accusation(const struct bench_members *m, uint32_t number,
                                             uint8_t *at, uint32_t capacity_bytes)
{
    uint64_t accused = sl_word(sl_word_generation(m->words[number]), 0, SL_SUSPECT);
    uint64_t accuser_id = m->ids[number == 1 ? 2 : 1];
    return sl_record_write_accusation(at, capacity_bytes, m->ids[number], accused, accuser_id);
}

uint32_t bench_member_put_stale(const struct bench_members *m, uint32_t number,
                                struct sl_prng *random, uint8_t *at, uint32_t capacity_bytes)
{
    return sl_prng_below(random, 2) != 0
               ? put_claim(m, number, at, capacity_bytes)
               : bench_member_put_refuted_accusation(m, number, at, capacity_bytes);
}

uint32_t bench_member_put_new_claim(struct bench_members *m, uint32_t number, uint8_t *at,
                                    uint32_t capacity_bytes)
{
    uint64_t before = m->words[number];
    m->words[number] = sl_word_refute(before);
    uint32_t bytes = put_claim(m, number, at, capacity_bytes);
    if (bytes == 0)
        m->words[number] = before;
    return bytes;
}

/* ---- kv state ---- */

#define KEY_BYTES   (sizeof(BENCH_ITEM_KEY) - 1)
#define VALUE_BYTES 64

uint32_t bench_item_put_stale(const struct bench_members *m, uint32_t number, uint8_t *at,
                              uint32_t capacity_bytes)
{
    char text[KEY_BYTES + VALUE_BYTES];
    memcpy(text, BENCH_ITEM_KEY, KEY_BYTES);
    memset(text + KEY_BYTES, 'a' + (int)(m->versions[number] % 26), VALUE_BYTES);
    const struct sl_state_record record = {
        .id = sl_item_id(&m->cluster, m->ids[number], BENCH_ITEM_KEY, KEY_BYTES),
        .word = m->versions[number] << SL_ITEM_STATUS_BITS,
        .originator_id = m->ids[number],
        .key_bytes = KEY_BYTES,
        .value_bytes = VALUE_BYTES,
        .text = text,
    };
    return sl_state_record_write(at, capacity_bytes, SL_RECORD_STATE, &record);
}

uint32_t bench_item_put_new(struct bench_members *m, uint32_t number, uint8_t *at,
                            uint32_t capacity_bytes)
{
    m->versions[number]++;
    uint32_t bytes = bench_item_put_stale(m, number, at, capacity_bytes);
    m->versions[number] -= bytes == 0;
    return bytes;
}

void bench_items_preload(const struct bench_members *m, struct sl_engine *engine)
{
    uint8_t record[SL_FRAME_BYTES];
    for (uint32_t i = 1; i < m->count; i++)
        sl_items_merge(engine, record, bench_item_put_stale(m, i, record, sizeof(record)),
                       (struct sl_merge_source){.is_repair = false});
}
