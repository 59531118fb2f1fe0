/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The zone rule: a zone goes from open to silent to unreachable, and back, or its members are
 * declared dead. The rule only limits this node's own accusations; received records are merged as
 * usual.
 *
 * Only a round trip with one of its members proves that a zone answers: an ACK to this node's
 * probe, direct or through a helper, or a helper's receipt. Received frames do not, because the
 * path to the zone may be cut. If a member is silent but its zone has answered, it may be accused
 * at once. Otherwise a few other members of the zone are probed first.
 *
 * Each node reports its silent zones in frames that it sends anyway, as long as they are silent.
 * Reports are not relayed, so they need no age.
 */
#include "lib/api/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* ---- checking whether a zone answers ---- */

/* Canaries probed by one check. With a loss of a fifth each way, three live ones fail to answer
 * all their tries and helpers less than once in 10^6 checks. */
#define CANARIES_PROBED 3

/* Two canaries suffice if two other nodes report the zone's silence: both of these would have to
 * be wrong, too. */
#define CANARIES_REPORTED 2

/* All checks of a zone together may take a quarter of its members' byte cap. Otherwise they would
 * overload a small zone that is hard to reach. */
#define CHECK_SHARE 4
/* Checks that would take SOON_NS at CHECK_SHARE may all come in one second. They then take half of
 * the cap, because they ask fewer canaries. */
#define SOON_NS     3000000000ull
/* A PING and its ACK. */
#define PING_BYTES  (2 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

struct sl_zone_watch *sl_zone_watch_of(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = &e->detect->zone_watches[zone];
    /* The entry belonged to another zone, which has no members any more. */
    if (w->zone_id != e->zones.all[zone].id) {
        bool was_silent = w->state != SL_ZONE_OPEN;
        SL_ASSERT(was_silent == e->zones.all[zone].is_silent);
        sl_zones_set_silent(&e->zones, zone, false);
        if (e->fast.unreachable_zones[zone] != 0)
            sl_count(&e->stats.zones_unreachable, UINT64_MAX);
        *w = (struct sl_zone_watch){.zone_id = e->zones.all[zone].id};
        __atomic_store_n(&e->fast.unreachable_zones[zone], 0, __ATOMIC_RELAXED);
    }
    return w;
}

/* false: the zone is this node's own, or too small, or has no name. */
static bool rule_applies(struct sl_engine *e, uint32_t zone)
{
    if (zone == SL_ZONE_NONE || zone == sl_zones_of(&e->zones, e->self_slot))
        return false;
    return sl_zone_watch_of(e, zone)->state != SL_ZONE_OPEN ||
           e->zones.all[zone].live_count >= SL_ZONE_RULE_MEMBERS_MIN;
}

bool sl_zone_probe(struct sl_engine *e, uint32_t zone, uint32_t slot)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (slot == SL_SLOT_NONE ||
        !sl_probe_start(e, slot, SL_PROBE_CANARY, sl_view_slot_word(e->view, slot)))
        return false;
    w->probing++;
    w->checked_ns = e->now_ns;
    return true;
}

uint64_t sl_zone_pause_ns(const struct sl_engine *e, uint32_t zone, uint32_t pings)
{
    uint64_t per_second = (uint64_t)e->config.bandwidth_limit / CHECK_SHARE / PING_BYTES *
                          e->zones.all[zone].live_count;
    return per_second > 0 ? (uint64_t)e->peers.count * pings * SL_SECOND_NS / per_second : 0;
}

/* The pause after a check without an answer. */
static uint64_t check_pause_ns(struct sl_engine *e, uint32_t zone)
{
    return sl_zone_pause_ns(e, zone, CANARIES_PROBED * sl_probe_pings(e, zone));
}

uint32_t sl_zone_reports(const struct sl_engine *e, const struct sl_zone_watch *w)
{
    uint64_t window_ns = SL_ZONE_REPORT_INTERVALS * e->config.gossip_idle_interval_ns;
    uint32_t reports = 0;
    for (uint32_t i = 0; i < SL_ZONE_REPORTS_WANTED; i++)
        reports += w->reports[i].from_id != 0 && e->now_ns - w->reports[i].heard_ns <= window_ns;
    return reports;
}

