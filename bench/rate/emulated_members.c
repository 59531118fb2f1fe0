/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/emulated_members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/gossip/log/replica.h"
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"

struct sl_endpoint bench_member_ipv4_endpoint(uint32_t number)
{
    uint8_t ip[4] = {10, (uint8_t)(1 + (number >> 16)), (uint8_t)(number >> 8), (uint8_t)number};
    return sl_endpoint_v4(ip, SL_UDP_PORT);
}

struct sl_endpoint bench_member_ipv6_endpoint(uint32_t number)
{
    uint8_t ip[16] = {0xfd, 1};
    sl_be32_store(ip + 12, 1 + number);
    return sl_endpoint_v6(ip, SL_UDP_PORT);
}

struct sl_identity bench_member_identity(const struct bench_members *members, uint32_t number,
                                         char name[BENCH_NAME_BYTES])
{
    struct sl_identity identity;
    memset(&identity, 0, sizeof(identity));
    identity.v4 = bench_member_ipv4_endpoint(number);
    if (members->v6)
        identity.v6 = bench_member_ipv6_endpoint(number);
    identity.name = name;
    identity.name_bytes = (uint8_t)snprintf(name, BENCH_NAME_BYTES, "bench-%06u", number);
    identity.zone = "";
    return identity;
}

int bench_members_create(struct bench_members *members, const char *cluster, uint32_t count,
                         bool v6)
{
    memset(members, 0, sizeof(*members));
    members->cluster = sl_cluster_from_name(cluster);
    members->count = count;
    members->v6 = v6;
    members->ids = calloc(count, sizeof(*members->ids));
    members->words = calloc(count, sizeof(*members->words));
    members->versions = calloc(count, sizeof(*members->versions));
    if (members->ids == NULL || members->words == NULL || members->versions == NULL) {
        fprintf(stderr, "starling-bench: no memory for %u members\n", count);
        bench_members_destroy(members);
        return -1;
    }
    for (uint32_t i = 0; i < count; i++) {
        char name[BENCH_NAME_BYTES];
        struct sl_identity identity = bench_member_identity(members, i, name);
        members->ids[i] = sl_member_id(&members->cluster, name, identity.name_bytes);
        members->words[i] = sl_word(BENCH_GENERATION + i, 1, SL_ALIVE);
        members->versions[i] = sl_version_from_us(BENCH_GENERATION * 1000000);
    }
    return 0;
}

void bench_members_destroy(struct bench_members *members)
{
    free(members->ids);
    free(members->words);
    free(members->versions);
    members->ids = members->words = members->versions = NULL;
}

static uint32_t write_alive_record(const struct bench_members *members, uint32_t number,
                                   uint8_t *at, uint32_t capacity_bytes)
{
    char name[BENCH_NAME_BYTES];
    struct sl_identity identity = bench_member_identity(members, number, name);
    return sl_record_write_alive(at, capacity_bytes, members->ids[number], members->words[number],
                                 &identity);
}

uint32_t bench_member_write_refuted_accusation(const struct bench_members *members, uint32_t number,
                                               uint8_t *at, uint32_t capacity_bytes)
{
    uint64_t accused = sl_word(sl_word_generation(members->words[number]), 0, SL_SUSPECT);
    uint64_t accuser_id = members->ids[number == 1 ? 2 : 1];
    return sl_record_write_accusation(at, capacity_bytes, members->ids[number], accused,
                                      accuser_id);
}

uint32_t bench_member_write_stale_record(const struct bench_members *members, uint32_t number,
                                         struct sl_prng *random, uint8_t *at,
                                         uint32_t capacity_bytes)
{
    return sl_prng_below(random, 2) != 0
               ? write_alive_record(members, number, at, capacity_bytes)
               : bench_member_write_refuted_accusation(members, number, at, capacity_bytes);
}

uint32_t bench_member_write_new_alive(struct bench_members *members, uint32_t number, uint8_t *at,
                                      uint32_t capacity_bytes)
{
    uint64_t before = members->words[number];
    members->words[number] = sl_word_refute(before);
    uint32_t bytes = write_alive_record(members, number, at, capacity_bytes);
    if (bytes == 0)
        members->words[number] = before;
    return bytes;
}

/* ---- kv state ---- */

#define KEY_BYTES   (sizeof(BENCH_ITEM_KEY) - 1)
#define VALUE_BYTES 64

uint32_t bench_item_write_stale_record(const struct bench_members *members, uint32_t number,
                                       uint8_t *at, uint32_t capacity_bytes)
{
    char text[KEY_BYTES + VALUE_BYTES];
    memcpy(text, BENCH_ITEM_KEY, KEY_BYTES);
    memset(text + KEY_BYTES, 'a' + (int)(members->versions[number] % 26), VALUE_BYTES);
    struct sl_state_record record = {
        .id = sl_item_id(&members->cluster, members->ids[number], BENCH_ITEM_KEY, KEY_BYTES),
        .word = members->versions[number] << SL_ITEM_STATUS_BITS,
        .originator_id = members->ids[number],
        .key_bytes = KEY_BYTES,
        .value_bytes = VALUE_BYTES,
        .text = text,
        .run = 1,
    };
    record.digest = (uint32_t)sl_log_entry_hash(&members->cluster, &record);
    return sl_state_record_write(at, capacity_bytes, SL_RECORD_STATE, &record);
}

uint32_t bench_item_write_new_record(struct bench_members *members, uint32_t number, uint8_t *at,
                                     uint32_t capacity_bytes)
{
    members->versions[number]++;
    uint32_t bytes = bench_item_write_stale_record(members, number, at, capacity_bytes);
    members->versions[number] -= bytes == 0;
    return bytes;
}

void bench_items_preload(const struct bench_members *members, struct sl_engine *engine)
{
    uint8_t record[SL_FRAME_BYTES];
    for (uint32_t i = 1; i < members->count; i++)
        sl_items_merge(
            engine, record, bench_item_write_stale_record(members, i, record, sizeof(record)),
            (struct sl_merge_source){.is_repair = false, .merge_entry = sl_replica_merge_entry});
}
