/* SPDX-License-Identifier: BSD-3-Clause */
/* Maps drop reasons to log levels and alarms. */
#include "ports/management/alarms/drop_watch.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/macros.h"
#include "ports/os/plain_text.h"

/* Lifetime of the overload and bandwidth limit alarms after the last drop. */
#define LOSS_ALARM_TTL_NS (10 * SL_SECOND_NS)

/*
 * Lifetime of the remaining drop alarms, in multiples of join_retry_max. A rejected node retries
 * its join at least that often, which keeps the alarm active.
 */
#define ALARM_TTL_RETRIES 6

/* Polls are one second apart, so a gap this long means that the process stalled. */
#define STALL_NS       (2 * SL_SECOND_NS)
/*
 * After the process stalls, its backlog hits the bandwidth limit, so suppress that alarm this long.
 */
#define STALL_GRACE_NS (3 * SL_SECOND_NS)

/*
 * Raise the bandwidth-limited alarm only if packets were delayed in at least this many of the last
 * eight polls. The limit exists to smooth bursts, and one burst can span two polls.
 */
#define LIMITED_POLLS_MIN 3

#define SENDER_BYTES (SL_ENDPOINT_BYTES + 18)

/*
 * Number of routine drops at which the log level rises to NOTICE. A healthy network causes fewer
 * per minute.
 */
#define NOTICE_THRESHOLD 100

/*
 * Choose the log level for `count` drops. Reasons that occur on a healthy network are logged at
 * DEBUG or INFO; some of them become a NOTICE in large numbers.
 */
static enum sl_log_level drop_log_level(enum sl_drop reason, uint64_t count)
{
    switch (reason) {
    case SL_DROP_NOT_GOSSIP:
    case SL_DROP_IP_NOT_LOCAL:
    case SL_DROP_FROM_SELF:
        return SL_LOG_DEBUG;
    case SL_DROP_DUPLICATE_NODE: /* raises an alarm if it persists */
    case SL_DROP_AMPLIFICATION_LIMIT:
    case SL_DROP_POSSIBLE_REPLAY:
    case SL_DROP_NEIGHBOR_UNRESOLVED:
    case SL_DROP_PLANE_DOWN: /* already reported by an alarm */
    case SL_DROP_LEFT_CLUSTER:
    case SL_DROP_PING_REDUNDANT:
    case SL_DROP_TARGET_MISMATCH:
    case SL_DROP_TARGET_UNKNOWN:
    case SL_DROP_BFD_ADMIN_DOWN:
    case SL_DROP_BFD_ECHO_STALE: /* the peer's kernel may loop back a duplicate */
        return SL_LOG_INFO;
    case SL_DROP_UNSOLICITED:    /* a late reply */
    case SL_DROP_BFD_NO_SESSION: /* the peer started its session earlier or ended it later */
    case SL_DROP_MEMBER_UNKNOWN: /* the sender's ALIVE record has not arrived yet */
        return count < NOTICE_THRESHOLD ? SL_LOG_INFO : SL_LOG_NOTICE;
    default:
        return SL_LOG_NOTICE;
    }
}

/* Polls that a join gets to find a peer before unsigned records are blamed for its failure. */
#define UNSIGNED_DELAY_POLLS 2

/* The alarm for a drop reason. */
struct rule {
    enum sl_alarm_kind kind;
    bool must_persist; /* require drops in two consecutive polls */
    const char *subject;
    const char *text, *advice; /* NULL if the reason raises no alarm */
};

#define TABLE_FULL_TEXT   "the member table is full, so new members are rejected"
#define TABLE_FULL_ADVICE "raise protocol.max_members on every node with a rolling restart"

