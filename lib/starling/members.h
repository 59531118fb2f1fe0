/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The members, as one node sees them. Results are copies. Only an agent's node takes a lock. Any
 * thread that `retire` waits for may call them (node.h).
 */
#include <stdbool.h>
#include <stdint.h>

#include <starling/endpoint.h>
#include <starling/node.h>
#include <starling/sizes.h>
#include <starling/word.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sl_member {
    uint64_t id;
    uint64_t word;             /* status and incarnation, see word.h; a greater one is newer */
    struct sl_endpoint v4, v6; /* port 0: none. `second`, while it has no address in plane a */
    char name[SL_NAME_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1];
    bool is_up;     /* sl_node_is_up() */
    bool is_denied; /* sl_node_is_denied() */
    bool is_self;
    bool is_up_in[SL_PLANES]; /* sl_node_is_up_in() */
    uint8_t unused;
    struct sl_endpoint second; /* in a second network; port 0: none */
    uint8_t reserved[38];      /* room for later versions */
};

/* The id of the member with this name, whether there is one or not. Programs keep it, because a
 * look-up by id takes a few nanoseconds. */
uint64_t sl_node_member_id(const struct sl_node *node, const char *name);

/* May traffic go to this member? Yes, if the member is alive or only suspected, is not revoked,
 * can be reached from here, announces neither draining nor maintenance, and its configured tags
 * have arrived.
 * While this node joins, no other member is up, because it does not know yet which ones drain.
 * `starling members --up` and starlingd's BFD sessions give the same answer. */
bool sl_node_is_up(const struct sl_node *node, uint64_t id);

/* May traffic go to this member's address in this plane: 0 for v4 and v6, 1 for `second`? Yes, if
 * the member is up, both have that plane, and neither the plane nor the path to the member there is
 * down. With fast neighbours that is known within some intervals, else after the member's next
 * probes. */
bool sl_node_is_up_in(const struct sl_node *node, uint64_t id, unsigned plane);

/* Did the cluster's authority revoke this member? */
bool sl_node_is_denied(const struct sl_node *node, uint64_t id);

/* false: this node knows no such member. */
bool sl_node_member(const struct sl_node *node, uint64_t id, struct sl_member *out);

/* Copies up to `count` members, this node too, with an id above after_id, in the order of ids.
 * Returns how many; fewer than `count`: there are no more. */
unsigned sl_node_members(const struct sl_node *node, uint64_t after_id, struct sl_member *out,
                         unsigned count);

/* A number that rises whenever a member may have come, gone, moved, gone up or down, or got another
 * tag, also when no event says so. Rebuild your own tables only when it has changed. Read it before
 * the members. */
uint64_t sl_node_generation(const struct sl_node *node);

#ifdef __cplusplus
}
#endif