static bool is_being_checked(const struct sl_zone_watch *w)
{
    return w->probing > 0 && w->answered_ns < w->checked_ns;
}

/* The members that answered last are probed: they are the most likely to be alive. But a random
 * member replaces one of three, or the same ones would answer last for ever and get all checks. */
static void check(struct sl_engine *e, uint32_t zone, uint32_t except, uint32_t wanted)
{
    const struct sl_zone *z = &e->zones.all[zone];
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    uint32_t probed = 0;
    if (is_being_checked(w) || e->now_ns < w->next_probe_ns)
        return;
    w->next_probe_ns = e->now_ns + check_pause_ns(e, zone);
    const uint32_t replaced = 1 + sl_random_below(&e->random, CANARIES_PROBED);
    for (uint32_t i = 1; i <= SL_ZONE_CANARIES && probed < wanted; i++) {
        uint32_t canary = z->canaries[(z->next_canary - i) % SL_ZONE_CANARIES];
        if (i == replaced && wanted == CANARIES_PROBED)
            canary = sl_choice_member(e, zone, except);
        probed += canary != except && sl_zone_probe(e, zone, canary);
    }
    for (uint32_t i = probed; i < wanted; i++)
        sl_zone_probe(e, zone, sl_choice_member(e, zone, except));
}

void sl_zone_check(struct sl_engine *e, uint32_t zone, uint32_t except)
{
    check(e, zone, except, CANARIES_PROBED);
}

/* Begins a check after another node's report. All nodes get the report, so they take turns. All
 * nodes get a report within a few rounds. So each draws a random time, and checks at the first
 * report after that time. A time far in the past belongs to an earlier report. Nodes send traffic
 * to a dead zone until they have checked. So they check soon after a second node's report, if the
 * zone's members can take all these checks within a second. */
static void check_in_turn(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    uint64_t pause_ns = check_pause_ns(e, zone);
    uint64_t last_ns = w->turn_ns > w->next_probe_ns ? w->turn_ns : w->next_probe_ns;
    if (e->now_ns >= last_ns &&
        e->now_ns - last_ns >=
            pause_ns + SL_ZONE_REPORT_INTERVALS * e->config.gossip_idle_interval_ns)
        w->turn_ns = e->now_ns + (pause_ns > 0 ? sl_random_next(&e->random) % pause_ns : 0);
    const bool is_soon = pause_ns <= SOON_NS && sl_zone_reports(e, w) == SL_ZONE_REPORTS_WANTED;
    if (is_soon || e->now_ns >= w->turn_ns)
        check(e, zone, SL_SLOT_NONE, is_soon ? CANARIES_REPORTED : CANARIES_PROBED);
}

void sl_zone_rule_unanswered(struct sl_engine *e, uint32_t slot, uint64_t began_ns)
{
    uint32_t zone = slot == SL_SLOT_NONE ? SL_ZONE_NONE : sl_zones_of(&e->zones, slot);
    if (!rule_applies(e, zone))
        return;
    const struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (w->state == SL_ZONE_OPEN && w->answered_ns < began_ns)
        sl_zone_check(e, zone, slot);
}

static void accuse(struct sl_engine *e, const struct sl_zone_held *held)
{
    uint64_t now_held = sl_view_slot_word(e->view, held->slot);
    if (!sl_word_is_live(now_held) ||
        sl_word_incarnation(now_held) != sl_word_incarnation(held->word))
        return;
    if (held->final)
        sl_suspicion_final(e, held->slot, e->now_ns, false); /* its zone has just answered */
    else
        sl_suspicion_raise_own(e, held->slot, held->word);
}

bool sl_zone_rule_lets_accuse(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t began_ns,
                              bool final)
{
    uint32_t zone = sl_zones_of(&e->zones, slot);
    if (!rule_applies(e, zone))
        return true;
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (w->state != SL_ZONE_OPEN)
        return false;
    if (w->answered_ns >= began_ns)
        return true;
    if (w->held_count < SL_ZONE_HELD_MAX)
        w->held[w->held_count++] = (struct sl_zone_held){slot, word, final};
    sl_zone_check(e, zone, slot);
    if (w->probing == 0)
        w->held_count =
            0; /* no probe is free, or a check was recent: the target is probed again in its turn */
    return false;
}

