/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The entries of the suspicion table, their accuser lists, and the accuser threshold.
 *
 * A compromised member can sign false accusations. When signing is enforced, a received DEAD
 * therefore takes effect only if a local probe also failed or enough distinct members accuse the
 * member. A DEAD rumor carries their signatures. If many members die, gossip has no bandwidth for
 * that, so the rumors go out unsigned and each receiver requests the signatures once (lazy push).
 * Engine thread only.
 */
#include <stdint.h>

#include "lib/base/timers.h"
#include "lib/gossip/node/evidence.h"
#include "lib/host/credentials.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_record;

#define SL_ACCUSER_LISTS_MAX 512 /* size of the cache of dead members' accusers */

struct sl_accuser {
    uint64_t id;
    const uint8_t *signature; /* verified signature, or NULL */
    bool is_authentic;        /* the accuser is authenticated, or signing is not enforced */
};

struct sl_suspicion {
    struct sl_timer timer;
    uint64_t word; /* the accused state word, with status SUSPECT */
    uint64_t raised_ns;
    uint64_t started_ns;                /* start of the timeout; moved by stalls and restarts */
    uint64_t extended_ns;               /* when a final probe last found the member stalled, or 0 */
    uint64_t accusers[SL_ACCUSERS_MAX]; /* distinct member IDs */
    uint32_t accuser_count;
    uint64_t death_accuser_id;   /* accuser of the pending DEAD, or 0 if none is pending */
    uint64_t death_accuser_word; /* state word of death_accuser_id when the DEAD arrived */
    bool is_death_forwarded;     /* a node other than its accuser has forwarded the DEAD record */
    uint64_t removed_word, remover_id; /* state word and issuer of a pending removal, or 0 */
    bool is_gone_elsewhere; /* a failed local probe was verifying a DEAD or REMOVED record */
    bool has_failed_probe;  /* a local probe of the member has failed */
};

struct sl_signatures {
    uint8_t bytes[SL_ACCUSERS_NEEDED][SL_SIGNATURE_BYTES];
};

/* Accusers of a DEAD member, kept for forwarding to nodes that have not accepted the death yet. */
struct sl_accusers {
    uint64_t id, word; /* the member's ID, and its state word with status SUSPECT */
    uint64_t accusers[SL_ACCUSERS_NEEDED];
    struct sl_signatures signatures;
    uint64_t saved_ns;
    uint32_t count;
};

/* Return the member's suspicion, or NULL. */
struct sl_suspicion *sl_suspicion_find(const struct sl_engine *e, uint32_t slot);
/*
 * Return the confirmations needed to reach the minimum timeout. This is 0 if the cluster is too
 * small to provide them, and during a mass failure, when they would saturate gossip.
 */
uint32_t sl_accusers_expected_confirmations(const struct sl_engine *e);
/*
 * Return false if the member could be fake (a Sybil attack): signing is enforced without
 * certificates, and the member appeared or changed recently and has never replied to this node. Its
 * accusations are then ignored, and failed probes of it do not indicate a mass failure.
 */
bool sl_accusers_is_credible(const struct sl_engine *e, uint32_t slot);
/*
 * Add an accuser. Return false if it is a duplicate or ineligible, or if the list is full. If
 * accusers from two zones are required, one that adds a missing zone replaces an entry of a full
 * list.
 */
bool sl_accusers_add(struct sl_engine *e, struct sl_suspicion *suspicion,
                     struct sl_accuser accuser);
/* Return true if the suspicion has the required number of accusers and zones. */
bool sl_accusers_meet_threshold(const struct sl_engine *e, const struct sl_suspicion *suspicion);
/*
 * Return true if a DEAD may take effect: no threshold applies, it is met, or a local probe failed.
 */
bool sl_accusers_allow_dead(const struct sl_engine *e, const struct sl_suspicion *suspicion);
/*
 * Return how many nodes are as useful as this one as further accusers. That is all peers, unless
 * this node is outside the only zone that has accused the member so far.
 */
uint32_t sl_accusers_count_candidates(const struct sl_engine *e,
                                      const struct sl_suspicion *suspicion);
/* Save the accusers of a suspicion that has ended in DEAD. */
void sl_accusers_save_from_suspicion(struct sl_engine *e, const struct sl_suspicion *suspicion,
                                     uint32_t slot);
/* Save the signature of a crash notice, which makes the member's other accusers unnecessary. */
void sl_accusers_save_crash_notice(struct sl_engine *e, const struct sl_record *notice);
/* Like sl_claim_write(), but include accusers' signatures in SUSPECT and DEAD records. */
uint32_t sl_accusers_write_record(struct sl_engine *e, uint8_t *out, uint32_t capacity,
                                  uint32_t slot, uint8_t record_type, uint64_t accuser_id);
/* Ask the frame's sender for the signatures that this node lacks to accept its DEAD records. */
void sl_accusers_request_missing(struct sl_engine *e, const struct sl_input *input);
/* Reply to the frame's WANT_ACCUSERS records. */
void sl_accusers_handle_requests(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
