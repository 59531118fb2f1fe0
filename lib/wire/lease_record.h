/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Encoding of the ASK, GRANT, and HANDOVER records (lib/wire/WIRE.md). Each is the first record of
 * a GOSSIP frame. Unknown flags and trailing records are ignored for forward compatibility.
 * Stateless and thread-safe.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/host/limits.h"
#include "lib/starling/table.h"
#include "lib/wire/group_id.h"
#include "lib/wire/record.h"
#include "lib/wire/table_record.h"

__BEGIN_DECLS

/*
 * Size of an ASK without group IDs. It is as large as a GRANT with one holder, so that such a reply
 * causes no amplification.
 */
#define SL_ASK_BYTES         60
#define SL_GRANT_BYTES       38 /* without copies, roles, and holders */
#define SL_COPY_REPORT_BYTES 20
#define SL_HOLDER_BYTES      22
#define SL_HOLDERS_MAX       16
#define SL_GRANT_BYTES_FOR(tables)                                              \
    (SL_GRANT_BYTES + 1 + SL_COPY_REPORT_BYTES * (tables) + 1 + SL_GROUPS_MAX + \
     SL_HOLDERS_MAX * SL_HOLDER_BYTES)
#define SL_GRANT_BYTES_MAX SL_GRANT_BYTES_FOR(SL_TABLES_MAX)
#define SL_HANDOVER_BYTES  16 /* without group IDs */

/* Bitmap indexed by position in the candidate's group list. */
struct sl_group_bits {
    uint8_t bytes[12];
};

static inline bool sl_group_bits_test(const struct sl_group_bits *bits, uint32_t position)
{
    return (bits->bytes[position / 8] & 0x80 >> position % 8) != 0;
}

static inline void sl_group_bits_add(struct sl_group_bits *bits, uint32_t position)
{
    bits->bytes[position / 8] |= (uint8_t)(0x80 >> position % 8);
}

static inline void sl_group_bits_remove(struct sl_group_bits *bits, uint32_t position)
{
    bits->bytes[position / 8] &= (uint8_t)~(0x80 >> position % 8);
}

struct sl_group_ids {
    uint32_t count;
    struct sl_group_id all[SL_GROUPS_MAX];
};

enum sl_intent { SL_INTENT_STAY, SL_INTENT_STOP, SL_INTENT_RESTART };

struct sl_ask {
    /* Member ID of the recipient, included so that the ASK cannot be replayed to another voter. */
    uint64_t voter_id;
    uint64_t instance_id; /* random; voters treat each instance as a separate candidate */
    uint32_t number;
    uint16_t version; /* version of the voter list */
    uint16_t lease_duration_ms;
    uint64_t voters_hash;
    struct sl_group_bits wanted;
    struct sl_group_ids groups; /* sent only when the voter requests them */
    bool needs_vote; /* without this voter, the sender would lose a group that it requests */
    uint64_t term;   /* the highest that the sender has proposed or learned of */
    enum sl_intent intent;
    uint16_t list_number; /* it changes with the sender's list of group IDs */
    uint8_t
        active_count; /* the sender takes part in the groups of this many IDs, which come first */
    bool has_empty_list;
};

static inline bool sl_ask_has_list(const struct sl_ask *ask)
{
    return ask->groups.count > 0 || ask->has_empty_list;
}

#define SL_GRANT_SEND_GROUPS     0x02 /* the voter needs the current list of group IDs */
#define SL_GRANT_OTHER_LIST      0x04 /* the voter rejects the requester's voter list */
#define SL_GRANT_SAME_LIST       0x08 /* the sender is configured with the same voter list */
#define SL_GRANT_AWAY            0x20 /* the sender cannot vote yet, or is about to stop */
#define SL_GRANT_COPIES_WITHHELD 0x80 /* the sender has tables, but must keep its reply short */
#define SL_GRANT_NO_VOTE         (SL_GRANT_SEND_GROUPS | SL_GRANT_OTHER_LIST)

/* The role of a GRANT's sender in a group. If two nodes serve, the higher role wins. */
enum sl_role {
    SL_ROLE_NONE, /* not a candidate, or unable to serve */
    SL_ROLE_STANDBY,
    SL_ROLE_STARTING, /* its host may still serve under the lease of a process that crashed */
    SL_ROLE_WANTS,
    SL_ROLE_SERVES,                   /* serving, and never had a majority */
    SL_ROLE_SERVES_AFTER_QUORUM_LOSS, /* still serving after losing its majority */
    SL_ROLE_ELECTED,                  /* serving with a majority */
};

/* How well an eligible candidate can serve a group, from best to worst. */
enum sl_fitness {
    SL_FITNESS_FULL,
    SL_FITNESS_HELD_DOWN,     /* it works, but has recently recovered or given up the group */
    SL_FITNESS_DEGRADED,      /* a check with on_failure = impair is failing */
    SL_FITNESS_NO_COPY,       /* it would have to fetch the group's table first */
    SL_FITNESS_NO_PATH,       /* its gateway or plane is down, or probes do not reach it */
    SL_FITNESS_NO_ADDRESS,    /* another program has failed to assign the address */
    SL_FITNESS_OTHER_ADDRESS, /* it is not configured with all of the requester's addresses */
};

