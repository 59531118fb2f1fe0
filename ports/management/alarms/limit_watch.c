/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/management/alarms/limit_watch.h"

#include <inttypes.h>

#define NEAR_PERCENT     90
/* Back pressure is normal in a burst, so it raises an alarm only once this many polls found it. */
#define PERSISTENT_POLLS 5

#define ON_EVERY_NODE " on every node with a rolling restart"

struct rule {
    const char *advice;
    const char *quota;     /* NULL if the limit has no level that could be nearly reached */
    bool is_back_pressure; /* the caller can retry, so nothing is lost yet */
};

static const struct rule rules[SL_LIMIT_COUNT] = {
    [SL_LIMIT_MEMBER_KEYS] = {.advice =
                                  "delete keys, or raise protocol.max_kv_member_keys" ON_EVERY_NODE,
                              .quota = "this node's quota of keys"},
    [SL_LIMIT_MEMBER_BYTES] =
        {.advice = "delete keys, or raise protocol.max_kv_member_bytes" ON_EVERY_NODE,
         .quota = "this node's quota of bytes"},
    [SL_LIMIT_STORE_KEYS] = {.advice = "delete keys, or raise protocol.max_kv_keys" ON_EVERY_NODE,
                             .quota = "the store's limit of keys"},
    [SL_LIMIT_STORE_BYTES] = {.advice = "delete keys, or raise protocol.max_kv_bytes" ON_EVERY_NODE,
                              .quota = "the store's limit of bytes"},
    [SL_LIMIT_MEMBER_EVENTS] = {.advice =
                                    "send fewer events, or raise protocol.max_events" ON_EVERY_NODE,
                                .quota = "this node's quota of recent user events"},
    [SL_LIMIT_STORE_EVENTS] = {.advice =
                                   "send fewer events, or raise protocol.max_events" ON_EVERY_NODE,
                               .quota = "the cluster's limit of recent user events"},
    [SL_LIMIT_PACKET_SIZE] =
        {.advice = "use shorter values, or raise protocol.max_udp_payload" ON_EVERY_NODE},
    [SL_LIMIT_WRITE_MEMORY] =
        {.advice = "make sure that no thread holds up an RCU grace period, write less "
                   "often, or raise protocol.max_kv_bytes",
         .is_back_pressure = true},
    [SL_LIMIT_WRITE_QUEUE] =
        {.advice = "write less often, or raise queue_bytes of sl_write_queue_create()",
         .is_back_pressure = true},
    [SL_LIMIT_WRITE_TIMEOUT] =
        {.advice = "follow the table-overloaded alarm, if there is one; otherwise, "
                   "make sure that no thread holds up an RCU grace period"},
    [SL_LIMIT_COMMAND_QUEUE] = {.advice =
                                    "make fewer calls at once, and check the CPU load of worker 0",
                                .is_back_pressure = true},
    [SL_LIMIT_MESSAGE_RATE] = {.advice = "send fewer messages, or raise "
                                         "protocol.message_bandwidth_limit" ON_EVERY_NODE,
                               .is_back_pressure = true},
    [SL_LIMIT_SUBSCRIPTIONS] =
        {.advice = "close a subscription or a `starling kv watch`; the limit is fixed"},
    [SL_LIMIT_SUBSCRIPTION_QUEUE] = {.advice =
                                         "speed up the subscriber, or raise the queue_bytes of its "
                                         "subscription"},
    [SL_LIMIT_EVENT_QUEUE] =
        {.advice = "speed up the application, hook, or `starling events --follow` "
                   "command that reads this node's events; the queue's size is fixed"},
};

uint32_t sl_refusal_watch_poll(struct sl_refusal_watch *watch, uint64_t count, uint64_t now_ns)
{
    if (now_ns >= watch->until_ns)
        watch->polls = 0;
    if (count != watch->count)
        *watch = (struct sl_refusal_watch){count, now_ns + SL_REFUSAL_NS, watch->polls + 1};
    return watch->polls;
}

bool sl_limit_is_near(struct sl_limit_usage usage)
{
    return usage.max != 0 && 100 * usage.used >= NEAR_PERCENT * usage.max;
}

/* Warn of a quota that is nearly used up, unless another alarm already reports its refusals. */
static void report_usage(struct sl_alarms *alarms, const char *name, const struct rule *rule,
                         struct sl_limit_usage usage, bool is_reported)
{
    if (is_reported || !sl_limit_is_near(usage))
        sl_alarms_clear(alarms, SL_ALARM_LIMIT_NEAR, name);
    else
        sl_alarms_raise(alarms, SL_ALARM_LIMIT_NEAR, name, 0, rule->advice,
                        "%s (%" PRIu64 ") is nearly reached", rule->quota, usage.max);
}

static void report_limit(struct sl_limit_watch *watch, struct sl_alarms *alarms,
                         const struct sl_limit_stats *stats, enum sl_limit limit)
{
    const struct rule *rule = &rules[limit];
    const char *name = sl_limit_name(limit);
    const bool is_reached =
        sl_refusal_watch_poll(&watch->refusals[limit], stats->refusals[limit], alarms->now_ns) >=
        (rule->is_back_pressure ? PERSISTENT_POLLS : 1);
    if (is_reached)
        sl_alarms_raise(alarms, SL_ALARM_LIMIT_REACHED, name, 0, rule->advice, "%s",
                        sl_limit_text(limit));
    else
        sl_alarms_clear(alarms, SL_ALARM_LIMIT_REACHED, name);
    if (rule->quota != NULL)
        report_usage(alarms, name, rule, stats->usage[limit], is_reached);
}

void sl_limit_watch_poll(struct sl_limit_watch *watch, struct sl_alarms *alarms,
                         const struct sl_node_info *info, const struct sl_node_stats *stats)
{
    static const struct rule members = {.advice = "raise protocol.max_members" ON_EVERY_NODE,
                                        .quota = "the limit of members"};
    static const struct rule policy = {.advice = "raise protocol.max_policy_records" ON_EVERY_NODE,
                                       .quota = "the limit of policy records"};
    const struct sl_config *config = watch->config;
    for (enum sl_limit limit = 0; limit < SL_LIMIT_COUNT; limit++)
        report_limit(watch, alarms, &stats->limits, limit);
    report_usage(alarms, "members", &members,
                 (struct sl_limit_usage){sl_node_live_count(info), config->max_members},
                 sl_alarms_is_active(alarms, SL_ALARM_MEMBER_LIMIT));
    report_usage(alarms, "policy-records", &policy,
                 (struct sl_limit_usage){stats->engine.policies, config->max_policy_records},
                 sl_alarms_is_active(alarms, SL_ALARM_STATE_FULL));
}
