/* SPDX-License-Identifier: BSD-3-Clause */
/* Engine memory layout and initialization. */
#include <stdio.h>

#include "lib/base/macros.h"
#include "lib/engine/engine_state.h"

/* Probe round trips and convergence times: 1 us to 100 s. Two digits keep each histogram at a few
 * KiB. */
static const struct sl_histogram_config latency_histogram = {
    .lowest = 1000, .highest = 100 * SL_SECOND_NS, .decimal_digits = 2};

/*
 * Choose the hash table's load factor. In a table that fits in cache, a lookup takes 3 ns at 35%
 * and 6 ns at 65%. In a larger one the cache miss dominates (21 vs. 25 ns), so save memory instead.
 */
static uint32_t load_percent(const struct sl_config *config)
{
    if (config->table_load_percent != 0)
        return config->table_load_percent;
    return config->max_members > SL_LARGE_TABLE_MEMBERS ? 65 : 35;
}

/*
 * Bytes reserved in each member record for the field that describes its cluster keys. The field is
 * largest during key rotation.
 */
#define KEY_INFO_BYTES   24u
/* Bytes reserved in each member record for the field that lists its tags, assuming three tags. */
#define TAG_INFO_BYTES   22u
/* Bytes reserved in each member record for the digests of its configuration. */
#define SETUP_INFO_BYTES (2 + (uint32_t)sizeof(struct sl_setup_info))

/*
 * Base size of each member's stored name, zone, and addresses, enough for any name and an IPv6
 * address. Unused space is never touched, so it does not become resident.
 */
#define RECORD_BYTES 128u

static uint32_t member_record_bytes(const struct sl_engine *e)
{
    const struct sl_config *config = &e->config;
    const uint32_t more_bytes =
        (e->evidence.keeps_signatures ? SL_COLD_SIGNED_BYTES : 0) +
        (config->keys.count > 0 ? KEY_INFO_BYTES : 0) +
        (config->max_kv_keys > 0 ? TAG_INFO_BYTES : 0) +
        (config->setup.digests[SL_SETUP_PROFILE] != 0 ? SETUP_INFO_BYTES : 0);
    return (config->member_record_bytes != 0 ? config->member_record_bytes : RECORD_BYTES) +
           more_bytes;
}

static void alloc_zone_tables(struct sl_engine *e, struct sl_arena *arena, struct sl_arena *arrays)
{
    sl_zones_create(&e->zones, arrays, e->config.max_members);
    const uint32_t count = e->zones.capacity;
    e->detect->zone_watches = sl_arena_alloc(arrays, count, sizeof(e->detect->zone_watches[0]));
    e->detect->round_trips = sl_arena_alloc(arena, count, sizeof(e->detect->round_trips[0]));
    e->detect->zone_congestion = sl_arena_alloc(arena, count, sizeof(struct sl_congestion));
    e->pmtu = sl_arena_alloc(arena, count, sizeof(e->pmtu[0]));
    e->fast.pmtu_bytes = sl_arena_alloc(arena, count, sizeof(e->fast.pmtu_bytes[0]));
    e->fast.unreachable_zones = sl_arena_alloc(arrays, count, sizeof(e->fast.unreachable_zones[0]));
}

