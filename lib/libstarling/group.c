/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/group.h"

#include <errno.h>
#include <stdio.h>

#include "lib/host/ownership.h"
#include "lib/libstarling/embedded.h"

const uint64_t *sl_group_deadline(const struct sl_node *node, uint32_t group)
{
    static const uint64_t never = 0;
    const struct sl_engine *engine = sl_node_engine(node);
    return engine != NULL && (int64_t)group < sl_group_list(node, NULL, 0)
               ? sl_ownership_deadline(engine, group)
               : &never;
}

int sl_group_list(const struct sl_node *node, struct sl_group_report *out, unsigned count)
{
    SL_NODE_READ(node);
    struct sl_group_report all[SL_GROUPS_MAX];
    const struct sl_engine *engine = sl_node_engine(node);
    struct sl_listing listing;
    if (engine == NULL)
        return -EBADF;
    if (!SL_LISTING_BEGIN(&listing, out, count, term))
        return -EINVAL;
    const unsigned groups = sl_ownership_list(engine, all);
    for (unsigned i = 0; i < groups; i++)
        sl_listing_add(&listing, &all[i]);
    return (int)listing.count;
}

uint64_t sl_group_term(const struct sl_node *node, uint32_t group)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    return engine != NULL ? sl_ownership_term(engine, group) : 0;
}

int sl_table_get_status(const struct sl_node *node, uint32_t group, struct sl_table_status *out)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return -EBADF;
    const struct sl_table *table = sl_ownership_table(engine, group);
    const size_t size = out != NULL ? SL_SIZE_OF(out, copies) : 0;
    if (size == 0)
        return -EINVAL;
    if (table == NULL)
        return -ENOENT;
    struct sl_table_status status;
    sl_table_read_status(table, &status);
    if (sl_engine_is_stalled(engine, sl_node_now_ns(node)))
        sl_table_status_expire(&status);
    sl_sized_store(out, size, 0, &status);
    return 0;
}

int sl_group_set_blocker(struct sl_node *node, uint64_t now_ns, uint32_t group, uint32_t blocker,
                         bool is_present)
{
    const struct sl_owner_blocker change = {group, blocker, is_present};
    return sl_node_run_command(node, now_ns, sl_ownership_set_blocker, &change, sizeof(change));
}

int sl_group_move(struct sl_node *node, uint64_t now_ns, uint32_t group, const char *to)
{
    struct sl_owner_move move = {.group = group};
    if (to == NULL)
        return -EINVAL;
    if ((size_t)snprintf(move.to, sizeof(move.to), "%s", to) >= sizeof(move.to))
        return -ENOENT;
    return sl_node_run_command(node, now_ns, sl_ownership_move, &move, sizeof(move));
}

int sl_failover_set_voters(struct sl_node *node, uint64_t now_ns,
                           const struct sl_failover_voters *voters)
{
    if (voters == NULL)
        return -EINVAL;
    return sl_node_run_command(node, now_ns, sl_ownership_set_voters, voters, sizeof(*voters));
}

int sl_failover_report_snapshot(struct sl_node *node, uint64_t now_ns)
{
    return sl_node_run_command(node, now_ns, sl_ownership_report_snapshot, NULL, 0);
}