void sl_zone_rule_probe_ended(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (w->probing == 0 || --w->probing > 0)
        return;
    w->held_count = 0;
    if (w->answered_ns < w->checked_ns && w->state == SL_ZONE_OPEN && rule_applies(e, zone))
        sl_zone_mark_silent(e, zone);
}

void sl_zone_rule_answered(struct sl_engine *e, uint32_t slot)
{
    uint32_t zone = sl_zones_of(&e->zones, slot);
    if (zone == SL_ZONE_NONE)
        return;
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    w->answered_ns = e->now_ns;
    sl_zones_answered(&e->zones, slot);
    if (w->state != SL_ZONE_OPEN)
        sl_zone_reopen(e, zone);
    uint32_t count = w->held_count;
    w->held_count = 0;
    for (uint32_t i = 0; i < count; i++)
        accuse(e, &w->held[i]);
}

/* ---- a zone's states ---- */

/* Slots searched in one step for members to declare dead, in all zones together: two bytes each,
 * 128 cache lines. Each death takes up to 0.7 us if the table exceeds the caches. */
#define SLOTS_PER_STEP     4096
#define DEATHS_PER_STEP    32
/* Pause between these steps: a million members take half a minute, and leave the core free. */
#define DEATHS_INTERVAL_NS 1000000ull

static void notify(struct sl_engine *e, enum sl_event_type type, uint32_t zone)
{
    uint32_t slot = sl_choice_member(e, zone, SL_SLOT_NONE);
    struct sl_event event = {
        .type = type,
        .id = e->zones.all[zone].id,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold(e->view, slot),
    };
    e->host.event(e->host.context, &event);
}

static void publish(struct sl_engine *e, uint32_t zone, bool unreachable)
{
    uint64_t id = unreachable ? e->zones.all[zone].id : 0;
    if (e->fast.unreachable_zones[zone] == id)
        return;
    __atomic_store_n(&e->fast.unreachable_zones[zone], id, __ATOMIC_RELAXED);
    if (zone >= e->fast.unreachable_end)
        __atomic_store_n(&e->fast.unreachable_end, zone + 1, __ATOMIC_RELAXED);
    sl_count(&e->stats.zones_unreachable, unreachable ? 1 : UINT64_MAX);
    sl_engine_note_member(e, SL_SLOT_NONE);
}

/* ---- this node's own finding ---- */

/* Live members except this node and those in silent zones. */
static uint32_t others_in_reach(struct sl_engine *e)
{
    uint32_t silent = 0;
    for (uint32_t zone = 1; zone < e->zones.count; zone++)
        silent +=
            sl_zone_watch_of(e, zone)->state != SL_ZONE_OPEN ? e->zones.all[zone].live_count : 0;
    return e->peers.count > silent ? e->peers.count - silent : 0;
}

static void decide(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    const uint32_t reports = sl_zone_reports(e, w);
    /* If fewer than two others are in reach, their reports suffice. */
    if (w->state != SL_ZONE_SILENT ||
        (reports < SL_ZONE_REPORTS_WANTED && reports < others_in_reach(e)))
        return;
    w->state = SL_ZONE_UNREACHABLE;
    publish(e, zone, true);
    notify(e, SL_EVENT_ZONE_UNREACHABLE, zone);
}

static uint64_t next_probe_ns(struct sl_engine *e, uint32_t zone)
{
    uint64_t pause_ns = sl_zone_pause_ns(e, zone, 1 + SL_CANARY_HELPERS); /* one try */
    uint64_t least_ns = e->config.gossip_idle_interval_ns;
    return e->now_ns + sl_engine_jitter(e, pause_ns > least_ns ? pause_ns : least_ns);
}

void sl_zone_mark_silent(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    w->state = SL_ZONE_SILENT;
    w->silent_ns = e->now_ns;
    w->next_probe_ns = next_probe_ns(e, zone);
    sl_zones_set_silent(&e->zones, zone, true);
    SL_STAT(e, zone_suspicions);
    if (!sl_timer_is_set(&e->detect->zone_timer))
        sl_timer_set(&e->timers, &e->detect->zone_timer, e->now_ns + e->config.gossip_interval_ns);
    sl_gossip_hasten(e);
    decide(e, zone);
}

