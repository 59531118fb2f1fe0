/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Table of active alarms. `starling info` shows them, and the log records when each is raised and
 * cleared. An alarm is identified by its kind and an optional subject, such as a seed or zone. Runs
 * on the control thread.
 *
 * To add a kind, extend SL_ALARMS here and SL_LOG_EVENTS in ports/os/log_event.h.
 */
#include <stdint.h>

#include "lib/host/node_access.h"
#include "ports/os/log_rate.h"

__BEGIN_DECLS

/* X(constant, name, severity, description). ERROR means that the node or part of the cluster is out
 * of service. starling-alarms(7) gives the remedy for each alarm. */
#define SL_ALARMS(X)                                                                               \
    X(NOT_JOINED, "not-joined", ERROR, "This node has not joined a cluster yet.")                  \
    X(SEED_UNREACHABLE, "seed-unreachable", WARNING,                                               \
      "A seed does not resolve or does not respond.")                                              \
    X(NAME_CONFLICT, "name-conflict", ERROR, "Another node is using this node's name.")            \
    X(MEMBER_LIMIT, "member-limit", ERROR,                                                         \
      "The member table is full, so new members are rejected.")                                    \
    X(LINK_DOWN, "link-down", ERROR, "The link is down, or the node cannot use its interface.")    \
    X(KERNEL_ADDRESS_CONFLICT, "kernel-address-conflict", ERROR,                                   \
      "The kernel also has the node's address on a polled interface.")                             \
    X(ADDRESS_CONFLICT, "address-conflict", ERROR,                                                 \
      "Another host or process is using this node's address.")                                     \
    X(INBOUND_BLOCKED, "inbound-blocked", ERROR,                                                   \
      "Members reply to this node, but their own probes do not reach it.")                         \
    X(ZONE_UNREACHABLE, "zone-unreachable", ERROR, "No member of a zone responds.")                \
    X(PLANE_DOWN, "plane-down", WARNING,                                                           \
      "One of the two planes has no link, or many members do not respond on it.")                  \
    X(PLANES_SWAPPED, "planes-swapped", ERROR,                                                     \
      "This node's network planes 'a' and 'b' are swapped relative to most members.")              \
    X(PMTU_REDUCED, "pmtu-reduced", WARNING,                                                       \
      "Large packets to a zone are lost, so the node sends smaller ones.")                         \
    X(CONFIG_MISMATCH, "config-mismatch", WARNING,                                                 \
      "Another node and this one disagree on an option that must match on all nodes.")             \
    X(BANDWIDTH_LIMITED, "bandwidth-limited", WARNING, "The bandwidth limit is delaying updates.") \
    X(TAGS_MISSING, "tags-missing", WARNING,                                                       \
      "Live members receive no traffic because their tags have not arrived.")                      \
    X(MESSAGES_DROPPED, "messages-dropped", WARNING,                                               \
      "Incoming messages exceed the message bandwidth limit or are read too slowly.")              \
    X(STATE_THROTTLED, "state-throttled", WARNING,                                                 \
      "Members are updating keys faster than this node can pass them on.")                         \
    X(STATE_INCOMPLETE, "state-incomplete", WARNING,                                               \
      "This node's copies of a member's keys are stale or missing.")                               \
    X(STATE_FULL, "state-full", WARNING,                                                           \
      "Keys, events, or policy records are rejected because a limit was reached.")                 \
    X(LIMIT_NEAR, "limit-near", WARNING, "A quota or the member table is 90% full.")               \
    X(LIMIT_REACHED, "limit-reached", WARNING,                                                     \
      "A limit makes this node reject writes or events, or makes a reader lose them.")             \
    X(ENGINE_STALLED, "engine-stalled", ERROR,                                                     \
      "The thread that runs the protocol has stopped running.")                                    \
    X(OVERLOAD, "overload", WARNING, "The node is dropping packets because it cannot keep up.")    \
    X(LOGS_DROPPED, "logs-dropped", WARNING,                                                       \
      "Log messages are dropped because standard error is not being read.")                        \
    X(ISOLATED, "isolated", ERROR, "No other member responds to this node.")                       \
    X(NODE_FAILED, "node-failed", ERROR, "An embedded node has stopped after a fatal error.")      \
    X(POOL_UNDERSIZED, "pool-undersized", WARNING,                                                 \
      "A pool's lookup table is too small to balance its members evenly.")                         \
    X(CLOCK_SKEW, "clock-skew", WARNING,                                                           \
      "This node's clock is implausible, or differs from a member's by more than 30 seconds.")     \
    X(SIGNING_INCOMPLETE, "signing-incomplete", WARNING,                                           \
      "Signing is still in 'permissive' mode, or only some members have it enabled.")              \
    X(KEY_UNKNOWN, "key-unknown", WARNING,                                                         \
      "Incoming packets are encrypted with a key that this node does not have.")                   \
    X(AUTH_FAILED, "auth-failed", WARNING,                                                         \
      "Incoming packets fail authentication because they are forged or corrupted.")                \
    X(LATE_PACKETS, "late-packets", WARNING,                                                       \
      "Incoming packets are dropped because they are older than the replay window.")               \
    X(GRO_ENABLED, "gro-enabled", WARNING,                                                         \
      "Generic receive offload (GRO) is coalescing packets before they reach the node.")           \
    X(XDP_BYPASSED, "xdp-bypassed", ERROR, "Packets are not reaching the AF_XDP port.")            \
    X(KEY_FILE_INVALID, "key-file-invalid", WARNING,                                               \
      "The key file is missing, malformed, or readable by other users.")                           \
    X(CERT_EXPIRING, "cert-expiring", WARNING,                                                     \
      "This node's certificate expires within 30 days or has expired.")                            \
    X(MASS_EXPIRY, "mass-expiry", ERROR,                                                           \
      "The certificates of most members appear to have expired.")                                  \
    X(STORE_UNREACHABLE, "store-unreachable", WARNING, "This node cannot read the policy store.")  \
    X(STORE_INCONSISTENT, "store-inconsistent", WARNING,                                           \
      "The policy store has unsigned records, has lost records, or is split.")                     \
    X(SAVE_FAILED, "save-failed", WARNING,                                                         \
      "The service state or the policy cannot be saved and would not survive a restart.")          \
    X(CHECK_FAILED, "check-failed", ERROR, "A health check on this node is failing.")              \
    X(BFD_SESSION_DOWN, "bfd-session-down", WARNING,                                               \
      "A BFD session has been down for three seconds.")                                            \
    X(HOOK_FAILED, "hook-failed", WARNING, "The hook program cannot be started or keeps failing.") \
    X(BFD_REJECTED, "bfd-rejected", WARNING,                                                       \
      "The node cannot run a BFD session that FRR requested.")                                     \
    X(FENCE_FAILED, "fence-failed", WARNING,                                                       \
      "The node cannot assign a VIP or install the fence that guards the VIP.")                    \
    X(NOT_ELIGIBLE, "not-eligible", WARNING,                                                       \
      "This node cannot own a group because a health check, link, or tracked address failed.")     \
    X(NO_QUORUM, "no-quorum", ERROR,                                                               \
      "This node cannot get a majority of votes for a failover group.")                            \
    X(VOTER_UNREACHABLE, "voter-unreachable", WARNING,                                             \
      "A failover voter is not responding to this node.")                                          \
    X(UNKNOWN_MEMBER, "unknown-member", WARNING,                                                   \
      "A configured candidate or voter is not a known member.")                                    \
    X(NO_OWNER, "no-owner", ERROR, "No node is serving a failover group.")                         \
    X(DUPLICATE_VIP, "duplicate-vip", ERROR,                                                       \
      "Another host is also using a VIP that this node owns.")                                     \
    X(VIP_UNANSWERED, "vip-unanswered", WARNING,                                                   \
      "The VIP of a group without a quorum ignores this standby's pings.")                         \
    X(FAILOVER_MISMATCH, "failover-mismatch", WARNING,                                             \
      "The failover settings of a candidate or voter differ from this node's.")                    \
    X(RETIREMENT_WAITING, "retirement-waiting", WARNING,                                           \
      "This node is retiring from a group, and its successors are not ready.")                     \
    X(TABLE_BEHIND, "table-behind", WARNING,                                                       \
      "A standby's copy of a table is behind, incomplete, full, or out of reach.")                 \
    X(TABLE_KEYS_LOST, "table-keys-lost", WARNING,                                                 \
      "A change of a table's owner may have lost keys.")                                           \
    X(TABLE_FULL, "table-full", WARNING,                                                           \
      "A table has rejected writes at its quota, or is close to it.")                              \
    X(TABLE_OVERLOADED, "table-overloaded", WARNING,                                               \
      "Writes to a table wait or fail, because no standby can keep up.")                           \
    X(TABLE_MISMATCH, "table-mismatch", WARNING, "The candidates give a table different quotas.")  \
    X(POLICY_STALE, "policy-stale", WARNING,                                                       \
      "No member has reached the policy store recently, so revocations may be missing.")           \
    X(REVOKED, "revoked", ERROR, "The authority has revoked this node.")

