/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Admission of members to the view. A claim comes first-hand, from the member itself or in answer
 * to a request (sync), or second-hand, unasked from another node. Any node can invent members. So
 * second-hand members, until they have answered this node, may fill only a part of the table, and
 * half of that share of the memory for cold records, because real members' records are short.
 * Within one second they may fill at most a quarter of the table. A later sync brings refused
 * members again, so views still become equal. In a full table, dead and left members are replaced
 * first, then second-hand ones. Then members that never answered are probed, and forgotten if they
 * stay silent. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/base/hash.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;
struct sl_input;
struct sl_member_source;
struct sl_record;

struct sl_admission {
    uint64_t *provisional; /* a bit per slot: known only second-hand and not validated */
    uint32_t count;        /* second-hand members */
    uint64_t cold_bytes;   /* bytes of their cold records */
    uint64_t cold_bytes_max;
    uint64_t asked_ns;         /* when a member was last probed to make room; 0: never */
    uint64_t refused_ns;       /* when the last claim found no room; 0: never */
    uint64_t second;           /* the current second (2^30 ns), for `newcomers` */
    uint32_t newcomers;        /* second-hand members added in it */
    bool wants_room;           /* a first-hand claim has found no room */
    struct sl_hash_key secret; /* random key of the questions' numbers */
    uint64_t questioned_ns;    /* when a sender was last asked for its own claim; 0: never */
    uint64_t requested_id;     /* the member whose claim was requested last */
};

void sl_admission_create(struct sl_admission *a, struct sl_arena *arena, uint32_t max_members,
                         uint64_t cold_bytes);
/* Adds the member of a claim. false: refused and counted, with an event if the table is full. */
bool sl_admission_add(struct sl_engine *e, const struct sl_member_source *source,
                      const struct sl_record *r, uint32_t *slot);
/* Number of the request for a sender's own claim. Only the request's receiver can know it. */
uint32_t sl_admission_question(const struct sl_engine *e, uint64_t id,
                               const struct sl_endpoint *at);
/* A claim was refused because there is no room. */
void sl_admission_refused(struct sl_engine *e, int error);
bool sl_admission_is_provisional(const struct sl_engine *e, uint32_t slot);
/* Call it when the member has answered, and before it is forgotten or its description changes.
 * true: it was second-hand. */
bool sl_admission_clear_provisional(struct sl_engine *e, uint32_t slot);
void sl_admission_mark_provisional(struct sl_engine *e, uint32_t slot);

/* Asks the frame's sender for the claim of the member with this id. */
void sl_admission_ask(struct sl_engine *e, const struct sl_input *input, uint64_t id);

__END_DECLS
