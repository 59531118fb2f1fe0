/* SPDX-License-Identifier: BSD-3-Clause */
/* Matches the groups of a reloaded file to the running ones, which must keep their indexes. */
#include <string.h>

#include "dataplane/modules/lease/groups.h"
#include "lib/base/macros.h"

/* What makes a running index suit a group, from the best reason to the worst. */
enum match { SAME_NAME, SAME_TABLE, SAME_ADDRESS, WAS_VACANT, ANY_INDEX, MATCHES };

static bool matches(enum match match, const struct sl_options *fresh, uint32_t group,
                    const struct sl_options *running, uint32_t index)
{
    const struct sl_group_config *next = &fresh->leases[group], *now = &running->leases[index];
    switch (match) {
    case SAME_NAME:
        return strcmp(next->name, now->name) == 0;
    case SAME_TABLE:
        return next->table[0] != '\0' && strcmp(next->table, now->table) == 0;
    case SAME_ADDRESS:
        return sl_groups_share_address(&fresh->groups[group], &running->groups[index]);
    case WAS_VACANT:
        return sl_group_is_vacant(now);
    default:
        return true;
    }
}

bool sl_group_is_continued(const struct sl_options *fresh, const struct sl_options *running,
                           uint32_t index)
{
    bool is_continued = false;
    for (enum match match = 0; match < WAS_VACANT; match++)
        is_continued |= matches(match, fresh, index, running, index);
    return is_continued;
}

static void swap_groups(struct sl_options *o, uint32_t a, uint32_t b)
{
    const struct sl_group_config lease = o->leases[a];
    const struct sl_options_group group = o->groups[a];
    o->leases[a] = o->leases[b];
    o->groups[a] = o->groups[b];
    o->leases[b] = lease;
    o->groups[b] = group;
}

void sl_groups_arrange(struct sl_options *fresh, const struct sl_options *running)
{
    bool is_settled[SL_GROUPS_MAX] = {};
    fresh->failover.group_count = 0;
    for (enum match match = 0; match < MATCHES; match++) {
        for (uint32_t index = 0; index < SL_GROUPS_MAX; index++) {
            for (uint32_t group = 0; group < SL_GROUPS_MAX && !is_settled[index]; group++) {
                if (is_settled[group] || sl_group_is_vacant(&fresh->leases[group]) ||
                    !matches(match, fresh, group, running, index))
                    continue;
                swap_groups(fresh, group, index);
                is_settled[index] = true;
                fresh->failover.group_count = SL_MAX(fresh->failover.group_count, index + 1);
            }
        }
    }
}
