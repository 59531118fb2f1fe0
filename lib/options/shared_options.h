/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The options that the daemon and the libraries share. */
#include "lib/host/config.h"
#include "lib/options/value.h"

__BEGIN_DECLS

/*
 * X(section, type, name, field of struct sl_config, choices, help). Defaults come from the profile,
 * and bounds from sl_config_check(). Each section has its own list, which the daemon prints among
 * its other options of that section. A name must be unique across the lists.
 */
/* clang-format off */
#define SL_NODE_OPTIONS(X)                                                                         \
    X("node", CHOICE, start_drained, start_drained, "no|yes",                                      \
      "Start in the draining state until you run `starling resume`. Applies only if the node has " \
      "no saved state, as on its first start. After a restart, the node restores the state that "  \
      "it last announced.")

#define SL_PORT_OPTIONS(X)                                                                         \
    X("port", NUMBER, dscp, dscp, NULL,                                                            \
      "DSCP value of outgoing packets, from 0 to 63. Also applies to the second network, "         \
      "[port.b]. The default is CS6 (network control).")

#define SL_JOIN_OPTIONS(X)                                                                         \
    X("join", CHOICE, bootstrap, is_bootstrap_forbidden, "yes|no",                                 \
      "Whether this node may start a new cluster. With `no`, it waits for a running member or, "   \
      "if it has had peers, for any other node of its cluster.")

#define SL_AUTHORITY_OPTIONS(X)                                                                    \
    X("authority", CHOICE, on_stale, on_stale, "grace|drain|serve",                                \
      "Action to take when no member has reached the policy store for the time set in "            \
      "stale_after. `serve` only raises an alarm. `grace` drains when grace_period ends, and "     \
      "`drain` drains immediately, so with either, a store outage drains every node. Known "       \
      "revocations are always enforced."),                                                         \
    X("authority", DURATION, stale_after, stale_ns, NULL,                                          \
      "How long the policy store can be unreachable before the policy is considered stale and "    \
      "the node takes the on_stale action."),                                                      \
    X("authority", DURATION, grace_period, grace_ns, NULL,                                         \
      "How long the policy store can be unreachable before the node drains. Applies only if "      \
      "on_stale is set to `grace`.")

