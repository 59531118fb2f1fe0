/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Admission control for new members.
 *
 * A claim (ALIVE record) is direct if it comes from the member itself or in a sync reply. A member
 * learned from unsolicited gossip is provisional until it replies. If signing is enforced, so is
 * one that sends its own claim unrequested. Any node can invent members, so gossiped ones are
 * limited in table slots, cold record memory, and arrival rate. Anti-entropy later delivers real
 * members that were rejected.
 *
 * A replayed frame must not resurrect a departed member. A record that adds or revives a member
 * therefore needs a current timestamp, or must be the reply to a recent request.
 *
 * A full table evicts LEFT and DEAD members first, then provisional ones. As a last resort, members
 * that never replied are probed and evicted if they stay silent. Engine thread only.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/hash.h"
#include "lib/base/rate_limiter.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;
struct sl_input;
struct sl_member_source;
struct sl_record;
struct sl_record_prefix;

struct sl_admission {
    uint64_t *provisional; /* bitmap, indexed by slot */
    uint32_t count;        /* provisional members */
    uint64_t cold_bytes;   /* size of the provisional members' cold records */
    uint64_t cold_bytes_max;
    uint64_t evict_probe_ns;                /* time of the last eviction probe, or 0 */
    uint64_t refused_ns;                    /* when needs_eviction was last handled, or 0 */
    uint64_t second;                        /* current rate limit window, in units of 2^30 ns */
    uint32_t newcomers;                     /* members added from gossip in the current window */
    bool needs_eviction;                    /* no space for a self-announced or requested member */
    struct sl_hash_key secret;              /* random key for sl_admission_request_cookie() */
    struct sl_rate_limiter request_limiter; /* for requests for ALIVE records */
    uint64_t requested_id;                  /* the member whose ALIVE record was requested last */
};

void sl_admission_create(struct sl_admission *admission, struct sl_arena *arena,
                         uint32_t max_members, uint64_t cold_bytes);
/*
 * Add the member of an ALIVE record to the view. If it is rejected, count a drop and return false.
 */
bool sl_admission_add(struct sl_engine *e, const struct sl_member_source *source,
                      const struct sl_record *record, uint32_t *slot);
/*
 * Return true if the record would revive a DEAD or LEFT member but may be a replay. In that case,
 * count a drop and ask the sender to confirm the record.
 */
bool sl_admission_rejects_revival(struct sl_engine *e, const struct sl_member_source *source,
                                  const struct sl_record_prefix *record);
/*
 * Return the request number to use when asking a peer for an ALIVE record: a keyed hash of the
 * peer's ID and address, and of the time.
 */
uint32_t sl_admission_request_cookie(const struct sl_engine *e, uint64_t id,
                                     const struct sl_endpoint *at);
/* Return true if the frame is a reply that echoes an unexpired request cookie for `id`. */
bool sl_admission_has_cookie(const struct sl_engine *e, const struct sl_input *input, uint64_t id);
/*
 * Count an ALIVE record that did not fit. If the member table is full, also emit a rate-limited
 * event.
 */
void sl_admission_report_full(struct sl_engine *e, int error);
bool sl_admission_is_provisional(const struct sl_engine *e, uint32_t slot);
/*
 * Clear the provisional flag and return its old value. Call this when the member replies, and
 * before reaping it or replacing its cold record.
 */
bool sl_admission_clear_provisional(struct sl_engine *e, uint32_t slot);
void sl_admission_mark_provisional(struct sl_engine *e, uint32_t slot);

/* Request the ALIVE record of member `id` from the frame's sender, subject to rate limits. */
void sl_admission_request_claim(struct sl_engine *e, const struct sl_input *input, uint64_t id);

__END_DECLS