/* Behind a cut, members may have begun to drain, or changed their tags. So a zone that answers
 * again gets traffic only once one of its members has this node's view. Under churn no two views
 * are equal, but after this many times repair_delay a repair has brought the zone's claims. */
#define REPAIR_PATIENCES 4

void sl_zone_note_hash(struct sl_engine *e, const struct sl_input *input)
{
    if (e->stats.zones_unreachable == 0 ||
        input->header.view_hash != sl_view_summary(e->view)->view_hash)
        return;
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    const uint32_t zone = slot == SL_SLOT_NONE ? SL_ZONE_NONE : sl_zones_of(&e->zones, slot);
    if (zone != SL_ZONE_NONE && sl_zone_watch_of(e, zone)->state == SL_ZONE_OPEN)
        publish(e, zone, false);
}

void sl_zone_reopen(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    bool was_unreachable = w->state == SL_ZONE_UNREACHABLE;
    sl_zones_set_silent(&e->zones, zone, false);
    w->state = SL_ZONE_OPEN;
    if (!was_unreachable)
        return;
    if (e->zones.all[zone].live_count == 0) {
        publish(e, zone, false);
        return;
    }
    w->repaired_ns = e->now_ns + REPAIR_PATIENCES * e->config.repair_delay_ns;
    notify(e, SL_EVENT_ZONE_REACHABLE, zone);
    sl_suspicion_restart(e, zone);
}

/* ---- reports by others ---- */

static void note_report(struct sl_engine *e, struct sl_zone_watch *w, uint64_t reporter_id)
{
    struct sl_zone_report *place = &w->reports[0];
    for (uint32_t i = 0; i < SL_ZONE_REPORTS_WANTED; i++) {
        struct sl_zone_report *r = &w->reports[i];
        if (r->from_id == reporter_id ||
            (place->from_id != reporter_id && r->heard_ns < place->heard_ns))
            place = r;
    }
    *place = (struct sl_zone_report){reporter_id, e->now_ns};
}

/* Duration of a check: a zone that has answered since needs no further one. */
static uint64_t check_ns(const struct sl_engine *e)
{
    const struct sl_config *c = &e->config;
    return c->probe_tries * c->probe_try_interval_ns + c->probe_helper_wait_ns;
}

/* Another member reports that the zone does not answer it. */
static void rule_reported(struct sl_engine *e, uint32_t zone, uint64_t reporter_id)
{
    if (!rule_applies(e, zone))
        return;
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    note_report(e, w, reporter_id);
    if (w->state != SL_ZONE_OPEN) {
        decide(e, zone);
        return;
    }
    if (e->now_ns - w->answered_ns > check_ns(e))
        check_in_turn(e, zone);
}

/* ---- while a zone is silent ---- */

static bool is_dying(const struct sl_engine *e, uint32_t zone)
{
    const struct sl_zone_watch *w = &e->detect->zone_watches[zone];
    return w->state == SL_ZONE_UNREACHABLE && e->now_ns - w->silent_ns >= e->config.zone_timeout_ns;
}

/* zone_timeout has passed. Every node to which the zones are still unreachable declares the same
 * deaths, so they need no rumors. */
static void declare_deaths(struct sl_engine *e)
{
    uint32_t declared = 0;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && declared < DEATHS_PER_STEP; i++) {
        uint32_t slot = e->detect->death_cursor;
        e->detect->death_cursor = (e->detect->death_cursor + 1) % e->config.max_members;
        if (!is_dying(e, sl_zones_of(&e->zones, slot)))
            continue;
        uint64_t word = sl_word_with_status(sl_view_slot_word(e->view, slot), SL_DEAD);
        if (!sl_word_is_acceptable(word))
            continue;
        SL_STAT(e, deaths_declared);
        sl_merge_gone(e, slot, word, e->self_id, SL_RUMOR_NONE);
        declared++;
    }
}