static bool alloc_components(struct sl_engine *e, struct sl_arena *arena,
                             const struct sl_engine_layout *layout)
{
    static const struct sl_engine_layout default_layout;
    const struct sl_config *config = &e->config;
    if (layout == NULL)
        layout = &default_layout;
    struct sl_view_config view = {
        .cluster = e->cluster,
        .max_members = config->max_members,
        .load_percent = load_percent(config),
        .member_record_bytes = member_record_bytes(e),
        .keeps_signatures = e->evidence.keeps_signatures,
        .has_two_planes = sl_endpoint_is_set(&config->second),
        .retire = e->host.retire,
        .retire_host = e->host.context,
        .shared_cold = layout->shared_cold,
        .shared_cold_host = layout->shared_cold_host,
        .array_arena = layout->array_arena,
    };
    struct sl_arena *arrays = layout->array_arena != NULL ? layout->array_arena : arena;
    e->view = sl_view_create(arena, &view);
    e->stores[SL_STORE_MEMBERS] = sl_view_get_store(e->view);
    sl_timers_create(&e->timers, arena, sl_engine_timer_count(e));
    e->up.grace_ticks = sl_arena_alloc(arrays, config->max_members, sizeof(*e->up.grace_ticks));
    e->up.is_up = sl_arena_alloc(arrays, config->max_members, sizeof(*e->up.is_up));
    sl_peers_create(&e->peers, arrays, config->max_members);
    alloc_zone_tables(e, arena, arrays);
    sl_sync_create(e, arena);
    sl_slot_map_create(&e->detect->suspicion_map, arrays, config->max_suspicions);
    e->detect->suspicions =
        sl_arena_alloc(arrays, config->max_suspicions, sizeof(e->detect->suspicions[0]));
    e->detect->signatures =
        sl_arena_alloc(arrays, e->evidence.keeps_signatures ? config->max_suspicions : 0,
                       sizeof(e->detect->signatures[0]));
    e->detect->accusers =
        sl_arena_alloc(arrays, e->evidence.keeps_signatures ? SL_ACCUSER_LISTS_MAX : 0,
                       sizeof(e->detect->accusers[0]));
    e->detect->reachability.unreachable =
        sl_arena_alloc(arrays, (config->max_members + 63) / 64, sizeof(uint64_t));
    sl_reply_auth_create(e, arrays);
    sl_cert_expiry_create(e, arrays);
    sl_rumors_create(&e->gossip->rumors, arrays, config->max_rumors);
    e->detect->probe_rtt = sl_histogram_create(arrays, &latency_histogram);
    e->detect->convergence = sl_histogram_create(arrays, &latency_histogram);
    sl_admission_create(&e->member->admission, arrays, config->max_members,
                        (uint64_t)config->max_members * view.member_record_bytes);
    (void)sl_ages_create(&e->member->ages, arrays, config->max_members);
    e->messages->flows = sl_arena_alloc(arrays, SL_MESSAGE_FLOWS_MAX, sizeof(*e->messages->flows));
    sl_transitives_create(&e->gossip->transitives, arrays);
    sl_planes_create(e, arena, arrays);
    sl_path_tests_create(e, arena);
    bool ok = sl_kv_create(e, arena, layout->shared_items);
    /* Continue after a failure, because sl_engine_arena_bytes() must count every allocation. */
    ok &= sl_events_create(e, arena, layout->shared_items);
    SL_MODULES_WITH (sl_modules, create, m)
        ok &= m->create(e, arena, layout->shared_items);
    ok &=
        !sl_endpoint_is_set(&config->second) || (e->planes != NULL && e->detect->tests.all != NULL);
    return ok;
}

static struct sl_engine *init_engine(struct sl_whole_engine *whole, const struct sl_config *config)
{
    struct sl_engine *e = &whole->head;
    e->gossip = &whole->gossip;
    e->member = &whole->member;
    e->detect = &whole->detect;
    e->sync = &whole->sync;
    e->leave = &whole->leave;
    e->limits = &whole->limits;
    e->messages = &whole->messages;
    e->signing_change = &whole->signing_change;
    e->config = *config;
    sl_evidence_configure(&e->evidence, config->credentials, config->unsigned_for_ns != 0);
    return e;
}

static void retire_immediately(void *host, struct sl_retire_ticket *ticket)
{
    (void)host;
    sl_retire_done(ticket);
}

size_t sl_engine_arena_bytes(const struct sl_config *config, const struct sl_engine_layout *layout)
{
    struct sl_arena arena = sl_arena_for_sizing();
    struct sl_whole_engine whole = {.leave.requested_ns = 0};
    struct sl_engine *e = init_engine(&whole, config);
    e->host.retire = retire_immediately;
    sl_arena_alloc(&arena, 1, sizeof(struct sl_whole_engine));
    (void)alloc_components(e, &arena, layout);
    return arena.used_bytes;
}

/* The part of the arena that some settings account for. */
struct memory_share {
    const char *settings;
    size_t bytes;
};

