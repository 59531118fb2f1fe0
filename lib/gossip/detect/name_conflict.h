/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Detects other nodes that use this node's name. The older node keeps it. Engine thread only. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_probe;
struct sl_record;

/* An older node with the same name. This node yields after several replies from it. */
struct sl_name_holder {
    struct sl_endpoint endpoint;
    uint32_t replies; /* consecutive replies */
    uint64_t last_reply_ns;
};

/*
 * Detects a duplicate node that cannot be probed, usually because it also has this node's address.
 * It reveals itself by repeatedly superseding the local claim.
 */
struct sl_duplicate_node {
    uint32_t superseded; /* foreign claims that this node superseded recently */
    uint64_t since_ns;   /* time of the last one */
};

/*
 * Two nodes that start in the same second can have the same state word, so gossip does not reveal
 * the conflict. Each node therefore periodically fetches its own claim from peers.
 */
struct sl_name_check {
    uint64_t since_ns; /* time of the join, or 0 */
    uint64_t requested_ns;
};

/* Start the periodic checks. Call this when the join completes. */
void sl_name_conflict_start_checks(struct sl_engine *e);
/* If a check is due, request this node's claim from a member that has just replied to a probe. */
void sl_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *member);
/* Return true during and shortly after the join, while another node may still own the name. */
bool sl_name_conflict_is_newcomer(const struct sl_engine *e);
/* Handle a claim that has this node's name but a different address. */
void sl_name_conflict_handle_claim(struct sl_engine *e, const struct sl_record *claim);
/* Handle a frame that has this node's ID but a different source address. */
void sl_name_conflict_handle_frame(struct sl_engine *e, const struct sl_input *input);
void sl_name_conflict_handle_ack(struct sl_engine *e, const struct sl_probe *probe,
                                 const struct sl_input *input);
/* Handle a conflicting address that does not reply. Its claim is presumed to be obsolete. */
void sl_name_conflict_handle_timeout(struct sl_engine *e, const struct sl_endpoint *endpoint,
                                     uint64_t word);
/*
 * Count a foreign claim that this node would supersede. Return true if that happens so often that a
 * live duplicate must exist and the claim should be left alone. Accusations always return false.
 */
bool sl_name_conflict_detect_duplicate(struct sl_engine *e, uint64_t word);

__END_DECLS
