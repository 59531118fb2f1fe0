/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Types for reporting which node owns each lease group (ownership.h).
 */
#include <stdint.h>

#include "lib/host/ownership.h"

#define SL_NODE_CANDIDATES_BYTES 512 /* SL_GROUP_CANDIDATES_MAX names */
#define SL_NODE_ADDRESSES_BYTES  800 /* 16 IPv6 addresses with prefix lengths */
#define SL_NODE_WAIT_BYTES       192

/* A group, and its owner as far as this node knows. */
struct sl_node_owner {
    uint64_t for_ns;    /* time since the owner, or the lack of one, became known */
    uint64_t left_ns;   /* time until the lease, or the owner's votes, expire */
    uint64_t changes;   /* times that the owner has changed */
    uint64_t term;      /* of the owner, or 0 if unknown */
    uint64_t other_mac; /* as in struct sl_group_report */
    uint32_t reason;    /* enum sl_group_reason */
    uint32_t prefer;    /* enum sl_group_quorum */
    uint32_t votes;     /* votes held by the owner */
    uint32_t voters;    /* size of the voter list */
    uint32_t serves;    /* nonzero if this node may serve the group now */
    char name[SL_NAME_BYTES_MAX + 1];
    char owner[SL_NAME_BYTES_MAX + 1];         /* empty if unknown */
    char addresses[SL_NODE_ADDRESSES_BYTES];   /* space-separated, in CIDR notation */
    char candidates[SL_NODE_CANDIDATES_BYTES]; /* space-separated names */
    char ineligible[SL_NODE_CANDIDATES_BYTES]; /* those in sl_group_report::ineligible */
    char retiring[SL_NODE_CANDIDATES_BYTES];   /* those that still take part; not in `candidates` */
    char retired[SL_NODE_CANDIDATES_BYTES];    /* those that no longer do */
    char waits_for[SL_NODE_WAIT_BYTES];        /* see sl_ownership_describe_wait() */
    uint32_t index;
};

/*
 * Describe all groups, except for their addresses, and return how many. `now_ns` is from the lease
 * clock. Any thread.
 */
uint32_t sl_ownership_describe_groups(const struct sl_engine *engine, uint64_t now_ns,
                                      uint64_t uptime_ns, struct sl_node_owner out[SL_GROUPS_MAX]);

/* Say what this node is waiting for before it retires from a group, or else write "". Any thread.
 */
void sl_ownership_describe_wait(const struct sl_engine *engine, uint32_t group,
                                char out[SL_NODE_WAIT_BYTES]);

struct sl_node_info;

/*
 * Set info->needed_for if a group prevents this node from draining, and info->waits_for if the node
 * is a voter that cannot vote yet, or a candidate that has not tested a VIP's plane. Set
 * info->depends_on if it could not win a vote or lacks a table. The service manager does not wait
 * for that, or the first node of a cluster could not start. `now_ns` is as above. Any thread.
 */
void sl_ownership_fill_info(const struct sl_engine *engine, uint64_t now_ns,
                            struct sl_node_info *info);

/* Accessors available through SL_NODE_MODULE(). */
struct sl_lease_access {
    /* Copy this node's groups, and return how many. */
    int (*owners)(void *context, struct sl_node_owner out[SL_GROUPS_MAX]);
};
