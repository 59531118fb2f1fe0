/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The IDs of the groups, and their list, to which the bitmaps of ASKs and GRANTs refer. An ID holds
 * one address of each family, so further addresses and a table have IDs of their own. Voters treat
 * these as ordinary groups. A candidate requests all IDs of a group together, and counts only the
 * votes that cover all of them.
 */
#include "lib/failover/lease/lease_private.h"

/* ---- The IDs of one group ---- */

struct sl_group_identity sl_identity_from_config(const struct sl_cluster *cluster,
                                                 const struct sl_group_config *config,
                                                 const struct sl_group_extras *extras)
{
    struct sl_group_identity ids = {.has_table = config->table[0] != '\0'};
    if (sl_group_is_vacant(config))
        return (struct sl_group_identity){};
    ids.all[ids.count++] = sl_group_id_from_config(cluster, config);
    for (uint32_t i = 0; extras != nullptr && i < extras->alias_count; i++) {
        struct sl_group_config addresses = {};
        memcpy(addresses.address4, extras->aliases[i].address4, sizeof(addresses.address4));
        memcpy(addresses.address6, extras->aliases[i].address6, sizeof(addresses.address6));
        struct sl_group_id *alias = &ids.all[ids.count++];
        *alias = sl_group_id_from_config(cluster, &addresses);
        alias->name = (uint32_t)(((uint64_t)ids.all[0].name + i) % UINT32_MAX) + 1;
    }
    if (ids.has_table)
        ids.all[ids.count++] = sl_group_id_from_table(cluster, config->table);
    return ids;
}

bool sl_identity_overlaps(const struct sl_group_identity *ids, const struct sl_group_id *id)
{
    bool overlaps = false;
    for (uint32_t i = 0; i < ids->count; i++)
        overlaps |= sl_group_ids_overlap(&ids->all[i], id);
    return overlaps;
}

bool sl_identities_overlap(const struct sl_group_identity *a, const struct sl_group_identity *b)
{
    bool overlaps = false;
    for (uint32_t i = 0; i < b->count; i++)
        overlaps |= sl_identity_overlaps(a, &b->all[i]);
    return overlaps;
}

bool sl_identity_covers(const struct sl_group_identity *ids, const struct sl_group_id *id)
{
    bool has_v4 = id->v4 == 0, has_v6 = id->v6 == 0;
    for (uint32_t i = 0; i < ids->count; i++) {
        has_v4 |= id->v4 == ids->all[i].v4;
        has_v6 |= id->v6 == ids->all[i].v6;
    }
    return has_v4 && has_v6;
}

/* ---- The list ---- */

static void append_groups(struct sl_lease *lease, struct sl_group_ids *list, bool are_active)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if ((group->self != SL_LEASE_NO_CANDIDATE) != are_active)
            continue;
        group->position = list->count;
        memcpy(&list->all[list->count], group->ids.all, group->ids.count * sizeof(*list->all));
        list->count += group->ids.count;
    }
}

/* A node that is no candidate sends no ASKs, so its record of the votes would go stale. */
static void forget_votes(struct sl_lease *lease)
{
    SL_FOR_EACH_VOTER (voter, lease)
        voter->ask_sent_ns = voter->last_reply_ns = 0;
}

void sl_id_list_rebuild(struct sl_lease *lease)
{
    struct sl_id_list *list = &lease->list;
    struct sl_group_ids ids = {};
    append_groups(lease, &ids, true);
    const uint32_t active_count = ids.count;
    append_groups(lease, &ids, false);
    if (active_count == list->active_count && memcmp(&ids, &list->ids, sizeof(ids)) == 0)
        return;
    *list = (struct sl_id_list){(uint16_t)(list->number + 1), lease->number + 1, active_count, ids};
    lease->must_send_ask = true;
    if (lease->is_candidate)
        lease->repeats = SL_LEASE_SENDS;
    lease->is_candidate = active_count > 0;
    if (!lease->is_candidate)
        forget_votes(lease);
    if (lease->number == 0) /* a first ASK is short, because its receiver may not exist */
        return;
    SL_FOR_EACH_VOTER (voter, lease)
        voter->as_contender.has_old_list = true;
    for (uint32_t i = 0; i < lease->contender_count; i++)
        lease->contenders[i].has_old_list = true;
}

void sl_id_list_add_to_ask(const struct sl_lease *lease, struct sl_ask *ask)
{
    ask->groups = lease->list.ids;
    ask->list_number = lease->list.number;
    ask->active_count = (uint8_t)lease->list.active_count;
    SL_FOR_EACH_GROUP (group, lease) {
        for (uint32_t i = 0; i < group->ids.count && sl_group_requests_votes(lease, group); i++)
            sl_group_bits_add(&ask->wanted, group->position + i);
    }
}

/* ---- From positions in the list to indexes of groups ---- */

static uint32_t count_bits(const struct sl_group_bits *bits, const struct sl_group *group)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < group->ids.count; i++)
        count += sl_group_bits_test(bits, group->position + i);
    return count;
}

static bool has_address(const struct sl_group_id *id)
{
    return (id->v4 | id->v6) != 0;
}

/*
 * A standby for just one of the addresses cannot take over the group, so only a higher role counts
 * for all. A standby that has only the table in common can, if there are no addresses.
 */
static struct sl_standing merge_standings(const struct sl_grant *wire, const struct sl_group *group)
{
    const struct sl_standing *all = &wire->standings[group->position];
    struct sl_standing merged = all[0];
    bool lacks_address = all[0].fitness == SL_FITNESS_OTHER_ADDRESS;
    for (uint32_t i = 1; i < group->ids.count; i++) {
        if (all[i].role > merged.role &&
            (all[i].role > SL_ROLE_STANDBY || !has_address(&group->ids.all[0])))
            merged = all[i];
        lacks_address |=
            has_address(&group->ids.all[i]) &&
            (all[i].role == SL_ROLE_NONE || all[i].fitness == SL_FITNESS_OTHER_ADDRESS);
    }
    if (lacks_address)
        merged.fitness = SL_FITNESS_OTHER_ADDRESS;
    return merged;
}

void sl_id_list_translate_grant(const struct sl_lease *lease, struct sl_grant *grant)
{
    const struct sl_grant wire = *grant;
    grant->granted = (struct sl_group_bits){};
    grant->copy_count = 0;
    memset(grant->standings, 0, sizeof(grant->standings));
    for (uint32_t h = 0; h < wire.holder_count; h++)
        grant->holders[h].groups = (struct sl_group_bits){};
    SL_FOR_EACH_GROUP (group, lease) {
        const uint32_t index = sl_lease_group_index(lease, group);
        if (count_bits(&wire.granted, group) == group->ids.count)
            sl_group_bits_add(&grant->granted, index);
        for (uint32_t h = 0; h < wire.holder_count; h++) {
            if (count_bits(&wire.holders[h].groups, group) > 0)
                sl_group_bits_add(&grant->holders[h].groups, index);
        }
        grant->standings[index] = merge_standings(&wire, group);
        for (uint32_t i = 0; group->ids.has_table && i < wire.copy_count; i++) {
            if (wire.copies[i].index != group->position + group->ids.count - 1)
                continue;
            grant->copies[grant->copy_count] = wire.copies[i];
            grant->copies[grant->copy_count++].index = (uint8_t)index;
        }
    }
}
