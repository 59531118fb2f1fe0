/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The engine's step function: frame dispatch, timers, and background work. See lib/host/engine.h.
 */
#include "lib/base/macros.h"
#include "lib/engine/engine_state.h"
#include "lib/engine/records.h"
#include "lib/failover/tables/slots.h"
#include "lib/failover/tables/table.h"
#include "lib/host/contact.h"
#include "lib/host/message.h"

static void consume_ack(struct sl_engine *e, const struct sl_input *input)
{
    const uint64_t sender_id = input->header.sender_id;
    /*
     * A member whose certificate has expired may send its own ACK, but not relay another member's.
     */
    if (sender_id != input->body.probe.target_id && sl_cert_expiry_rejects_member(e, sender_id))
        return;
    SL_MODULES_WITH (sl_modules, consume_ack, m) {
        if (m->consume_ack(e, input))
            return;
    }
    sl_probe_handle_ack(e, input);
}

static void (*const frame_handlers[SL_FRAME_TYPE_END])(struct sl_engine *e,
                                                       const struct sl_input *input) = {
#define HANDLER(number, name, body, traffic, handler) [number] = handler,
    SL_FRAME_TYPES(HANDLER)
#undef HANDLER
};

/* Item gossip carries a summary of the sender's store, which can trigger anti-entropy. */
static void compare_store_summary(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_summary summary;
    struct sl_items *items;
    if (sl_summary_read(input->records, input->records + input->records_bytes, &summary) &&
        summary.kind > SL_STORE_MEMBERS && summary.kind < SL_STORE_KINDS &&
        (items = sl_items_get_store(e, (enum sl_store_kind)summary.kind)) != NULL)
        sl_sync_check_store_hash(
            e, (enum sl_store_kind)summary.kind, input->header.sender_id, &input->from,
            summary.hash, summary.unsettled + (uint32_t)sl_meter_sum(&items->changes, e->now_ns));
}

static bool is_solicited(const struct sl_engine *e, const struct sl_input *input)
{
    return sl_sync_is_reply(e, input) || sl_log_is_reply(e, input);
}

static bool has_signed_records(const struct sl_engine *e)
{
    return e->evidence.keeps_signatures || e->stores[SL_STORE_POLICIES] != NULL;
}

/*
 * CPU cost of a signature whose verification is cached or skipped. Its record still has to be
 * parsed and hashed.
 */
#define COST_SKIPPED_NS 2000

static bool is_state_gossip(const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    const uint32_t length = sl_record_next_transitive(&cursor);
    const uint8_t *record = cursor.at - length;
    return input->header.type == SL_FRAME_GOSSIP && length != 0 &&
           (*record == SL_RECORD_STATE || *record == SL_RECORD_EVENT);
}

/*
 * Hand the input to the host for signature verification. Charge the worst-case CPU cost in advance,
 * so that the host's queue cannot hold more work than the budget allows.
 */
static void submit_verification(struct sl_engine *e, const struct sl_input *input,
                                uint32_t signatures)
{
    const bool is_reply = is_solicited(e, input);
    const struct sl_cpu_account account = sl_work_select_cpu_account(e, input, is_reply);
    if (is_state_gossip(input) && !sl_cpu_has_reserve(account, e->now_ns, SL_VERIFY_RESERVE_NS))
        sl_engine_count_drop(e, SL_DROP_CPU_BUDGET);
    else if (sl_work_is_exempt(e, is_reply) ||
             sl_work_try_charge_cpu(e, account, signatures * SL_COST_VERIFY_NS))
        e->host.check(e->host.context, input);
}

/*
 * Signatures are verified asynchronously by the host, which then resubmits the input. For some
 * frame types, the whole frame waits for the result; for the rest, only the signed records wait.
 * Return true if the caller must not process this input any further.
 */
