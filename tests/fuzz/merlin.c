/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/fuzz/merlin.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/arena.h"
#include "lib/base/assert.h"
#include "lib/store/view/published.h"
#include "lib/store/view/view.h"
#include "lib/wire/record.h"

static void retire_at_once(void *host, struct sl_retire_ticket *ticket)
{
    (void)host;
    sl_retire_done(ticket);
}

struct sl_endpoint merlin_address_of(uint8_t number)
{
    const uint8_t ip[4] = {192, 0, 2, number};
    return sl_endpoint_v4(ip, 7947);
}

static const struct member {
    const char *name;
    uint64_t seconds;
    enum sl_status status;
} members[] = {
    {"merlin", 1735689660, SL_ALIVE},  {"kestrel", 1735689600, SL_ALIVE},
    {"hobby", 1735689720, SL_SUSPECT}, {"harrier", 1735689720, SL_DEAD},
    {"goshawk", 1735689720, SL_LEFT},
};

#define MEMBERS 5

static uint64_t word_of(const struct member *m)
{
    return sl_word(m->seconds, 0, m->status);
}

static struct sl_view *create_view(const struct sl_cluster *cluster)
{
    struct sl_view_config config;
    memset(&config, 0, sizeof(config));
    config.cluster = *cluster;
    config.max_members = 2 * MEMBERS;
    config.load_percent = 35;
    config.member_record_bytes = 128;
    config.retire = retire_at_once;
    struct sl_arena arena = sl_arena_for_sizing();
    sl_view_create(&arena, &config);
    arena.size_bytes = arena.used_bytes;
    arena.used_bytes = 0;
    arena.base = aligned_alloc(SL_CACHE_LINE, arena.size_bytes);
    SL_ASSERT(arena.base != NULL);
    memset(arena.base, 0, arena.size_bytes);
    struct sl_view *view = sl_view_create(&arena, &config);
    for (uint8_t i = 0; i < MEMBERS; i++) {
        struct sl_identity identity;
        uint32_t slot;
        memset(&identity, 0, sizeof(identity));
        identity.v4 = merlin_address_of(i);
        identity.name = identity.zone = members[i].name;
        identity.name_bytes = (uint8_t)strlen(members[i].name);
        uint64_t id = sl_member_id(cluster, members[i].name, identity.name_bytes);
        SL_ASSERT(sl_view_add(view, id, word_of(&members[i]), &identity, &slot) == 0);
        if (members[i].status != SL_DEAD) /* leave one unvalidated, to cover both paths */
            sl_view_mark_validated(view, slot);
    }
    sl_view_summary_mutable(view)->self_word = word_of(&members[MERLIN]);
    return view;
}

static void fill_block(struct sl_rumor_block *block)
{
    block->number = 1;
    for (uint64_t id = 2; id < 12; id++, block->record_count++) {
        uint32_t bytes =
            sl_record_write_accusation(block->records + block->bytes, SL_RECORD_ACCUSATION_BYTES,
                                       id, sl_word(id, 0, SL_SUSPECT), 1);
        block->bytes = (uint16_t)(block->bytes + bytes);
    }
}

struct merlin *merlin_create(void)
{
    struct sl_cluster cluster = sl_cluster_from_name("murmuration");
    struct merlin *node = calloc(1, sizeof(*node));
    SL_ASSERT(node != NULL);
    fill_block(&node->block);
    node->fast.view = create_view(&cluster);
    /* The member store can stand in for every kind: it only decides which items are new. */
    for (uint32_t kind = 0; kind < SL_STORE_KINDS; kind++)
        node->fast.stores[kind] = sl_view_get_store(node->fast.view);
    node->fast.summary = sl_view_summary(node->fast.view);
    node->fast.block = &node->block;
    node->fast.self_id = sl_member_id(&cluster, members[MERLIN].name, strlen(members[MERLIN].name));
    node->fast.initial_word = word_of(&members[MERLIN]);
    node->fast.self_v4 = merlin_address_of(MERLIN);
    node->fast.cluster_id = cluster.id;
    node->fast.boot_salt = 1;
    node->fast.word_max = sl_word_max_acceptable(SL_GENERATION_EPOCH_S);
    node->fast.frame_bytes = SL_MERLIN_FRAME_BYTES;
    node->fast.pmtu_bytes_min = SL_MERLIN_FRAME_BYTES;
    node->fast.bandwidth_limit = UINT32_MAX;
    node->fast.piggyback_bytes_per_second = UINT32_MAX;
    node->fast.unreachable_zones = node->unreachable_zones;
    node->fast.unreachable_end = 2;
    node->fast.unreachable_zones[1] = sl_member_id(&cluster, "merlin", 6);
    return node;
}

void merlin_reset(struct merlin *node)
{
    memset(&node->counters, 0, sizeof(node->counters));
    sl_lane_init(&node->lane, 0, 1, &node->counters);
}
