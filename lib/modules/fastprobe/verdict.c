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

#include "lib/api/macros.h"
#include "lib/modules/fastprobe/fastprobe_state.h"

#define ACKS_REQUIRED        3
#define HOLD_NS_MAX          (10 * SL_SECOND_NS)
#define BACKOFF_DECAY_NS     60000000000ull /* each such period of uptime halves the hold-down time */
/* Maximum consecutive timeout restarts, so that local faults cannot keep a neighbor up forever. */
#define RESTARTS_MAX         16
/* Timeout for the first ACK. It is long because the RTT is still unknown. */
#define FIRST_ACK_TIMEOUT_NS SL_SECOND_NS
/*
 * Timeout for the first ACK from an unvalidated address. Such an address gets only one PING per
 * second, and the first ones may be lost.
 */
#define UNVALIDATED_NS       3000000000ull
/*
 * Count a local stall if the engine runs late by at least 1/LATE_SHARE of the probe interval.
 * Shorter delays are normal.
 */
#define LATE_SHARE           8

static uint64_t detection_time_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    const struct sl_fastprobe_config *c = e->fastprobe->config;
    uint64_t late_ns = 4 * p->round_trip.deviation_ns; /* RFC 6298, section 2 */
    uint64_t min_ns = c->interval_ns / 10;
    late_ns = late_ns > min_ns ? late_ns : min_ns;
    return c->multiplier * c->interval_ns + (late_ns < c->interval_ns ? late_ns : c->interval_ns);
}

static uint64_t time_without_ack_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    uint64_t all_ns = e->now_ns - p->silent_since_ns,
             stalled_ns = e->fastprobe->stalled_ns - p->stalled_ns;
    return all_ns > stalled_ns ? all_ns - stalled_ns : 0;
}

bool sl_fastprobe_is_ack_overdue(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    const struct sl_fastprobe_config *c = e->fastprobe->config;
    return time_without_ack_ns(e, p) >=
           detection_time_ns(e, p) - (c->multiplier - 1) * c->interval_ns;
}

uint64_t sl_fastprobe_deadline_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    uint64_t silence_ns = time_without_ack_ns(e, p), timeout_ns = detection_time_ns(e, p);
    if (!sl_fastprobe_is_up(e->fastprobe, p))
        return UINT64_MAX;
    return e->now_ns + (silence_ns < timeout_ns ? timeout_ns - silence_ns : 0);
}

/* ---- states ---- */

static void store_relaxed(uint64_t *field, uint64_t value)
{
    __atomic_store_n(field, value, __ATOMIC_RELAXED);
}

void sl_fastprobe_set_state(struct sl_engine *e, struct sl_fastprobe_peer *p,
                            enum sl_fastprobe_state state)
{
    uint64_t *const counts[SL_FASTPROBE_STATES] = {
        [SL_FASTPROBE_UP] = &e->stats.fastprobe_up,
        [SL_FASTPROBE_DEGRADED] = &e->stats.fastprobe_degraded,
        [SL_FASTPROBE_DOWN] = &e->stats.fastprobe_down,
    };
    enum sl_fastprobe_state before = sl_fastprobe_peer_state(e->fastprobe, p);
    if (counts[before] != NULL)
        sl_counter_add(counts[before], UINT64_MAX);
    if (counts[state] != NULL)
        sl_counter_add(counts[state], 1);
    store_relaxed(&sl_fastprobe_peer_stats(e->fastprobe, p)->state, state);
    sl_engine_mark_member_dirty(e, p->slot);
}

/* `reason` is set only for NEIGHBOR_DEGRADED. */
static void emit_neighbor_event(struct sl_engine *e, const struct sl_fastprobe_peer *p,
                                enum sl_event_type type, const char *reason)
{
    const struct sl_event event = {
        .type = type,
        .id = p->id,
        .word = sl_view_slot_word(e->view, p->slot),
        .cold = sl_view_cold_record(e->view, p->slot),
        .user = {.name = reason, .name_bytes = reason != NULL ? (uint8_t)strlen(reason) : 0},
    };
    e->host.event(e->host.context, &event);
}

/*
 * Start an ordinary suspicion immediately. If no other member has sent anything either, the fault
 * may be local, so run a full SWIM probe first.
 */
static void suspect_neighbor(struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    uint64_t word = sl_view_slot_word(e->view, p->slot);
    if (sl_word_status(word) != SL_ALIVE)
        return;
    /*
     * Check for isolation over one interval less than the timeout. Even if all members fell silent
     * together, their last frames may have arrived slightly after this neighbor's.
     */
    const struct sl_fastprobe_config *c = e->fastprobe->config;
    if (sl_engine_is_isolated(e, e->now_ns - (c->multiplier - 1) * c->interval_ns))
        (void)sl_probe_start(e, p->slot, SL_PROBE_ROUND, word);
    else if (sl_zone_admit_accusation(e, p->slot, word, p->silent_since_ns, false))
        sl_suspicion_raise_local(e, p->slot, word);
}

