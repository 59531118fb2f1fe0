/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Authentication of probe replies.
 *
 * With signing enabled, each pair of members shares a pair key, and only that key proves who sent a
 * frame (lib/crypto/seal/pairs.h). A new member may not have derived it yet. For a grace period of
 * one minute, or until it first uses the pair key, it is therefore probed and may reply under the
 * cluster key. Any key holder could forge such a reply. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

struct sl_reply_auth {
    /*
     * Per slot: flags, and the second in which the member's generation was first seen. NULL if
     * signing is off.
     */
    uint32_t *members;
    uint32_t cursor;         /* scan position of sl_reply_auth_next_paired_peer() */
    bool should_pick_paired; /* toggles so that every other probe picks a member with a pair key */
    bool has_paired;         /* some member has replied under a pair key */
};

void sl_reply_auth_create(struct sl_engine *e, struct sl_arena *arena);

/* Member observer that restarts the grace period for each new generation. */
void sl_reply_auth_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/*
 * Record a DEAD report. If the member predates this node's join, suspend its grace period until it
 * refutes, so that forged replies cannot hide its failure.
 */
void sl_reply_auth_handle_dead(struct sl_engine *e, uint32_t slot);

/* Like sl_generate_request_number(), but keep the SL_PROBE_HAS_PAIR_KEY bit clear if signing is
 * enabled. */
uint32_t sl_reply_auth_generate_number(struct sl_engine *e, uint32_t entries, uint32_t index);
/* Return the request number that a reply echoes, without the key flag. */
uint32_t sl_reply_auth_request_number(const struct sl_engine *e, const struct sl_input *input);

/*
 * Return the flag to OR into the request number of a probe of this member. It is
 * SL_PROBE_HAS_PAIR_KEY if the member may lack the pair key: it is DEAD or LEFT, or it is in its
 * grace period and has not used that key yet. A flagged PING is sent under the cluster key, and its
 * ACK may use either key. Return 0 for other members, for SL_SLOT_NONE, and if signing is off.
 */
uint32_t sl_reply_auth_key_flag(const struct sl_engine *e, uint32_t slot);

/* Return true if the member has replied under a pair key since it started. */
bool sl_reply_auth_is_paired(const struct sl_engine *e, uint32_t slot);

/* Return true if it has not, although both sides have the keys for that. */
bool sl_reply_auth_can_pair(const struct sl_engine *e, uint32_t slot);

/* Return true if pair keys are required and the member has not replied under one yet. */
bool sl_reply_auth_needs_pairing(const struct sl_engine *e, uint32_t slot);

/*
 * On every other call, return the next member that has replied under a pair key. Without an
 * authority, a key holder could otherwise dilute probing with thousands of fake members. Return
 * SL_SLOT_NONE if the normal probe order applies.
 */
uint32_t sl_reply_auth_next_paired_peer(struct sl_engine *e);

/*
 * Return true if a direct or relayed reply about the member in `slot` used an acceptable key.
 * Otherwise count a drop.
 */
bool sl_reply_auth_accept(struct sl_engine *e, uint32_t slot, const struct sl_input *input);

/*
 * Record the use of a pair key in an ACK whose probe has ended, possibly because a forged ACK under
 * the cluster key arrived first.
 */
void sl_reply_auth_handle_late_ack(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
