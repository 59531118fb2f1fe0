/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Counters. Each drop reason is an enum value, a counter and a name that users see. To add one, add
 * a line here. Each counter array has one writer (a worker or the engine); readers load relaxed and
 * add them up.
 */
#include <stdint.h>

#include "lib/host/metrics.h"

/* Drop reasons: X(name, description that `starling stats` shows). */
#define SL_DROP_REASONS(X)                                                                    \
    X(NOT_GOSSIP, "packet not addressed to the gossip port")                                  \
    X(L2_MALFORMED, "malformed Ethernet or VLAN header")                                      \
    X(IP_MALFORMED, "malformed IP or UDP header")                                             \
    X(IP_FRAGMENT, "packet is an IP fragment or has IP options")                              \
    X(GRO_COALESCED, "packets coalesced by generic receive offload")                          \
    X(IP_NOT_LOCAL, "not for this node's address")                                            \
    X(CHECKSUM, "bad IP or UDP checksum")                                                     \
    X(WIRE_TRUNCATED, "packet too short for its type")                                        \
    X(WIRE_VERSION, "unknown wire version")                                                   \
    X(WIRE_TYPE, "unknown packet type")                                                       \
    X(WIRE_FLAGS, "packet has unknown or unsupported flags")                                  \
    X(WIRE_FIELD, "packet has a field that is out of range")                                  \
    X(RECORD_MALFORMED, "malformed record")                                                   \
    X(TOO_MANY_RECORDS, "packet has more new records than the engine accepts at once")        \
    X(CLUSTER_MISMATCH, "packet from a different cluster")                                    \
    X(FROM_SELF, "this node's own packet looped back")                                        \
    X(TARGET_MISMATCH, "probe addressed to a different member")                               \
    X(TARGET_UNKNOWN, "indirect probe for an unknown member")                                 \
    X(SENDER_UNVALIDATED, "relayed probe or reply from an unvalidated sender")                \
    X(RELAY_UNREACHABLE, "no address or next hop for the target of an indirect probe")        \
    X(AMPLIFICATION_LIMIT, "reply to an unvalidated sender would be larger than the request") \
    X(NEIGHBOR_UNRESOLVED, "next hop's MAC address not resolved")                             \
    X(PLANE_DOWN, "not sent: the plane has no link or cannot transmit")                       \
    X(ENGINE_RING_FULL, "handoff ring to the engine is full")                                 \
    X(NO_HANDOFF_BUFFER, "out of handoff buffers")                                            \
    X(MEMBER_LIMIT, "member rejected: max_members reached")                                   \
    X(MEMBER_RECORDS_FULL, "member rejected: out of member records")                          \
    X(RUMOR_QUEUE_FULL, "update not gossiped: the gossip queue is full")                      \
    X(SUSPICIONS_FULL, "too many concurrent suspicions")                                      \
    X(BANDWIDTH_LIMIT, "not sent: bandwidth limit reached")                                   \
    X(NO_MBUF, "out of packet buffers")                                                       \
    X(TX_FULL, "TX queue full")                                                               \
    X(RX_MISSED, "packet missed by the port because its receive ring was full")               \
    X(UNVALIDATED_LIMIT, "not sent: bandwidth limit for unvalidated senders reached")         \
    X(UNSOLICITED, "reply does not match any pending request")                                \
    X(MEMBER_UNKNOWN, "record about an unknown member")                                       \
    X(FUTURE_GENERATION, "member's generation number is too far in the future")               \
    X(PROVISIONAL_LIMIT, "member rejected: too many provisional members")                     \
    X(DUPLICATE_NODE, "packet from another process with this node's name and address")        \
    X(TRANSITIVE_REJECTED, "transitive record rejected: no capacity or unvalidated sender")   \
    X(STATE_FULL, "key-value entry rejected: per-member or total limit reached")              \
    X(STATE_REQUEST_REJECTED, "state request rejected: no capacity or unvalidated sender")    \
    X(UNENCRYPTED, "unencrypted packet, but this node requires encryption")                   \
    X(KEY_UNKNOWN, "encrypted with an unknown key")                                           \
    X(PAIR_KEY_UNKNOWN, "encrypted with an unknown pair key")                                 \
    X(PAIR_KEY_REQUIRED, "reply encrypted with the cluster key instead of the pair key")      \
    X(AUTH_FAILED, "authentication failed: packet is forged or corrupted")                    \
    X(REPLAYED, "packet is a duplicate or a replay")                                          \
    X(TOO_LATE, "packet is older than the replay window")                                     \
    X(OLD_KEY_EPOCH, "packet from an earlier key epoch of its sender")                        \
    X(CLAIM_UNSIGNED, "claim not signed by the member that it describes")                     \
    X(SIGNING_KEY_MISMATCH, "claim not signed with the member's known key")                   \
    X(CERT_EXPIRED, "record from a member whose certificate has expired")                     \
    X(VERIFY_QUEUE_FULL, "signature verification queue is full")                              \
    X(DENIED, "packet from a member on the deny list")                                        \
    X(SENDER_RATE_LIMIT, "sender exceeded its rate limit")                                    \
    X(CPU_BUDGET, "sender exceeded its CPU budget")                                           \
    X(JOIN_RATE_LIMIT, "member rejected: too many new members per second")                    \
    X(POSSIBLE_REPLAY, "record rejected: its packet may be a replay")                         \
    X(BFD_VERSION, "BFD: unknown version")                                                    \
    X(BFD_LENGTH, "BFD: invalid length")                                                      \
    X(BFD_FIELD, "BFD: invalid field value")                                                  \
    X(BFD_TTL, "BFD: TTL below the session's minimum")                                        \
    X(BFD_NO_SESSION, "BFD: no session with this peer")                                       \
    X(BFD_AUTH, "BFD: authentication missing or invalid")                                     \
    X(BFD_ADMIN_DOWN, "BFD: session is administratively down")                                \
    X(BFD_ECHO_DISABLED, "BFD: echo packet received while echo is disabled")                  \
    X(BFD_ECHO_RATE_LIMIT, "BFD: echo rate limit exceeded")                                   \
    X(BFD_ECHO_STALE, "BFD: late or duplicate echo packet")                                   \
    X(BFD_RING_FULL, "BFD: handoff ring to the engine is full")                               \
    X(LEASE_REJECTED, "lease packet rejected: unknown or unvalidated sender, or no capacity") \
    X(MESSAGE_REJECTED, "direct message rejected: unknown sender or wrong recipient")         \
    X(MESSAGE_RATE, "direct message dropped: bandwidth limit exceeded")                       \
    X(MESSAGE_UNREAD, "direct message dropped: a subscriber read too slowly")                 \
    X(LEFT_CLUSTER, "this node left the cluster and has no seeds")                            \
    X(PING_REDUNDANT, "queued PING skipped: this node already replied to its sender")

enum sl_drop {
#define SL_DROP_ENUM(name, text) SL_DROP_##name,
    SL_DROP_REASONS(SL_DROP_ENUM)
#undef SL_DROP_ENUM
        SL_DROP_COUNT
};

/* Traffic classes, in descending order of transmit priority. */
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

/* Traffic counters. Each worker and the engine is the only writer of its own instance. */
struct sl_counters {
#define SL_CLASS_FIELD(field, name, kind, unit, help) uint64_t field[SL_CLASS_COUNT];
    SL_CLASS_METRICS(SL_CLASS_FIELD)
#undef SL_CLASS_FIELD
    uint64_t drops[SL_DROP_COUNT];
    SL_TRAFFIC_METRICS(SL_METRIC_FIELD)
};

/* Single-writer increment that readers on other threads may load at any time. */
static inline void sl_counter_add(uint64_t *counter, uint64_t delta)
{
    __atomic_store_n(counter, *counter + delta, __ATOMIC_RELAXED);
}
