/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Which members are revoked now. Workers refuse their frames (lib/store/view/denied.h), and they
 * are neither probed nor asked for help nor sent gossip. So nobody notices whether they live, and
 * their words stay as they are. A node that is revoked itself only receives, and asks only for
 * facts. The engine's thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/store/view/denied.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_policy;

/* What a fact says of a member. */
struct sl_revocation {
    uint64_t member_id;       /* 0: the fact is about no member */
    uint32_t from_s, until_s; /* copied from the fact; both 0: it allows the member */
    bool is_revocation;
    bool is_in_force;
};

struct sl_revocations {
    struct sl_revocation *all; /* by the fact's slot in its store */
    uint64_t next_change_s; /* since 1970: when a revocation next begins or ends; UINT64_MAX: none
                               will */
    uint64_t latest_s;      /* since 1970: the latest time against which a revocation was checked */
    uint32_t next_slot;     /* where an unfinished check goes on; 0: none is unfinished */
    struct sl_denied denied; /* workers see it once somebody has been revoked */
};

/* Room that is reserved for facts about members, when other facts have filled the store. */
static inline uint32_t sl_revocations_reserve(uint32_t max_policy_records)
{
    return max_policy_records / 4 + 4;
}

bool sl_revocations_create(struct sl_engine *e, struct sl_arena *arena);
/* The fact in this slot is new, or has changed. */
void sl_revocations_note(struct sl_engine *e, uint32_t slot, const struct sl_policy *policy);
/* Begins and ends revocations whose time has come. true: there is more to do. */
bool sl_revocations_look(struct sl_engine *e);
/* Sends the member the fact about it, because nobody gossips to a revoked one. */
void sl_revocations_tell(struct sl_engine *e, uint64_t member_id, const void *record,
                         uint32_t bytes);

__END_DECLS
