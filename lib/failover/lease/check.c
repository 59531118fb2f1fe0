/* SPDX-License-Identifier: BSD-3-Clause */
/* Validation of the failover configuration. */
#include <errno.h>
#include <stdio.h>

#include "lib/base/errorf.h"
#include "lib/failover/lease/lease_private.h"
#include "lib/text/names.h"

#define QUORUM_VOTERS_MIN 3
#define HOST_BLOCKERS ((2u << SL_GROUP_BLOCKER_APPLICATION) - (1u << SL_GROUP_BLOCKER_NO_CARRIER))

/* Check the name of an item, such as voter 2. `index` is 0-based. */
static int check_name(const char name[SL_NAME_BYTES_MAX + 1], const char *item, uint32_t index,
                      char *errbuf, size_t errbuf_size)
{
    char subject[48];
    const size_t bytes = strnlen(name, SL_NAME_BYTES_MAX + 1);
    snprintf(subject, sizeof(subject), "the name of %s %u", item, index + 1);
    if (bytes == 0 || bytes > SL_NAME_BYTES_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size, "%s must have 1 to %d bytes", subject,
                         SL_NAME_BYTES_MAX);
    return sl_name_check(subject, name, bytes, errbuf, errbuf_size);
}

static int check_voters(const struct sl_failover_voters *voters, char *errbuf, size_t errbuf_size)
{
    if (voters->count == 0 || voters->count > SL_FAILOVER_VOTERS_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size, "%u voters are configured; expected 1 to %d",
                         voters->count, SL_FAILOVER_VOTERS_MAX);
    if (voters->version == 0 || voters->version > UINT16_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "invalid voters_version %u: expected an integer from 1 to 65535",
                         voters->version);
    for (uint32_t i = 0; i < voters->count; i++) {
        if (check_name(voters->names[i], "voter", i, errbuf, errbuf_size) != 0)
            return -EINVAL;
        for (uint32_t k = 0; k < i; k++) {
            if (strcmp(voters->names[i], voters->names[k]) == 0)
                return sl_errorf(EINVAL, errbuf, errbuf_size, "voter '%s' is listed twice",
                                 voters->names[i]);
        }
    }
    return 0;
}

static int check_candidates(const struct sl_group_config *group, char *errbuf, size_t errbuf_size)
{
    if (group->candidate_count == 0 || group->candidate_count > SL_GROUP_CANDIDATES_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "group '%s' has %u candidates; expected 1 to %d", group->name,
                         group->candidate_count, SL_GROUP_CANDIDATES_MAX);
    for (uint32_t i = 0; i < group->candidate_count; i++) {
        char reason[SL_NAME_ERRBUF_SIZE];
        if (check_name(group->candidates[i].name, "candidate", i, reason, sizeof(reason)) != 0)
            return sl_errorf(EINVAL, errbuf, errbuf_size, "group '%s': %s", group->name, reason);
        for (uint32_t k = 0; k < i; k++) {
            if (strcmp(group->candidates[i].name, group->candidates[k].name) == 0)
                return sl_errorf(EINVAL, errbuf, errbuf_size,
                                 "group '%s' lists candidate '%s' twice", group->name,
                                 group->candidates[i].name);
        }
    }
    if (group->retiring >= (1u << group->candidate_count) - 1)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "group '%s' must have a candidate that is not retiring, and only its "
                         "candidates can be retiring",
                         group->name);
    return 0;
}

static bool have_common_address(const struct sl_group_config *a, const struct sl_group_config *b)
{
    return (sl_be32_load(a->address4) != 0 &&
            memcmp(a->address4, b->address4, sizeof(a->address4)) == 0) ||
           (sl_group_has_v6(a) && memcmp(a->address6, b->address6, sizeof(a->address6)) == 0);
}

static int check_group(const struct sl_failover_config *config, uint32_t index, char *errbuf,
                       size_t errbuf_size)
{
    const struct sl_group_config *group = &config->groups[index];
    if (check_name(group->name, "group", index, errbuf, errbuf_size) != 0)
        return -EINVAL;
    for (uint32_t k = 0; k < index; k++) {
        if (strcmp(group->name, config->groups[k].name) == 0)
            return sl_errorf(EINVAL, errbuf, errbuf_size, "group '%s' is defined twice",
                             group->name);
        if (!sl_group_is_vacant(&config->groups[k]) &&
            have_common_address(group, &config->groups[k]))
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "group '%s' has the same address as group '%s'", group->name,
                             config->groups[k].name);
    }
    if (group->quorum > SL_QUORUM_OPTIONAL || (group->blockers & ~HOST_BLOCKERS) != 0)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "group '%s' has an invalid value for 'quorum' or 'blockers'", group->name);
    if (group->quorum == SL_QUORUM_REQUIRED && config->voters.count < QUORUM_VOTERS_MIN)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "group '%s' requires a quorum, which needs at least 3 voters to tolerate "
                         "a failure: add a third voter, or set require_quorum = no",
                         group->name);
    return check_candidates(group, errbuf, errbuf_size);
}

