/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a node reports about its groups (ownership.h), for node_access.h. */
#include <stdint.h>

#include "lib/modules/lease/ownership.h"

#define SL_NODE_CANDIDATES_BYTES 512 /* SL_OWNER_CANDIDATES_MAX names */

/* A group, and its owner as far as this node knows. */
struct sl_node_owner {
    uint64_t for_ns;    /* time since the owner, or the lack of one, became known */
    uint64_t left_ns;   /* time until the lease, or the promises to the owner, end */
    uint64_t changes;   /* times that the owner has changed */
    uint32_t why;       /* enum sl_owner_why */
    uint32_t prefer;    /* enum sl_owner_prefer */
    uint32_t votes;     /* witnesses that have promised the group to the owner */
    uint32_t witnesses; /* witnesses in the list */
    uint32_t serves;    /* 1: this node may serve the group now */
    uint32_t reserved;
    char name[SL_NAME_BYTES_MAX + 1];
    char owner[SL_NAME_BYTES_MAX + 1];         /* empty: none is known */
    char address4[24], address6[56];           /* with prefix length; empty: none */
    char candidates[SL_NODE_CANDIDATES_BYTES]; /* names, separated by blanks */
};

struct sl_node_move {
    char group[SL_NAME_BYTES_MAX + 1];
    char to[SL_NAME_BYTES_MAX + 1]; /* one of its candidates */
};
