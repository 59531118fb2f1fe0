/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Only a round trip proves that a zone is reachable: a direct or relayed ACK from a member, or the
 * NACK of a helper in the zone. Other frames do not, because a partition may be one-way. A failed
 * probe accuses its target immediately if the zone has replied since the probe started. Otherwise a
 * zone check first probes a few other members (canaries).
 *
 * Each node piggybacks reports of its silent zones on outgoing frames. Reports are never relayed,
 * so they need no timestamp.
 */
#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* ---- Zone checks ---- */

/*
 * Members (canaries) probed per zone check. At 20% loss each way, a check of three live members
 * fails less than once in 10^6 times.
 */
#define CANARIES_PROBED 3

/*
 * Members probed per zone check if two other nodes already report the zone as silent. Fewer
 * suffice, because both reporters would also have to be wrong.
 */
#define CANARIES_REPORTED 2

/*
 * The reachability probes that all nodes send to a zone may use 1/CHECK_SHARE of a zone's combined
 * bandwidth limit, so that they do not overload a small zone.
 */
#define CHECK_SHARE     4
/*
 * If a zone can answer every node's reachability probes within this time, two reports that it is
 * silent trigger those probes without a random delay. The resulting burst uses up to half of the
 * zone's bandwidth limit.
 */
#define BURST_WINDOW_NS (3 * SL_SECOND_NS)
/* Combined size of a PING and its ACK. */
#define PING_BYTES      (2 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

struct sl_zone_watch *sl_zone_get_detector_state(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *watch = &e->detect->zone_watches[zone];
    /* Reset an entry that belonged to another zone, which no longer has members. */
    if (watch->zone_id != e->zones.all[zone].id) {
        bool was_silent = watch->state != SL_ZONE_OPEN;
        SL_ASSERT(was_silent == e->zones.all[zone].is_silent);
        sl_zones_set_silent(&e->zones, zone, false);
        if (e->fast.unreachable_zones[zone] != 0)
            sl_counter_add(&e->stats.zones_unreachable, UINT64_MAX);
        *watch = (struct sl_zone_watch){.zone_id = e->zones.all[zone].id};
        __atomic_store_n(&e->fast.unreachable_zones[zone], 0, __ATOMIC_RELAXED);
    }
    return watch;
}

/* Zone failure detection excludes the local zone, the default zone, and small zones. */
static bool is_zone_monitored(struct sl_engine *e, uint32_t zone)
{
    if (zone == SL_ZONE_NONE || zone == sl_zones_get_index(&e->zones, e->self_slot))
        return false;
    return sl_zone_get_detector_state(e, zone)->state != SL_ZONE_OPEN ||
           e->zones.all[zone].live_count >= SL_ZONE_RULE_MEMBERS_MIN;
}

bool sl_zone_probe(struct sl_engine *e, uint32_t zone, uint32_t slot)
{
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    if (slot == SL_SLOT_NONE ||
        !sl_probe_start(e, slot, SL_PROBE_CANARY, sl_view_slot_word(e->view, slot)))
        return false;
    watch->probing++;
    watch->checked_ns = e->now_ns;
    return true;
}

uint64_t sl_zone_probe_interval_ns(const struct sl_engine *e, uint32_t zone, uint32_t pings)
{
    uint64_t per_second = (uint64_t)e->config.bandwidth_limit / CHECK_SHARE / PING_BYTES *
                          e->zones.all[zone].live_count;
    return per_second > 0 ? (uint64_t)e->peers.count * pings * SL_SECOND_NS / per_second : 0;
}

/* Return the minimum interval between this node's checks of whether the zone is reachable. */
static uint64_t check_interval_ns(struct sl_engine *e, uint32_t zone)
{
    return sl_zone_probe_interval_ns(e, zone,
                                     CANARIES_PROBED * sl_probe_canary_ping_count(e, zone));
}

uint32_t sl_zone_count_reports(const struct sl_engine *e, const struct sl_zone_watch *watch)
{
    uint64_t window_ns = SL_ZONE_REPORT_INTERVALS * e->config.gossip_idle_interval_ns;
    uint32_t reports = 0;
    for (uint32_t i = 0; i < SL_ZONE_REPORTS_WANTED; i++)
        reports += watch->reports[i].from_id != 0 &&
                   e->now_ns - watch->reports[i].received_ns <= window_ns;
    return reports;
}

static bool is_zone_check_active(const struct sl_zone_watch *watch)
{
    return watch->probing > 0 && watch->last_reply_ns < watch->checked_ns;
}

