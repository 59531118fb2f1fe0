/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Selects fast-probe neighbors and schedules their PINGs, on the engine thread. Intervals have up
 * to 25% jitter (RFC 5880, section 6.8.7) and are rounded to ticks, so that one engine step sends a
 * batch (about nine PINGs with 256 neighbors).
 *
 * After a missed ACK or a loss, a neighbor is boosted to BOOST_FACTOR times the probe rate. This
 * keeps random loss from bringing it down and confirms 1% loss quickly. Boosted PINGs are limited
 * to BOOST_CREDIT per regular PING, because a neighbor that pauses often is boosted by all its
 * probers and must stay within its bandwidth limit.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include <string.h>

#include "lib/base/bounds.h"
#include "lib/base/macros.h"
#include "lib/gossip/kv/kv.h"
#include "lib/host/tags.h"
#include "lib/modules/fastprobe/fastprobe_state.h"

/* The low bits of a probe number encode the neighbor and its PING slot. */
#define PING_IDS           (SL_FASTPROBE_MAX * SL_QUALITY_PINGS)
#define BOOST_FACTOR       10
#define TICKS_PER_INTERVAL 32
#define BOOST_CREDIT       3

/*
 * A down neighbor is probed slowly, as in BFD (RFC 5880, section 6.8.3). The interval is 1/N of the
 * time since its last ACK, up to a limit, so its return is noticed at most that much later.
 */
#define DOWN_SILENCE_SHARE   8
#define DOWN_INTERVAL_NS_MAX (200 * SL_MILLISECOND_NS)

static_assert((PING_IDS & (PING_IDS - 1)) == 0, "the low bits of a number say which PING it is");

/*
 * Return true if the neighbor may be probed at the boosted rate.
 *
 * Only about one neighbor in BOOST_FACTOR may be, which roughly doubles the total rate. Neighbors
 * that have just switched planes are exempt from this quota, because a plane failure affects all of
 * them. A neighbor with a long RTT is never boosted, because its PING slots would be reused before
 * the ACKs arrive.
 */
static bool may_boost_rate(const struct sl_fastprobe *fastprobe,
                           const struct sl_fastprobe_peer *peer)
{
    const bool is_within_quota = peer->is_boosted || peer->has_switched ||
                                 fastprobe->boosted <= fastprobe->map.count / BOOST_FACTOR;
    bool is_far = peer->round_trip.smoothed_ns > 3 * fastprobe->config->interval_ns;
    return !is_far && peer->boost_credit > 0 && is_within_quota;
}

/*
 * Update the token bucket that limits PINGs at the increased (boosted) rate. A boosted PING spends
 * one credit, and a regular PING earns BOOST_CREDIT, up to about one second's worth.
 */
static void update_boost_credit(const struct sl_fastprobe *fastprobe,
                                struct sl_fastprobe_peer *peer)
{
    if (peer->is_boosted)
        peer->boost_credit -= peer->boost_credit > 0;
    else if (peer->boost_credit < BOOST_CREDIT * SL_SECOND_NS / fastprobe->config->interval_ns)
        peer->boost_credit += BOOST_CREDIT;
}

static void set_rate_boost(struct sl_fastprobe *fastprobe, struct sl_fastprobe_peer *peer,
                           bool is_boosted)
{
    fastprobe->boosted += (uint32_t)is_boosted - (uint32_t)peer->is_boosted;
    peer->is_boosted = is_boosted;
}

static void start_probing(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    uint64_t interval_ns = e->fastprobe->config->interval_ns;
    peer->next_ns = e->now_ns + sl_random_next(&e->random) % interval_ns;
    sl_timer_set(&e->timers, &peer->timer, peer->next_ns);
}

static void stop_probing(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    set_rate_boost(e->fastprobe, peer, false);
    sl_timer_cancel(&e->timers, &peer->timer);
}

/* Alternate between the working planes, so that both paths are monitored. */
static struct sl_endpoint next_address(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    const uint32_t other = peer->endpoint.plane ^ 1u;
    if (e->planes == NULL || !sl_view_is_validated_in_plane(e->view, peer->slot, other) ||
        sl_paths_is_down(&e->planes->paths, peer->slot, other))
        return sl_engine_member_endpoint(e, peer->slot);
    if (!peer->has_switched && sl_fastprobe_is_ack_overdue(e, peer)) {
        peer->has_switched = true;
        peer->missed_plane = (uint8_t)peer->endpoint.plane;
    }
    const struct sl_endpoint at = sl_engine_member_plane_endpoint(e, peer->slot, other);
    return sl_endpoint_is_set(&at) ? at : sl_engine_member_endpoint(e, peer->slot);
}