/* Options are applied in order, so each must precede those whose defaults are derived from it. */
#define SL_PROTOCOL_OPTIONS(X)                                                                     \
    X("protocol", NUMBER, max_members, max_members, NULL,                                          \
      "Capacity of the member table, including dead members. The table is allocated at startup. "  \
      "Use the same value on all nodes. The defaults of the bandwidth limits and eal.memory "      \
      "scale with it, and that of max_kv_keys is at least two keys per member."),                  \
    X("protocol", SIZE, max_udp_payload, frame_bytes, NULL,                                        \
      "Largest UDP payload that this node sends. Use the same value on all nodes, because a "      \
      "node with a lower limit cannot forward the largest values."),                               \
    X("protocol", NUMBER, max_kv_keys, max_kv_keys, NULL,                                          \
      "Maximum number of keys in the key-value store, across all members. Use 0 to disable the "   \
      "store on this node. All nodes should have the same limits. The defaults of the other "      \
      "three kv options follow from this one."),                                                   \
    X("protocol", NUMBER, max_kv_member_keys, max_kv_member_keys, NULL,                            \
      "Maximum number of keys per member. Defaults to half of max_kv_keys. If a single member "    \
      "writes most keys, raise it up to max_kv_keys."),                                            \
    X("protocol", SIZE, max_kv_bytes, max_kv_bytes, NULL,                                          \
      "Capacity of the key-value store, across all members. Each key has 32 bytes of overhead. "   \
      "Defaults to 128 times max_kv_keys, and must be at least 64 times. Raise it for large "      \
      "values."),                                                                                  \
    X("protocol", SIZE, max_kv_member_bytes, max_kv_member_bytes, NULL,                            \
      "Maximum total size of one member's keys and values. Must be at least 64 times "             \
      "max_kv_member_keys. Defaults to half of max_kv_bytes, or to a member's share of the keys "  \
      "if that is larger."),                                                                       \
    X("protocol", NUMBER, max_events, max_events, NULL,                                            \
      "Maximum number of user events stored, across all members, with 128 bytes reserved for "     \
      "each. An event is delivered for up to 5 minutes and occupies the store for 10 minutes. "    \
      "The node stops sending events when the store is half full, or when its own events fill an " \
      "eighth of the store. Use 0 to disable user events on this node."),                          \
    X("protocol", NUMBER, max_policy_records, max_policy_records, NULL,                            \
      "Maximum number of policy records, such as revocations, that this node stores."),            \
    X("protocol", DURATION, probe_interval, probe_period_ns, NULL,                                 \
      "Interval between this node's routine probes. A longer interval reduces idle traffic, but "  \
      "delays the first probe of a failed member. Use the same value on all nodes."),              \
    X("protocol", DURATION, gossip_interval, gossip_interval_ns, NULL,                             \
      "Interval between gossip rounds while there are updates to send. If it is longer than the "  \
      "profile's, the suspicion timeout grows too. Use the same value on all nodes."),             \
    X("protocol", DURATION, max_pause, max_pause_ns, NULL,                                         \
      "How long an otherwise healthy member can stop responding without being declared dead."),    \
    X("protocol", DURATION, stalled_process_timeout, stalled_process_timeout_ns, NULL,                     \
      "How long a member can remain suspect while its host replies to ICMP echo and its UDP port " \
      "is open. A hung process keeps its traffic for this long. Use 0s to treat it like a dead "   \
      "host. Use the same value on all nodes."),                                                   \
    X("protocol", DURATION, zone_timeout, zone_timeout_ns, NULL,                                   \
      "How long a zone can be unreachable before its members are declared dead. Defaults to "      \
      "slightly more than 5 minutes."),                                                            \
    X("protocol", CHOICE, gossip_mode, gossip_mode, "push|pull|push-pull",                         \
      "What this node does in a gossip round: send updates (push), request updates (pull), or "    \
      "send updates and request them only when it has none to send (push-pull)."),                 \
    X("protocol", NUMBER, gossip_fanout, gossip_fanout, NULL,                                      \
      "Number of peers contacted in each gossip round."),                                          \
    X("protocol", RATE_LIMIT, bandwidth_limit, bandwidth_limit, NULL,                              \
      "Maximum rate at which this node sends and receives, averaged over any 3 seconds. Within a " \
      "single second, traffic can occasionally exceed the limit by about 25%. Gossip is deferred " \
      "while traffic exceeds half of the limit. Key-value updates and events can use a quarter "   \
      "of the limit. Disabling this limit also disables join_bandwidth_limit."),                   \
    X("protocol", RATE_LIMIT, join_bandwidth_limit, join_bandwidth_limit, NULL,                    \
      "Bandwidth limit that applies instead of bandwidth_limit until the node has joined, and "    \
      "during the node's first minute."),                                                          \
    X("protocol", RATE_LIMIT, state_bandwidth_limit, state_bandwidth_limit, "shared",              \
      "Maximum rate at which this node sends key-value changes to its peers, in addition to "      \
      "bandwidth_limit. With `shared`, they count toward bandwidth_limit instead. Any other "      \
      "default is raised to at least bandwidth_limit. Each worker accepts 1.25 times this rate "   \
      "from one sender, and 5 times this rate in total. Use the same value on all nodes. The "     \
      "minimum is 19,712 bytes, or more with many tables or short leases; the error message "      \
      "names it, and can also reject `shared`. The tables' status reports never wait, so they "    \
      "can exceed a limit that is less than four times that minimum."),                            \
    X("protocol", RATE_LIMIT, message_bandwidth_limit, message_bandwidth_limit, NULL,              \
      "Maximum rate at which this node sends direct messages, which do not count toward "          \
      "bandwidth_limit. Each worker accepts 1.25 times this rate from one sender, and 5 times "    \
      "this rate in total. Use the same value on all nodes."),                                     \
    X("protocol", DURATION, join_retry_max, join_retry_max_ns, NULL,                               \
      "Maximum interval between attempts to reach a seed. The exponential backoff starts at "      \
      "200ms."),                                                                                   \
    X("protocol", DURATION, dead_retention, dead_retention_ns, NULL,                               \
      "How long to remember members that failed, left, or were removed. Must exceed the "          \
      "longest network partition that the cluster should recover from.")
/* clang-format on */

/* The daemon does not offer these options. */
#define SL_LIBRARY_OPTIONS(X) X("node", CHOICE, crash_notice, has_companion, "no|yes", NULL)

#define SL_SHARED_OPTIONS(X)                                                             \
    SL_NODE_OPTIONS(X), SL_PORT_OPTIONS(X), SL_JOIN_OPTIONS(X), SL_AUTHORITY_OPTIONS(X), \
        SL_PROTOCOL_OPTIONS(X), SL_LIBRARY_OPTIONS(X)

enum sl_shared_option {
#define SL_SHARED_OPTION_ENUM(section, type, name, field, choices, help) SL_SHARED_##name
    SL_SHARED_OPTIONS(SL_SHARED_OPTION_ENUM),
#undef SL_SHARED_OPTION_ENUM
    SL_SHARED_OPTION_COUNT
};

const char *sl_shared_option_section(enum sl_shared_option option);
/** Return an option's name, without the section. */
const char *sl_shared_option_name(enum sl_shared_option option);

/**
 * Apply options to a freshly loaded profile, and derive the values that depend on them.
 *
 * The result must still pass sl_config_check().
 *
 * @param values
 *   The text of each option, or NULL to keep its default.
 * @param failed
 *   Receives the offending option on error.
 * @return
 *   0 on success, or -EINVAL with a message to follow "name = value: ".
 */
int sl_shared_options_apply(struct sl_config *config,
                            const char *const values[SL_SHARED_OPTION_COUNT],
                            enum sl_shared_option *failed, char *errbuf, size_t errbuf_size);

__END_DECLS
