/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Enforces revocations, on the engine thread. Workers drop a revoked member's frames
 * (lib/store/view/denied.h). It is not probed, used as a helper, or sent gossip, so its state word
 * stays frozen. A node that is itself revoked only receives and requests policy records.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/store/view/denied.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_policy;
struct sl_record;

/* The parsed form of a REVOKE or ALLOW record. */
struct sl_revocation {
    uint64_t member_id;       /* 0 if the record is neither REVOKE nor ALLOW */
    uint32_t from_s, until_s; /* validity period; from_s is also the certificate cutoff */
    bool is_revocation;
    bool is_in_force;
};

struct sl_revocations {
    struct sl_revocation *all; /* indexed by the record's store slot */
    uint64_t next_change_s;    /* Unix time when a revocation next starts or ends, or UINT64_MAX */
    uint64_t latest_s;         /* Unix time of the last evaluation, to detect clock rollback */
    uint32_t
        own_from_s;     /* start of this node's certificate at the last poll, to detect a renewal */
    uint32_t next_slot; /* cursor of an unfinished scan, or 0 */
    struct sl_denied denied; /* deny list; published to workers on the first revocation */
};

/*
 * Return the number of extra slots reserved for revocations, so that settings cannot crowd them
 * out.
 */
static inline uint32_t sl_revocations_reserved_slots(uint32_t max_policy_records)
{
    return max_policy_records / 4 + 4;
}

bool sl_revocations_create(struct sl_engine *e, struct sl_arena *arena);
/* Apply a new or changed policy record. */
void sl_revocations_update(struct sl_engine *e, uint32_t slot, const struct sl_policy *policy);
/* Activate and expire revocations that are due. Return true if the scan is unfinished. */
bool sl_revocations_poll(struct sl_engine *e);
/* Return true if the claim's certificate starts before the cutoff in a record about its member. */
bool sl_revocations_reject_claim(const struct sl_engine *e, const struct sl_record *claim);
/* Send a policy record directly to the member it names, because revoked members get no gossip. */
void sl_revocations_notify_member(struct sl_engine *e, uint64_t member_id, const void *record,
                                  uint32_t bytes);

__END_DECLS
