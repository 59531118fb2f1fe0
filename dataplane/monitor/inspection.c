/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/inspection.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <urcu/urcu-qsbr.h>

#include "dataplane/datapath/capture.h"
#include "dataplane/monitor/inspection_private.h"
#include "lib/api/service.h"
#include "lib/api/tags.h"
#include "lib/base/metrics.h"
#include "lib/gossip/detect/indirect.h"
#include "lib/gossip/feed/watch.h"
#include "ports/control/times.h"
#include "ports/os/clocks.h"

/* ---- state ---- */

/* Gives ports access to soft state. */

/* The thread must be RCU-online. */
static void name_owner(const struct sl_inspection *n, struct sl_soft_item *item)
{
    const struct sl_view *view = sl_engine_view(n->runtime->loop.engine);
    struct sl_view_range range;
    struct sl_view_item owner;
    memset(item->owner_name, 0, sizeof(item->owner_name));
    sl_view_range_begin(&range, view, item->owner_id, item->owner_id);
    if (sl_view_range_next(&range, &owner)) {
        const struct sl_identity identity = sl_cold_identity(owner.cold);
        memcpy(item->owner_name, identity.name, identity.name_bytes);
    }
}

static int inspection_get(void *context, uint64_t owner_id, const char *key,
                          struct sl_soft_item *out)
{
    struct sl_inspection *n = context;
    const struct sl_engine *engine = n->runtime->loop.engine;
    const struct sl_soft *soft = sl_engine_soft(engine);
    if (soft == NULL)
        return -EOPNOTSUPP;
    if (owner_id == 0)
        owner_id = sl_engine_self_id(engine);
    urcu_qsbr_thread_online();
    bool is_found =
        sl_soft_get(soft, owner_id, key, strlen(key), sl_clock_now(&n->runtime->clock), out);
    if (is_found)
        name_owner(n, out);
    urcu_qsbr_thread_offline();
    return is_found ? 0 : -ENOENT;
}

