/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Registry of record types. The range of a type's number determines how a node that does not know
 * the type handles it (WIRE.md, "Records"). To add a type, add a line here and implement its
 * handler. The numbers are part of the wire format and must never change.
 */

/*
 * Membership records. An unknown type in this range causes the whole frame to be dropped. The
 * numbers index a table, so they must be contiguous.
 *
 * Columns: number, name, issuer (the SUBJECT itself, or an OTHER member whose ID follows the word),
 * minimum and maximum length, status, default traffic class, whether a record with the stored word
 * can still be an update, and engine handler.
 */
#define SL_MEMBER_RECORDS(X)                                                                  \
    X(1, ALIVE, SUBJECT, 33, SL_RECORD_ALIVE_BYTES_MAX, ALIVE, MEMBERSHIP, 0, sl_merge_claim) \
    X(2, LEFT, SUBJECT, 20, 20, LEFT, MEMBERSHIP, 0, sl_accusation_handle_left)               \
    X(3, SUSPECT, OTHER, 28, 28, SUSPECT, SUSPICION, 1, sl_accusation_handle_suspect)         \
    X(4, DEAD, OTHER, 28, 28, DEAD, SUSPICION, 0, sl_accusation_handle_dead)                  \
    X(5, REMOVED, OTHER, 28, 28, LEFT, MEMBERSHIP, 1, sl_accusation_handle_removed)           \
    SL_LATER_MEMBER_RECORDS(X)

/*
 * Single-hop records, which are parsed by the handler of the enclosing frame. Unknown types are
 * skipped. Columns: number, name.
 */
#define SL_RECORD_SKIPPABLE 128
#define SL_FRAME_RECORDS(X)                                                    \
    X(128, PAD)           /* padding */                                        \
    X(129, ZONE_REPORT)   /* the sender cannot reach a zone */                 \
    X(130, DIGESTS)       /* anti-entropy (digest.h): sub-bucket digests */    \
    X(131, ITEMS)         /* digests of all members in a bucket */             \
    X(132, WANT)          /* requests members by digest */                     \
    X(133, DIFFERS)       /* bitmap of differing sub-buckets */                \
    X(134, SUMMARY)       /* hash of one store: state_record.h */              \
    X(135, HAVE)          /* advertises items: have_record.h */                \
    X(136, WANT_ITEMS)    /* requests advertised items */                      \
    X(138, BUCKETS)       /* anti-entropy for items: buckets.h */              \
    X(139, ASK)           /* lease request: lease_record.h */                  \
    X(140, GRANT)         /* a voter's reply to an ASK */                      \
    X(141, HANDOVER)      /* planned transfer of a lease */                    \
    X(142, MESSAGE)       /* unicast application data: lib/host/message.h */   \
    X(143, RANGE)         /* entries of a change log: log_record.h */          \
    X(144, RANGE_REQUEST) /* requests the entries after a position */          \
    X(145, STREAM_ACK)    /* acknowledges the frames of a stream */            \
    X(146, AUDIT)         /* salted hash of part of a change log */            \
    X(148, WANT_ACCUSERS) /* requests signatures: accusers_record.h */         \
    X(149, STREAM)        /* begins each frame of a stream */                  \
    X(150, RELAY)         /* entries of a change log, and who needs them */    \
    X(151, TABLE_DATA)    /* changes and entries of a table: table_record.h */ \
    X(152, TABLE_REPORT)  /* describes a copy, and requests and acknowledges one */

/*
 * Transitive records (lib/gossip/rumor/transitives.h), which are forwarded even if their type is
 * unknown. Columns: number, name, engine handler.
 */
#define SL_RECORD_TRANSITIVE    192 /* first type gossiped in SL_CLASS_POLICY */
#define SL_RECORD_TRANSITIVE_KV 224 /* first type gossiped in SL_CLASS_STATE */
#define SL_TRANSITIVE_TYPES(X)  SL_LATER_TRANSITIVE_TYPES(X)

/*
 * Items that a member or the authority originates (state_record.h). They are in the transitive
 * range, so older nodes forward them. Columns: number, name, store kind.
 */
#define SL_STATE_RECORDS(X)           \
    X(192, POLICY, SL_STORE_POLICIES) \
    X(224, STATE, SL_STORE_KV)        \
    X(225, EVENT, SL_STORE_EVENTS)

/* Hooks with which tests/compat/later builds a simulated future version for compatibility tests. */
#ifndef SL_LATER_MEMBER_RECORDS
#define SL_LATER_MEMBER_RECORDS(X)
#define SL_LATER_TRANSITIVE_TYPES(X)
#endif