static const struct rule rules[SL_DROP_COUNT] = {
    [SL_DROP_CLUSTER_MISMATCH] =
        {SL_ALARM_CONFIG_MISMATCH, false, "cluster.name",
         "dropping packets from a cluster with a different name",
         "compare cluster.name on this node and the sender, or correct the sender's join.seeds if "
         "it belongs to another cluster; then restart the node that you changed"},
    [SL_DROP_UNENCRYPTED] = {SL_ALARM_CONFIG_MISMATCH, false, "security.encryption",
                             "dropping unencrypted packets",
                             "the sender has security.encryption = off; copy a member's key file "
                             "to the sender, enable encryption there, and restart the sender"},
    [SL_DROP_KEY_UNKNOWN] =
        {SL_ALARM_KEY_UNKNOWN, false, "", "dropping packets encrypted with an unknown key",
         "if the sender or this node missed a key rotation, copy a current key file to the "
         "outdated node; the packets may also come from a host outside the cluster"},
    /* Require persistent failures, because an occasional bit error is normal. */
    [SL_DROP_AUTH_FAILED] =
        {SL_ALARM_AUTH_FAILED, true, "",
         "dropping forged or corrupted packets that fail authentication",
         "find the sending program on the source host (`ss -uapn`) and stop it; if there is none, "
         "a device on the path is corrupting packets or another host is using the source address"},
    /* A replay of an old packet looks the same as a late original, so the advice covers both. */
    [SL_DROP_TOO_LATE] = {SL_ALARM_LATE_PACKETS, false, "",
                          "dropping packets that are older than the replay window",
                          "look for a path that delays some of the sender's packets, or lower the "
                          "sender's packet rate; another host may also be replaying old packets"},
    [SL_DROP_CLAIM_UNSIGNED] = {SL_ALARM_SIGNING_INCOMPLETE, false, "others",
                                "this node is alone because the responding members do not sign, "
                                "or sign with a key that it rejects",
                                "if the log names a rejected key, restore that member's old key; "
                                "otherwise set security.signing = permissive on this node and "
                                "restart it, then do the same on every other member"},
    [SL_DROP_GRO_COALESCED] =
        {SL_ALARM_GRO_ENABLED, false, "path",
         "GRO on the path is coalescing UDP packets, and the node drops coalesced packets",
         "on the host whose NIC receives this node's packets, run `ethtool -K INTERFACE "
         "rx-udp-gro-forwarding off rx-gro-list off`"},
    /*
     * Require persistent drops, because a frame that this node sent before a restart may arrive
     * late.
     */
    [SL_DROP_DUPLICATE_NODE] = {SL_ALARM_ADDRESS_CONFLICT, true, "duplicate-node",
                                "another node is using both this node's name and its address",
                                "if one host is a clone of the other, give it a unique IP address, "
                                "MAC address, and node.name"},
    [SL_DROP_MEMBER_LIMIT] = {SL_ALARM_MEMBER_LIMIT, false, "", TABLE_FULL_TEXT, TABLE_FULL_ADVICE},
    /*
     * Raise the alarm only if drops persist, because the pool of member records may run out
     * briefly.
     */
    [SL_DROP_MEMBER_RECORDS_FULL] = {SL_ALARM_MEMBER_LIMIT, true, "", TABLE_FULL_TEXT,
                                     TABLE_FULL_ADVICE},
    [SL_DROP_STATE_FULL] =
        {SL_ALARM_STATE_FULL, false, "",
         "this node reached a storage limit and is rejecting keys, events, or policy records",
         "`starling members` shows the affected members; store less data, or raise max_kv_keys "
         "(and any other max_kv option that is set), max_events, or max_policy_records "
         "in [protocol] on every node with a rolling restart"},
    [SL_DROP_MESSAGE_RATE] = {SL_ALARM_MESSAGES_DROPPED, false, "",
                              "received messages exceed the bandwidth limit and are dropped",
                              "send fewer messages to this node, or raise its "
                              "protocol.message_bandwidth_limit and restart it"},
    [SL_DROP_MESSAGE_UNREAD] =
        {SL_ALARM_MESSAGES_DROPPED, false, "unread",
         "received messages are dropped because a subscriber reads them too slowly",
         "speed up the application, hook, or `starling events --follow` command that reads this "
         "node's events, or send fewer messages to this node"},
    [SL_DROP_BANDWIDTH_LIMIT] =
        {SL_ALARM_BANDWIDTH_LIMITED, false, "", "packets are being delayed by the bandwidth limit",
         "find the busiest traffic class with `starling stats`; if this persists, raise "
         "protocol.bandwidth_limit on every node with a rolling restart"},
};

static const struct rule unencrypted_rule = {
    SL_ALARM_KEY_UNKNOWN, false, "",
    "dropping encrypted packets because security.encryption is off",
    "copy a member's key file to this node, set security.encryption = on, and restart this node"};