/*
 * Select the address for the next PING. If it is new and unvalidated, cancel the outstanding PINGs:
 * the neighbor knows their probe numbers and could use them to spoof ACKs from that address.
 */
static void choose_address(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    const struct sl_endpoint before = peer->endpoint;
    peer->endpoint = next_address(e, peer);
    if (sl_view_is_validated(e->view, peer->slot) || sl_endpoint_equal(&before, &peer->endpoint))
        return;
    for (uint32_t i = 0; i < SL_QUALITY_PINGS; i++)
        peer->pings[i].number = 0;
}

/*
 * Send a fast probe, and return false on a local failure. A PING suppressed by the rate limit for
 * unvalidated addresses counts as sent, so it does not extend the neighbor's timeout.
 */
static bool send_ping(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    struct sl_buffer buffer;
    uint32_t length, index = (uint32_t)(peer - e->fastprobe->peers);
    choose_address(e, peer);
    if (e->is_revoked || !sl_endpoint_is_set(&peer->endpoint))
        return false;
    if (!sl_view_is_validated(e->view, peer->slot) &&
        (sl_addr_limiter_is_contested(&e->addr_limiter, &peer->endpoint, e->now_ns) ||
         !sl_addr_limiter_admit_ping(&e->addr_limiter, &peer->endpoint, e->now_ns, false)))
        return true;
    struct sl_fastprobe_ping *ping = &peer->pings[peer->quality.sent % SL_QUALITY_PINGS];
    uint32_t ping_slot = (uint32_t)(ping - peer->pings);
    uint32_t number =
        sl_reply_auth_generate_number(e, PING_IDS, index * SL_QUALITY_PINGS + ping_slot);
    if (!sl_engine_alloc_frame(e, SL_FRAME_PING, number | sl_reply_auth_key_flag(e, peer->slot),
                               &buffer, &length))
        return false;
    const struct sl_probe_body body = {peer->id, e->self_id,
                                       sl_view_slot_word(e->view, peer->slot)};
    sl_probe_body_write(buffer.bytes, &body);
    sl_engine_send_to_member(e, &buffer, length, SL_CLASS_PROBE, &peer->endpoint, peer->id);
    *ping = (struct sl_fastprobe_ping){e->now_ns, number, peer->is_boosted,
                                       (uint8_t)peer->endpoint.plane};
    sl_quality_record_ping(&peer->quality);
    update_boost_credit(e->fastprobe, peer);
    SL_STAT(e, fastprobe_pings);
    return true;
}

static uint64_t down_interval_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *peer)
{
    const uint64_t share_ns = (e->now_ns - peer->silent_since_ns) / DOWN_SILENCE_SHARE;
    const uint64_t slow_ns = SL_MIN(share_ns, DOWN_INTERVAL_NS_MAX);
    return SL_MAX(slow_ns, e->fastprobe->config->interval_ns);
}

/* Decide whether to boost the probe rate, and return when the PING after `from_ns` is due. */
static uint64_t next_ping_ns(struct sl_engine *e, struct sl_fastprobe_peer *peer, uint64_t from_ns)
{
    uint64_t interval_ns = e->fastprobe->config->interval_ns,
             tick_ns = interval_ns / TICKS_PER_INTERVAL;
    bool needs_boost = sl_fastprobe_is_up(e->fastprobe, peer) &&
                       (sl_fastprobe_is_ack_overdue(e, peer) ||
                        sl_quality_has_unconfirmed_loss(&peer->quality, e->now_ns));
    set_rate_boost(e->fastprobe, peer, needs_boost && may_boost_rate(e->fastprobe, peer));
    if (peer->is_boosted) {
        interval_ns /= BOOST_FACTOR;
        tick_ns = 1;
    } else if (sl_fastprobe_peer_state(e->fastprobe, peer) == SL_FASTPROBE_DOWN) {
        interval_ns = down_interval_ns(e, peer);
    }
    uint64_t shorter_ns = sl_random_next(&e->random) % (interval_ns / 4 - tick_ns);
    uint64_t at_ns = from_ns + interval_ns - shorter_ns;
    return at_ns - at_ns % tick_ns;
}

