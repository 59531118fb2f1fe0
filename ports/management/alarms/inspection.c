/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/management/alarms/inspection.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/base/version.h"
#include "lib/engine/metrics.h"
#include "lib/gossip/detect/indirect.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "lib/store/view/rtt.h"
#include "ports/management/alarms/inspection_private.h"
#include "ports/os/clocks.h"

#define DUAL_STACK_CACHE_NS SL_SECOND_NS

static void copy_text(char *out, size_t out_bytes, const char *text, size_t bytes)
{
    if (bytes >= out_bytes)
        bytes = out_bytes - 1;
    memcpy(out, text, bytes);
    out[bytes] = '\0';
}

static bool is_dual_stack(const struct sl_identity *identity)
{
    return sl_endpoint_is_set(&identity->v4) && sl_endpoint_is_set(&identity->v6);
}

/* Cache the result for a second, because the search may scan the whole member table. */
static bool has_dual_stack_member(struct sl_inspection *inspection)
{
    struct sl_view_range range;
    struct sl_view_item item;
    uint64_t now_ns = inspection->read_clock(inspection);
    if (now_ns < inspection->dual_stack_due_ns)
        return inspection->has_dual_stack;
    inspection->dual_stack_due_ns = now_ns + DUAL_STACK_CACHE_NS;
    inspection->has_dual_stack = false;
    sl_view_range_begin(&range, sl_engine_view(inspection->reader.engine), 0, UINT64_MAX);
    while (!inspection->has_dual_stack && sl_view_range_next(&range, &item)) {
        struct sl_identity identity = sl_cold_identity(item.cold);
        inspection->has_dual_stack = sl_word_is_live(item.word) && is_dual_stack(&identity);
    }
    return inspection->has_dual_stack;
}

/* Return true for a live member that has no address family in common with this node. */
static bool lacks_common_family(const struct sl_inspection *inspection,
                                const struct sl_member_info *m)
{
    const struct sl_config *c = inspection->reader.config;
    bool shares = (sl_endpoint_is_set(&c->v4) && sl_endpoint_is_set(&m->v4)) ||
                  (sl_endpoint_is_set(&c->v6) && sl_endpoint_is_set(&m->v6)) ||
                  m->paths[1] != SL_PATH_NONE;
    return !m->self && !shares && sl_word_is_live(m->word);
}

static void fill_version(struct sl_member_info *m, const struct sl_identity *identity)
{
    const struct sl_setup_info setup = sl_identity_setup_info(identity);
    const uint8_t *v = setup.version;
    if ((v[0] | v[1] | v[2]) != 0)
        snprintf(m->version, sizeof(m->version), "%u.%u.%u", v[0], v[1], v[2]);
}

/*
 * Index new events by member, so that listing members reads each event only once. Return false if
 * out of memory.
 */
static bool index_accusations(struct sl_inspection *inspection)
{
    const struct sl_view *view = sl_engine_view(inspection->reader.engine);
    struct sl_feed_event event;
    if (inspection->accusations == NULL)
        inspection->accusations =
            calloc(inspection->reader.config->max_members, sizeof(*inspection->accusations));
    if (inspection->accusations == NULL)
        return false;
    for (uint64_t at = inspection->indexed.position;
         sl_feed_read_ring(inspection->feed->events, &inspection->indexed, &event);
         at = inspection->indexed.position) {
        const uint32_t slot =
            event.accuser_id != 0 ? sl_view_find(view, event.id, NULL) : SL_SLOT_NONE;
        if (slot != SL_SLOT_NONE)
            inspection->accusations[slot] = at;
    }
    return true;
}

/*
 * Fill in which node declared the member suspect or dead, if that event is still in the event feed.
 */
static void fill_accuser(struct sl_inspection *inspection, struct sl_member_info *m, uint32_t slot)
{
    const bool is_accused = sl_word_status(m->word) == SL_SUSPECT || m->status == SL_STATUS_DEAD ||
                            m->status == SL_STATUS_REMOVED;
    if (!is_accused || !index_accusations(inspection))
        return;
    struct sl_event_cursor cursor = {.position = inspection->accusations[slot]};
    struct sl_feed_event event;
    if (sl_feed_read_ring(inspection->feed->events, &cursor, &event) && event.id == m->id &&
        event.word == m->word) {
        m->accuser_id = event.accuser_id;
        strcpy(m->accuser, event.accuser);
    }
}

