/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The options of the [protocol] section, for the daemon and the libraries. */
#include "lib/api/config.h"
#include "lib/options/value.h"

__BEGIN_DECLS

/** The default of port.dscp, as text: CS6, network control (RFC 4594). */
#define SL_DSCP_DEFAULT "48"
#define SL_DSCP_MAX     63

/*
 * X(type, name, field of struct sl_config, choices, help). Defaults come from the profile, and
 * bounds from sl_config_check(). Options are applied in this order, so each one
 * must precede those whose defaults are derived from it.
 */
#define SL_PROTOCOL_OPTIONS(X)                                                                     \
    X(NUMBER, max_members, max_members, NULL,                                                      \
      "Capacity of the member table, including dead members. The table is allocated at startup. "  \
      "Use the same value on all nodes. The defaults of the bandwidth limits and eal.memory "      \
      "scale with it, and that of kv_max_keys is at least two keys per member.")                   \
    X(SIZE, max_udp_payload, frame_bytes, NULL,                                                    \
      "Largest UDP payload that this node sends. Use the same value on all nodes, because a "      \
      "node with a lower limit cannot forward the largest values.")                                \
    X(NUMBER, kv_max_keys, kv_max_keys, NULL,                                                      \
      "Maximum number of keys in the key-value store, across all members. Use 0 to disable the "   \
      "store on this node. All nodes should have the same limits. The defaults of the other "      \
      "three kv options follow from this one.")                                                    \
    X(NUMBER, kv_max_member_keys, kv_max_member_keys, NULL,                                        \
      "Maximum number of keys per member. Defaults to half of kv_max_keys. If a single member "    \
      "writes most keys, raise it up to kv_max_keys.")                                             \
    X(SIZE, kv_max_bytes, kv_max_bytes, NULL,                                                      \
      "Capacity of the key-value store, across all members. Each key has 32 bytes of overhead. "   \
      "Defaults to 128 times kv_max_keys, and must be at least 64 times. Raise it for large "      \
      "values.")                                                                                   \
    X(SIZE, kv_max_member_bytes, kv_max_member_bytes, NULL,                                        \
      "Maximum total size of one member's keys and values. Must be at least 64 times "             \
      "kv_max_member_keys. Defaults to half of kv_max_bytes, or to a member's share of the keys "  \
      "if that is larger.")                                                                        \
    X(NUMBER, max_events, max_events, NULL,                                                        \
      "Maximum number of user events stored, across all members, with 128 bytes reserved for "     \
      "each. An event is delivered for up to 5 minutes and occupies the store for 10 minutes. "    \
      "The node stops sending events when the store is half full, or when its own events fill an " \
      "eighth of the store. Use 0 to disable user events on this node.")                           \
    X(NUMBER, max_policy_records, max_policy_records, NULL,                                        \
      "Maximum number of policy records, such as revocations, that this node stores.")             \
    X(DURATION, probe_interval, probe_period_ns, NULL,                                             \
      "Interval between this node's routine probes. A longer interval reduces idle traffic, but "  \
      "delays the first probe of a failed member. Use the same value on all nodes.")               \
    X(DURATION, gossip_interval, gossip_interval_ns, NULL,                                         \
      "Interval between gossip rounds while there are updates to send. If it is longer than the "  \
      "profile's, the suspicion timeout grows too. Use the same value on all nodes.")              \
    X(DURATION, max_pause, max_pause_ns, NULL,                                                     \
      "How long an otherwise healthy member can stop responding without being declared dead.")     \
    X(DURATION, max_stall, max_stall_ns, NULL,                                                     \
      "How long a member can remain suspect while its host replies to ICMP echo and its UDP port " \
      "is open. A hung process keeps its traffic for this long. Use 0s to treat it like a dead "   \
      "host. Use the same value on all nodes.")                                                    \
    X(DURATION, zone_timeout, zone_timeout_ns, NULL,                                               \
      "How long a zone can be unreachable before its members are declared dead. Defaults to "      \
      "slightly more than 5 minutes.")                                                             \
    X(CHOICE, gossip_mode, gossip_mode, "push|pull|push-pull",                                     \
      "What this node does in a gossip round: send updates (push), request updates (pull), or "    \
      "send updates and request them only when it has none to send (push-pull).")                  \
    X(NUMBER, gossip_fanout, gossip_fanout, NULL,                                                  \
      "Number of peers contacted in each gossip round.")                                           \
    X(RATE_LIMIT, bandwidth_limit, bandwidth_limit, NULL,                                          \
      "Maximum rate at which this node sends and receives, averaged over any 3 seconds. Within a " \
      "single second, traffic can occasionally exceed the limit by 25%. Gossip is deferred while " \
      "traffic exceeds half of the limit. Key-value updates and events can use a quarter of the "  \
      "limit. Disabling this limit also disables join_bandwidth_limit.")                           \
    X(RATE_LIMIT, join_bandwidth_limit, join_bandwidth_limit, NULL,                                \
      "Bandwidth limit that applies instead of bandwidth_limit until the node has joined, and "    \
      "during the node's first minute.")                                                           \
    X(RATE_LIMIT, state_bandwidth_limit, state_bandwidth_limit, "shared",                          \
      "Maximum rate at which this node sends key-value changes to its peers, in addition to "      \
      "bandwidth_limit. With `shared`, they count toward bandwidth_limit instead. Any other "      \
      "default is raised to at least bandwidth_limit. Each worker accepts 1.25 times this rate "   \
      "from one sender, and 5 times this rate in total. Use the same value on all nodes.")         \
    X(RATE_LIMIT, message_bandwidth_limit, message_bandwidth_limit, NULL,                          \
      "Maximum rate at which this node sends direct messages, which do not count toward "          \
      "bandwidth_limit. Each worker accepts 1.25 times this rate from one sender, and 5 times "    \
      "this rate in total. Use the same value on all nodes.")                                      \
    X(DURATION, join_retry_max, join_retry_max_ns, NULL,                                           \
      "Maximum interval between attempts to reach a seed. The exponential backoff starts at "      \
      "200ms.")                                                                                    \
    X(DURATION, dead_retention, dead_retention_ns, NULL,                                           \
      "How long to remember members that failed, left, or were removed. Must exceed the "          \
      "longest network partition that the cluster should recover from.")

enum sl_protocol_option {
#define SL_PROTOCOL_OPTION_ENUM(type, name, field, choices, help) SL_PROTOCOL_##name,
    SL_PROTOCOL_OPTIONS(SL_PROTOCOL_OPTION_ENUM)
#undef SL_PROTOCOL_OPTION_ENUM
        SL_PROTOCOL_OPTION_COUNT
};

/** Return an option's name, without the section. */
const char *sl_protocol_option_name(enum sl_protocol_option option);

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
int sl_protocol_options_apply(struct sl_config *config,
                              const char *const values[SL_PROTOCOL_OPTION_COUNT],
                              enum sl_protocol_option *failed, char *errbuf, size_t errbuf_size);

__END_DECLS
