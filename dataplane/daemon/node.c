/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/node_private.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/report/seed_verdict.h"
#include "lib/api/service.h"
#include "lib/api/tags.h"
#include "lib/detect/indirect.h"
#include "lib/stats/metrics.h"
#include "ports/loop/clocks.h"

#define BRIDGE_EVERY_NS 1000000000ull

static void copy_text(char *out, size_t out_bytes, const char *text, size_t bytes)
{
    if (bytes >= out_bytes)
        bytes = out_bytes - 1;
    memcpy(out, text, bytes);
    out[bytes] = '\0';
}

static bool has_both(const struct sl_identity *identity)
{
    return sl_endpoint_is_set(&identity->v4) && sl_endpoint_is_set(&identity->v6);
}

/* Whether a live member has addresses of both families. Searches at most once a second, because it
 * may have to read all of a large table. */
static bool has_bridge(struct sl_node_context *n)
{
    struct sl_view_range range;
    struct sl_view_item item;
    uint64_t now_ns = sl_clock_now(&n->runtime->clock);
    if (now_ns < n->bridge_due_ns)
        return n->has_bridge;
    n->bridge_due_ns = now_ns + BRIDGE_EVERY_NS;
    n->has_bridge = false;
    sl_view_range_begin(&range, sl_engine_view(n->runtime->loop.engine), 0, UINT64_MAX);
    while (!n->has_bridge && sl_view_range_next(&range, &item)) {
        struct sl_identity identity = sl_cold_identity(item.cold);
        n->has_bridge = sl_word_is_live(item.word) && has_both(&identity);
    }
    return n->has_bridge;
}

/* A live member that has no address family in common with this node. */
static bool is_of_other_family(const struct sl_node_context *n, const struct sl_member_info *m)
{
    const struct sl_config *c = &n->options->config;
    bool shares = (sl_endpoint_is_set(&c->v4) && sl_endpoint_is_set(&m->v4)) ||
                  (sl_endpoint_is_set(&c->v6) && sl_endpoint_is_set(&m->v6));
    return !m->self && !shares && sl_word_is_live(m->word);
}

/* The thread must be RCU-online. */
static void member_fill(struct sl_node_context *n, struct sl_member_info *m,
                        const struct sl_view_item *item)
{
    const struct sl_engine *engine = n->runtime->loop.engine;
    struct sl_identity identity = sl_cold_identity(item->cold);
    memset(m, 0, sizeof(*m));
    m->id = item->id;
    m->word = item->word;
    m->v4 = identity.v4;
    m->v6 = identity.v6;
    m->self = item->id == sl_engine_self_id(engine);
    copy_text(m->name, sizeof(m->name), identity.name, identity.name_bytes);
    m->tags_are_cut =
        !sl_tags_read(sl_engine_soft(engine), m->id, sl_clock_now(&n->runtime->clock), m->tags);
    if (identity.zone_bytes > 0)
        copy_text(m->zone, sizeof(m->zone), identity.zone, identity.zone_bytes);
    else
        copy_text(m->zone, sizeof(m->zone), "default", 7);
    m->status = (uint8_t)sl_census_status(engine, item);
    m->up = m->status <= SL_STATUS_SUSPECT;
    m->flapping = sl_engine_is_flapping(engine, m->id);
    /* A member of the other family can be probed only through a member that has both families. */
    m->indirect = (is_of_other_family(n, m) && has_bridge(n)) ||
                  (sl_word_is_live(m->word) && sl_indirect_is_needed(engine, m->id));
    m->revoked = m->status == SL_STATUS_REVOKED;
    m->service = (uint8_t)sl_service_of(engine, m->id);
    m->refused = sl_engine_refused(engine, m->id);
}

static int node_members(void *context, uint64_t after_id, struct sl_member_info *out,
                        uint32_t count)
{
    struct sl_node_context *n = context;
    const struct sl_engine *engine = n->runtime->loop.engine;
    struct sl_view_range range;
    struct sl_view_item item;
    uint32_t found = 0;
    if (after_id == UINT64_MAX)
        return 0;
    urcu_qsbr_thread_online();
    sl_view_range_begin(&range, sl_engine_view(engine), after_id + 1, UINT64_MAX);
    while (found < count && sl_view_range_next(&range, &item))
        member_fill(n, &out[found++], &item);
    urcu_qsbr_thread_offline();
    sl_feed_accusers(n->runtime->feed, out, found);
    return (int)found;
}