/* Describe a member for the control socket. The thread must be RCU-online. */
static void fill_member_info(struct sl_inspection *inspection, struct sl_member_info *m,
                             const struct sl_view_item *item)
{
    const struct sl_engine *engine = inspection->reader.engine;
    struct sl_identity identity = sl_cold_identity(item->cold);
    sl_census_describe_member(engine, item, m);
    fill_version(m, &identity);
    m->tags_truncated =
        !sl_member_read_tags(engine, m->id, inspection->read_clock(inspection), m->tags);
    if (identity.zone_bytes > 0)
        copy_text(m->zone, sizeof(m->zone), identity.zone, identity.zone_bytes);
    else
        copy_text(m->zone, sizeof(m->zone), "default", 7);
    /* A member with no address family in common can be probed only through a dual-stack member. */
    m->indirect = (lacks_common_family(inspection, m) && has_dual_stack_member(inspection)) ||
                  (sl_word_is_live(m->word) && sl_indirect_is_only_path(engine, m->id));
    m->service = (uint8_t)sl_service_get_state(engine, m->id);
    sl_service_get_failed_checks(engine, m->id, inspection->read_clock(inspection),
                                 m->failed_checks);
    m->rtt_ns = sl_view_rtt_ns(sl_engine_view(engine), m->id);
    m->refused = sl_engine_rejected_item_count(engine, m->id);
    fill_accuser(inspection, m, item->slot);
}

static bool can_skip_slice(const struct sl_inspection *inspection, const struct sl_member_query *q,
                           uint32_t slice)
{
    if (q->slices != NULL && !q->slices[slice])
        return true;
    return q->only_with_problems && !inspection->census.slices[slice].has_problem &&
           !sl_slice_has_changed(inspection->reader.slices, slice, inspection->census.generation);
}

static int search_members(void *context, const struct sl_member_query *q,
                          struct sl_member_info *out, uint32_t count)
{
    struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->reader.engine;
    struct sl_view_range range;
    struct sl_view_item item;
    uint64_t after_id = q->after_id, last_id = UINT64_MAX;
    uint32_t found = 0;
    if (q->name != NULL) {
        const struct sl_cluster cluster =
            sl_cluster_from_name(inspection->reader.config->cluster_name);
        last_id = sl_member_id(&cluster, q->name, strlen(q->name));
        after_id = SL_MAX(after_id, last_id - 1);
    }
    inspection->reader.rcu_online();
    for (uint64_t end_id; after_id < last_id && found < count; after_id = end_id) {
        end_id = SL_MIN(last_id, (after_id + 1) | (SL_SLICE_IDS - 1));
        if (can_skip_slice(inspection, q, (uint32_t)(end_id / SL_SLICE_IDS)))
            continue;
        sl_view_range_begin(&range, sl_engine_view(engine), after_id + 1, end_id);
        while (found < count && sl_view_range_next(&range, &item)) {
            if (!q->only_with_problems ||
                sl_census_member_has_problem(engine, item.id,
                                             sl_census_member_status(engine, &item)))
                fill_member_info(inspection, &out[found++], &item);
        }
    }
    inspection->reader.rcu_offline();
    return (int)found;
}

static int list_members(void *context, uint64_t after_id, struct sl_member_info *out,
                        uint32_t count)
{
    return search_members(context, &(struct sl_member_query){.after_id = after_id}, out, count);
}

static uint64_t get_changed_slices(void *context, uint64_t since, bool slices[SL_SLICES])
{
    const struct sl_engine_reader *reader = &((struct sl_inspection *)context)->reader;
    const uint64_t generation = sl_engine_view_version(reader->engine);
    for (uint32_t i = 0; i < SL_SLICES; i++)
        slices[i] = sl_slice_has_changed(reader->slices, i, since);
    return generation;
}

static void fill_self_info(struct sl_inspection *inspection, struct sl_member_info *self)
{
    const struct sl_engine *engine = inspection->reader.engine;
    struct sl_view_item item = {.id = sl_engine_self_id(engine)};
    inspection->reader.rcu_online();
    item.slot = sl_view_find(sl_engine_view(engine), item.id, &item.word);
    if (item.slot != SL_SLOT_NONE)
        item.cold = sl_view_cold_record(sl_engine_view(engine), item.slot);
    if (item.cold != NULL)
        fill_member_info(inspection, self, &item);
    inspection->reader.rcu_offline();
}

