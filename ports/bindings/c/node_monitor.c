/* SPDX-License-Identifier: BSD-3-Clause */
/* Alarms and logging for embedded nodes. */
#include "ports/bindings/c/node_monitor.h"

#include <errno.h>

#include "lib/gossip/node/core.h"
#include "lib/libstarling/sized.h"
#include "lib/starling/alarm.h"

static int read_members(void *context, uint64_t after_id, struct sl_member_info *out,
                        uint32_t count)
{
    const struct sl_node *node = context;
    struct sl_view_range range;
    struct sl_view_item item;
    uint32_t found = 0;
    sl_view_range_begin(&range, sl_engine_view(node->engine), after_id + 1, UINT64_MAX);
    while (found < count && sl_view_range_next(&range, &item))
        sl_census_describe_member(node->engine, &item, &out[found++]);
    return (int)found;
}

/* Fill in the fields of `info` that the monitor uses, and leave the others zero. */
static int read_info(void *context, struct sl_node_info *info)
{
    struct sl_node *node = context;
    struct sl_node_monitor *m = node->monitor;
    memset(info, 0, sizeof(*info));
    sl_census_update(&m->census, &m->monitor.reader);
    memcpy(info->members_by_status, m->census.by_status, sizeof(info->members_by_status));
    info->phase = (uint32_t)m->census.phase;
    (void)read_members(node, sl_engine_self_id(node->engine) - 1, &info->self, 1);
    return 0;
}

static int read_stats(void *context, struct sl_node_stats *stats)
{
    const struct sl_node *node = context;
    sl_node_read_stats(node, node->engine, stats);
    return 0;
}

static int read_drop_source(void *context, enum sl_drop reason, struct sl_endpoint *from,
                            uint16_t *key_id)
{
    const struct sl_node *node = context;
    return sl_drop_sample_consume(&node->own->lane.refused[reason], from, key_id);
}

/*
 * Read the next event for the log. Skip the ring of unicast messages, which the library never logs.
 */
static int read_event(void *context, struct sl_event_cursor *cursor, struct sl_feed_event *out)
{
    const struct sl_node *node = context;
    if (!sl_feed_read_ring(node->feed->events, cursor, out))
        return 0;
    if (out->id == sl_engine_self_id(node->engine) && out->name[0] == '\0')
        strcpy(out->name, node->engine->config.name);
    return 1;
}

/* No RCU read lock is needed, because the engine cannot run during these reads. */
static void noop_rcu_callback(void)
{
}

int sl_node_monitor_create(struct sl_node *node, struct sl_joiner *joiner)
{
    const struct sl_config *config = &node->engine->config;
    const uint64_t now_ns = sl_node_now_ns(node);
    struct sl_node_monitor *m = sl_node_alloc_memory(&node->options, sizeof(*m));
    if (m == NULL)
        return -ENOMEM;
    m->access = (struct sl_node_access){
        .context = node,
        .info = read_info,
        .stats = read_stats,
        .refused = read_drop_source,
        .members = read_members,
        .event = read_event,
    };
    m->monitor = (struct sl_monitor){
        .reader = {node->engine, config, &m->slices, noop_rcu_callback, noop_rcu_callback},
        .reporter = &m->reporter,
        .census = &m->census,
        .joiner = joiner,
        .seeds.network.config = config,
    };
    sl_engine_track_slices(node->engine, &m->slices);
    sl_reporter_open(&m->reporter, &m->access, config, now_ns, node->own->zero_ns + now_ns);
    node->monitor = m;
    return 0;
}

void sl_node_monitor_poll(struct sl_node *node)
{
    struct sl_node_monitor *m = node->monitor;
    const uint64_t now_ns = sl_node_now_ns(node);
    if (sl_guard_is_tripped(&node->guard)) {
        sl_monitor_report_failure(&m->reporter.alarms, "an assertion has failed");
        return;
    }
    /*
     * If the application supplies the time, force a recount of the members now, because recounts
     * are otherwise paced by the system clock.
     */
    if (node->read_clock == NULL)
        m->census.due_ns = 0;
    sl_monitor_poll(&m->monitor, now_ns, node->own->zero_ns + now_ns);
    sl_monitor_report_undersized_pools(&m->reporter.alarms,
                                       __atomic_load_n(&node->outgrown_pools, __ATOMIC_RELAXED));
}

void sl_node_monitor_log(void *context, enum sl_log_level level, const char *text)
{
    const struct sl_node *node = context;
    const char *name = sl_log_level_name(level);
    const struct sl_event event = {
        .type = SL_EVENT_LOG,
        .user = {.name = name,
                 .name_bytes = (uint8_t)strlen(name),
                 .payload = text,
                 .payload_bytes = (uint16_t)strnlen(text, SL_USER_EVENT_BYTES_MAX)},
    };
    sl_feed_add(node->feed, &event, node->own->zero_ns + sl_node_now_ns(node));
}

static int poll_agentless_node_monitor(struct sl_node *node)
{
    const struct sl_log_sink sink = {sl_node_monitor_log, node};
    if (node->own->is_working)
        return -EDEADLK;
    if (node->monitor == NULL && sl_node_monitor_create(node, NULL) != 0)
        return -ENOMEM;
    const struct sl_log_sink *previous = sl_log_set_thread_sink(&sink);
    sl_node_monitor_poll(node);
    sl_log_set_thread_sink(previous);
    return 0;
}

static int copy_alarms(struct sl_node *node, struct sl_alarm out[SL_NODE_ALARMS_MAX])
{
    if (node->own == NULL)
        return node->copy_alarms(node, out);
    SL_NODE_LOCK(node);
    const int rc = node->lock == NULL ? poll_agentless_node_monitor(node) : 0;
    return rc != 0 ? rc : (int)sl_alarms_copy(&node->monitor->reporter.alarms, out);
}

int sl_node_alarms(struct sl_node *node, struct sl_node_alarm *out, unsigned count)
{
    struct sl_alarm active[SL_NODE_ALARMS_MAX];
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    struct sl_listing listing;
    if (!SL_LISTING_BEGIN(&listing, out, count, is_error))
        return -EINVAL;
    const int total = copy_alarms(node, active);
    for (int i = 0; i < total; i++) {
        struct sl_node_alarm alarm = {
            .since_ns = active[i].since_ns,
            .is_error = sl_alarm_level(active[i].kind) == SL_LOG_ERROR,
        };
        memcpy(alarm.name, active[i].kind, sizeof(alarm.name) - 1);
        memcpy(alarm.subject, active[i].subject, sizeof(alarm.subject) - 1);
        memcpy(alarm.text, active[i].text, sizeof(alarm.text) - 1);
        memcpy(alarm.advice, active[i].advice, sizeof(alarm.advice) - 1);
        sl_listing_add(&listing, &alarm);
    }
    return total < 0 ? total : (int)listing.count;
}

int sl_node_count_unread(struct sl_node *node, unsigned messages, bool has_lost_events)
{
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return -EBADF;
    sl_feed_count_unread(node->feed, messages);
    if (has_lost_events)
        sl_limit_count_refusal(sl_engine_limits(engine), SL_LIMIT_EVENT_QUEUE);
    return 0;
}