static bool handle_signed_input(struct sl_engine *e, const struct sl_input *input)
{
    const bool is_held = sl_sign_must_defer_frame(input->header.type);
    if (!input->is_checked) {
        const uint32_t signatures = sl_sign_count_signatures(input, e->config.credentials);
        if (signatures > 0)
            submit_verification(e, input, signatures);
        return signatures > 0 && is_held;
    }
    sl_cpu_refund(sl_work_select_cpu_account(e, input, is_solicited(e, input)),
                  input->skipped_count * (SL_COST_VERIFY_NS - COST_SKIPPED_NS));
    sl_counter_add(&e->counters.drops[SL_DROP_CLAIM_UNSIGNED], input->refused_count);
    if (is_held)
        return false;
    sl_records_merge(e, input);
    if (input->has_transitives)
        sl_records_merge_items(e, input);
    return true;
}

/*
 * Record that a frame has arrived from another node. Replies get their own timestamp, because only
 * they prove that this node's frames get through.
 */
static void record_rx(struct sl_engine *e, uint8_t type)
{
    if (type == SL_FRAME_ACK || type == SL_FRAME_NACK || type == SL_FRAME_SYNC ||
        type == SL_FRAME_STATE)
        __atomic_store_n(&e->detect->last_reply_ns, e->now_ns, __ATOMIC_RELAXED);
    sl_isolation_record_rx(e);
}

/*
 * Store summaries, HAVEs, and user messages precede any member records, so the type of the
 * first record shows whether the frame can contain them.
 */
static void handle_leading_records(struct sl_engine *e, const struct sl_input *input)
{
    if (input->records_bytes == 0 || input->records[0] < SL_RECORD_SKIPPABLE)
        return;
    compare_store_summary(e, input);
    sl_haves_handle_frame(e, input);
    sl_accusers_handle_requests(e, input);
    if (input->records[0] == SL_RECORD_MESSAGE &&
        !sl_cert_expiry_rejects_member(e, input->header.sender_id))
        sl_message_deliver(e, input);
}

static void handle_input(struct sl_engine *e, const struct sl_input *input)
{
    /* The input comes from another core, so recheck its bounds as if it came from the wire. */
    if (input->records_bytes > e->config.frame_bytes || input->record_count > SL_STEP_RECORDS_MAX ||
        input->header.type >= SL_FRAME_TYPE_END) {
        sl_engine_count_drop(e, SL_DROP_RECORD_MALFORMED);
        return;
    }
    e->replied_bytes = 0;
    sl_clock_skew_observe(e, input, sl_engine_max_queue_delay_ns(e));
    SL_MODULES_WITH (sl_modules, consume_frame, m) {
        if (input->header.type != SL_FRAME_LOG && m->consume_frame(e, input))
            return;
    }
    if (input->header.type == SL_FRAME_LOG && !input->is_checked &&
        (sl_tables_handle_frame(e, input) || !sl_replication_admit_frame(e, input)))
        return;
    if (input->has_transitives && !input->is_checked)
        sl_events_request_unknown_originator(e, input);
    if (has_signed_records(e) && handle_signed_input(e, input))
        return;
    /* Workers do not filter the records of a LOG frame, so nothing else may read them. */
    if (input->header.type == SL_FRAME_LOG) {
        sl_replication_handle_frame(e, input);
        return;
    }
    sl_records_merge(e, input);
    if (input->has_transitives)
        sl_records_merge_items(e, input);
    sl_zone_handle_reports(e, input);
    if (input->header.sender_id == e->self_id)
        sl_name_conflict_handle_frame(e, input);
    else
        record_rx(e, input->header.type);
    if (frame_handlers[input->header.type] != NULL)
        frame_handlers[input->header.type](e, input);
    sl_accusers_request_missing(e, input);
    sl_sync_check_view_hash(e, input);
    sl_zone_check_convergence(e, input);
    handle_leading_records(e, input);
    SL_MODULES_WITH (sl_modules, after_frame, m)
        m->after_frame(e, input);
}