static void describe_join_progress(const struct sl_engine *engine, struct sl_node_info *info)
{
    const uint32_t all =
        (uint32_t)__atomic_load_n(&sl_engine_stats(engine)->join_members, __ATOMIC_RELAXED);
    const uint32_t fetched = sl_node_live_count(info),
                   pending = info->members_by_status[SL_STATUS_PENDING];
    if (all != 0)
        snprintf(info->waits_for, sizeof(info->waits_for), "fetched %u of %u members",
                 SL_MIN(fetched, all), all);
    else if (pending != 0)
        snprintf(info->waits_for, sizeof(info->waits_for), "fetched the tags of %u of %u members",
                 fetched - pending, fetched);
}

void sl_inspection_fill_node_info(struct sl_inspection *inspection, struct sl_node_info *info)
{
    const struct sl_engine *engine = inspection->reader.engine;
    const struct sl_view_summary *summary = sl_view_summary(sl_engine_view(engine));
    memset(info, 0, sizeof(*info));
    fill_self_info(inspection, &info->self);
    sl_census_update(&inspection->census, &inspection->reader);
    memcpy(info->members_by_status, inspection->census.by_status, sizeof(info->members_by_status));
    copy_text(info->cluster, sizeof(info->cluster), inspection->reader.config->cluster_name,
              strlen(inspection->reader.config->cluster_name));
    copy_text(info->version, sizeof(info->version), sl_build_version, strlen(sl_build_version));
    info->uptime_ns = sl_time_ns(CLOCK_MONOTONIC) - inspection->started_ns;
    info->phase = (uint32_t)inspection->census.phase;
    if (info->phase == SL_PHASE_JOINING)
        describe_join_progress(engine, info);
    info->max_members = inspection->reader.config->max_members;
    info->alarm_count = sl_alarms_copy(inspection->alarms, info->alarms);
    info->last_event = sl_feed_sequence(inspection->feed);
    info->drains_after_window = sl_service_drains_after_window(engine);
    info->view_hash = __atomic_load_n(&summary->view_hash, __ATOMIC_RELAXED);
}

static void get_histogram(void *context, enum sl_node_histogram which, struct sl_histogram *into)
{
    const struct sl_inspection *inspection = context;
    const struct sl_histogram *histogram = sl_metrics_histogram(inspection->reader.engine, which);
    if (histogram != NULL)
        sl_histogram_merge(into, histogram);
}

static int next_event(void *context, struct sl_event_cursor *cursor, struct sl_feed_event *out)
{
    struct sl_inspection *inspection = context;
    const char *self_name = inspection->reader.config->name;
    if (!sl_feed_next(inspection->feed, cursor, out))
        return 0;
    if (out->id == sl_engine_self_id(inspection->reader.engine) && out->name[0] == '\0')
        copy_text(out->name, sizeof(out->name), self_name, strlen(self_name));
    return 1;
}

static void count_unread(void *context, uint64_t messages)
{
    const struct sl_inspection *inspection = context;
    sl_feed_count_unread(inspection->feed, messages);
}

static void count_refusal(void *context, enum sl_limit limit)
{
    const struct sl_inspection *inspection = context;
    sl_limit_count_refusal(sl_engine_limits(inspection->reader.engine), limit);
}

static void report_progress(void *context, const void *subscriber, uint64_t position)
{
    const struct sl_inspection *inspection = context;
    sl_feed_report_progress(inspection->feed, subscriber, position);
}

struct sl_node_access sl_inspection_accessors(struct sl_inspection *inspection)
{
    struct sl_node_access access = {
        .context = inspection,
        .histogram = get_histogram,
        .members = list_members,
        .search = search_members,
        .changes = get_changed_slices,
        .event = next_event,
        .count_unread = count_unread,
        .count_refusal = count_refusal,
        .report_progress = report_progress,
    };
    sl_inspection_add_kv_state_ops(&access);
    sl_inspection_add_aggregate_ops(&access);
    sl_inspection_add_neighbor_ops(&access);
    return access;
}
