/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Counters. Each drop reason is an enum value, a counter and a name that users see. To add one, add
 * a line here. Each counter array has one writer (a worker or the engine); readers load relaxed and
 * add them up.
 */
#include <stdint.h>

#include "lib/api/metrics.h"

/* name, text in `starling stats` */
#define SL_DROP_REASONS(X)                                                             \
    X(NOT_GOSSIP, "not for the gossip port")                                           \
    X(L2_MALFORMED, "malformed Ethernet or VLAN header")                               \
    X(IP_MALFORMED, "malformed IP or UDP header")                                      \
    X(IP_FRAGMENT, "IP fragment or options")                                           \
    X(GRO_COALESCED, "several frames that a kernel on the way has merged")             \
    X(IP_NOT_LOCAL, "not for this node's address")                                     \
    X(CHECKSUM, "bad IP or UDP checksum")                                              \
    X(WIRE_TRUNCATED, "frame shorter than its type needs")                             \
    X(WIRE_VERSION, "unknown wire version")                                            \
    X(WIRE_TYPE, "unknown frame type")                                                 \
    X(WIRE_FLAGS, "unknown or unsupported flags")                                      \
    X(WIRE_FIELD, "field out of range")                                                \
    X(RECORD_MALFORMED, "malformed record")                                            \
    X(TOO_MANY_RECORDS, "more new records than one hand-off holds")                    \
    X(CLUSTER_MISMATCH, "another cluster's frame")                                     \
    X(FROM_SELF, "own frame came back")                                                \
    X(TARGET_MISMATCH, "probe meant for another member")                               \
    X(TARGET_UNKNOWN, "relay to a member that is not known")                           \
    X(SENDER_UNVALIDATED, "relayed probe or answer from an unvalidated sender")        \
    X(RELAY_UNREACHABLE, "relay target has no endpoint or neighbour")                  \
    X(AMPLIFICATION_LIMIT, "answer would exceed the request of an unvalidated sender") \
    X(NEIGHBOR_UNRESOLVED, "next hop's MAC address not resolved")                      \
    X(PLANE_DOWN, "not sent, because one of two planes has no link or takes nothing")  \
    X(ENGINE_RING_FULL, "hand-off ring to the engine full")                            \
    X(NO_HANDOFF_BUFFER, "no hand-off buffer free")                                    \
    X(MEMBER_LIMIT, "member refused: max_members reached")                             \
    X(MEMBER_RECORDS_FULL, "member refused: no cold record free")                      \
    X(RUMOR_QUEUE_FULL, "rumour refused: queue full")                                  \
    X(SUSPICIONS_FULL, "suspicion refused: too many at once")                          \
    X(BANDWIDTH_LIMIT, "not sent: byte cap of this second reached")                    \
    X(NO_MBUF, "no packet buffer free")                                                \
    X(TX_FULL, "TX queue full")                                                        \
    X(RX_MISSED, "missed by the port (ring overflow)")                                 \
    X(UNVALIDATED_LIMIT, "not sent: unvalidated senders' share is used up")            \
    X(UNSOLICITED, "answer without an open request")                                   \
    X(MEMBER_UNKNOWN, "record of a member that is not known")                          \
    X(FUTURE_GENERATION, "record or frame of a life far in the future")                \
    X(PROVISIONAL_LIMIT, "member refused: too many are known only second-hand")        \
    X(DUPLICATE_NODE, "frame of another process with this name and address")           \
    X(TRANSITIVE_REJECTED, "record to pass on refused: no room, or unvalidated")       \
    X(STATE_FULL, "state refused: its member's limit or the table is full")            \
    X(STATE_REQUEST_REJECTED, "request for state refused: unvalidated, or no room")    \
    X(UNENCRYPTED, "frame in the clear, while this node seals its own")                \
    X(KEY_UNKNOWN, "sealed with a key that this node does not have")                   \
    X(PAIR_KEY_UNKNOWN, "sealed for a pair whose key this node does not have")         \
    X(PAIR_KEY_REQUIRED, "answer sealed by the group key, not by the pair's key")      \
    X(AUTH_FAILED, "sealed frame forged or damaged")                                   \
    X(REPLAYED, "sealed frame replayed, or far too late")                              \
    X(OLD_KEY_EPOCH, "sealed frame of an earlier life of its sender")                  \
    X(CLAIM_UNSIGNED, "claim not signed by the member that it is about")               \
    X(SIGNING_KEY_MISMATCH, "claim signed with another key than its name has here")    \
    X(CERT_EXPIRED, "record of a member whose certificate has expired")                \
    X(VERIFY_QUEUE_FULL, "claims not checked: the queue of checks is full")            \
    X(DENIED, "frame of a member that is denied")                                      \
    X(SENDER_RATE_LIMIT, "frame of a member that sends far more than its share")       \
    X(CPU_BUDGET, "expensive work refused: the sender's CPU budget is used up")        \
    X(JOIN_RATE_LIMIT, "member refused: too many new ones in this second")             \
    X(POSSIBLE_REPLAY, "member refused: its frame may be a replay")                    \
    X(BFD_VERSION, "BFD: unknown version")                                             \
    X(BFD_LENGTH, "BFD: wrong length")                                                 \
    X(BFD_FIELD, "BFD: field with a forbidden value")                                  \
    X(BFD_TTL, "BFD: from further away than its session allows")                       \
    X(BFD_NO_SESSION, "BFD: no session with that neighbour")                           \
    X(BFD_AUTH, "BFD: authentication missing or wrong")                                \
    X(BFD_ADMIN_DOWN, "BFD: its session is switched off here")                         \
    X(BFD_ECHO_DISABLED, "BFD: echo packet, though this node allows none")             \
    X(BFD_ECHO_RATE_LIMIT, "BFD: more echo packets than this node allows")             \
    X(BFD_ECHO_STALE, "BFD: own echo packet that came back late, or twice")            \
    X(BFD_RING_FULL, "BFD: hand-off ring to the engine full")                          \
    X(LEASE_REJECTED, "lease: sender not known or not validated, or no room here")     \
    X(MESSAGE_REJECTED, "message: sender not known, or not for this node")             \
    X(MESSAGE_RATE, "message: over the bandwidth limit")                               \
    X(PING_REDUNDANT, "PING not answered: its prober has had answers, as after a pause")

