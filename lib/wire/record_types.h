/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The one list of record types. They lie in three ranges, because a type's number decides what a
 * node does that does not know the type (WIRE.md, "Records"). A new type is a line here and the
 * function that the line names. Numbers are the format: they never change.
 */

/* Types below SL_RECORD_SKIPPABLE carry a member's word. A node that does not know the type refuses
 * the frame. The numbers have no gaps, because they index a table. Columns: number, name, first
 * written by (OWNER, or OTHER: an accuser, whose id follows the word), least and most bytes, the
 * word's status, usual class of its rumor, whether an equal word may be news (of another accuser),
 * what the engine does with it */
#define SL_MEMBER_RECORDS(X)                                                                \
    X(1, ALIVE, OWNER, 33, SL_RECORD_ALIVE_BYTES_MAX, ALIVE, MEMBERSHIP, 0, sl_merge_claim) \
    X(2, LEFT, OWNER, 20, 20, LEFT, MEMBERSHIP, 0, sl_accusation_left)                      \
    X(3, SUSPECT, OTHER, 28, 28, SUSPECT, SUSPICION, 1, sl_accusation_suspected)            \
    X(4, DEAD, OTHER, 28, 28, DEAD, SUSPICION, 0, sl_accusation_dead)                       \
    X(5, REMOVED, OTHER, 28, 28, LEFT, MEMBERSHIP, 1, sl_accusation_removed)                \
    SL_LATER_MEMBER_RECORDS(X)

/* Records that concern one frame only, read by the code that handles that frame. A node that does
 * not know the type skips the record. Columns: number, name */
#define SL_RECORD_SKIPPABLE 128
#define SL_FRAME_RECORDS(X)                                                          \
    X(128, PAD)         /* has no contents */                                        \
    X(129, ZONE_REPORT) /* no member of this zone answers the sender */              \
    X(130, DIGESTS)     /* comparison (digest.h): hashes of a bucket's parts */      \
    X(131, ITEMS)       /* hashes of a bucket's members, all of them */              \
    X(132, WANT)        /* hashes of members whose records are asked for */          \
    X(133, DIFFERS)     /* which of a bucket's parts differ */                       \
    X(134, SUMMARY)     /* sums up the sender's items of one kind: state_record.h */ \
    X(135, HAVE)        /* names items that the sender could send: have_record.h */  \
    X(136, WANT_ITEMS)  /* asks for some of the items that a HAVE named */           \
    X(137, SAMPLES)     /* values of one key at some members: sample_record.h */     \
    X(138, BUCKETS)     /* comparison of state items: buckets.h */                   \
    X(139, ASK)         /* a candidate wants groups: lease_record.h */               \
    X(140, GRANT)       /* a witness promises them */                                \
    X(141, HANDOVER)    /* a group moves on purpose */                               \
    X(142, MESSAGE)     /* a user's bytes for one member: lib/api/message.h */

/* Parcels (lib/gossip/rumor/transitives.h). A node that does not know the type passes the record
 * on. Columns: number, name, what the engine does with a new one */
#define SL_RECORD_TRANSITIVE      192 /* spread in class HARD */
#define SL_RECORD_TRANSITIVE_SOFT 224 /* types from here up are spread in class SOFT */
#define SL_TRANSITIVE_TYPES(X)    SL_LATER_TRANSITIVE_TYPES(X)

/* Items that belong to a member, or to the authority (state_record.h). They lie among the parcels,
 * so that older nodes pass them on. Columns: number, name, kind of their store */
#define SL_STATE_RECORDS(X)           \
    X(192, POLICY, SL_STORE_POLICIES) \
    X(224, STATE, SL_STORE_SOFT)      \
    X(225, EVENT, SL_STORE_EVENTS)

/* Types of a later version: tests build one, to see that both versions work together. */
#ifndef SL_LATER_MEMBER_RECORDS
#define SL_LATER_MEMBER_RECORDS(X)
#define SL_LATER_TRANSITIVE_TYPES(X)
#endif