/* true: it is time to declare its members dead. */
static bool look_at(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
    if (e->zones.all[zone].live_count == 0) {
        sl_zone_reopen(e, zone);
        return false;
    }
    decide(e, zone);
    if (e->now_ns >= w->next_probe_ns) {
        w->next_probe_ns = next_probe_ns(e, zone);
        sl_zone_probe(e, zone, sl_choice_member(e, zone, SL_SLOT_NONE));
    }
    return is_dying(e, zone);
}

void sl_zone_rule_fire(struct sl_engine *e)
{
    bool dying = false;
    for (uint32_t zone = 1; zone < e->zones.count; zone++) {
        const struct sl_zone_watch *w = sl_zone_watch_of(e, zone);
        if (w->state != SL_ZONE_UNREACHABLE && e->now_ns >= w->repaired_ns)
            publish(e, zone, false);
        dying |= w->state != SL_ZONE_OPEN && look_at(e, zone);
    }
    if (dying)
        declare_deaths(e);
    bool amid = dying && e->detect->death_cursor != 0;
    if (e->zones.silent_count != 0 || e->stats.zones_unreachable != 0)
        sl_timer_set(&e->timers, &e->detect->zone_timer,
                     e->now_ns + (amid ? DEATHS_INTERVAL_NS : e->config.gossip_interval_ns));
}

void sl_zone_rule_postpone_all(struct sl_engine *e, uint64_t by_ns)
{
    for (uint32_t zone = 1; e->zones.silent_count != 0 && zone < e->zones.count; zone++)
        e->detect->zone_watches[zone].silent_ns += by_ns;
}

bool sl_engine_zone_is_unreachable(const struct sl_engine *e, const char *zone, size_t zone_bytes)
{
    uint64_t id = sl_derive_id(&e->cluster, SL_HASH_ZONE_ID, zone, zone_bytes);
    const uint32_t index = sl_zones_find(&e->zones, id);
    return __atomic_load_n(&e->fast.unreachable_zones[index], __ATOMIC_RELAXED) == id;
}

/* ---- reports on the wire ---- */

_Static_assert(SL_HEADER_BYTES + SL_PROBE_BODY_BYTES +
                       SL_ZONE_REPORTS_MAX * SL_RECORD_ZONE_REPORT_BYTES <=
                   SL_FRAME_BYTES_MIN,
               "every frame that carries rumors has room for all zone reports");

uint32_t sl_zone_reports_write(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes)
{
    uint32_t written = 0;
    for (uint32_t i = 0; e->zones.silent_count != 0 && i < e->zones.count; i++) {
        e->detect->reported_zone = (e->detect->reported_zone + 1) % e->zones.count;
        if (e->detect->zone_watches[e->detect->reported_zone].state == SL_ZONE_OPEN)
            continue;
        length_bytes += sl_record_write_zone_report(frame + length_bytes,
                                                    e->zones.all[e->detect->reported_zone].id);
        if (++written == SL_ZONE_REPORTS_MAX)
            break;
    }
    return length_bytes;
}

/* A new report is sent at the pace of rumors, and for as long as these take to spread. */
bool sl_zone_reports_are_news(const struct sl_engine *e)
{
    for (uint32_t zone = 1; e->zones.silent_count != 0 && zone < e->zones.count; zone++) {
        const struct sl_zone_watch *w = &e->detect->zone_watches[zone];
        if (w->state != SL_ZONE_OPEN && e->now_ns - w->silent_ns < e->config.spread_ns)
            return true;
    }
    return false;
}

void sl_zone_reports_heard(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    uint64_t zone_id, word;
    /* Only the frame's sender vouches for a report, so the group key is not enough. */
    if (input->is_by_group || !sl_record_next_zone_report(&cursor, &zone_id))
        return;
    uint32_t from = sl_view_find(e->view, input->header.sender_id, &word);
    if (from == SL_SLOT_NONE || from == e->self_slot || !sl_word_is_live(word))
        return;
    do {
        uint32_t zone = sl_zones_find(&e->zones, zone_id);
        if (zone != SL_ZONE_NONE && zone != sl_zones_of(&e->zones, from))
            rule_reported(e, zone, input->header.sender_id);
    } while (sl_record_next_zone_report(&cursor, &zone_id));
}