/*
 * Probe the zone's members that replied most recently, which are the most likely to be alive. When
 * probing three, replace one with a random member, or the same three would receive every check.
 */
static void probe_canaries(struct sl_engine *e, uint32_t zone, uint32_t except, uint32_t wanted)
{
    const struct sl_zone *entry = &e->zones.all[zone];
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    uint32_t probed = 0;
    if (is_zone_check_active(watch) || e->now_ns < watch->next_probe_ns)
        return;
    watch->next_probe_ns = e->now_ns + check_interval_ns(e, zone);
    const uint32_t replaced = 1 + sl_random_below(&e->random, CANARIES_PROBED);
    for (uint32_t i = 1; i <= SL_ZONE_CANARIES && probed < wanted; i++) {
        uint32_t canary = entry->canaries[(entry->next_canary - i) % SL_ZONE_CANARIES];
        /* Until members have replied, every node's list has the same ones. */
        const bool has_replied = i <= entry->next_canary;
        if (!has_replied || (i == replaced && wanted == CANARIES_PROBED))
            canary = sl_select_zone_member(e, zone, except);
        probed += canary != except && sl_zone_probe(e, zone, canary);
    }
    for (uint32_t i = probed; i < wanted; i++)
        sl_zone_probe(e, zone, sl_select_zone_member(e, zone, except));
}

void sl_zone_probe_canaries(struct sl_engine *e, uint32_t zone, uint32_t except)
{
    probe_canaries(e, zone, except, CANARIES_PROBED);
}

/*
 * Probe a zone that another node has reported as silent. All nodes receive the report within a few
 * rounds, so each picks a random holdoff time and checks on the first report after it. Traffic
 * keeps flowing to a dead zone until then, so two reports skip the holdoff if the zone can absorb
 * the burst.
 */
static void check_zone_after_holdoff(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    uint64_t pause_ns = check_interval_ns(e, zone);
    uint64_t last_ns = SL_MAX(watch->holdoff_until_ns, watch->next_probe_ns);
    uint64_t expiry_ns = pause_ns + SL_ZONE_REPORT_INTERVALS * e->config.gossip_idle_interval_ns;
    if (e->now_ns >= last_ns + expiry_ns)
        watch->holdoff_until_ns =
            e->now_ns + (pause_ns > 0 ? sl_random_next(&e->random) % pause_ns : 0);
    const bool may_burst =
        pause_ns <= BURST_WINDOW_NS && sl_zone_count_reports(e, watch) == SL_ZONE_REPORTS_WANTED;
    if (may_burst || e->now_ns >= watch->holdoff_until_ns)
        probe_canaries(e, zone, SL_SLOT_NONE, may_burst ? CANARIES_REPORTED : CANARIES_PROBED);
}

void sl_zone_handle_ping_timeout(struct sl_engine *e, uint32_t slot, uint64_t probe_start_ns)
{
    uint32_t zone = slot == SL_SLOT_NONE ? SL_ZONE_NONE : sl_zones_get_index(&e->zones, slot);
    if (!is_zone_monitored(e, zone))
        return;
    const struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    if (watch->state == SL_ZONE_OPEN && watch->last_reply_ns < probe_start_ns)
        sl_zone_probe_canaries(e, zone, slot);
}

static void apply_deferred_accusation(struct sl_engine *e, const struct sl_zone_deferred *deferred)
{
    uint64_t current;
    const uint32_t slot = sl_view_find(e->view, deferred->id, &current);
    if (slot == SL_SLOT_NONE || !sl_word_is_live(current) ||
        sl_word_incarnation(current) != sl_word_incarnation(deferred->word))
        return;
    /*
     * Pass the current time as the final probe's start time, so that the reply that just arrived
     * from the zone shows that this node is not isolated.
     */
    if (deferred->final)
        sl_suspicion_handle_final_probe(e, slot, e->now_ns, false);
    else
        sl_suspicion_raise_local(e, slot, deferred->word);
}

bool sl_zone_admit_accusation(struct sl_engine *e, uint32_t slot, uint64_t word,
                              uint64_t probe_start_ns, bool final)
{
    uint32_t zone = sl_zones_get_index(&e->zones, slot);
    if (!is_zone_monitored(e, zone))
        return true;
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    if (watch->state != SL_ZONE_OPEN)
        return false;
    if (watch->last_reply_ns >= probe_start_ns)
        return true;
    if (watch->deferred_count < SL_ZONE_DEFERRED_MAX)
        watch->deferred[watch->deferred_count++] =
            (struct sl_zone_deferred){sl_view_slot_id(e->view, slot), word, final};
    sl_zone_probe_canaries(e, zone, slot);
    if (watch->probing == 0)
        watch->deferred_count = 0; /* no check is running, so drop the accusations */
    return false;
}