/* Two members derive different pair keys if one knows the other by an earlier signing key. */
static const struct rule signed_auth_failed_rule = {
    SL_ALARM_AUTH_FAILED, true, "",
    "dropping packets that fail authentication, because a signing key has changed or the packets "
    "are forged or corrupted",
    "if the sender is a member, run `starling doctor` there to see whether its key is rejected; "
    "otherwise find the sending program (`ss -uapn`), or the device that corrupts the packets"};

static const struct rule *find_rule(const struct sl_drop_watch *watch, enum sl_drop reason)
{
    if (reason == SL_DROP_KEY_UNKNOWN && watch->is_unencrypted)
        return &unencrypted_rule;
    if (reason == SL_DROP_AUTH_FAILED && watch->is_signing)
        return &signed_auth_failed_rule;
    return &rules[reason];
}

static bool is_overload_drop(enum sl_drop reason)
{
    return reason == SL_DROP_ENGINE_RING_FULL || reason == SL_DROP_NO_HANDOFF_BUFFER ||
           reason == SL_DROP_NO_MBUF || reason == SL_DROP_TX_FULL || reason == SL_DROP_RX_MISSED ||
           reason == SL_DROP_BFD_RING_FULL;
}

static const char *overload_advice(enum sl_drop reason)
{
    if (reason == SL_DROP_NO_MBUF)
        return "with a pci or vdev device, lower port.rx_descriptors and port.tx_descriptors; in a "
               "DPDK application, enlarge the RX pools and options.packets";
    return "run `starling doctor`; give the node dedicated CPUs (workers.cpus) or more workers "
           "(workers.count)";
}

/* Return true if an active alarm already explains these drops. */
static bool is_explained_by_other_alarm(const struct sl_drop_watch *watch,
                                        const struct sl_alarms *alarms, enum sl_drop reason)
{
    switch (reason) {
    case SL_DROP_AUTH_FAILED: /* GRO coalesces packets, or peers use an outdated pair key */
        return watch->is_rejected || sl_alarms_is_active(alarms, SL_ALARM_GRO_ENABLED);
    case SL_DROP_TX_FULL: /* a node whose link is down cannot send */
        return sl_alarms_is_active(alarms, SL_ALARM_LINK_DOWN);
    case SL_DROP_BANDWIDTH_LIMIT: /* an isolated node keeps probing every member */
        return sl_alarms_is_active(alarms, SL_ALARM_ISOLATED);
    default:
        return false;
    }
}

/*
 * Record the source of rejected frames. Keep the current sender until it has been silent for
 * alarm_ttl_ns, so that the alarm text stays stable.
 */
static void record_sender(struct sl_drop_watch *watch, enum sl_drop reason, uint64_t now_ns)
{
    struct sl_drop_sender *sender = &watch->senders[reason];
    struct sl_endpoint from;
    uint16_t key_id;
    if (watch->node == NULL ||
        watch->node->refused(watch->node->context, reason, &from, &key_id) == 0)
        return;
    if (now_ns < sender->until_ns &&
        (!sl_endpoint_equal(&from, &sender->from) || key_id != sender->key_id))
        return;
    sender->from = from;
    sender->key_id = key_id;
    sender->until_ns = now_ns + watch->alarm_ttl_ns;
}

/*
 * Format " (from ADDRESS)", " (key ID, from ADDRESS)", or an empty string if the sender is unknown.
 */
static void format_sender(char out[SENDER_BYTES], const struct sl_drop_sender *sender)
{
    out[0] = '\0';
    if (sender->key_id != 0)
        snprintf(out, SENDER_BYTES, " (key %04x, from %s)", sender->key_id,
                 sl_endpoint_text(&sender->from).text);
    else if (sl_endpoint_is_set(&sender->from))
        snprintf(out, SENDER_BYTES, " (from %s)", sl_endpoint_text(&sender->from).text);
}

/*
 * Raise the alarm for a drop reason, if it has one and its conditions are met. `persists` is true
 * if the counter also increased at the previous poll.
 */
