/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects other nodes that use this node's name. A joiner that has not yet found its name to be
 * free always yields; otherwise the older node keeps the name. Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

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
};

/*
 * Detects a duplicate node that cannot be probed, usually because it also has this node's address.
 * The duplicate reveals itself by repeatedly superseding this node's ALIVE record.
 */
struct sl_duplicate_node {
    uint32_t superseded; /* ALIVE records with this node's name that it superseded recently */
    uint64_t since_ns;   /* when `superseded` was last incremented */
};

/*
 * Two nodes that start in the same second can have the same state word, so gossip does not reveal
 * the conflict. Each node therefore periodically fetches the ALIVE record that peers hold for its
 * name.
 */
struct sl_name_check {
    uint64_t since_ns; /* time of the join, or 0 */
    uint64_t requested_ns;
};

/* Start the periodic checks. Call this when the join completes. */
void sl_name_conflict_start_checks(struct sl_engine *e);
/*
 * If a name check is due, request this node's ALIVE record from a member that has just replied to a
 * probe.
 */
void sl_name_conflict_check(struct sl_engine *e, const struct sl_endpoint *member);
/* Return true during and shortly after the join, while another node may still own the name. */
bool sl_name_conflict_is_newcomer(const struct sl_engine *e);
/* Handle an ALIVE record that has this node's name but a different address. */
void sl_name_conflict_handle_claim(struct sl_engine *e, const struct sl_record *claim);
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
/*
 * Count an ALIVE record that has this node's name but was not issued by this run. Return true if
 * such records are so frequent that a live duplicate must exist; the caller must then not supersede
 * the record. Return false if `word` is not ALIVE.
 */
bool sl_name_conflict_detect_duplicate(struct sl_engine *e, uint64_t word);

__END_DECLS