static void on_neighbor_timer(struct sl_engine *e, uint32_t index)
{
    struct sl_fastprobe_peer *peer = &e->fastprobe->peers[index];
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    sl_fastprobe_check_timeout(e, peer);
    if (peer->id == 0) /* handling the timeout freed this neighbor's entry */
        return;
    if (e->now_ns >= peer->next_ns) {
        if (!send_ping(e, peer))
            sl_fastprobe_restart_timeout(e, peer, e->now_ns);
        /* Schedule the next PING. After a stall, skip the missed ones instead of catching up. */
        peer->next_ns = next_ping_ns(e, peer, peer->next_ns);
        if (peer->next_ns <= e->now_ns)
            peer->next_ns = next_ping_ns(e, peer, e->now_ns);
    }
    uint64_t down_ns = sl_fastprobe_deadline_ns(e, peer);
    sl_timer_set(&e->timers, &peer->timer, SL_MIN(down_ns, peer->next_ns));
}

/* Return the outstanding fast probe that this ACK matches, or NULL. */
static struct sl_fastprobe_ping *match_ack(struct sl_engine *e, const struct sl_input *input,
                                           struct sl_fastprobe_peer **peer)
{
    uint32_t number = sl_reply_auth_request_number(e, input), entry = number % PING_IDS;
    if (e->fastprobe == NULL || number == 0)
        return NULL;
    struct sl_fastprobe_peer *neighbor = &e->fastprobe->peers[entry / SL_QUALITY_PINGS];
    struct sl_fastprobe_ping *ping = &neighbor->pings[entry % SL_QUALITY_PINGS];
    *peer = neighbor;
    if (ping->number != number || input->body.probe.target_id != neighbor->id ||
        input->header.sender_id != neighbor->id)
        return NULL;
    if (ping->plane == neighbor->endpoint.plane)
        return sl_ip_equal(&input->from, &neighbor->endpoint) ? ping : NULL;
    return input->from.plane == ping->plane &&
                   sl_engine_is_address_validated(e, neighbor->slot, &input->from)
               ? ping
               : NULL;
}

/*
 * Record an ACK on network `plane`. Test the path through the other plane if an ACK was missed
 * there or its address is not yet validated.
 */
static void record_plane_ack(struct sl_engine *e, struct sl_fastprobe_peer *peer, uint32_t plane)
{
    sl_planes_record_reply(e, peer->slot, plane);
    if (peer->has_switched && peer->missed_plane != plane &&
        !sl_paths_is_down(&e->planes->paths, peer->slot, peer->missed_plane))
        sl_path_tests_start(e, peer->slot, peer->missed_plane, SL_TEST_VERIFY);
    else
        sl_path_tests_start_validation(e, peer->slot, plane ^ 1);
    peer->has_switched = false;
}

/* ---- Neighbor selection ---- */

#define SCAN_INTERVAL_NS (10 * SL_MILLISECOND_NS)
#define SCAN_BATCH       64

/* Schedule a scan for members that match the fast-probe configuration but are not yet probed. */
static void schedule_scan(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    fastprobe->needs_rescan = sl_timer_is_set(&fastprobe->scan_timer);
    if (fastprobe->needs_rescan)
        return;
    fastprobe->cursor = fastprobe->skipped = 0;
    sl_timer_set(&e->timers, &fastprobe->scan_timer, e->now_ns + SCAN_INTERVAL_NS);
}

/* Reads the configuration, before the first member is known. */
static void load_config(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    const struct sl_fastprobe_config *config = fastprobe->config;
    uint64_t one_bytes = sl_fastprobe_min_bandwidth(config, 1);
    uint64_t capacity = e->config.bandwidth_limit / one_bytes;
    fastprobe->capacity = (uint32_t)SL_MIN(capacity, SL_FASTPROBE_MAX);
    for (uint32_t i = 0; i < config->name_count; i++)
        fastprobe->listed[i] =
            sl_member_id(&e->cluster, config->names[i], strlen(config->names[i]));
}

