/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A neighbor goes down after `multiplier` intervals without an ACK, so it survives a pause of
 * `multiplier` - 1 intervals. Local stalls do not count, and local packet loss restarts the
 * timeout.
 *
 * It comes up after three consecutive ACKs and a hold-down time that doubles with each flap. A
 * neighbor that has never replied goes down after one second, or three if its address is
 * unvalidated.
 */
#include "lib/modules/fastprobe/verdict.h"

#include <string.h>

#include "lib/base/macros.h"
#include "lib/modules/fastprobe/fastprobe_state.h"

#define ACKS_REQUIRED 3
#define HOLD_NS_MAX   (10 * SL_SECOND_NS)
#define BACKOFF_DECAY_NS \
    (60 * SL_SECOND_NS) /* each such period of uptime halves the hold-down time */
/* Maximum consecutive timeout restarts, so that local faults cannot keep a neighbor up forever. */
#define RESTARTS_MAX         16
/* Timeout for the first ACK. It is long because the RTT is still unknown. */
#define FIRST_ACK_TIMEOUT_NS SL_SECOND_NS
/*
 * Timeout for the first ACK from an unvalidated address. Such an address gets only one PING per
 * second, and the first ones may be lost.
 */
#define UNVALIDATED_NS       (3 * SL_SECOND_NS)
/*
 * Count a local stall if the engine runs late by at least 1/LATE_SHARE of the probe interval.
 * Shorter delays are normal.
 */
#define LATE_SHARE           8

static uint64_t detection_time_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *peer)
{
    const struct sl_fastprobe_config *config = e->fastprobe->config;
    uint64_t late_ns = 4 * peer->round_trip.deviation_ns; /* RFC 6298, section 2 */
    uint64_t min_ns = config->interval_ns / 10;
    late_ns = SL_MAX(late_ns, min_ns);
    return config->multiplier * config->interval_ns + SL_MIN(late_ns, config->interval_ns);
}

static uint64_t time_without_ack_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *peer)
{
    uint64_t all_ns = e->now_ns - peer->silent_since_ns,
             stalled_ns = e->fastprobe->stalled_ns - peer->stalled_ns;
    return all_ns > stalled_ns ? all_ns - stalled_ns : 0;
}

bool sl_fastprobe_is_ack_overdue(const struct sl_engine *e, const struct sl_fastprobe_peer *peer)
{
    const struct sl_fastprobe_config *config = e->fastprobe->config;
    return time_without_ack_ns(e, peer) >=
           detection_time_ns(e, peer) - (config->multiplier - 1) * config->interval_ns;
}

uint64_t sl_fastprobe_deadline_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *peer)
{
    uint64_t silence_ns = time_without_ack_ns(e, peer), timeout_ns = detection_time_ns(e, peer);
    if (!sl_fastprobe_is_up(e->fastprobe, peer))
        return UINT64_MAX;
    return e->now_ns + (silence_ns < timeout_ns ? timeout_ns - silence_ns : 0);
}

/* ---- states ---- */

static void store_relaxed(uint64_t *field, uint64_t value)
{
    __atomic_store_n(field, value, __ATOMIC_RELAXED);
}

void sl_fastprobe_set_state(struct sl_engine *e, struct sl_fastprobe_peer *peer,
                            enum sl_fastprobe_state state)
{
    uint64_t *const counts[SL_FASTPROBE_STATES] = {
        [SL_FASTPROBE_UP] = &e->stats.fastprobe_up,
        [SL_FASTPROBE_DEGRADED] = &e->stats.fastprobe_degraded,
        [SL_FASTPROBE_DOWN] = &e->stats.fastprobe_down,
    };
    enum sl_fastprobe_state before = sl_fastprobe_peer_state(e->fastprobe, peer);
    if (counts[before] != NULL)
        sl_counter_add(counts[before], UINT64_MAX);
    if (counts[state] != NULL)
        sl_counter_add(counts[state], 1);
    store_relaxed(&sl_fastprobe_peer_stats(e->fastprobe, peer)->state, state);
    sl_engine_mark_member_dirty(e, peer->slot);
}

