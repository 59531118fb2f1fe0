/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Changes the failover groups of a running node; see sl_failover_set_groups(). */
#include "lib/host/ownership.h"
#include "lib/host/table_memory.h"

__BEGIN_DECLS

/* Further pairs of an IPv4 and an IPv6 address that a group can have. */
#define SL_GROUP_ALIASES_MAX 15

/* What a host knows about a group beyond its sl_group_config. */
struct sl_group_extras {
    uint32_t alias_count;
    struct {
        uint8_t address4[4], address6[16]; /* either may be all zeros */
    } aliases[SL_GROUP_ALIASES_MAX];
    uint32_t blockers; /* added even if the group is not new */
    bool
        ends_term; /* the host will serve the group differently, for example on another interface */
};

struct sl_group_change {
    struct sl_group_config groups[SL_GROUPS_MAX];
    struct sl_group_extras extras[SL_GROUPS_MAX];
    uint32_t count;
    bool is_forced;

    /* The results. The engine takes the blocks that it uses, and the host frees the others. */
    struct sl_table_memory memory[SL_GROUPS_MAX];
    bool is_reset[SL_GROUPS_MAX]; /* it has no prober, planes, or tracking delay any longer */
    bool is_new[SL_GROUPS_MAX];   /* it also has only the blockers of its configuration */
    char errbuf[SL_ERRBUF_SIZE];
};

#define SL_FOR_EACH_BLOCK_REQUEST(request, change)                                            \
    for (auto of_group = (change)->memory + 0; of_group < (change)->memory + (change)->count; \
         of_group++)                                                                          \
        for (struct sl_block_request * (request) = of_group->requests;                        \
             (request) < of_group->requests + SL_BLOCK_KINDS; (request)++)

/*
 * Apply the whole change or nothing. The engine acts on it in its next step, so the host can first
 * complete the groups that were reset. Return like sl_failover_set_groups(), or -ENOBUFS to ask for
 * the blocks in change->memory. Engine thread only.
 */
int sl_ownership_set_groups(struct sl_engine *engine, uint64_t now_ns,
                            struct sl_group_change *change);

__END_DECLS