static void self_fill(struct sl_node_context *n, struct sl_member_info *self)
{
    const struct sl_engine *engine = n->runtime->loop.engine;
    struct sl_view_item item = {.id = sl_engine_self_id(engine)};
    urcu_qsbr_thread_online();
    item.slot = sl_view_find(sl_engine_view(engine), item.id, &item.word);
    if (item.slot != SL_SLOT_NONE)
        item.cold = sl_view_cold(sl_engine_view(engine), item.slot);
    if (item.cold != NULL)
        member_fill(n, self, &item);
    urcu_qsbr_thread_offline();
}

enum sl_phase sl_node_phase(const struct sl_runtime *runtime)
{
    const struct sl_engine_stats *stats = sl_engine_stats(runtime->loop.engine);
    return (enum sl_phase)__atomic_load_n(&stats->phase, __ATOMIC_RELAXED);
}

static const char *link_name(const struct sl_port *port)
{
    static const char *const names[] = {
        [SL_LINK_UP] = "up", [SL_LINK_DOWN] = "down", [SL_LINK_GONE] = "gone"};
    return names[sl_port_link(port)];
}

static int node_info(void *context, struct sl_node_info *info)
{
    struct sl_node_context *n = context;
    const struct sl_options *o = n->options;
    const struct sl_view_summary *summary =
        sl_view_summary(sl_engine_view(n->runtime->loop.engine));
    memset(info, 0, sizeof(*info));
    self_fill(n, &info->self);
    sl_census_take(&n->census, n->runtime);
    memcpy(info->members_by_status, n->census.by_status, sizeof(info->members_by_status));
    sl_node_explain_revocation(n, info);
    copy_text(info->cluster, sizeof(info->cluster), o->config.cluster_name,
              strlen(o->config.cluster_name));
    copy_text(info->profile, sizeof(info->profile), o->profile, strlen(o->profile));
    copy_text(info->port, sizeof(info->port), o->port.text, strlen(o->port.text));
    copy_text(info->version, sizeof(info->version), SL_VERSION, strlen(SL_VERSION));
    info->uptime_ns = sl_time_ns(CLOCK_MONOTONIC) - n->started_ns;
    info->phase = (uint32_t)sl_node_phase(n->runtime);
    info->max_members = o->config.max_members;
    info->workers = o->workers;
    snprintf(info->link, sizeof(info->link), "%s", link_name(&n->runtime->port));
    sl_key_keeper_describe(n->keys, info->security, sizeof(info->security));
    if (o->config.credentials != NULL)
        strncat(info->security, "; members sign",
                sizeof(info->security) - strlen(info->security) - 1);
    info->trouble_count = n->troubles->count;
    for (uint32_t i = 0; i < n->troubles->count; i++)
        info->troubles[i] = n->troubles->list[i].shown;
    info->view_hash = __atomic_load_n(&summary->view_hash, __ATOMIC_RELAXED);
    return 0;
}

static int node_stats(void *context, struct sl_node_stats *stats)
{
    struct sl_node_context *n = context;
    struct sl_runtime *r = n->runtime;
    sl_metrics_read(r->loop.engine, stats);
    stats->time_ns = sl_clock_now(&r->clock);
    for (unsigned i = 0; i < r->worker_count; i++) {
        sl_metrics_add(&stats->counters, &r->workers[i]->counters, sizeof(stats->counters));
        sl_metrics_add(&stats->workers[i], &r->workers[i]->load, sizeof(stats->workers[i]));
    }
    stats->keys = sl_key_keeper_stats(n->keys);
    stats->worker_count = r->worker_count;
    stats->counters.drops[SL_DROP_RX_MISSED] += sl_port_counts(&r->port).missed;
    stats->counters.drops[SL_DROP_NEIGHBOUR_UNRESOLVED] += sl_neighbours_unanswered(r->neighbours);
    return 0;
}