/* Report a neighbor's state change. `reason` is NULL except for SL_EVENT_NEIGHBOR_DEGRADED. */
static void emit_neighbor_event(struct sl_engine *e, const struct sl_fastprobe_peer *peer,
                                enum sl_event_type type, const char *reason)
{
    const struct sl_event event = {
        .type = type,
        .id = peer->id,
        .word = sl_view_slot_word(e->view, peer->slot),
        .cold = sl_view_cold_record(e->view, peer->slot),
        .user = {.name = reason, .name_bytes = reason != NULL ? (uint8_t)strlen(reason) : 0},
    };
    e->host.event(e->host.context, &event);
}

/*
 * Start an ordinary suspicion immediately. If no other member has sent anything either, the fault
 * may be local, so run a full SWIM probe first.
 */
static void suspect_neighbor(struct sl_engine *e, const struct sl_fastprobe_peer *peer)
{
    uint64_t word = sl_view_slot_word(e->view, peer->slot);
    if (sl_word_status(word) != SL_ALIVE)
        return;
    /*
     * Check whether this node has received nothing from any member. Use a window one interval
     * shorter than the timeout, because other members' last frames may have arrived slightly after
     * this neighbor's.
     */
    const struct sl_fastprobe_config *config = e->fastprobe->config;
    if (sl_engine_is_isolated(e, e->now_ns - (config->multiplier - 1) * config->interval_ns))
        (void)sl_probe_start(e, peer->slot, SL_PROBE_ROUND, word);
    else if (sl_zone_admit_accusation(e, peer->slot, word, peer->silent_since_ns, false))
        sl_suspicion_raise_local(e, peer->slot, word);
}

static void mark_down(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    struct sl_fastprobe_stats *peer_stats = sl_fastprobe_peer_stats(e->fastprobe, peer);
    uint64_t hold_ns = detection_time_ns(e, peer) << peer->backoff;
    peer->hold_ns = e->now_ns + SL_MIN(hold_ns, HOLD_NS_MAX);
    peer->backoff += hold_ns < HOLD_NS_MAX;
    peer->acks = 0;
    peer->quality.is_lossy = peer->quality.is_slow = false;
    store_relaxed(&peer_stats->flaps, peer_stats->flaps + 1);
    sl_fastprobe_set_state(e, peer, SL_FASTPROBE_DOWN);
    SL_STAT(e, fastprobe_failures);
    emit_neighbor_event(e, peer, SL_EVENT_NEIGHBOR_DOWN, NULL);
}

static void mark_up(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    peer->up_ns = e->now_ns;
    sl_quality_ignore_outstanding(&peer->quality);
    sl_fastprobe_set_state(e, peer, SL_FASTPROBE_UP);
    emit_neighbor_event(e, peer, SL_EVENT_NEIGHBOR_UP, NULL);
}

void sl_fastprobe_on_member_gone(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    if (sl_fastprobe_is_up(e->fastprobe, peer))
        mark_down(e, peer);
}

static void update_degraded_state(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    const struct sl_quality *quality = &peer->quality;
    bool is_bad = quality->is_lossy || quality->is_slow;
    if (is_bad == (sl_fastprobe_peer_state(e->fastprobe, peer) == SL_FASTPROBE_DEGRADED))
        return;
    sl_fastprobe_set_state(e, peer, is_bad ? SL_FASTPROBE_DEGRADED : SL_FASTPROBE_UP);
    if (is_bad)
        emit_neighbor_event(e, peer, SL_EVENT_NEIGHBOR_DEGRADED,
                            quality->is_lossy ? "loss" : "round trip");
    else
        emit_neighbor_event(e, peer, SL_EVENT_NEIGHBOR_OK, NULL);
}

/* ---- ACKs and timeouts ---- */

