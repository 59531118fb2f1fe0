/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects other nodes that use this node's name. A joiner that has not yet found its name to be
 * free always yields; otherwise the older node keeps the name. Engine thread only.
 *
 * Replies to conflict probes use the cluster key, whose holders can replay an old claim and answer
 * from its address. With signing enforced, a node therefore yields only while another member
 * confirms that it considers the other node alive.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_probe;
struct sl_record;

/*
 * Another node that uses this node's name and takes precedence. This node yields after several
 * replies from it.
 */
struct sl_name_holder {
    struct sl_endpoint endpoint;
    uint32_t replies; /* consecutive replies */
    uint64_t last_reply_ns;
    uint64_t confirmed_ns; /* when a member last sent a requested claim with another address */
};

/*
 * Two nodes that start in the same second can have the same state word, so gossip does not reveal
 * the conflict. Each node therefore periodically fetches the ALIVE record that peers hold for its
 * name.
 */
struct sl_name_check {
    uint64_t since_ns; /* time of the join, or 0 */
    uint64_t requested_ns;
    struct sl_endpoint peer; /* the last member that replied, or unset */
};

/* Start the periodic checks. Call this when the join completes. */
void sl_name_conflict_start_checks(struct sl_engine *e);
/*
 * If a name check is due, request this node's ALIVE record from a member that has just replied to a
 * probe.
 */
void sl_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *member);
/* Return true if members may hold another node's signing key for this node's name. */
bool sl_name_conflict_is_key_in_doubt(const struct sl_engine *e);
/*
 * Handle an ALIVE record that has this node's name but a different address. `requested_from` is its
 * sender if this node requested the record, and otherwise NULL.
 */
void sl_name_conflict_handle_claim(struct sl_engine *e, const struct sl_record *claim,
                                   const struct sl_endpoint *requested_from);
/* Handle a frame that has this node's ID but a different source address. */
void sl_name_conflict_handle_frame(struct sl_engine *e, const struct sl_input *input);
void sl_name_conflict_handle_ack(struct sl_engine *e, const struct sl_probe *probe,
                                 const struct sl_input *input);
/*
 * Handle a conflicting address that does not reply. Supersede its ALIVE record or, if this node had
 * yielded the name to that address, retry the join.
 */
void sl_name_conflict_handle_timeout(struct sl_engine *e, const struct sl_endpoint *endpoint,
                                     uint64_t word);

__END_DECLS