/* Make `largest` the memory that `reduced` saves from *left_bytes, if that is more. */
static void measure_share(const struct sl_config *reduced, const char *settings, size_t *left_bytes,
                          struct memory_share *largest)
{
    const size_t bytes = reduced != NULL ? sl_engine_arena_bytes(reduced, NULL) : 0;
    if (bytes >= *left_bytes)
        return;
    if (*left_bytes - bytes > largest->bytes)
        *largest = (struct memory_share){settings, *left_bytes - bytes};
    *left_bytes = bytes;
}

/* Disable one feature after the other, so that no formula has to repeat their allocations. */
struct sl_memory_text sl_engine_describe_memory(const struct sl_config *config, size_t other_bytes)
{
    const size_t mib = (size_t)1 << 20, arena_bytes = sl_engine_arena_bytes(config, NULL);
    struct sl_config reduced = *config;
    struct memory_share largest = {"", 0};
    struct sl_memory_text out;
    size_t left_bytes = arena_bytes;
    reduced.failover = NULL;
    measure_share(&reduced, "table_max_keys and table_max_bytes", &left_bytes, &largest);
    reduced.authority = NULL;
    measure_share(&reduced, "max_policy_records", &left_bytes, &largest);
    /* These stores also have arrays by member, so shrink them instead of removing them. */
    reduced.max_events = SL_MIN(reduced.max_events, 64u);
    measure_share(&reduced, "max_events", &left_bytes, &largest);
    reduced.max_kv_keys = SL_MIN(reduced.max_kv_keys, 64u);
    reduced.max_kv_bytes = SL_MIN(reduced.max_kv_bytes, (uint32_t)mib);
    measure_share(&reduced, "max_kv_keys and max_kv_bytes", &left_bytes, &largest);
    measure_share(NULL, "max_members", &left_bytes, &largest);
    snprintf(out.text, sizeof(out.text), "the node needs %zu MiB, of which %zu MiB is for %s",
             (arena_bytes + other_bytes) / mib, largest.bytes / mib, largest.settings);
    return out;
}

/* Randomize the first deadlines, so that nodes that start together are not synchronized. */
static void start_timers(struct sl_engine *e)
{
    const struct sl_config *config = &e->config;
    uint64_t now = e->now_ns;
    sl_timer_set(&e->timers, &e->detect->probe_timer,
                 now + sl_random_next(&e->random) % config->probe_period_ns);
    sl_timer_set(&e->timers, &e->gossip->gossip_timer,
                 now + sl_random_next(&e->random) % config->gossip_interval_ns);
    sl_reconnect_start(e);
    if (e->planes != NULL)
        sl_path_retests_start(e);
    SL_MODULES_WITH (sl_modules, start, m)
        m->start(e);
}

struct sl_engine *sl_engine_create(struct sl_arena *arena, const struct sl_config *config,
                                   const struct sl_engine_layout *layout,
                                   const struct sl_host *host, struct sl_hash_key secret,
                                   uint64_t wall_s, uint64_t now_ns)
{
    struct sl_whole_engine *parts = sl_arena_alloc(arena, 1, sizeof(*parts));
    if (parts == NULL)
        return NULL;
    struct sl_engine *e = init_engine(parts, config);
    e->host = *host;
    e->cluster = sl_cluster_from_name(config->cluster_name);
    e->random.key = secret;
    e->member->admission.secret = sl_random_key(&e->random);
    e->now_ns = now_ns;
    e->started_ns = now_ns;
    e->wall_us = wall_s * SL_SECOND_US - now_ns / 1000;
    e->detect->last_rx_ns = e->detect->last_reply_ns = now_ns;
    e->detect->step_deadline_ns = UINT64_MAX;
    e->gossip->published_block = SL_RUMOR_BLOCKS;
    bool ok = alloc_components(e, arena, layout);
    if (!ok || e->view == NULL || e->timers.heap == NULL ||
        e->member->admission.provisional == NULL || e->member->ages.since_s == NULL)
        return NULL;
    sl_engine_init_timers(e);
    sl_self_create(e, wall_s);
    sl_engine_publish_phase(e);
    e->gossip->own_item = sl_item(SL_ITEM_MEMBER, e->self_slot);
    sl_pmtu_create(e);
    sl_replication_start(e);
    start_timers(e);
    sl_signing_change_start(e);
    return e;
}
