/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A neighbor is down after `multiplier` intervals without an answer. Time in which this node stood
 * still does not count, and if it lost frames, all counts begin anew. So a neighbor that pauses
 * for at most `multiplier` - 1 intervals never goes down. It is up again after three answers in a
 * row, but each further flap doubles the least time that this takes. A neighbor that has never
 * answered is down after a second, or after three if its address has never answered.
 */
#include "lib/modules/fastprobe/verdict.h"

#include <string.h>

#include "lib/api/macros.h"
#include "lib/modules/fastprobe/fastprobe_state.h"

#define ANSWERS_WANTED 3
#define HOLD_NS_MAX    (10 * SL_SECOND_NS)
#define CALM_NS        60000000000ull /* each CALM_NS that a neighbor is up removes one doubling */
/* This node's own stalls excuse a neighbor at most this many times in a row; then its path counts
 * as down. */
#define EXCUSES_MAX    16
/* A neighbor may be far away, which only its first answer shows. */
#define FIRST_NS       SL_SECOND_NS
/* An address that has not answered gets a PING a second, and the first ones may be lost. */
#define UNVALIDATED_NS 3000000000ull
/* A step that is late by 1/LATE_SHARE of an interval is a stall. Shorter delays are usual. */
#define LATE_SHARE     8

static uint64_t window_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    const struct sl_fastprobe_config *c = e->fastprobe->config;
    uint64_t late_ns = 4 * p->round_trip.deviation_ns; /* RFC 6298, section 2 */
    uint64_t least_ns = c->interval_ns / 10;
    late_ns = late_ns > least_ns ? late_ns : least_ns;
    return c->multiplier * c->interval_ns + (late_ns < c->interval_ns ? late_ns : c->interval_ns);
}

static uint64_t silent_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    uint64_t all_ns = e->now_ns - p->heard_ns, stood_ns = e->fastprobe->stood_ns - p->stood_ns;
    return all_ns > stood_ns ? all_ns - stood_ns : 0;
}

bool sl_fastprobe_has_missed(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    const struct sl_fastprobe_config *c = e->fastprobe->config;
    return silent_ns(e, p) >= window_ns(e, p) - (c->multiplier - 1) * c->interval_ns;
}

uint64_t sl_fastprobe_down_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    uint64_t silence_ns = silent_ns(e, p), most_ns = window_ns(e, p);
    if (!sl_fastprobe_is_up(e->fastprobe, p))
        return UINT64_MAX;
    return e->now_ns + (silence_ns < most_ns ? most_ns - silence_ns : 0);
}

/* ---- states ---- */

static void publish(uint64_t *field, uint64_t value)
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
    enum sl_fastprobe_state before = sl_fastprobe_state_of(e->fastprobe, p);
    if (counts[before] != NULL)
        sl_count(counts[before], UINT64_MAX);
    if (counts[state] != NULL)
        sl_count(counts[state], 1);
    publish(&sl_fastprobe_figures_of(e->fastprobe, p)->state, state);
    sl_engine_note_member(e, p->slot);
}

/* why: the reason if the path is degraded; else NULL. */
static void notify(struct sl_engine *e, const struct sl_fastprobe_peer *p, enum sl_event_type type,
                   const char *why)
{
    const struct sl_event event = {
        .type = type,
        .id = p->id,
        .word = sl_view_slot_word(e->view, p->slot),
        .cold = sl_view_cold(e->view, p->slot),
        .user = {.name = why, .name_bytes = why != NULL ? (uint8_t)strlen(why) : 0},
    };
    e->host.event(e->host.context, &event);
}

/* This node has first-hand evidence, so the suspicion begins at once. It ends like any other: with
 * a final probe, after the time that a healthy member may pause. If no member has sent anything
 * meanwhile, this node may be at fault, so a probe with helpers comes first. */
static void accuse(struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    uint64_t word = sl_view_slot_word(e->view, p->slot);
    if (sl_word_status(word) != SL_ALIVE)
        return;
    /* Frames of others may have arrived a moment later than this neighbor's, even if all fell
     * silent together. */
    const struct sl_fastprobe_config *c = e->fastprobe->config;
    if (sl_engine_is_isolated(e, e->now_ns - (c->multiplier - 1) * c->interval_ns))
        (void)sl_probe_start(e, p->slot, SL_PROBE_ROUND, word);
    else if (sl_zone_rule_lets_accuse(e, p->slot, word, p->heard_ns, false))
        sl_suspicion_raise_own(e, p->slot, word);
}