static bool is_configured_neighbor(const struct sl_fastprobe *fastprobe, uint64_t id)
{
    for (uint32_t i = 0; i < fastprobe->config->name_count; i++) {
        if (fastprobe->listed[i] == id)
            return true;
    }
    return false;
}

static bool is_in_local_zone(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    const char *own = e->config.zone;
    return sl_engine_zone_id(e, cold->text + cold->name_bytes, cold->zone_bytes) ==
           sl_engine_zone_id(e, own, strlen(own));
}

static bool has_tag(const struct sl_engine *e, uint64_t id)
{
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_KV);
    const char *tag = e->fastprobe->config->tag, *equals = strchr(tag, '=');
    if (items == NULL || equals == NULL)
        return false;
    char key[SL_KEY_BYTES_MAX + 1] = SL_TAG_PREFIX;
    uint32_t key_bytes = SL_TAG_PREFIX_BYTES + (uint32_t)(equals - tag);
    memcpy(key + SL_TAG_PREFIX_BYTES, tag, (size_t)(equals - tag));
    uint64_t word, item_id = sl_item_id(&e->cluster, id, key, key_bytes);
    uint32_t slot = sl_store_find(&items->store, item_id, &word);
    if (slot == SL_SLOT_NONE || word & SL_ITEM_DELETED)
        return false;
    const struct sl_items_cold *cold = sl_items_cold(items, slot, item_id, word);
    if (cold->has_ttl &&
        /* the tag has expired and is about to be deleted */
        sl_items_ttl_left_ms(cold, e->now_ns) == 0)
        return false;
    return cold->value_bytes == strlen(equals + 1) &&
           memcmp(cold->text + cold->key_bytes, equals + 1, cold->value_bytes) == 0;
}

static bool should_probe_member(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_fastprobe_config *config = e->fastprobe->config;
    uint64_t id = sl_view_slot_id(e->view, slot);
    return is_configured_neighbor(e->fastprobe, id) ||
           (config->same_zone != 0 && is_in_local_zone(e, slot)) ||
           (config->tag[0] != '\0' && has_tag(e, id));
}

/* ---- entries ---- */

static struct sl_fastprobe_peer *find_neighbor(const struct sl_engine *e, uint32_t slot)
{
    uint32_t entry = sl_slot_map_find(&e->fastprobe->map, slot);
    return entry == SL_ENTRY_NONE ? NULL : &e->fastprobe->peers[entry];
}

static void set_dead(struct sl_fastprobe *fastprobe, struct sl_fastprobe_peer *peer, bool is_dead)
{
    fastprobe->dead += (uint32_t)is_dead - (uint32_t)peer->is_dead;
    peer->is_dead = is_dead;
}

static void free_neighbor(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    struct sl_fastprobe_stats *stats = sl_fastprobe_peer_stats(e->fastprobe, peer);
    stop_probing(e, peer);
    sl_fastprobe_set_state(e, peer, SL_FASTPROBE_NONE);
    uint64_t *const fields[] = {&stats->id, &stats->round_trip_ns, &stats->usual_ns,
                                &stats->lost_ppm, &stats->flaps};
    for (uint32_t i = 0; i < SL_COUNT_OF(fields); i++)
        __atomic_store_n(fields[i], 0, __ATOMIC_RELAXED);
    peer->id = 0;
    set_dead(e->fastprobe, peer, false);
    sl_slot_map_remove(&e->fastprobe->map, (uint32_t)(peer - e->fastprobe->peers));
}

/* Evict the dead neighbor that has been silent the longest. */
static void evict_dead_neighbor(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    struct sl_fastprobe_peer *oldest = NULL;
    for (uint32_t i = 0; i < SL_FASTPROBE_MAX; i++) {
        struct sl_fastprobe_peer *peer = &fastprobe->peers[i];
        if (peer->is_dead && (oldest == NULL || peer->silent_since_ns < oldest->silent_since_ns))
            oldest = peer;
    }
    free_neighbor(e, oldest);
}

/*
 * Start probing the member, evicting a dead neighbor if needed. Return false if there is no space.
 */
