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
 * bounds from sl_config_check(). Options are applied in this order, so max_members and max_pause
 * must precede those whose defaults are derived from them.
 */
#define SL_PROTOCOL_OPTIONS(X)                                                                     \
    X(NUMBER, max_members, max_members, NULL,                                                      \
      "Number of members that the node can hold, dead ones included; fixed at start. Set the "     \
      "same value at all nodes. The defaults of kv_max_keys, kv_max_bytes, the byte caps and "     \
      "eal.memory grow with it.")                                                                  \
    X(SIZE, max_udp_payload, frame_bytes, NULL,                                                    \
      "Largest UDP payload that this node sends. Set the same value at all nodes: a node with a "  \
      "lower value cannot pass on the longest values of the others.")                              \
    X(NUMBER, kv_max_keys, max_keys, NULL,                                                         \
      "Most keys of soft state of all members together. 0: this node keeps no soft state. All "    \
      "members should have the same limits.")                                                      \
    X(NUMBER, kv_max_member_keys, max_member_keys, NULL,                                           \
      "Most keys of soft state of one member; not above kv_max_keys.")                             \
    X(SIZE, kv_max_bytes, state_bytes, NULL,                                                       \
      "Room for the keys and values of all members; each key takes 32 bytes more. At least 64 "    \
      "bytes for each of kv_max_keys.")                                                            \
    X(SIZE, kv_max_member_bytes, member_state_bytes, NULL,                                         \
      "Room for the keys and values of one member. At least 64 bytes for each of "                 \
      "kv_max_member_keys.")                                                                       \
    X(NUMBER, max_events, max_events, NULL,                                                        \
      "Most user events that this node holds, of all members together, with 128 bytes of room "    \
      "for each. It holds each for ten "                                                           \
      "minutes. It sends no more once half of the room is used, or an eighth by its own events. "  \
      "0: this node neither sends nor reports user events.")                                       \
    X(NUMBER, max_policy_records, max_facts, NULL,                                                 \
      "Most hard facts of the authority, such as revocations, that this node holds.")              \
    X(DURATION, max_pause, max_pause_ns, NULL,                                                     \
      "How long a healthy member may pause without being declared dead.")                          \
    X(DURATION, zone_timeout, zone_patience_ns, NULL,                                              \
      "Time after which the members of an unreachable zone count as dead; unless set, five "       \
      "minutes and a margin.")                                                                     \
    X(CHOICE, gossip_mode, gossip_mode, "push|pull|push-pull",                                     \
      "What a gossip round does: it sends news (push), asks for news (pull), or sends "            \
      "news and asks only if it has none (push-pull).")                                            \
    X(NUMBER, gossip_fanout, gossip_fanout, NULL, "Number of peers in one gossip round.")          \
    X(RATE_LIMIT, bandwidth_limit, byte_cap, NULL,                                                 \
      "Most bytes a second that this node sends and receives, over any three seconds; a rare "     \
      "second may have a quarter more. "                                                           \
      "Gossip waits once half of the cap is used. News of soft state and events gets a "           \
      "quarter of the cap. none: no cap, also while joining; for benchmarks.")                     \
    X(RATE, join_bandwidth_limit, byte_cap_joining, NULL,                                          \
      "Cap in bytes a second that replaces bandwidth_limit until the node has joined, and in its " \
      "first minute.")                                                                             \
    X(RATE_LIMIT, message_bandwidth_limit, message_bandwidth_limit, NULL,                          \
      "Maximum bytes per second of messages that this node sends, in addition to "                 \
      "bandwidth_limit, or "                                                                       \
      "none. Each worker accepts 1.25 times this rate from one sender, and 5 times from all. "     \
      "Use the same value on all nodes.")                                                          \
    X(DURATION, join_retry_max, join_retry_max_ns, NULL,                                           \
      "Longest wait between tries to reach a seed. The wait starts at 200ms, and doubles.")        \
    X(DURATION, dead_retention, dead_retention_ns, NULL,                                           \
      "How long members that died, left or were removed are remembered. It must be longer than "   \
      "any partition that is to heal.")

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
