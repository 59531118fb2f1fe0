/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The wire identifier of a group, derived from its name and addresses (lib/wire/WIRE.md). */
#include <string.h>

#include "lib/base/bytes.h"
#include "lib/base/hash.h"
#include "lib/starling/group.h"

#define SL_GROUP_ID_BYTES 12

struct sl_group_id {
    uint32_t name;   /* hash of the group's name; never 0 */
    uint32_t v4, v6; /* 0 if the group has no address of that family */
};

static inline bool sl_group_has_v6(const struct sl_group_config *group)
{
    static const uint8_t none[sizeof(group->address6)] = {0};
    return memcmp(group->address6, none, sizeof(none)) != 0;
}

/*
 * Derive a group's ID. The last 32 bits of an IPv6 address are added to a hash of the first 96, so
 * that addresses in one /96 do not collide, except where a sum of 0 becomes 1.
 */
static inline struct sl_group_id sl_group_id_from_config(const struct sl_cluster *cluster,
                                                         const struct sl_group_config *group)
{
    const uint32_t name =
        (uint32_t)sl_cluster_hash(cluster, SL_HASH_GROUP_NAME, group->name, strlen(group->name));
    const uint32_t v6 =
        (uint32_t)sl_cluster_hash(cluster, SL_HASH_GROUP_PREFIX, group->address6, 12) +
        sl_be32_load(group->address6 + 12);
    const struct sl_group_id id = {name + (name == 0), sl_be32_load(group->address4),
                                   sl_group_has_v6(group) ? v6 + (v6 == 0) : 0};
    return id;
}

static inline uint64_t sl_table_id_from_name(const struct sl_cluster *cluster, const char *table)
{
    return sl_derive_id(cluster, SL_HASH_TABLE_ID, table, strlen(table));
}

/* Derive the ID by which votes cover a table. */
static inline struct sl_group_id sl_group_id_from_table(const struct sl_cluster *cluster,
                                                        const char *table)
{
    const uint32_t name = (uint32_t)sl_table_id_from_name(cluster, table);
    const struct sl_group_id id = {name + (name == 0), 0, 0};
    return id;
}

static inline bool sl_group_ids_equal(const struct sl_group_id *a, const struct sl_group_id *b)
{
    return a->name == b->name && a->v4 == b->v4 && a->v6 == b->v6;
}

/*
 * Return true if the groups share a name or an address, and so must not have different owners. A
 * hash collision is safe: it can only prevent ownership.
 */
static inline bool sl_group_ids_overlap(const struct sl_group_id *a, const struct sl_group_id *b)
{
    return a->name == b->name || (a->v4 != 0 && a->v4 == b->v4) || (a->v6 != 0 && a->v6 == b->v6);
}
