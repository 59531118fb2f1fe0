/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The records of leases: ASK, GRANT and HANDOVER (WIRE.md, "Leases"). Each is the first record of a
 * GOSSIP frame. Unknown flags and further records are ignored, so later versions have room. Pure
 * functions, any thread. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/modules/lease/group_id.h"
#include "lib/modules/lease/ownership.h"
#include "lib/wire/record.h"

__BEGIN_DECLS

#define SL_ASK_BYTES    52 /* without ids; as long as a GRANT with one holder */
#define SL_GRANT_BYTES  30 /* without roles and holders */
#define SL_HOLDER_BYTES 22
#define SL_HOLDERS_MAX  16
#define SL_GRANT_BYTES_MAX \
    (SL_GRANT_BYTES + 1 + SL_OWNER_GROUPS_MAX + SL_HOLDERS_MAX * SL_HOLDER_BYTES)
#define SL_HANDOVER_BYTES 16 /* without ids */

/* A bit for each place in the candidate's list of groups. */
struct sl_group_bits {
    uint8_t bytes[12];
};

static inline bool sl_group_bits_has(const struct sl_group_bits *bits, uint32_t place)
{
    return (bits->bytes[place / 8] & 0x80 >> place % 8) != 0;
}

static inline void sl_group_bits_add(struct sl_group_bits *bits, uint32_t place)
{
    bits->bytes[place / 8] |= (uint8_t)(0x80 >> place % 8);
}

struct sl_group_ids {
    uint32_t count;
    struct sl_group_id all[SL_OWNER_GROUPS_MAX];
};

struct sl_ask {
    uint64_t voter_id; /* the receiver, so that a recorded ASK is of no use at another one */
    uint64_t life;     /* random; a witness takes each life for another candidate */
    uint32_t number;
    uint16_t version; /* of the list of witnesses */
    uint16_t lease_duration_ms;
    uint64_t voters_hash;
    struct sl_group_bits wanted;
    struct sl_group_ids groups; /* all of this life; none unless the witness has asked for them */
};

#define SL_GRANT_SEND_GROUPS 0x02 /* the witness lacks the ids of this life's groups */
#define SL_GRANT_OTHER_LIST  0x04 /* the witness refuses the list of witnesses */
#define SL_GRANT_SAME_LIST   0x08 /* as a candidate, the sender has the asker's witnesses */
#define SL_GRANT_NO_VOTE     (SL_GRANT_SEND_GROUPS | SL_GRANT_OTHER_LIST)

/* What the sender of a GRANT does itself about a group. Of two that serve, the greater role stays.
 */
enum sl_role {
    SL_ROLE_NONE, /* it is no candidate, or cannot serve */
    SL_ROLE_STANDBY,
    SL_ROLE_WANTS,
    SL_ROLE_SERVES,    /* it began without a majority */
    SL_ROLE_SERVES_ON, /* it has lost its majority */
    SL_ROLE_ELECTED,   /* it serves by a majority */
};

struct sl_holder {
    uint64_t id; /* 0: the witness cannot promise these groups for another reason */
    uint16_t left_ms;
    struct sl_group_bits groups;
};

struct sl_grant {
    uint64_t life;
    uint32_t number;
    uint16_t version; /* of the witness's list */
    uint8_t flags;
    uint8_t holder_count;
    struct sl_group_bits granted;
    struct sl_holder holders[SL_HOLDERS_MAX];
    uint8_t role_count;                 /* the other roles are SL_ROLE_NONE */
    uint8_t roles[SL_OWNER_GROUPS_MAX]; /* enum sl_role, by place in the asker's list */
    struct sl_group_bits unconfirmed;   /* it has the lease, but its host does not serve yet */
    struct sl_group_bits impaired;      /* its gateway or plane is down, or it is unreachable */
};

enum sl_handover_step {
    SL_HANDOVER_INVITE = 1, /* to a candidate: request these groups */
    SL_HANDOVER_REQUEST,    /* to the owner: give them to the sender */
    SL_HANDOVER_YOURS,      /* to the requester: ask for them now */
    SL_HANDOVER_FREE,       /* to all other candidates: ask for them in your turn */
    SL_HANDOVER_OFFER,      /* to all other candidates: like INVITE, unless you are impaired */
};

struct sl_handover {
    uint64_t candidate_id; /* the receiver */
    uint8_t step;          /* enum sl_handover_step */
    struct sl_group_ids groups;
};

/* Do these bytes begin with a whole record of a lease's type? */
static inline bool sl_lease_record_is(const uint8_t *at, size_t bytes)
{
    return bytes >= 4 && *at >= SL_RECORD_ASK && *at <= SL_RECORD_HANDOVER &&
           sl_be16_load(at + 2) >= 4 && sl_be16_load(at + 2) <= bytes;
}

/* Each reads one record of exactly `bytes` bytes. false: another type, or malformed. */
bool sl_ask_read(const uint8_t *at, uint32_t bytes, struct sl_ask *out);
bool sl_grant_read(const uint8_t *at, uint32_t bytes, struct sl_grant *out);
bool sl_handover_read(const uint8_t *at, uint32_t bytes, struct sl_handover *out);

/* Each returns the bytes written. */
uint32_t sl_ask_write(uint8_t *out, const struct sl_ask *ask);
uint32_t sl_grant_write(uint8_t *out, const struct sl_grant *grant);
uint32_t sl_handover_write(uint8_t *out, const struct sl_handover *handover);

__END_DECLS