static void go_down(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    struct sl_fastprobe_figures *figures = sl_fastprobe_figures_of(e->fastprobe, p);
    uint64_t hold_ns = window_ns(e, p) << p->backoff;
    p->hold_ns = e->now_ns + (hold_ns < HOLD_NS_MAX ? hold_ns : HOLD_NS_MAX);
    p->backoff += hold_ns < HOLD_NS_MAX;
    p->answers = 0;
    p->quality.is_lossy = p->quality.is_slow = false;
    publish(&figures->flaps, figures->flaps + 1);
    sl_fastprobe_set_state(e, p, SL_FASTPROBE_DOWN);
    SL_STAT(e, fastprobe_failures);
    notify(e, p, SL_EVENT_NEIGHBOR_DOWN, NULL);
}

static void go_up(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    p->up_ns = e->now_ns;
    sl_quality_skip(&p->quality);
    sl_fastprobe_set_state(e, p, SL_FASTPROBE_UP);
    notify(e, p, SL_EVENT_NEIGHBOR_UP, NULL);
}

void sl_fastprobe_gone(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    if (sl_fastprobe_is_up(e->fastprobe, p))
        go_down(e, p);
}

static void compare_quality(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    const struct sl_quality *q = &p->quality;
    bool is_bad = q->is_lossy || q->is_slow;
    if (is_bad == (sl_fastprobe_state_of(e->fastprobe, p) == SL_FASTPROBE_DEGRADED))
        return;
    sl_fastprobe_set_state(e, p, is_bad ? SL_FASTPROBE_DEGRADED : SL_FASTPROBE_UP);
    if (is_bad)
        notify(e, p, SL_EVENT_NEIGHBOR_DEGRADED, q->is_lossy ? "loss" : "round trip");
    else
        notify(e, p, SL_EVENT_NEIGHBOR_OK, NULL);
}

/* ---- answers and silence ---- */

/* While this step was late, this node neither sent nor received. */
static void note_late_step(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    uint64_t due_ns = e->detect->step_deadline_ns;
    if (fastprobe->looked_ns == e->now_ns)
        return;
    fastprobe->looked_ns = e->now_ns;
    if (due_ns < e->now_ns && e->now_ns - due_ns >= fastprobe->config->interval_ns / LATE_SHARE)
        fastprobe->stood_ns += e->now_ns - due_ns;
}

static void count_from(struct sl_engine *e, struct sl_fastprobe_peer *p, uint64_t from_ns)
{
    p->heard_ns = from_ns;
    p->stood_ns = e->fastprobe->stood_ns;
}

void sl_fastprobe_excuse(struct sl_engine *e, struct sl_fastprobe_peer *p, uint64_t from_ns)
{
    if (p->excuses == EXCUSES_MAX)
        return;
    p->excuses++;
    count_from(e, p, from_ns);
    sl_quality_skip(&p->quality);
}

void sl_fastprobe_look(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    uint64_t stalled_ns = e->detect->stalled_ns;
    note_late_step(e);
    if (stalled_ns > p->heard_ns)
        sl_fastprobe_excuse(e, p, stalled_ns);
    uint64_t silence_ns = silent_ns(e, p);
    if (silence_ns < window_ns(e, p))
        return;
    p->answers = 0;
    if (sl_fastprobe_is_up(e->fastprobe, p)) {
        go_down(e, p);
        accuse(e, p);
    } else if (sl_fastprobe_state_of(e->fastprobe, p) == SL_FASTPROBE_STARTING &&
               silence_ns >= (sl_view_is_validated(e->view, p->slot) ? FIRST_NS : UNVALIDATED_NS)) {
        go_down(e, p); /* others may reach it, so it is not accused */
    }
}

static void publish_quality(struct sl_engine *e, const struct sl_fastprobe_peer *p)
{
    struct sl_fastprobe_figures *figures = sl_fastprobe_figures_of(e->fastprobe, p);
    publish(&figures->round_trip_ns, p->quality.median_ns);
    publish(&figures->usual_ns, p->quality.usual_ns);
    publish(&figures->lost_ppm, p->quality.lost * 1000000ull >> 24);
}

void sl_fastprobe_heard(struct sl_engine *e, struct sl_fastprobe_peer *p, uint64_t took_ns,
                        uint64_t word)
{
    note_late_step(e);
    count_from(e, p, e->now_ns);
    p->excuses = 0;
    publish_quality(e, p);
    if (!sl_fastprobe_is_up(e->fastprobe, p)) {
        /* After a pause, all PINGs are answered at once. A longer path than before is no pause. */
        p->answers += took_ns < window_ns(e, p) + p->round_trip.smoothed_ns;
        /* A claim that has not arrived yet may have other tags, or say that the neighbor drains.
         */
        const bool has_claim = word <= sl_view_slot_word(e->view, p->slot);
        if (p->answers >= ANSWERS_WANTED && e->now_ns >= p->hold_ns && has_claim)
            go_up(e, p);
        return;
    }
    if (p->backoff > 0 && e->now_ns - p->up_ns >= CALM_NS) {
        p->backoff--;
        p->up_ns = e->now_ns;
    }
    sl_quality_look(&p->quality, e->now_ns);
    compare_quality(e, p);
}
