/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/group.h"

#include <errno.h>
#include <stdio.h>

#include "lib/base/errorf.h"
#include "lib/libstarling/embedded.h"
#include "lib/libstarling/group_memory.h"

const uint64_t *sl_group_deadline(const struct sl_node *node, uint32_t group)
{
    static const uint64_t never = 0;
    const struct sl_engine *engine = sl_node_engine(node);
    return engine != NULL && node->failover.config.read_clock != NULL && group < SL_GROUPS_MAX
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

/* ---- Changing the groups ---- */

enum call_state { CALL_QUEUED, CALL_RUNNING, CALL_DONE, CALL_ABANDONED };

/* A DPDK node may run a command after its caller has timed out. It then frees this instead. */
struct set_groups_call {
    struct sl_table_block block;
    enum call_state state;
    int result;
    struct sl_node *node;
    struct sl_group_change change;
};

static void release_call(const struct sl_engine *engine, struct set_groups_call *call)
{
    SL_FOR_EACH_BLOCK_REQUEST(request, &call->change)
    {
        if (request->block != NULL)
            sl_engine_release_block(engine, request->block);
    }
    sl_engine_release_block(engine, &call->block);
}

static int run_set_groups(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                          uint32_t)
{
    struct set_groups_call *call = *(struct set_groups_call *const *)arguments;
    if (__atomic_exchange_n(&call->state, CALL_RUNNING, __ATOMIC_ACQ_REL) == CALL_ABANDONED) {
        release_call(engine, call);
        return -ECANCELED;
    }
    const int result = call->result = sl_ownership_set_groups(engine, now_ns, &call->change);
    if (result == 0 && call->node->complete_groups != NULL)
        call->node->complete_groups(call->node, &call->change);
    __atomic_store_n(&call->state, CALL_DONE, __ATOMIC_RELEASE);
    return result;
}

/* Return the result of the command, or -ETIMEDOUT if the engine now owns the call. */
static int submit_call(struct set_groups_call *call, uint64_t now_ns)
{
    enum call_state state = call->state = CALL_QUEUED;
    const int result =
        sl_node_run_command(call->node, now_ns, run_set_groups, &call, sizeof(void *));
    if (result != -ETIMEDOUT ||
        __atomic_compare_exchange_n(&call->state, &state, CALL_ABANDONED, false, __ATOMIC_ACQ_REL,
                                    __ATOMIC_ACQUIRE))
        return result;
    while (__atomic_load_n(&call->state, __ATOMIC_ACQUIRE) != CALL_DONE)
        continue;
    return call->result;
}

static int load_groups(struct sl_group_change *change, const struct sl_group_config *groups,
                       uint32_t count, uint32_t flags)
{
    if (count > SL_GROUPS_MAX)
        return sl_errorf(EINVAL, change->errbuf, SL_ERRBUF_SIZE,
                         "%u groups are configured; expected at most %d", count, SL_GROUPS_MAX);
    if ((groups == NULL && count > 0) || (flags & ~SL_SET_GROUPS_FORCE) != 0)
        return sl_node_fail_einval(change->errbuf,
                                   "the array of groups is NULL, or a flag is unknown");
    change->count = count;
    change->is_forced = (flags & SL_SET_GROUPS_FORCE) != 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!SL_SIZED_LOAD(&change->groups[i], groups, i, table_max_bytes))
            return sl_node_fail_einval(change->errbuf,
                                       SL_SIZE_ERROR("groups[0].", "sl_group_config"));
    }
    return 0;
}

int sl_failover_set_groups(struct sl_node *node, uint64_t now_ns,
                           const struct sl_group_config *groups, uint32_t count, uint32_t flags,
                           char errbuf[SL_ERRBUF_SIZE])
{
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    if (node->failover.config.read_clock == NULL)
        return sl_errorf(ENOTSUP, errbuf, SL_ERRBUF_SIZE, "the node has no options.failover");
    const struct sl_node_options allocator = node->options; /* a callback may destroy the node */
    struct set_groups_call *call = sl_node_alloc_memory(&allocator, sizeof(*call));
    if (call == NULL)
        return sl_node_fail_nomem(errbuf);
    call->node = node;
    int result = load_groups(&call->change, groups, count, flags);
    while (result == 0 && (result = submit_call(call, now_ns)) == -ENOBUFS)
        result = sl_group_memory_supply(&allocator, &call->change);
    if (result != 0 && errbuf != NULL)
        snprintf(errbuf, SL_ERRBUF_SIZE, "%s",
                 result == -ETIMEDOUT || call->change.errbuf[0] == '\0' ? strerror(-result)
                                                                        : call->change.errbuf);
    if (result != -ETIMEDOUT) {
        sl_group_memory_discard(&allocator, &call->change);
        sl_node_free_memory(&allocator, call);
    }
    return result;
}

int sl_failover_report_snapshot(struct sl_node *node, uint64_t now_ns)
{
    return sl_node_run_command(node, now_ns, sl_ownership_report_snapshot, NULL, 0);
}