void sl_zone_handle_probe_end(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    if (watch->probing == 0 || --watch->probing > 0)
        return;
    watch->deferred_count = 0;
    if (watch->last_reply_ns < watch->checked_ns && watch->state == SL_ZONE_OPEN &&
        is_zone_monitored(e, zone))
        sl_zone_mark_silent(e, zone);
}

void sl_zone_handle_reply(struct sl_engine *e, uint32_t slot)
{
    uint32_t zone = sl_zones_get_index(&e->zones, slot);
    if (zone == SL_ZONE_NONE)
        return;
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    watch->last_reply_ns = e->now_ns;
    sl_zones_record_reply(&e->zones, slot);
    if (watch->state != SL_ZONE_OPEN)
        sl_zone_mark_reachable(e, zone);
    uint32_t count = watch->deferred_count;
    watch->deferred_count = 0;
    for (uint32_t i = 0; i < count; i++)
        apply_deferred_accusation(e, &watch->deferred[i]);
}

/* ---- Zone states ---- */

/*
 * Per-step limits when declaring the members of timed-out zones dead. The scan touches 128 cache
 * lines, and each death takes up to 0.7 us if the table exceeds the caches.
 */
#define SLOTS_PER_STEP     4096
#define DEATHS_PER_STEP    32
/*
 * Pause between steps when declaring a timed-out zone's members dead. It keeps CPU use low; a
 * million members take about 30 seconds.
 */
#define DEATHS_INTERVAL_NS SL_MILLISECOND_NS

static void emit_zone_event(struct sl_engine *e, enum sl_event_type type, uint32_t zone)
{
    uint32_t slot = sl_select_zone_member(e, zone, SL_SLOT_NONE);
    struct sl_event event = {
        .type = type,
        .id = e->zones.all[zone].id,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, slot),
    };
    e->host.event(e->host.context, &event);
}

static void publish_unreachable(struct sl_engine *e, uint32_t zone, bool unreachable)
{
    uint64_t id = unreachable ? e->zones.all[zone].id : 0;
    if (e->fast.unreachable_zones[zone] == id)
        return;
    __atomic_store_n(&e->fast.unreachable_zones[zone], id, __ATOMIC_RELAXED);
    if (zone >= e->fast.unreachable_end)
        __atomic_store_n(&e->fast.unreachable_end, zone + 1, __ATOMIC_RELAXED);
    sl_counter_add(&e->stats.zones_unreachable, unreachable ? 1 : UINT64_MAX);
    sl_engine_mark_member_dirty(e, SL_SLOT_NONE);
}

/* ---- Local detection ---- */

/* Return the number of peers outside silent zones. */
static uint32_t count_reachable_peers(struct sl_engine *e)
{
    uint32_t silent = 0;
    for (uint32_t zone = 1; zone < e->zones.count; zone++)
        silent += sl_zone_get_detector_state(e, zone)->state != SL_ZONE_OPEN
                      ? e->zones.all[zone].live_count
                      : 0;
    return e->peers.count > silent ? e->peers.count - silent : 0;
}

static void mark_unreachable_if_confirmed(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    const uint32_t reports = sl_zone_count_reports(e, watch);
    /* Require no more reports than there are reachable peers. */
    if (watch->state != SL_ZONE_SILENT ||
        (reports < SL_ZONE_REPORTS_WANTED && reports < count_reachable_peers(e)))
        return;
    watch->state = SL_ZONE_UNREACHABLE;
    publish_unreachable(e, zone, true);
    emit_zone_event(e, SL_EVENT_ZONE_UNREACHABLE, zone);
}

static uint64_t next_probe_ns(struct sl_engine *e, uint32_t zone)
{
    /* Each probe of a silent zone costs one direct PING plus one PING per helper. */
    uint64_t pause_ns = sl_zone_probe_interval_ns(e, zone, 1 + SL_CANARY_HELPERS);
    uint64_t min_ns = e->config.gossip_idle_interval_ns;
    return e->now_ns + sl_engine_jitter(e, SL_MAX(pause_ns, min_ns));
}