/* If the engine ran late, add the delay to the stall time, which does not count toward timeouts. */
static void record_stall_if_late(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    uint64_t due_ns = e->detect->step_deadline_ns;
    if (fastprobe->stall_check_ns == e->now_ns)
        return;
    fastprobe->stall_check_ns = e->now_ns;
    if (due_ns < e->now_ns && e->now_ns - due_ns >= fastprobe->config->interval_ns / LATE_SHARE)
        fastprobe->stalled_ns += e->now_ns - due_ns;
}

static void reset_detection_timer(struct sl_engine *e, struct sl_fastprobe_peer *peer,
                                  uint64_t from_ns)
{
    peer->silent_since_ns = from_ns;
    peer->stalled_ns = e->fastprobe->stalled_ns;
}

void sl_fastprobe_restart_timeout(struct sl_engine *e, struct sl_fastprobe_peer *peer,
                                  uint64_t from_ns)
{
    if (peer->restarts == RESTARTS_MAX)
        return;
    peer->restarts++;
    reset_detection_timer(e, peer, from_ns);
    sl_quality_ignore_outstanding(&peer->quality);
}

void sl_fastprobe_check_timeout(struct sl_engine *e, struct sl_fastprobe_peer *peer)
{
    uint64_t stalled_ns = e->detect->stalled_ns;
    record_stall_if_late(e);
    if (stalled_ns > peer->silent_since_ns)
        sl_fastprobe_restart_timeout(e, peer, stalled_ns);
    uint64_t silence_ns = time_without_ack_ns(e, peer);
    if (silence_ns < detection_time_ns(e, peer))
        return;
    peer->acks = 0;
    if (sl_fastprobe_is_up(e->fastprobe, peer)) {
        mark_down(e, peer);
        suspect_neighbor(e, peer);
    } else if (sl_fastprobe_peer_state(e->fastprobe, peer) == SL_FASTPROBE_STARTING) {
        uint64_t timeout_ns =
            sl_view_is_validated(e->view, peer->slot) ? FIRST_ACK_TIMEOUT_NS : UNVALIDATED_NS;
        if (silence_ns >= timeout_ns)
            mark_down(e, peer); /* no suspicion, because other nodes may reach this member */
    }
}

static void publish_quality(struct sl_engine *e, const struct sl_fastprobe_peer *peer)
{
    struct sl_fastprobe_stats *peer_stats = sl_fastprobe_peer_stats(e->fastprobe, peer);
    store_relaxed(&peer_stats->round_trip_ns, peer->quality.median_ns);
    store_relaxed(&peer_stats->usual_ns, peer->quality.usual_ns);
    store_relaxed(&peer_stats->lost_ppm, peer->quality.lost * 1000000ull >> 24);
}

void sl_fastprobe_on_ack(struct sl_engine *e, struct sl_fastprobe_peer *peer, uint64_t rtt_ns,
                         uint64_t word)
{
    record_stall_if_late(e);
    reset_detection_timer(e, peer, e->now_ns);
    peer->restarts = 0;
    publish_quality(e, peer);
    if (!sl_fastprobe_is_up(e->fastprobe, peer)) {
        /*
         * Count the ACK toward bringing the neighbor up only if it is timely. This excludes the
         * late ACKs that follow a pause, but allows for an increased RTT.
         */
        peer->acks += rtt_ns < detection_time_ns(e, peer) + peer->round_trip.smoothed_ns;
        /*
         * If the ACK reports a newer state word, wait for that ALIVE record before marking the
         * neighbor up. The record may change its tags or announce a drain.
         */
        const bool has_claim = word <= sl_view_slot_word(e->view, peer->slot);
        if (peer->acks >= ACKS_REQUIRED && e->now_ns >= peer->hold_ns && has_claim)
            mark_up(e, peer);
        return;
    }
    if (peer->backoff > 0 && e->now_ns - peer->up_ns >= BACKOFF_DECAY_NS) {
        peer->backoff--;
        peer->up_ns = e->now_ns;
    }
    sl_quality_expire_loss(&peer->quality, e->now_ns);
    update_degraded_state(e, peer);
}