/* Return true if more remains to be reclaimed. */
static bool reclaim_stores(struct sl_engine *e)
{
    bool more = sl_view_reclaim(e->view, SL_STEP_RECLAIM_MAX);
    for (int kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++)
        more |= sl_items_needs_reclaim(e->stores[kind]) &&
                sl_items_reclaim(e, (enum sl_store_kind)kind);
    if (e->logs != NULL && sl_items_needs_reclaim(&e->logs->heads))
        more |= sl_store_reclaim(&e->logs->heads, SL_STEP_RECLAIM_MAX);
    if (e->tables != NULL)
        sl_table_slots_reclaim(e);
    return more;
}

struct sl_step sl_engine_step(struct sl_engine *e, uint64_t now_ns, const struct sl_input *input)
{
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    sl_stall_check_step_delay(e);
    if (input != NULL && e->phase != SL_PHASE_LEFT && sl_join_admit_frame(e, input))
        handle_input(e, input);
    if (e->evidence.keeps_signatures)
        sl_signing_begin_step(e);
    if (e->member->has_pending_addresses)
        sl_self_advertise_addresses(e);

    struct sl_timer *timer;
    uint32_t fired = 0;
    while (fired < SL_STEP_TIMERS_MAX && (timer = sl_timers_pop(&e->timers, now_ns)) != NULL) {
        sl_engine_dispatch_timer(e, timer);
        fired++;
    }
    bool more = reclaim_stores(e);
    more |= e->is_expired != NULL && sl_cert_expiry_poll(e);
    more |= sl_up_events_report(e);
    if (e->has_changed) {
        SL_MODULES_WITH (sl_modules, traffic_changed, m)
            m->traffic_changed(e);
        __atomic_store_n(&e->generation, e->generation + 1, __ATOMIC_RELEASE);
    }
    e->has_changed = false;
    sl_crash_notice_update(e, e->self_word);
    struct sl_step step = {
        .next_deadline_ns = sl_timers_next_ns(&e->timers),
        .more = more || sl_timers_next_ns(&e->timers) <= now_ns,
    };
    __atomic_store_n(&e->detect->step_deadline_ns, step.more ? now_ns : step.next_deadline_ns,
                     __ATOMIC_RELAXED);
    return step;
}

void sl_engine_charge_traffic(struct sl_engine *e, uint64_t now_ns, uint64_t charged_bytes,
                              uint64_t served_bytes)
{
    sl_meter_add(&e->meter, now_ns, charged_bytes);
    sl_meter_add(&e->served_meter, now_ns, served_bytes);
}

int sl_engine_set_wall_clock(struct sl_engine *e, uint64_t now_ns, const void *zero_us,
                             uint32_t bytes)
{
    (void)now_ns;
    SL_ASSERT(bytes == sizeof(e->wall_us));
    memcpy(&e->wall_us, zero_us, sizeof(e->wall_us));
    return 0;
}

const struct sl_fast *sl_engine_fast_path_state(const struct sl_engine *e)
{
    return &e->fast;
}

const struct sl_view *sl_engine_view(const struct sl_engine *e)
{
    return e->view;
}

const struct sl_engine_stats *sl_engine_stats(const struct sl_engine *e)
{
    return &e->stats;
}

struct sl_limit_stats *sl_engine_limits(const struct sl_engine *e)
{
    return e->limits;
}

bool sl_engine_is_stalled(const struct sl_engine *e, uint64_t now_ns)
{
    /* By then, every lease of this node has expired. */
    const uint64_t overdue_ns = SL_FAILOVER_LEASE_NS_MAX;
    const uint64_t due_ns = __atomic_load_n(&e->detect->step_deadline_ns, __ATOMIC_RELAXED);
    return now_ns > due_ns && now_ns - due_ns > overdue_ns;
}

const struct sl_counters *sl_engine_counters(const struct sl_engine *e)
{
    return &e->counters;
}