void sl_zone_mark_silent(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    watch->state = SL_ZONE_SILENT;
    watch->silent_ns = e->now_ns;
    watch->next_probe_ns = next_probe_ns(e, zone);
    sl_zones_set_silent(&e->zones, zone, true);
    SL_STAT(e, zone_suspicions);
    if (!sl_timer_is_set(&e->detect->zone_timer))
        sl_timer_set(&e->timers, &e->detect->zone_timer, e->now_ns + e->config.gossip_interval_ns);
    sl_gossip_expedite(e);
    mark_unreachable_if_confirmed(e, zone);
}

/*
 * Members may have drained or changed tags during the partition, so a zone that replies again gets
 * application traffic only once one of them has a matching view hash. Under churn that may never
 * happen, so stop waiting after this multiple of repair_delay.
 */
#define RESYNC_REPAIR_DELAYS 4

void sl_zone_check_convergence(struct sl_engine *e, const struct sl_input *input)
{
    if (e->stats.zones_unreachable == 0 ||
        input->header.view_hash != sl_view_summary(e->view)->view_hash)
        return;
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    const uint32_t zone = slot == SL_SLOT_NONE ? SL_ZONE_NONE : sl_zones_get_index(&e->zones, slot);
    if (zone != SL_ZONE_NONE && sl_zone_get_detector_state(e, zone)->state == SL_ZONE_OPEN)
        publish_unreachable(e, zone, false);
}

void sl_zone_mark_reachable(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    bool was_unreachable = watch->state == SL_ZONE_UNREACHABLE;
    sl_zones_set_silent(&e->zones, zone, false);
    watch->state = SL_ZONE_OPEN;
    if (!was_unreachable)
        return;
    if (e->zones.all[zone].live_count == 0) {
        publish_unreachable(e, zone, false);
        return;
    }
    watch->repaired_ns = e->now_ns + RESYNC_REPAIR_DELAYS * e->config.repair_delay_ns;
    emit_zone_event(e, SL_EVENT_ZONE_REACHABLE, zone);
    sl_suspicion_restart(e, zone);
}

/* ---- Reports from other nodes ---- */

static void store_zone_report(struct sl_engine *e, struct sl_zone_watch *watch,
                              uint64_t reporter_id)
{
    struct sl_zone_report *entry = &watch->reports[0];
    for (uint32_t i = 0; i < SL_ZONE_REPORTS_WANTED; i++) {
        struct sl_zone_report *r = &watch->reports[i];
        if (r->from_id == reporter_id ||
            (entry->from_id != reporter_id && r->received_ns < entry->received_ns))
            entry = r;
    }
    *entry = (struct sl_zone_report){reporter_id, e->now_ns};
}

/*
 * Return how long it takes to check whether a zone is reachable. Other nodes' reports trigger no
 * check if the zone replied within this time.
 */
static uint64_t check_duration_ns(const struct sl_engine *e)
{
    const struct sl_config *config = &e->config;
    return config->probe_tries * config->probe_try_interval_ns + config->probe_helper_wait_ns;
}

static void handle_zone_report(struct sl_engine *e, uint32_t zone, uint64_t reporter_id)
{
    if (!is_zone_monitored(e, zone))
        return;
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    store_zone_report(e, watch, reporter_id);
    if (watch->state != SL_ZONE_OPEN) {
        mark_unreachable_if_confirmed(e, zone);
        return;
    }
    if (e->now_ns - watch->last_reply_ns > check_duration_ns(e))
        check_zone_after_holdoff(e, zone);
}

/* ---- while a zone is silent ---- */

static bool has_zone_timed_out(const struct sl_engine *e, uint32_t zone)
{
    const struct sl_zone_watch *watch = &e->detect->zone_watches[zone];
    return watch->state == SL_ZONE_UNREACHABLE &&
           e->now_ns - watch->silent_ns >= e->config.zone_timeout_ns;
}

/* Declare members of timed-out zones dead. Every affected node does so itself, without gossip. */
static void declare_zone_members_dead(struct sl_engine *e)
{
    uint32_t declared = 0;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && declared < DEATHS_PER_STEP; i++) {
        uint32_t slot = e->detect->death_cursor;
        e->detect->death_cursor = (e->detect->death_cursor + 1) % e->config.max_members;
        if (!has_zone_timed_out(e, sl_zones_get_index(&e->zones, slot)))
            continue;
        uint64_t word = sl_word_with_status(sl_view_slot_word(e->view, slot), SL_DEAD);
        if (!sl_word_is_acceptable(word))
            continue;
        SL_STAT(e, deaths_declared);
        sl_merge_dead_or_left(e, slot, word, e->self_id, SL_RUMOR_NONE);
        declared++;
    }
}