static void raise_alarm(struct sl_drop_watch *watch, struct sl_alarms *alarms, enum sl_drop reason,
                        bool persists)
{
    const struct rule *rule = find_rule(watch, reason);
    char sender[SENDER_BYTES];
    format_sender(sender, &watch->senders[reason]);
    if (is_explained_by_other_alarm(watch, alarms, reason))
        return;
    if (reason == SL_DROP_BANDWIDTH_LIMIT) {
        watch->rate_limit_history |= watch->last_poll_ns >= watch->grace_until_ns;
        if (__builtin_popcount(watch->rate_limit_history) < LIMITED_POLLS_MIN)
            return;
    }
    if (is_overload_drop(reason))
        sl_alarms_raise(alarms, SL_ALARM_OVERLOAD, sl_drop_name(reason), LOSS_ALARM_TTL_NS,
                        overload_advice(reason),
                        "this node cannot keep up and is dropping packets: %s",
                        sl_drop_text(reason));
    else if (rule->text != NULL && (persists || !rule->must_persist))
        sl_alarms_raise(alarms, rule->kind, rule->subject,
                        reason == SL_DROP_BANDWIDTH_LIMIT ? LOSS_ALARM_TTL_NS : watch->alarm_ttl_ns,
                        rule->advice, "%s%s", rule->text, sender);
}

/*
 * A few unsigned records are normal, even during a join, so report them only if this node still has
 * no peers UNSIGNED_DELAY_POLLS later.
 */
static void update_signing_alarm(struct sl_drop_watch *watch, struct sl_alarms *alarms)
{
    const enum sl_drop reason = SL_DROP_CLAIM_UNSIGNED;
    watch->unsigned_history = (uint8_t)(watch->unsigned_history << 1 | watch->grew[reason]);
    if (!watch->has_no_peers) {
        watch->unsigned_history = 0;
        sl_alarms_clear(alarms, rules[reason].kind, rules[reason].subject);
    } else if (watch->unsigned_history & 1u << UNSIGNED_DELAY_POLLS) {
        raise_alarm(watch, alarms, reason, false);
    }
}

static void log_drops(struct sl_drop_watch *watch, enum sl_drop reason, uint64_t count,
                      uint64_t now_ns)
{
    uint64_t more = count - watch->logged[reason];
    enum sl_log_level level = drop_log_level(reason, more);
    struct sl_log_event event = {.id = SL_LOG_ID_DROPS};
    char sender[SENDER_BYTES];
    sl_log_add_field(&event, "reason", "%s", sl_drop_name(reason));
    sl_log_add_number_field(&event, "count", more);
    sl_log_add_number_field(&event, "all", count);
    format_sender(sender, &watch->senders[reason]);
    if (watch->logged[reason] == 0)
        sl_log_event_line(level, &event,
                          "packets dropped: %s (%s), %" PRIu64
                          " so far%s; further drops are summarized",
                          sl_drop_name(reason), sl_drop_text(reason), count, sender);
    else
        sl_log_event_line(level, &event,
                          "packets dropped: %s, %" PRIu64 " more, %" PRIu64 " in total",
                          sl_drop_name(reason), more, count);
    watch->logged[reason] = count;
    watch->due_ns[reason] = now_ns + SL_DROP_WATCH_SUMMARY_NS;
}

void sl_drop_watch_open(struct sl_drop_watch *watch, const struct sl_node_access *node,
                        uint64_t join_retry_max_ns)
{
    *watch =
        (struct sl_drop_watch){.node = node, .alarm_ttl_ns = ALARM_TTL_RETRIES * join_retry_max_ns};
}

void sl_drop_watch_poll(struct sl_drop_watch *watch, struct sl_alarms *alarms,
                        const uint64_t drops[SL_DROP_COUNT], uint64_t now_ns)
{
    if (watch->last_poll_ns != 0 && now_ns - watch->last_poll_ns >= STALL_NS)
        watch->grace_until_ns = now_ns + STALL_GRACE_NS;
    watch->last_poll_ns = now_ns;
    watch->rate_limit_history = (uint8_t)(watch->rate_limit_history << 1);
    for (uint32_t i = 0; i < SL_DROP_COUNT; i++) {
        enum sl_drop reason = (enum sl_drop)i;
        bool grew = drops[i] != watch->seen[i];
        if (grew) {
            record_sender(watch, reason, now_ns);
            if (reason != SL_DROP_CLAIM_UNSIGNED)
                raise_alarm(watch, alarms, reason, watch->grew[i]);
        }
        watch->grew[i] = grew;
        watch->seen[i] = drops[i];
        if (drops[i] != watch->logged[i] && now_ns >= watch->due_ns[i])
            log_drops(watch, reason, drops[i], now_ns);
    }
    update_signing_alarm(watch, alarms);
    if (watch->is_rejected) /* the alarm may have been raised before the rejection was confirmed */
        sl_alarms_clear(alarms, SL_ALARM_AUTH_FAILED, NULL);
}