/* What the sender of a GRANT reports about itself for one group. */
struct sl_standing {
    uint8_t role : 3;         /* enum sl_role */
    uint8_t fitness : 3;      /* enum sl_fitness */
    uint8_t has_caveat : 1;   /* its meaning depends on the role; see the functions below */
    uint8_t is_successor : 1; /* the requester may rely on the sender when it retires */
};

/* Return true if the sender has the lease, but its host has not confirmed that it serves. */
static inline bool sl_standing_is_unconfirmed(struct sl_standing standing)
{
    return standing.role >= SL_ROLE_SERVES && standing.has_caveat;
}

/* Return true if the sender is a standby that would have no majority without the requester. */
static inline bool sl_standing_needs_vote(struct sl_standing standing)
{
    return standing.role == SL_ROLE_STANDBY && standing.has_caveat;
}

struct sl_holder {
    /* Member that holds the votes, or 0 if they are withheld or several holders were merged. */
    uint64_t id;
    uint16_t left_ms;
    struct sl_group_bits groups;
};

/* The version of a position that is about to change, or is withheld. */
#define SL_POSITION_PENDING UINT64_MAX

/* How the copy of a GRANT's sender relates to the requester. */
enum sl_copy_relation {
    SL_RELATION_NO_TABLE, /* such a report is omitted */
    SL_RELATION_SHARED,
    SL_RELATION_UNLISTED,       /* the sender does not list the requester, and tells it no more */
    SL_RELATION_UNLISTED_WHOLE, /* but it has a whole copy with keys, and could win a vote */
};

/* What the sender of a GRANT reports about its copy of one table. */
struct sl_copy_report {
    uint8_t index;    /* of the table's ID in the requester's list */
    uint8_t relation; /* enum sl_copy_relation */
    struct sl_dot position;
    uint64_t sets; /* that it has made since it last knew that the requester was no owner */
};

struct sl_grant {
    uint64_t instance_id;
    uint32_t number;
    uint16_t version; /* version of the voter's list */
    uint8_t flags;
    uint8_t holder_count;
    struct sl_group_bits granted;
    struct sl_holder holders[SL_HOLDERS_MAX];
    uint8_t role_count; /* roles that are encoded; the rest are SL_ROLE_NONE */
    struct sl_standing standings[SL_GROUPS_MAX]; /* in the order of the requester's groups */
    uint8_t copy_count;
    struct sl_copy_report copies[SL_TABLES_MAX];
    uint64_t prior_term; /* the highest that other instances have proposed for a granted group */
};

/* Return the index plus 1 of a group's holder, or 0. Prefer a member to a refusal (ID 0). */
static inline uint8_t sl_grant_find_holder(const struct sl_grant *grant, uint32_t position)
{
    uint8_t found = 0;
    for (uint8_t h = 0; h < grant->holder_count; h++) {
        if (sl_group_bits_test(&grant->holders[h].groups, position) &&
            (found == 0 || grant->holders[h].id != 0))
            found = h + 1;
    }
    return found;
}

enum sl_handover_step {
    SL_HANDOVER_INVITE = 1, /* tells a candidate to request these groups from their owner */
    SL_HANDOVER_REQUEST,    /* asks the owner to release these groups to the sender */
    SL_HANDOVER_YOURS,      /* tells the requester to acquire these groups now */
    SL_HANDOVER_FREE,       /* tells the other candidates to acquire these groups, by preference */
    SL_HANDOVER_YIELDED,    /* tells the owner that the sender also served, and has stopped */
    SL_HANDOVER_PREEMPT,    /* like REQUEST, if the owner agrees that the sender is preferred */
};

struct sl_handover {
    uint64_t candidate_id; /* member ID of the recipient */
    uint8_t step;          /* enum sl_handover_step */
    struct sl_group_ids groups;
};

/* Return true if the buffer starts with a complete lease record. */
static inline bool sl_is_lease_record(const uint8_t *at, size_t bytes)
{
    return bytes >= 4 && *at >= SL_RECORD_ASK && *at <= SL_RECORD_HANDOVER &&
           sl_be16_load(at + 2) >= 4 && sl_be16_load(at + 2) <= bytes;
}

/* Parse a record of exactly `bytes` bytes. Return false if it has another type or is malformed. */
bool sl_ask_record_read(const uint8_t *at, uint32_t bytes, struct sl_ask *out);
bool sl_grant_record_read(const uint8_t *at, uint32_t bytes, struct sl_grant *out);
bool sl_handover_read(const uint8_t *at, uint32_t bytes, struct sl_handover *out);

/* Encode a record and return its length. */
uint32_t sl_ask_record_write(uint8_t *out, const struct sl_ask *ask);
uint32_t sl_grant_record_write(uint8_t *out, const struct sl_grant *grant);
uint32_t sl_handover_write(uint8_t *out, const struct sl_handover *handover);

__END_DECLS