enum sl_drop {
#define SL_DROP_ENUM(name, text) SL_DROP_##name,
    SL_DROP_REASONS(SL_DROP_ENUM)
#undef SL_DROP_ENUM
        SL_DROP_COUNT
};

/* Frame classes, most urgent first: the order in which frames and records are sent, and the rows of
 * `starling stats`. */
#define SL_CLASSES(X)           \
    X(PROBE, "probe")           \
    X(REFUTATION, "refutation") \
    X(SUSPICION, "suspicion")   \
    X(MEMBERSHIP, "membership") \
    X(POLICY, "policy")         \
    X(STATE, "state")           \
    X(BULK, "bulk")

enum sl_class {
#define SL_CLASS_ENUM(name, text) SL_CLASS_##name,
    SL_CLASSES(SL_CLASS_ENUM)
#undef SL_CLASS_ENUM
        SL_CLASS_COUNT
};

static inline const char *sl_drop_name(enum sl_drop d)
{
    static const char *const names[] = {
#define SL_DROP_NAME(name, text) #name,
        SL_DROP_REASONS(SL_DROP_NAME)
#undef SL_DROP_NAME
    };
    return names[d];
}

static inline const char *sl_drop_text(enum sl_drop d)
{
    static const char *const texts[] = {
#define SL_DROP_TEXT(name, text) text,
        SL_DROP_REASONS(SL_DROP_TEXT)
#undef SL_DROP_TEXT
    };
    return texts[d];
}

static inline const char *sl_class_name(enum sl_class c)
{
    static const char *const names[] = {
#define SL_CLASS_NAME(name, text) text,
        SL_CLASSES(SL_CLASS_NAME)
#undef SL_CLASS_NAME
    };
    return names[c];
}

/* Counters of one sender and receiver of frames: SL_CLASS_METRICS by class, drops by reason,
 * SL_TRAFFIC_METRICS. Each worker and the engine have their own, and only they write to it. */
struct sl_counters {
#define SL_CLASS_FIELD(field, name, kind, unit, help) uint64_t field[SL_CLASS_COUNT];
    SL_CLASS_METRICS(SL_CLASS_FIELD)
#undef SL_CLASS_FIELD
    uint64_t drops[SL_DROP_COUNT];
    SL_TRAFFIC_METRICS(SL_METRIC_FIELD)
};

/* Single-writer increment that readers on other threads may load at any time. */
static inline void sl_count(uint64_t *counter, uint64_t by)
{
    __atomic_store_n(counter, *counter + by, __ATOMIC_RELAXED);
}