static int check_table(const struct sl_failover_config *config, uint32_t index, char *errbuf,
                       size_t errbuf_size)
{
    const struct sl_group_config *group = &config->groups[index];
    if (check_name(group->table, "the table of group", index, errbuf, errbuf_size) != 0)
        return -EINVAL;
    for (uint32_t k = 0; k < index; k++) {
        if (!sl_group_is_vacant(&config->groups[k]) &&
            strcmp(group->table, config->groups[k].table) == 0)
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "group '%s' has the same table as '%s': give each its own",
                             group->name, config->groups[k].name);
    }
    if (group->table_max_keys > SL_TABLE_KEYS_MAX || group->table_max_bytes > SL_TABLE_BYTES_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "the quota of table '%s' is too large; expected at most %u keys and 2 GiB",
                         group->table, SL_TABLE_KEYS_MAX);
    return 0;
}

uint32_t sl_ask_frame_bytes(uint32_t id_count)
{
    return SL_HEADER_BYTES + SL_ASK_BYTES + SL_GROUP_ID_BYTES * id_count + SL_FRAME_RESERVE_BYTES;
}

static int check_id_count(uint32_t count, uint32_t frame_bytes, char *errbuf, size_t errbuf_size)
{
    if (count > SL_GROUPS_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "%u groups, tables, and additional addresses are configured; expected at "
                         "most %d in total",
                         count, SL_GROUPS_MAX);
    if (sl_ask_frame_bytes(count) > frame_bytes)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "max_udp_payload is %u, must be at least %u for %u groups", frame_bytes,
                         sl_ask_frame_bytes(count), count);
    return 0;
}

int sl_ownership_check(const struct sl_failover_config *config, uint32_t frame_bytes, char *errbuf,
                       size_t errbuf_size)
{
    if (config->lease_duration_ns != 0 && (config->lease_duration_ns < SL_FAILOVER_LEASE_NS_MIN ||
                                           config->lease_duration_ns > SL_FAILOVER_LEASE_NS_MAX ||
                                           config->lease_duration_ns % SL_MILLISECOND_NS != 0))
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "lease_duration must be 100 ms to 4 s, in whole milliseconds");
    if (config->group_count > SL_GROUPS_MAX)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "%u groups are configured; expected at most %d", config->group_count,
                         SL_GROUPS_MAX);
    if (config->group_count > 0 && config->groups == NULL)
        return sl_errorf(EINVAL, errbuf, errbuf_size, "the array of groups is NULL");
    uint32_t id_count = 0;
    int error = check_voters(&config->voters, errbuf, errbuf_size);
    for (uint32_t i = 0; error == 0 && i < config->group_count; i++) {
        if (sl_group_is_vacant(&config->groups[i]))
            continue;
        const bool has_table = config->groups[i].table[0] != '\0';
        id_count += 1 + has_table;
        error = check_group(config, i, errbuf, errbuf_size);
        if (error == 0 && has_table)
            error = check_table(config, i, errbuf, errbuf_size);
    }
    return error != 0 ? error : check_id_count(id_count, frame_bytes, errbuf, errbuf_size);
}

/* Reject groups whose hashed IDs collide, because voters would reject this node's ASKs. */
static int check_ids(const struct sl_config *config, const struct sl_group_extras *extras,
                     char *errbuf, size_t errbuf_size)
{
    const struct sl_cluster cluster = sl_cluster_from_name(config->cluster_name);
    const struct sl_group_config *groups = config->failover->groups;
    struct sl_group_identity ids[SL_GROUPS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < config->failover->group_count; i++) {
        ids[i] = sl_identity_from_config(&cluster, &groups[i], extras != NULL ? &extras[i] : NULL);
        count += ids[i].count;
        for (uint32_t k = 0; k < i; k++) {
            if (sl_identities_overlap(&ids[i], &ids[k]))
                return sl_errorf(EINVAL, errbuf, errbuf_size,
                                 "the names or IPv6 addresses of groups '%s' and '%s' have the "
                                 "same hash: change one of them",
                                 groups[k].name, groups[i].name);
        }
    }
    return check_id_count(count, config->frame_bytes, errbuf, errbuf_size);
}

int sl_lease_check_config(const struct sl_config *config, const struct sl_group_extras *extras,
                          char *errbuf, size_t errbuf_size)
{
    int error = sl_ownership_check(config->failover, config->frame_bytes, errbuf, errbuf_size);
    if (error == 0)
        error = sl_copies_check_config(config, errbuf, errbuf_size);
    return error != 0 ? error : check_ids(config, extras, errbuf, errbuf_size);
}
