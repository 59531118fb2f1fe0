/* SPDX-License-Identifier: BSD-3-Clause */
/* Additional IDs of groups with several addresses. They follow the groups in an ASK's list. */
#include "lib/failover/lease/aliases.h"

#include <errno.h>

#include "lib/failover/lease/lease_private.h"

int sl_ownership_add_alias(struct sl_engine *e, uint32_t index, const uint8_t *address4,
                           const uint8_t *address6)
{
    struct sl_lease *lease = e->lease;
    struct sl_group *group = &lease->groups[index];
    struct sl_group_config addresses = {.name = ""};
    SL_ASSERT(sl_lease_id_count(lease) < SL_GROUPS_MAX);
    if (address4 != NULL)
        memcpy(addresses.address4, address4, sizeof(addresses.address4));
    if (address6 != NULL)
        memcpy(addresses.address6, address6, sizeof(addresses.address6));
    struct sl_group_id id = sl_group_id_from_config(&e->cluster, &addresses);
    id.name = (uint32_t)(((uint64_t)group->id.name + group->alias_count) % UINT32_MAX) + 1;
    SL_FOR_EACH_GROUP (other, lease) {
        if (sl_group_overlaps(lease, other, &id))
            return -EEXIST;
    }
    if (group->alias_count == 0)
        group->first_alias = lease->aliases.count;
    SL_ASSERT(group->first_alias + group->alias_count == lease->aliases.count);
    group->alias_count++;
    lease->aliases.all[lease->aliases.count++] = id;
    /*
     * Start a new instance, because the list is fixed for each, and a command may already have
     * caused an ASK.
     */
    lease->instance_id++;
    return 0;
}

bool sl_group_overlaps(const struct sl_lease *lease, const struct sl_group *group,
                       const struct sl_group_id *id)
{
    bool overlaps = sl_group_ids_overlap(&group->id, id);
    SL_FOR_EACH_ALIAS (alias, group)
        overlaps |= sl_group_ids_overlap(&lease->aliases.all[alias], id);
    return overlaps;
}

bool sl_group_covers(const struct sl_lease *lease, const struct sl_group *group,
                     const struct sl_group_id *id)
{
    bool has_v4 = id->v4 == 0 || id->v4 == group->id.v4;
    bool has_v6 = id->v6 == 0 || id->v6 == group->id.v6;
    SL_FOR_EACH_ALIAS (alias, group) {
        has_v4 |= id->v4 == lease->aliases.all[alias].v4;
        has_v6 |= id->v6 == lease->aliases.all[alias].v6;
    }
    return has_v4 && has_v6;
}

void sl_aliases_add_to_ask(const struct sl_lease *lease, struct sl_ask *ask)
{
    SL_FOR_EACH_GROUP (group, lease) {
        SL_FOR_EACH_ALIAS (alias, group) {
            const uint32_t position = lease->config->group_count + alias;
            ask->groups.all[position] = lease->aliases.all[alias];
            if (sl_group_requests_votes(lease, group))
                sl_group_bits_add(&ask->wanted, position);
        }
    }
}

static void merge_position(struct sl_grant *grant, uint32_t group, uint32_t alias)
{
    const uint8_t holder = sl_grant_find_holder(grant, alias);
    const struct sl_standing standing = grant->standings[alias];
    const bool lacks_address = standing.role == SL_ROLE_NONE ||
                               standing.fitness == SL_FITNESS_OTHER_ADDRESS ||
                               grant->standings[group].fitness == SL_FITNESS_OTHER_ADDRESS;
    if (!sl_group_bits_test(&grant->granted, alias))
        sl_group_bits_remove(&grant->granted, group);
    if (holder != 0 && sl_grant_find_holder(grant, group) == 0)
        sl_group_bits_add(&grant->holders[holder - 1].groups, group);
    /*
     * Report only roles above standby, because a standby for just one of the addresses cannot take
     * over the group.
     */
    if (standing.role > SL_ROLE_STANDBY && standing.role > grant->standings[group].role)
        grant->standings[group] = standing;
    if (lacks_address)
        grant->standings[group].fitness = SL_FITNESS_OTHER_ADDRESS;
}

void sl_aliases_merge_grant(const struct sl_lease *lease, struct sl_grant *grant)
{
    const uint32_t count = lease->config->group_count;
    for (uint32_t i = 0; i < count; i++) {
        SL_FOR_EACH_ALIAS (alias, &lease->groups[i])
            merge_position(grant, i, count + alias);
    }
}