static int node_refused(void *context, enum sl_drop reason, struct sl_endpoint *from)
{
    const struct sl_node_context *n = context;
    int found = 0;
    for (unsigned i = 0; i < n->runtime->worker_count; i++)
        found |= sl_refused_take(&n->runtime->workers[i]->lane.refused[reason], from);
    return found;
}

static int node_event(void *context, struct sl_event_cursor *cursor, struct sl_node_event *out)
{
    struct sl_node_context *n = context;
    const char *self_name = n->options->config.name;
    if (!sl_feed_next(n->runtime->feed, cursor, out))
        return 0;
    if (out->id == sl_engine_self_id(n->runtime->loop.engine) && out->name[0] == '\0')
        copy_text(out->name, sizeof(out->name), self_name, strlen(self_name));
    return 1;
}

static int node_join(void *context, const char *const *seeds, uint32_t count)
{
    struct sl_node_context *n = context;
    return sl_joiner_set(n->joiner, seeds, count);
}

static void seed_fill(struct sl_node_seed *seed, const struct sl_seed_state *from,
                      const struct sl_options *options)
{
    struct sl_seed_verdict v = sl_seed_verdict(options, from);
    memset(seed, 0, sizeof(*seed));
    copy_text(seed->text, sizeof(seed->text), from->text, strlen(from->text));
    seed->addresses = v.addresses;
    seed->state = v.state;
    if (v.state == SL_NODE_SEED_LEFT_OUT)
        snprintf(seed->why, sizeof(seed->why), "%s; %s", v.what, v.advice);
}

static int node_seeds(void *context, struct sl_node_seed *out)
{
    struct sl_node_context *n = context;
    struct sl_seed_state states[SL_SEEDS_MAX];
    uint32_t count = sl_resolver_states(n->joiner->resolver, states);
    for (uint32_t i = 0; i < count; i++)
        seed_fill(&out[i], &states[i], n->options);
    return (int)count;
}

static int node_submit(void *context, const struct sl_command *command)
{
    struct sl_node_context *n = context;
    return sl_command_submit(&n->runtime->commands, command);
}

static int node_announce(void *context, const struct sl_service_command *service,
                         sl_command_done_fn done, void *done_context)
{
    struct sl_node_context *n = context;
    return sl_self_saver_announce(n->saver, service, done, done_context);
}

static int node_bfd(void *context, uint64_t *after, struct sl_node_bfd *out, uint32_t count)
{
    const struct sl_node_context *n = context;
    if (n->bfd->judges.packets == NULL)
        return -EOPNOTSUPP;
    return (int)sl_bfd_keeper_list(n->bfd, after, out, count);
}

static int node_reload(void *context, sl_node_reloaded_fn done, void *done_context)
{
    const struct sl_node_context *n = context;
    return sl_reload_for(n->reload, done, done_context);
}

struct sl_node_access sl_node_of(struct sl_node_context *context)
{
    return (struct sl_node_access){
        .context = context,
        .info = node_info,
        .stats = node_stats,
        .refused = node_refused,
        .members = node_members,
        .event = node_event,
        .join = node_join,
        .seeds = node_seeds,
        .submit = node_submit,
        .announce = node_announce,
        .get = sl_node_get,
        .state = sl_node_state,
        .aggregate = sl_node_aggregate,
        .watch = sl_node_watch,
        .watched = sl_node_watched,
        .unwatch = sl_node_unwatch,
        .keys = sl_node_keys,
        .key_install = sl_node_key_install,
        .key_use = sl_node_key_use,
        .key_retire = sl_node_key_retire,
        .keys_rotate = sl_node_keys_rotate,
        .facts = sl_node_facts,
        .authority = sl_node_authority,
        .bfd = node_bfd,
        .neighbours = sl_node_neighbours,
        .owners = sl_node_owners,
        .move = sl_node_move_owner,
        .capture = sl_node_capture,
        .captured = sl_node_captured,
        .capture_end = sl_node_capture_end,
        .reload = node_reload,
    };
}