uint64_t sl_engine_view_version(const struct sl_engine *e)
{
    return __atomic_load_n(&e->generation, __ATOMIC_ACQUIRE);
}

uint64_t sl_engine_self_word(const struct sl_engine *e)
{
    return e->self_word;
}

uint64_t sl_engine_self_id(const struct sl_engine *e)
{
    return e->self_id;
}

const struct sl_histogram *sl_engine_probe_rtt(const struct sl_engine *e)
{
    return e->detect->probe_rtt;
}

struct sl_probe_counts sl_engine_probe_counts(const struct sl_engine *e)
{
    const struct sl_probe_counts *c = &e->detect->counts;
    return (struct sl_probe_counts){__atomic_load_n(&c->started_v4, __ATOMIC_RELAXED),
                                    __atomic_load_n(&c->acked_v4, __ATOMIC_RELAXED),
                                    __atomic_load_n(&c->acked, __ATOMIC_RELAXED)};
}

const struct sl_histogram *sl_engine_convergence_histogram(const struct sl_engine *e)
{
    return e->detect->convergence;
}

/* ---- prefetching ---- */

static void prefetch_range(const void *from, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += SL_CACHE_LINE)
        __builtin_prefetch((const uint8_t *)from + at);
}

/* Reach the components by offset. Following their pointers would itself cause a cache miss. */
static const struct sl_whole_engine *get_components(const struct sl_engine *e)
{
    return (const struct sl_whole_engine *)(const void *)e;
}

void sl_engine_prefetch(const struct sl_engine *e)
{
    const size_t settings_offset = offsetof(struct sl_config, max_members);
    prefetch_range((const uint8_t *)&e->config + settings_offset,
                   sizeof(e->config) - settings_offset);
    prefetch_range(&e->random,
                   offsetof(struct sl_engine, zones) - offsetof(struct sl_engine, random));
    prefetch_range(&get_components(e)->detect.probe_timer, sizeof(e->detect->probe_timer));
    prefetch_range(&get_components(e)->gossip.gossip_timer, sizeof(e->gossip->gossip_timer));
    prefetch_range(&get_components(e)->member.settle, sizeof(e->member->settle));
    prefetch_range(&e->join_timer, sizeof(e->join_timer));
    prefetch_range(&e->meter, sizeof(e->meter));
    prefetch_range(&e->counters, SL_CACHE_LINE);
}

void sl_engine_prefetch_referenced_data(const struct sl_engine *e)
{
    const struct sl_timers *timers = &e->timers;
    sl_view_prefetch_head(e->view);
    prefetch_range(timers->heap, sizeof(timers->heap[0]) * 8);
    prefetch_range(&get_components(e)->detect.probes[0], sizeof(e->detect->probes[0]));
}

/* ---- contact ---- */

/*
 * Time, in reconnect intervals, that members need after a partition to learn of and refute DEAD
 * records.
 */
#define RECOVERY_RECONNECTS 5

struct sl_contact_times sl_engine_peer_contact_times(const struct sl_engine *e)
{
    const uint64_t last_rx_ns = __atomic_load_n(&e->detect->last_rx_ns, __ATOMIC_RELAXED);
    return (struct sl_contact_times){
        .last_reply_ns = __atomic_load_n(&e->detect->last_reply_ns, __ATOMIC_RELAXED),
        .reply_timeout_ns = e->config.probe_period_ns + e->config.suspicion_min_ns,
        .recovery_ns = RECOVERY_RECONNECTS * e->config.reconnect_interval_ns,
        .is_joining = __atomic_load_n(&e->stats.phase, __ATOMIC_RELAXED) < SL_PHASE_MEMBER,
        .is_isolated = __atomic_load_n(&e->stats.isolated, __ATOMIC_RELAXED) != 0,
        .are_others_down =
            __atomic_load_n(&e->detect->others_down_ns, __ATOMIC_RELAXED) > last_rx_ns,
    };
}