static bool add_neighbor(struct sl_engine *e, uint32_t slot)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    if (fastprobe->map.count >= fastprobe->capacity && fastprobe->dead > 0)
        evict_dead_neighbor(e);
    uint32_t entry = fastprobe->map.count < fastprobe->capacity
                         ? sl_slot_map_add(&fastprobe->map, slot)
                         : SL_ENTRY_NONE;
    if (entry == SL_ENTRY_NONE)
        return false;
    struct sl_fastprobe_peer *peer = &fastprobe->peers[entry];
    *peer = (struct sl_fastprobe_peer){.timer = peer->timer,
                                       .id = sl_view_slot_id(e->view, slot),
                                       .slot = slot,
                                       .silent_since_ns = e->now_ns,
                                       .stalled_ns = fastprobe->stalled_ns};
    sl_fastprobe_set_state(e, peer, SL_FASTPROBE_STARTING);
    __atomic_store_n(&fastprobe->peer_stats[entry].id, peer->id, __ATOMIC_RELEASE);
    start_probing(e, peer);
    return true;
}

/*
 * Rescan if members were skipped for lack of capacity. Call this when a neighbor entry becomes free
 * or evictable.
 */
static void rescan_if_skipped(struct sl_engine *e)
{
    if (e->fastprobe->skipped != 0 || e->stats.fastprobe_skipped != 0)
        schedule_scan(e);
}

static void reconcile_neighbor(struct sl_engine *e, uint32_t slot)
{
    struct sl_fastprobe_peer *peer = find_neighbor(e, slot);
    bool wanted = slot != e->self_slot && should_probe_member(e, slot);
    if (peer == NULL && wanted) {
        if (!add_neighbor(e, slot))
            schedule_scan(e);
    } else if (peer != NULL && !wanted) {
        free_neighbor(e, peer);
        rescan_if_skipped(e);
    } else if (peer != NULL && peer->is_dead) {
        set_dead(e->fastprobe, peer, false);
        start_probing(e, peer);
    }
}

static void on_member_changed(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (e->fastprobe == NULL)
        return;
    if (sl_word_is_live(word)) {
        reconcile_neighbor(e, slot);
        return;
    }
    struct sl_fastprobe_peer *peer = find_neighbor(e, slot);
    if (peer == NULL)
        return;
    sl_fastprobe_on_member_gone(e, peer);
    stop_probing(e, peer);
    set_dead(e->fastprobe, peer, true);
    if (word == 0 || sl_word_status(word) == SL_LEFT)
        free_neighbor(e, peer);
    rescan_if_skipped(e);
}

static void on_key_changed(struct sl_engine *e, const struct sl_items_change *change)
{
    const struct sl_items_cold *cold = change->cold;
    if (e->fastprobe == NULL || !sl_key_has_prefix(cold->text, cold->key_bytes, SL_TAG_PREFIX))
        return;
    uint64_t word;
    uint32_t slot = sl_view_find(e->view, cold->originator_id, &word);
    if (slot != SL_SLOT_NONE && sl_word_is_live(word))
        reconcile_neighbor(e, slot);
}

/*
 * Add the member if it matches and has no entry. Return true if it was skipped for lack of
 * capacity.
 */
static bool add_or_skip_neighbor(struct sl_engine *e, uint32_t slot)
{
    return sl_word_is_live(sl_view_slot_word(e->view, slot)) && slot != e->self_slot &&
           find_neighbor(e, slot) == NULL && should_probe_member(e, slot) && !add_neighbor(e, slot);
}

/* Scan the next batch of member slots. */
static void scan_members(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    uint32_t end = fastprobe->cursor + SCAN_BATCH;
    end = SL_MIN(end, e->config.max_members);
    sl_timer_set(&e->timers, &fastprobe->scan_timer, e->now_ns + SCAN_INTERVAL_NS);
    for (; fastprobe->cursor < end; fastprobe->cursor++)
        fastprobe->skipped += add_or_skip_neighbor(e, fastprobe->cursor);
    if (end < e->config.max_members)
        return;
    sl_timer_cancel(&e->timers, &fastprobe->scan_timer);
    __atomic_store_n(&e->stats.fastprobe_skipped, fastprobe->skipped, __ATOMIC_RELAXED);
    if (fastprobe->needs_rescan)
        schedule_scan(e);
}

/* ---- Thread-safe readers ---- */

