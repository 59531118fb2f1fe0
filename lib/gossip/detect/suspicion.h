/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* SWIM suspicion mechanism. See suspicion.c for the design. Engine thread only. */
#include <stdint.h>

#include "lib/gossip/detect/accusers.h"
#include "lib/gossip/member/merge.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/*
 * Return true if this incarnation has been suspect for twice the maximum timeout. The margin allows
 * for slow refutations when there are many false accusations.
 */
bool sl_suspicion_is_overdue(const struct sl_engine *e, uint32_t slot, uint64_t word);
/*
 * Return true if the suspect has at most one accuser and no local probe has failed while verifying
 * a DEAD or REMOVED record about it.
 */
bool sl_suspicion_is_unconfirmed(const struct sl_engine *e, uint32_t slot);

/*
 * Accuse a member after a failed local probe, unless it is exempt from failure detection or already
 * has enough accusers. If probed_word has status LEFT, the probe was verifying a removal, which
 * becomes pending.
 */
void sl_suspicion_raise_local(struct sl_engine *e, uint32_t slot, uint64_t probed_word);
void sl_suspicion_handle_accusation(struct sl_engine *e, uint32_t slot, uint64_t word,
                                    struct sl_accuser accuser);
/* Merge a suspect's outdated claim. The sender only relays the suspicion, and is not an accuser. */
void sl_suspicion_handle_outdated_claim(struct sl_engine *e, const struct sl_member_source *source,
                                        const struct sl_record *record);
/*
 * Handle a DEAD record about a live member. Return false if the caller must apply it now, and true
 * if it is pending or was discarded. Set *is_new if it started a new suspicion.
 */
bool sl_suspicion_defer_dead(struct sl_engine *e, uint32_t slot, uint64_t word,
                             struct sl_accuser accuser, bool from_accuser, bool *is_new);
/*
 * Start a pending removal of a live member, which takes effect only if the member is declared dead.
 * Return true if this started a new suspicion.
 */
bool sl_suspicion_defer_removal(struct sl_engine *e, uint32_t slot, uint64_t word,
                                uint64_t remover_id);
/* Apply a DEAD or LEFT word, or the member's pending removal if that supersedes it. */
void sl_merge_dead_or_left(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t accuser_id,
                           enum sl_merge_rumor rumor);
/* Member observer that ends a suspicion when the state word changes. */
void sl_suspicion_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
void sl_suspicion_handle_timer(struct sl_engine *e, uint32_t entry);
/*
 * Handle the result of a final probe. An ACK restarts the suspicion. A failure normally declares
 * the member dead, but only restarts the suspicion if this node is isolated or the member is exempt
 * from failure detection.
 */
void sl_suspicion_handle_final_probe(struct sl_engine *e, uint32_t slot, uint64_t probe_start_ns,
                                     bool acked);
/*
 * Handle a final probe's ACK that could be forged, because it was relayed or used the cluster key.
 * Restart the timeout and disregard the local probe failure, but keep the accuser list.
 */
void sl_suspicion_withdraw_probe_failure(struct sl_engine *e, uint32_t slot);
/*
 * A suspect that did not fit in the suspicion table has no timer. Probe one per period, so that it
 * either refutes or is accused again.
 */
void sl_suspicion_probe_untracked(struct sl_engine *e);
/*
 * After a local stall, extend suspicions that have a failed local probe or a pending DEAD, unless
 * they are older than max_age_ns.
 */
void sl_suspicion_postpone_all(struct sl_engine *e, uint64_t delay_ns, uint64_t max_age_ns);
/* Restart the suspicions in one zone, or in all for SL_ZONES_MAX, after a partition. */
void sl_suspicion_restart(struct sl_engine *e, uint32_t zone);

/* ---- Timeout calculation ---- */

/* Return the suspicion timeout in nanoseconds (Lifeguard, section IV.B). */
uint64_t sl_suspicion_timeout(uint64_t min_ns, uint64_t max_ns, uint32_t confirmations,
                              uint32_t expected);

__END_DECLS