static void mark_down(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    struct sl_fastprobe_stats *figures = sl_fastprobe_peer_stats(e->fastprobe, p);
    uint64_t hold_ns = detection_time_ns(e, p) << p->backoff;
    p->hold_ns = e->now_ns + (hold_ns < HOLD_NS_MAX ? hold_ns : HOLD_NS_MAX);
    p->backoff += hold_ns < HOLD_NS_MAX;
    p->acks = 0;
    p->quality.is_lossy = p->quality.is_slow = false;
    store_relaxed(&figures->flaps, figures->flaps + 1);
    sl_fastprobe_set_state(e, p, SL_FASTPROBE_DOWN);
    SL_STAT(e, fastprobe_failures);
    emit_neighbor_event(e, p, SL_EVENT_NEIGHBOR_DOWN, NULL);
}

static void mark_up(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    p->up_ns = e->now_ns;
    sl_quality_ignore_outstanding(&p->quality);
    sl_fastprobe_set_state(e, p, SL_FASTPROBE_UP);
    emit_neighbor_event(e, p, SL_EVENT_NEIGHBOR_UP, NULL);
}

void sl_fastprobe_on_member_gone(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    if (sl_fastprobe_is_up(e->fastprobe, p))
        mark_down(e, p);
}

static void update_degraded_state(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    const struct sl_quality *q = &p->quality;
    bool is_bad = q->is_lossy || q->is_slow;
    if (is_bad == (sl_fastprobe_peer_state(e->fastprobe, p) == SL_FASTPROBE_DEGRADED))
        return;
    sl_fastprobe_set_state(e, p, is_bad ? SL_FASTPROBE_DEGRADED : SL_FASTPROBE_UP);
    if (is_bad)
        emit_neighbor_event(e, p, SL_EVENT_NEIGHBOR_DEGRADED, q->is_lossy ? "loss" : "round trip");
    else
        emit_neighbor_event(e, p, SL_EVENT_NEIGHBOR_OK, NULL);
}

/* ---- ACKs and timeouts ---- */

/* If the engine ran late, add the delay to the stall time, which does not count toward timeouts. */
static void account_late_step(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    uint64_t due_ns = e->detect->step_deadline_ns;
    if (fastprobe->stall_check_ns == e->now_ns)
        return;
    fastprobe->stall_check_ns = e->now_ns;
    if (due_ns < e->now_ns && e->now_ns - due_ns >= fastprobe->config->interval_ns / LATE_SHARE)
        fastprobe->stalled_ns += e->now_ns - due_ns;
}

static void reset_detection_timer(struct sl_engine *e, struct sl_fastprobe_peer *p,
                                  uint64_t from_ns)
{
    p->silent_since_ns = from_ns;
    p->stalled_ns = e->fastprobe->stalled_ns;
}

void sl_fastprobe_restart_timeout(struct sl_engine *e, struct sl_fastprobe_peer *p,
                                  uint64_t from_ns)
{
    if (p->restarts == RESTARTS_MAX)
        return;
    p->restarts++;
    reset_detection_timer(e, p, from_ns);
    sl_quality_ignore_outstanding(&p->quality);
}

void sl_fastprobe_check_timeout(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    uint64_t stalled_ns = e->detect->stalled_ns;
    account_late_step(e);
    if (stalled_ns > p->silent_since_ns)
        sl_fastprobe_restart_timeout(e, p, stalled_ns);
    uint64_t silence_ns = time_without_ack_ns(e, p);
    if (silence_ns < detection_time_ns(e, p))
        return;
    p->acks = 0;
    if (sl_fastprobe_is_up(e->fastprobe, p)) {
        mark_down(e, p);
        suspect_neighbor(e, p);
    } else if (sl_fastprobe_peer_state(e->fastprobe, p) == SL_FASTPROBE_STARTING &&
               silence_ns >= (sl_view_is_validated(e->view, p->slot) ? FIRST_ACK_TIMEOUT_NS
                                                                     : UNVALIDATED_NS)) {
        mark_down(e, p); /* no suspicion, because other nodes may reach this member */
    }
}

static void publish_quality(struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    struct sl_fastprobe_stats *figures = sl_fastprobe_peer_stats(e->fastprobe, p);
    store_relaxed(&figures->round_trip_ns, p->quality.median_ns);
    store_relaxed(&figures->usual_ns, p->quality.usual_ns);
    store_relaxed(&figures->lost_ppm, p->quality.lost * 1000000ull >> 24);
}

void sl_fastprobe_on_ack(struct sl_engine *e, struct sl_fastprobe_peer *p, uint64_t rtt_ns,
                         uint64_t word)
{
    account_late_step(e);
    reset_detection_timer(e, p, e->now_ns);
    p->restarts = 0;
    publish_quality(e, p);
    if (!sl_fastprobe_is_up(e->fastprobe, p)) {
        /*
         * Count the ACK toward bringing the neighbor up only if it is timely. This excludes the
         * late ACKs that follow a pause, but allows for an increased RTT.
         */
        p->acks += rtt_ns < detection_time_ns(e, p) + p->round_trip.smoothed_ns;
        /*
         * If the ACK reports a newer state word, wait for that ALIVE record before marking the
         * neighbor up. The record may change its tags or announce a drain.
         */
        const bool has_claim = word <= sl_view_slot_word(e->view, p->slot);
        if (p->acks >= ACKS_REQUIRED && e->now_ns >= p->hold_ns && has_claim)
            mark_up(e, p);
        return;
    }
    if (p->backoff > 0 && e->now_ns - p->up_ns >= BACKOFF_DECAY_NS) {
        p->backoff--;
        p->up_ns = e->now_ns;
    }
    sl_quality_expire_loss(&p->quality, e->now_ns);
    update_degraded_state(e, p);
}