const char *sl_fastprobe_state_name(enum sl_fastprobe_state state)
{
    static const char *const names[SL_FASTPROBE_STATES] = {"none", "starting", "up", "degraded",
                                                           "down"};
    return state < SL_FASTPROBE_STATES ? names[state] : "unknown";
}

static uint64_t load_relaxed(const uint64_t *field)
{
    return __atomic_load_n(field, __ATOMIC_RELAXED);
}

enum sl_fastprobe_state sl_fastprobe_state(const struct sl_engine *e, uint64_t id)
{
    for (uint32_t i = 0; e->fastprobe != NULL && id != 0 && i < SL_FASTPROBE_MAX; i++) {
        const struct sl_fastprobe_stats *stats = &e->fastprobe->peer_stats[i];
        if (__atomic_load_n(&stats->id, __ATOMIC_ACQUIRE) == id)
            return (enum sl_fastprobe_state)load_relaxed(&stats->state);
    }
    return SL_FASTPROBE_NONE;
}

uint32_t sl_fastprobe_list(const struct sl_engine *e,
                           struct sl_fastprobe_stats out[SL_FASTPROBE_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; e->fastprobe != NULL && i < SL_FASTPROBE_MAX; i++) {
        const struct sl_fastprobe_stats *stats = &e->fastprobe->peer_stats[i];
        uint64_t id = __atomic_load_n(&stats->id, __ATOMIC_ACQUIRE);
        if (id == 0)
            continue;
        out[count++] = (struct sl_fastprobe_stats){id,
                                                   load_relaxed(&stats->state),
                                                   load_relaxed(&stats->round_trip_ns),
                                                   load_relaxed(&stats->usual_ns),
                                                   load_relaxed(&stats->lost_ppm),
                                                   load_relaxed(&stats->flaps)};
    }
    return count;
}

/* ---- the module ---- */

#define SCAN_TIMER SL_FASTPROBE_MAX /* lower timer indexes belong to the neighbors */

/* Traffic per neighbor in each probe interval: a PING and an ACK in each direction. */
#define FASTPROBE_BYTES     (4ull * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))
/* Fast probes may use 1/N of the bandwidth limit. ACKs are rate-limited above a quarter of it. */
#define FASTPROBE_CAP_SHARE 4

/*
 * Return N such that fast probes may use 1/N of the bandwidth limit. It grows with the number of
 * workers, because they split the limit and RSS may steer all neighbors to one of them.
 */
static uint32_t bandwidth_divisor(const struct sl_fastprobe_config *fastprobe)
{
    return SL_MAX(fastprobe->lanes * 2, FASTPROBE_CAP_SHARE);
}

uint64_t sl_fastprobe_min_bandwidth(const struct sl_fastprobe_config *fastprobe, uint32_t count)
{
    /* Jitter shortens the intervals by an eighth on average. */
    return bandwidth_divisor(fastprobe) * count * FASTPROBE_BYTES * 1000 * SL_MILLISECOND_NS /
           (fastprobe->interval_ns * 7 / 8);
}

static void format_limit_reason(char *out, size_t out_bytes,
                                const struct sl_fastprobe_config *fastprobe)
{
    if (bandwidth_divisor(fastprobe) == FASTPROBE_CAP_SHARE)
        snprintf(out, out_bytes, "probes may use only a quarter of the limit");
    else
        snprintf(out, out_bytes,
                 "a single worker, which gets only 1/%" PRIu32
                 " of the limit, may receive all probes",
                 fastprobe->lanes);
}