/* Reevaluate and probe a zone that has stopped replying. Return true if its timeout has expired. */
static bool poll_silent_zone(struct sl_engine *e, uint32_t zone)
{
    struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
    if (e->zones.all[zone].live_count == 0) {
        sl_zone_mark_reachable(e, zone);
        return false;
    }
    mark_unreachable_if_confirmed(e, zone);
    if (e->now_ns >= watch->next_probe_ns) {
        watch->next_probe_ns = next_probe_ns(e, zone);
        sl_zone_probe(e, zone, sl_select_zone_member(e, zone, SL_SLOT_NONE));
    }
    return has_zone_timed_out(e, zone);
}

void sl_zone_handle_timer(struct sl_engine *e)
{
    bool timed_out = false;
    for (uint32_t zone = 1; zone < e->zones.count; zone++) {
        const struct sl_zone_watch *watch = sl_zone_get_detector_state(e, zone);
        if (watch->state != SL_ZONE_UNREACHABLE && e->now_ns >= watch->repaired_ns)
            publish_unreachable(e, zone, false);
        timed_out |= watch->state != SL_ZONE_OPEN && poll_silent_zone(e, zone);
    }
    if (timed_out)
        declare_zone_members_dead(e);
    bool is_scanning = timed_out && e->detect->death_cursor != 0;
    uint64_t wait_ns = is_scanning ? DEATHS_INTERVAL_NS : e->config.gossip_interval_ns;
    if (e->zones.silent_count != 0 || e->stats.zones_unreachable != 0)
        sl_timer_set(&e->timers, &e->detect->zone_timer, e->now_ns + wait_ns);
}

void sl_zone_postpone_timeouts(struct sl_engine *e, uint64_t delay_ns)
{
    for (uint32_t zone = 1; e->zones.silent_count != 0 && zone < e->zones.count; zone++) {
        struct sl_zone_watch *watch = &e->detect->zone_watches[zone];
        /* Reports can overlap, as when a pause also overflows the RX queue. */
        watch->silent_ns = SL_MIN(watch->silent_ns + delay_ns, e->now_ns);
    }
}

bool sl_engine_zone_is_unreachable(const struct sl_engine *e, const char *zone, size_t zone_bytes)
{
    uint64_t id = sl_derive_id(&e->cluster, SL_HASH_ZONE_ID, zone, zone_bytes);
    const uint32_t index = sl_zones_find(&e->zones, id);
    return __atomic_load_n(&e->fast.unreachable_zones[index], __ATOMIC_RELAXED) == id;
}

/* ---- reports on the wire ---- */

static_assert(SL_HEADER_BYTES + SL_PROBE_BODY_BYTES +
                      SL_ZONE_REPORTS_MAX * SL_RECORD_ZONE_REPORT_BYTES <=
                  SL_FRAME_BYTES_MIN,
              "all zone reports must fit in the smallest frame");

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

/*
 * Gossip runs at its active rate for dissemination_ns after a zone becomes silent, so that other
 * nodes get the report quickly.
 */
bool sl_zone_has_new_reports(const struct sl_engine *e)
{
    for (uint32_t zone = 1; e->zones.silent_count != 0 && zone < e->zones.count; zone++) {
        const struct sl_zone_watch *watch = &e->detect->zone_watches[zone];
        if (watch->state != SL_ZONE_OPEN &&
            e->now_ns - watch->silent_ns < e->config.dissemination_ns)
            return true;
    }
    return false;
}

void sl_zone_handle_reports(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    uint64_t zone_id, word;
    /* Reports are unsigned, so ignore those that any holder of the cluster key could forge. */
    if (input->used_cluster_key || !sl_record_next_zone_report(&cursor, &zone_id))
        return;
    uint32_t from = sl_view_find(e->view, input->header.sender_id, &word);
    if (from == SL_SLOT_NONE || from == e->self_slot || !sl_word_is_live(word))
        return;
    do {
        uint32_t zone = sl_zones_find(&e->zones, zone_id);
        if (zone != SL_ZONE_NONE && zone != sl_zones_get_index(&e->zones, from))
            handle_zone_report(e, zone, input->header.sender_id);
    } while (sl_record_next_zone_report(&cursor, &zone_id));
}