static int inspection_state(void *context, const struct sl_soft_query *query,
                            struct sl_soft_item *out, uint32_t count)
{
    struct sl_inspection *n = context;
    const struct sl_soft *soft = sl_engine_soft(n->runtime->loop.engine);
    if (soft == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    uint32_t found = sl_soft_list(soft, query, sl_clock_now(&n->runtime->clock), out, count);
    for (uint32_t i = 0; i < found; i++)
        name_owner(n, &out[i]);
    urcu_qsbr_thread_offline();
    return (int)found;
}

static int inspection_aggregate(void *context, const char *key, const char *zone,
                                struct sl_aggregate *out)
{
    struct sl_inspection *n = context;
    const struct sl_engine *engine = n->runtime->loop.engine;
    if (sl_engine_soft(engine) == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    if (!sl_aggregate_read(engine, key, strlen(key), zone[0] != '\0' ? zone : NULL, out))
        memset(out, 0, sizeof(*out));
    urcu_qsbr_thread_offline();
    return 0;
}

/* ---- watches ---- */

struct sl_node_watch {
    struct sl_watch watch;
    uint64_t ring[]; /* sl_broadcast_bytes() */
};

static int inspection_watch(void *context, const struct sl_soft_query *query,
                            struct sl_node_watch **out)
{
    struct sl_inspection *n = context;
    struct sl_engine *engine = n->runtime->loop.engine;
    if (sl_engine_soft(engine) == NULL)
        return -EOPNOTSUPP;
    struct sl_node_watch *w = calloc(1, sizeof(*w) + sl_broadcast_bytes(SL_WATCH_BITS));
    if (w == NULL)
        return -ENOMEM;
    w->watch.query = *query;
    w->watch.ring = sl_broadcast_init(w->ring, SL_WATCH_BITS, n->runtime->feed->wake);
    if (!sl_watch_open(sl_engine_watches(engine), &w->watch)) {
        free(w);
        return -EMFILE;
    }
    *out = w;
    return 0;
}

static int inspection_watched(void *context, struct sl_node_watch *watch,
                              struct sl_node_change *out)
{
    if (!sl_watch_next(&watch->watch, out))
        return 0;
    urcu_qsbr_thread_online();
    name_owner(context, &out->item);
    urcu_qsbr_thread_offline();
    return 1;
}

static void inspection_unwatch(void *context, struct sl_node_watch *watch)
{
    struct sl_inspection *n = context;
    sl_watch_close(sl_engine_watches(n->runtime->loop.engine), &watch->watch);
    urcu_qsbr_synchronize_rcu(); /* the engine may be adding a change */
    free(watch);
}

/* ---- keys ---- */

/* Compares this node's keys with the key notes of all members (lib/api/key_note.h). */

_Static_assert(SL_NODE_KEYS_MAX == SL_RING_KEYS_MAX, "room for a whole ring");

/* Members read in one RCU critical section; between two sections, memory can be freed. */
#define MEMBERS_AT_ONCE 512

/* Within this time, a node that no member can read any more suspects one of them. */
#define CUT_OFF_NS 10000000000ull

struct survey {
    const struct sl_engine *engine;
    struct sl_key_note own;
    struct sl_node_keys *out;
};

/* A member without a note has one key. If it answers, that is the key that this node seals with. */
static struct sl_key_note note_of(const struct survey *s, const struct sl_view_item *member)
{
    const struct sl_identity identity = sl_cold_identity(member->cold);
    struct sl_key_note note = sl_identity_key_note(&identity);
    if (note.count == 0 && sl_word_status(member->word) == SL_ALIVE)
        note = (struct sl_key_note){.count = 1, .fingerprints = {s->own.fingerprints[0]}};
    return note;
}

static bool has_key(const struct sl_key_note *note, uint32_t fingerprint)
{
    for (uint32_t i = 0; i < note->count; i++) {
        if (note->fingerprints[i] == fingerprint)
            return true;
    }
    return false;
}

/* Counts a member for each key that it has. Returns whether it has just this node's keys, and
 * seals with the same one. */
static bool count_keys(const struct survey *s, const struct sl_key_note *note)
{
    uint32_t shared = 0;
    for (uint32_t i = 0; i < s->own.count; i++) {
        if (!has_key(note, s->own.fingerprints[i]))
            continue;
        shared++;
        s->out->keys[i].accepting_count++;
        s->out->keys[i].sealing_count += note->fingerprints[0] == s->own.fingerprints[i];
    }
    return shared == s->own.count && shared == note->count &&
           note->fingerprints[0] == s->own.fingerprints[0];
}

static void add_behind(struct sl_node_keys *out, const struct sl_view_item *member,
                       enum sl_member_status status, const struct sl_key_note *note)
{
    const struct sl_identity identity = sl_cold_identity(member->cold);
    if (out->behind_count++ >= SL_NODE_KEYS_BEHIND_MAX)
        return;
    struct sl_node_key_behind *behind = &out->behind[out->behind_count - 1];
    snprintf(behind->name, sizeof(behind->name), "%.*s", identity.name_bytes, identity.name);
    behind->status = (uint8_t)status;
    behind->count = (uint8_t)note->count;
    for (uint32_t i = 0; i < note->count; i++)
        behind->ids[i] = sl_key_id(note->fingerprints[i]);
}

/* A member that does not answer is behind whatever its last note says: it may have restarted with
 * another file. */
static void add_member(const struct survey *s, const struct sl_view_item *member)
{
    const enum sl_member_status status = sl_census_status(s->engine, member);
    if (status == SL_STATUS_REVOKED || status == SL_STATUS_REMOVED)
        return;
    if (status == SL_STATUS_LEFT) {
        s->out->left_count++;
        return;
    }
    const struct sl_key_note note = note_of(s, member);
    s->out->member_count++;
    if (!count_keys(s, &note) || sl_word_status(member->word) != SL_ALIVE ||
        status == SL_STATUS_MAINTENANCE)
        add_behind(s->out, member, status, &note);
}

/* Adds the members behind *after_id. Returns whether there may be more. */
static bool add_some(const struct survey *s, uint64_t *after_id)
{
    struct sl_view_range range;
    struct sl_view_item member;
    uint32_t count = 0;
    urcu_qsbr_thread_online();
    sl_view_range_begin(&range, sl_engine_view(s->engine), *after_id + 1, UINT64_MAX);
    for (; count < MEMBERS_AT_ONCE && sl_view_range_next(&range, &member); count++) {
        *after_id = member.id;
        add_member(s, &member);
    }
    urcu_qsbr_thread_offline();
    return count == MEMBERS_AT_ONCE && *after_id != UINT64_MAX;
}

/* Describes the ring. Returns its note. */
static struct sl_key_note add_own(const struct sl_seal_node *sealing, uint64_t now_ns,
                                  struct sl_node_keys *out)
{
    urcu_qsbr_thread_online();
    const struct sl_key_ring *ring = __atomic_load_n(&sealing->ring, __ATOMIC_ACQUIRE);
    const struct sl_key_note note = sl_key_ring_note(ring);
    out->count = ring->count;
    for (uint32_t i = 0; i < ring->count; i++) {
        out->keys[i].id = ring->keys[i].id;
        snprintf(out->keys[i].suite, sizeof(out->keys[i].suite), "%s",
                 sl_suite_name((enum sl_suite)ring->keys[i].suite));
    }
    if (ring->skipped_ns != 0 && now_ns < ring->skipped_ns + CUT_OFF_NS)
        out->obstacle = SL_KEYS_STEP_SKIPPED;
    urcu_qsbr_thread_offline();
    return note;
}

void sl_inspection_keys(const struct sl_inspection *n, const struct sl_seal_node *sealing,
                        struct sl_node_keys *out)
{
    struct survey survey = {.engine = n->runtime->loop.engine, .out = out};
    uint64_t after_id = 0;
    memset(out, 0, sizeof(*out));
    if (sealing == NULL)
        return;
    survey.own = add_own(sealing, sl_clock_now(&n->runtime->clock), out);
    if (__atomic_load_n(&sl_engine_stats(survey.engine)->phase, __ATOMIC_RELAXED) !=
        SL_PHASE_MEMBER)
        out->obstacle = SL_KEYS_NOT_JOINED;
    while (add_some(&survey, &after_id))
        continue;
}

/* ---- capture ---- */

/* Gives ports access to the node's packets. */

static int inspection_capture(void *context, struct sl_capture **out)
{
    const struct sl_inspection *n = context;
    struct sl_runtime *r = n->runtime;
    if (r->capture != NULL)
        return -EBUSY;
    const uint64_t zero_ns = sl_time_ns(CLOCK_REALTIME) - sl_clock_now(&r->clock);
    const uint16_t mtu = r->port.mtu > r->second_port.mtu ? r->port.mtu : r->second_port.mtu;
    int error =
        sl_capture_create(out, (uint16_t)r->worker_count, mtu, &r->clock, zero_ns, r->feed->wake);
    for (uint32_t plane = 0; plane < r->host.port_count && error == 0; plane++) {
        const struct sl_port *port = r->host.ports[plane].port;
        if (!n->shares_port && !sl_port_is_lost(port))
            error = sl_capture_attach(*out, plane, port);
        if (error != 0)
            sl_capture_close(*out);
    }
    if (error == 0)
        __atomic_store_n(&r->capture, *out, __ATOMIC_RELEASE);
    return error;
}

static const struct sl_node_packet *inspection_captured(void *context, struct sl_capture *capture)
{
    (void)context;
    return sl_capture_next(capture);
}

static void inspection_capture_end(void *context, struct sl_capture *capture)
{
    const struct sl_inspection *n = context;
    __atomic_store_n(&n->runtime->capture, NULL, __ATOMIC_RELEASE);
    sl_capture_close(capture);
}

/* ---- inspection ---- */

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
static bool has_bridge(struct sl_inspection *n)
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
static bool is_of_other_family(const struct sl_inspection *n, const struct sl_member_info *m)
{
    const struct sl_config *c = n->config;
    bool shares = (sl_endpoint_is_set(&c->v4) && sl_endpoint_is_set(&m->v4)) ||
                  (sl_endpoint_is_set(&c->v6) && sl_endpoint_is_set(&m->v6)) ||
                  m->paths[1] != SL_PATH_NONE;
    return !m->self && !shares && sl_word_is_live(m->word);
}

/* The engine judges a path only while the member answers in the other one. A member that only
 * helpers reach answers in neither. */
static void paths_fill(const struct sl_engine *engine, struct sl_member_info *m)
{
    const bool is_out_of_reach = !m->up && sl_indirect_is_needed(engine, m->id);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        const enum sl_path_state state = sl_engine_path(engine, m->id, plane);
        m->paths[plane] =
            (uint8_t)(is_out_of_reach && state != SL_PATH_NONE ? SL_PATH_DOWN : state);
    }
}

/* The thread must be RCU-online. */
static void version_fill(struct sl_member_info *m, const struct sl_identity *identity)
{
    const struct sl_setup_note note = sl_identity_setup_note(identity);
    const uint8_t *v = note.version;
    if ((v[0] | v[1] | v[2]) != 0)
        snprintf(m->version, sizeof(m->version), "%u.%u.%u", v[0], v[1], v[2]);
}

static void member_fill(struct sl_inspection *n, struct sl_member_info *m,
                        const struct sl_view_item *item)
{
    const struct sl_engine *engine = n->runtime->loop.engine;
    struct sl_identity identity = sl_cold_identity(item->cold);
    memset(m, 0, sizeof(*m));
    m->id = item->id;
    m->word = item->word;
    m->v4 = identity.v4;
    m->v6 = identity.v6;
    m->second = sl_cold_second(item->cold);
    m->self = item->id == sl_engine_self_id(engine);
    copy_text(m->name, sizeof(m->name), identity.name, identity.name_bytes);
    version_fill(m, &identity);
    m->tags_are_cut =
        !sl_tags_read(sl_engine_soft(engine), m->id, sl_clock_now(&n->runtime->clock), m->tags);
    if (identity.zone_bytes > 0)
        copy_text(m->zone, sizeof(m->zone), identity.zone, identity.zone_bytes);
    else
        copy_text(m->zone, sizeof(m->zone), "default", 7);
    m->status = (uint8_t)sl_census_status(engine, item);
    m->up = m->status <= SL_STATUS_SUSPECT && sl_engine_member_is_up(engine, m->id);
    paths_fill(engine, m);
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
    struct sl_inspection *n = context;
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

static void self_fill(struct sl_inspection *n, struct sl_member_info *self)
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

void sl_inspection_info(struct sl_inspection *n, struct sl_node_info *info)
{
    const struct sl_engine *engine = n->runtime->loop.engine;
    const struct sl_view_summary *summary = sl_view_summary(sl_engine_view(engine));
    memset(info, 0, sizeof(*info));
    self_fill(n, &info->self);
    sl_census_take(&n->census, n->runtime);
    memcpy(info->members_by_status, n->census.by_status, sizeof(info->members_by_status));
    copy_text(info->cluster, sizeof(info->cluster), n->config->cluster_name,
              strlen(n->config->cluster_name));
    copy_text(info->version, sizeof(info->version), SL_VERSION, strlen(SL_VERSION));
    info->uptime_ns = sl_time_ns(CLOCK_MONOTONIC) - n->started_ns;
    info->phase = (uint32_t)__atomic_load_n(&sl_engine_stats(engine)->phase, __ATOMIC_RELAXED);
    info->max_members = n->config->max_members;
    info->trouble_count = n->troubles->count;
    for (uint32_t i = 0; i < n->troubles->count; i++)
        info->troubles[i] = n->troubles->list[i].shown;
    info->last_event = sl_broadcast_sequence(n->runtime->feed);
    info->view_hash = __atomic_load_n(&summary->view_hash, __ATOMIC_RELAXED);
}

static void add_histogram(const struct sl_runtime *r, enum sl_node_histogram which,
                          struct sl_histogram *into)
{
    const struct sl_histogram *engines = sl_metrics_histogram(r->loop.engine, which);
    if (engines != NULL)
        sl_histogram_merge(into, engines);
    for (unsigned i = 0; which == SL_HISTOGRAM_PACKET_LATENCY && i < r->worker_count; i++)
        sl_histogram_merge(into, r->workers[i]->latency_ns);
}

static void node_histogram(void *context, enum sl_node_histogram which, struct sl_histogram *into)
{
    add_histogram(((const struct sl_inspection *)context)->runtime, which, into);
}

void sl_inspection_stats(const struct sl_inspection *n, struct sl_node_stats *stats)
{
    const struct sl_runtime *r = n->runtime;
    sl_metrics_read(r->loop.engine, stats);
    stats->time_ns = sl_clock_now(&r->clock);
    for (unsigned i = 0; i < r->worker_count; i++) {
        sl_metrics_add(&stats->counters, &r->workers[i]->counters, sizeof(stats->counters));
        sl_metrics_add(&stats->workers[i], &r->workers[i]->load, sizeof(stats->workers[i]));
    }
    stats->worker_count = r->worker_count;
    struct sl_histogram *latency_ns = sl_times_histogram();
    if (latency_ns != NULL) {
        add_histogram(r, SL_HISTOGRAM_PACKET_LATENCY, latency_ns);
        stats->times[SL_HISTOGRAM_PACKET_LATENCY] = sl_metrics_times(latency_ns);
    }
    free(latency_ns);
    for (uint32_t i = 0; i < r->host.port_count; i++)
        stats->counters.drops[SL_DROP_NEIGHBOUR_UNRESOLVED] +=
            sl_neighbours_unanswered(r->host.ports[i].neighbours);
}

static int node_refused(void *context, enum sl_drop reason, struct sl_endpoint *from,
                        uint16_t *key_id)
{
    const struct sl_inspection *n = context;
    int found = 0;
    for (unsigned i = 0; i < n->runtime->worker_count; i++)
        found |= sl_refused_take(&n->runtime->workers[i]->lane.refused[reason], from, key_id);
    return found;
}

static int node_event(void *context, struct sl_event_cursor *cursor, struct sl_node_event *out)
{
    struct sl_inspection *n = context;
    const char *self_name = n->config->name;
    if (!sl_feed_next(n->runtime->feed, cursor, out))
        return 0;
    if (out->id == sl_engine_self_id(n->runtime->loop.engine) && out->name[0] == '\0')
        copy_text(out->name, sizeof(out->name), self_name, strlen(self_name));
    return 1;
}

struct sl_node_access sl_inspection_access(struct sl_inspection *inspection)
{
    return (struct sl_node_access){
        .context = inspection,
        .histogram = node_histogram,
        .refused = node_refused,
        .members = node_members,
        .event = node_event,
        .get = inspection_get,
        .state = inspection_state,
        .aggregate = inspection_aggregate,
        .watch = inspection_watch,
        .watched = inspection_watched,
        .unwatch = inspection_unwatch,
        .neighbours = sl_inspection_neighbours,
        .capture = inspection_capture,
        .captured = inspection_captured,
        .capture_end = inspection_capture_end,
    };
}