static int check_config(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const struct sl_fastprobe_config *fastprobe = config->fastprobe;
    if (fastprobe == NULL)
        return 0;
    const struct sl_bound bounds[] = {
        {"interval", fastprobe->interval_ns, 3 * SL_MILLISECOND_NS, 50 * SL_MILLISECOND_NS,
         SL_BOUND_TIME, NULL},
        {"multiplier", fastprobe->multiplier, 2, 50, SL_BOUND_COUNT, NULL},
    };
    int error = sl_bounds_check(bounds, SL_COUNT_OF(bounds), errbuf, errbuf_size);
    if (error)
        return error;
    uint32_t count = fastprobe->name_count > 0 ? fastprobe->name_count : 1;
    uint64_t required = sl_fastprobe_min_bandwidth(fastprobe, count);
    bool is_joining = config->bandwidth_limit >= required;
    uint32_t cap = is_joining ? config->join_bandwidth_limit : config->bandwidth_limit;
    if (cap >= required || config->bandwidth_limit == SL_BANDWIDTH_UNLIMITED)
        return 0;
    char interval[32], share[96];
    sl_bound_format(interval, sizeof(interval), fastprobe->interval_ns, SL_BOUND_TIME);
    format_limit_reason(share, sizeof(share), fastprobe);
    snprintf(errbuf, errbuf_size,
             "%s is %" PRIu32 ", must be at least %" PRIu64 ": probing %" PRIu32
             " neighbors every %s uses %" PRIu64 " bytes per second, and %s",
             is_joining ? "join_bandwidth_limit" : "bandwidth_limit", cap, required, count,
             interval, required / bandwidth_divisor(fastprobe), share);
    return -EINVAL;
}

static bool create_module(struct sl_engine *e, struct sl_arena *arena,
                          const struct sl_items_shared *shared)
{
    (void)shared;
    const struct sl_fastprobe_config *config = e->config.fastprobe;
    if (config == NULL)
        return true;
    struct sl_fastprobe *fastprobe = sl_arena_alloc(arena, 1, sizeof(*fastprobe));
    struct sl_slot_map map;
    sl_slot_map_create(&map, arena, SL_FASTPROBE_MAX);
    if (fastprobe == NULL) /* the arena is too small or is only being sized */
        return false;
    e->fastprobe = fastprobe;
    fastprobe->config = config;
    fastprobe->map = map;
    for (uint32_t i = 0; i < SL_FASTPROBE_MAX; i++)
        sl_module_timer_init(&fastprobe->peers[i].timer, SL_MODULE_fastprobe, i);
    sl_module_timer_init(&fastprobe->scan_timer, SL_MODULE_fastprobe, SCAN_TIMER);
    load_config(e);
    return true;
}

static uint32_t count_timers(const struct sl_config *config)
{
    return config->fastprobe != NULL ? SL_FASTPROBE_MAX + 1 : 0;
}

static void start_module(struct sl_engine *e)
{
    if (e->fastprobe != NULL)
        sl_timer_set(&e->timers, &e->fastprobe->scan_timer, e->now_ns);
}

static void on_timer(struct sl_engine *e, uint32_t index)
{
    if (index == SCAN_TIMER)
        scan_members(e);
    else
        on_neighbor_timer(e, index);
}

static bool handle_ack(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_fastprobe_peer *peer;
    struct sl_fastprobe_ping *ping = match_ack(e, input, &peer);
    if (ping == NULL)
        return false;
    sl_budget_charge_reply(e, input);
    if (!sl_reply_auth_accept(e, peer->slot, input))
        return true;
    if (!sl_view_is_validated(e->view, peer->slot))
        sl_member_validate_address(e, peer->id, &peer->endpoint);
    if (e->planes != NULL)
        record_plane_ack(e, peer, ping->plane);
    uint64_t rtt_ns = input->received_ns > ping->sent_ns ? input->received_ns - ping->sent_ns : 0;
    uint64_t age = (peer->quality.sent - 1 - (uint64_t)(ping - peer->pings)) % SL_QUALITY_PINGS;
    ping->number = 0;
    sl_round_trip_add_sample(&peer->round_trip, rtt_ns);
    uint64_t sample_ns = ping->is_boosted ? 0 : rtt_ns;
    if (sl_quality_record_ack(&peer->quality, peer->quality.sent - 1 - age, sample_ns, e->now_ns))
        SL_STAT(e, fastprobe_lost);
    sl_fastprobe_on_ack(e, peer, rtt_ns, input->body.probe.target_word);
    const bool is_probed_slowly =
        !peer->is_dead && peer->next_ns > e->now_ns + e->fastprobe->config->interval_ns;
    if (is_probed_slowly)
        start_probing(e, peer);
    return true;
}

const struct sl_module sl_fastprobe_module = {
    .check = check_config,
    .count_timers = count_timers,
    .create = create_module,
    .start = start_module,
    .fire = on_timer,
    .consume_ack = handle_ack,
    .member_changed = on_member_changed,
    .key_changed = on_key_changed,
};
