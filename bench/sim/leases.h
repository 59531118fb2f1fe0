/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's configuration of groups and witnesses, and its traffic for them. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/lease/ownership.h"

__BEGIN_DECLS

struct sim_node;

struct sim_ownership;

struct sim_leases {
    struct sim_ownership *config; /* NULL: neither candidate nor witness, or never started */
    uint32_t list;                /* index of its list of witnesses; it outlives a crash */
    uint32_t starts;
    uint64_t excused_until_ns; /* latest deadline that an ASK from before a freeze can bring */
    uint64_t bytes[2];         /* sent and received in this life, on the wire */
};

/* The configuration for the node's next life; NULL: it needs none. */
const struct sl_ownership_config *sim_leases_config(struct sim_node *node);
/* Is this opened frame one of leases? Then it is counted. */
bool sim_leases_count(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes,
                      bool is_received);
/* Adds this life's figures to the run's. */
void sim_leases_absorb(struct sim_node *node);
/* The node goes on after a freeze. */
void sim_leases_excuse(struct sim_node *node);

/* Commands; the caller steps the node afterwards. */
void sim_leases_set_fit(struct sim_node *node, bool is_fit);
/* The node's operator moves to `to` all groups of which that is a candidate. */
void sim_leases_hand(struct sim_node *node, uint32_t to);
/* The node takes the next list of witnesses, unless its engine refuses that. */
void sim_leases_relist(struct sim_node *node);

__END_DECLS