enum sl_alarm_kind {
#define SL_ALARM_ENUM(name, text, level, description) SL_ALARM_##name,
    SL_ALARMS(SL_ALARM_ENUM)
#undef SL_ALARM_ENUM
        SL_ALARM_KINDS
};

struct sl_active_alarm {
    enum sl_alarm_kind kind;
    uint64_t until_ns; /* expiry time, or 0 if it must be cleared explicitly */
    struct sl_alarm shown;
};

struct sl_alarms {
    /* Monotonic and wall clock time of the current poll. */
    uint64_t now_ns, time_ns;
    uint32_t count;
    struct sl_active_alarm list[SL_NODE_ALARMS_MAX]; /* oldest first */
    struct sl_log_rate lines[SL_ALARM_KINDS];        /* log rate limiter for each kind */
};

const char *sl_alarm_name(enum sl_alarm_kind kind);

/* Return the log level of the alarm with this name, or SL_LOG_WARNING if the name is unknown. */
enum sl_log_level sl_alarm_level(const char *kind);

/*
 * Advance the time, expire alarms, and flush rate-limited log messages. Call this first in each
 * poll.
 */
void sl_alarms_tick(struct sl_alarms *alarms, uint64_t now_ns, uint64_t time_ns);

/*
 * Raise or refresh an alarm. `text` describes the problem, and `advice` the remedy. The alarm
 * expires after `ttl_ns` without a refresh, or never if that is 0.
 *
 * A change of the text is logged, subject to rate limiting, so the text must not contain counters.
 * If the table is full, the least severe alarms are only logged, and limit-reached says so.
 */
void sl_alarms_raise(struct sl_alarms *alarms, enum sl_alarm_kind kind, const char *subject,
                     uint64_t ttl_ns, const char *advice, const char *text, ...)
    __attribute__((format(printf, 6, 7)));

/* Clear an alarm if it is active. A NULL subject clears all alarms of this kind. */
void sl_alarms_clear(struct sl_alarms *alarms, enum sl_alarm_kind kind, const char *subject);

/* Flush rate-limited log messages before exit. */
void sl_alarms_flush_final_logs(struct sl_alarms *alarms);

/** Copy the active alarms, oldest first, and return their number. */
uint32_t sl_alarms_copy(const struct sl_alarms *alarms, struct sl_alarm out[SL_NODE_ALARMS_MAX]);

/** Return the oldest active alarm of a kind, or NULL. It is valid until the alarms change. */
const struct sl_alarm *sl_alarms_first_of_kind(const struct sl_alarms *alarms,
                                               enum sl_alarm_kind kind);

bool sl_alarms_is_active(const struct sl_alarms *alarms, enum sl_alarm_kind kind);
/* Return true if the node's only link is down, or if the links of both planes are. */
bool sl_alarms_all_links_down(const struct sl_alarms *alarms);

__END_DECLS
