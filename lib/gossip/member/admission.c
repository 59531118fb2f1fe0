/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/admission.h"

#include <errno.h>

#include "lib/base/macros.h"
#include "lib/gossip/member/member_state.h"
#include "lib/wire/record_prefix.h"

void sl_admission_create(struct sl_admission *admission, struct sl_arena *arena,
                         uint32_t max_members, uint64_t cold_bytes)
{
    admission->provisional =
        sl_arena_alloc(arena, (max_members + 63) / 64, sizeof(*admission->provisional));
    admission->cold_bytes_max = cold_bytes;
}

/* ---- Provisional members ---- */

enum trust {
    DIRECT,      /* from the member itself, or requested by this node */
    MEMBER,      /* gossiped by a validated member */
    UNVALIDATED, /* gossiped by any other node */
};

static bool is_sent_by_subject(const struct sl_input *input, const struct sl_record *record)
{
    if (input->header.sender_id != record->id)
        return false;
    if (input->from.plane == 0)
        return sl_ip_equal(&input->from, &record->identity.v4) ||
               sl_ip_equal(&input->from, &record->identity.v6);
    const struct sl_endpoint second =
        sl_fields_second_endpoint(record->identity.fields, record->identity.fields_bytes);
    return sl_ip_equal(&input->from, &second);
}

static enum trust classify_source(const struct sl_engine *e, const struct sl_member_source *source,
                                  const struct sl_record *record)
{
    if (is_sent_by_subject(source->input, record) || source->is_solicited)
        return DIRECT;
    return sl_engine_is_source_validated(e, source->input) ? MEMBER : UNVALIDATED;
}

/* ---- Replay protection ---- */

/* Request cookies change at this interval, and stay valid for one more. */
#define COOKIE_PERIOD_NS (4 * SL_SECOND_NS)

/* How long after a member's start a timestamp suffices to add it. This must cover a mass join. */
#define RECENT_START_NS (120 * SL_SECOND_NS)

/*
 * Return true if the member started recently, and not before this node. This uses the current wall
 * clock, which may have been corrected since the node started.
 */
static bool is_generation_recent(const struct sl_engine *e, uint64_t word)
{
    const uint64_t uptime_ns = e->now_ns - e->started_ns;
    const uint64_t span_ns = SL_MIN(uptime_ns, RECENT_START_NS);
    return sl_word_generation(word) >= (e->wall_us + (e->now_ns - span_ns) / 1000) / 1000000;
}

static uint32_t compute_cookie(const struct sl_engine *e, uint64_t id, const struct sl_endpoint *at,
                               uint64_t period)
{
    const uint64_t peer[] = {id, sl_be64_load(at->ip), sl_be64_load(at->ip + 8), period};
    return (uint32_t)sl_hash(&e->member->admission.secret, peer, sizeof(peer)) | 1;
}

uint32_t sl_admission_request_cookie(const struct sl_engine *e, uint64_t id,
                                     const struct sl_endpoint *at)
{
    return compute_cookie(e, id, at, e->now_ns / COOKIE_PERIOD_NS);
}

bool sl_admission_has_cookie(const struct sl_engine *e, const struct sl_input *input, uint64_t id)
{
    const uint64_t period = e->now_ns / COOKIE_PERIOD_NS;
    return input->header.type == SL_FRAME_SYNC &&
           (input->header.probe == compute_cookie(e, id, &input->from, period) ||
            input->header.probe == compute_cookie(e, id, &input->from, period - 1));
}

/*
 * Rate limit for requests for ALIVE records. Replayed frames could direct them at any address, and
 * the stale frames that queue up during a stall would trigger many at once.
 */
#define REQUEST_INTERVAL_NS (10 * SL_MILLISECOND_NS)
#define REQUEST_BURST       8

/*
 * Only validated senders get bursts, for frames with several claims. A request to any other address
 * also consumes one of its tokens (gossip/node/addr_limiter.h).
 */
static bool admit_request(struct sl_engine *e, const struct sl_endpoint *to, bool is_validated)
{
    struct sl_rate_limiter *limiter = &e->member->admission.request_limiter;
    const uint64_t slack_ns = is_validated ? (REQUEST_BURST - 1) * REQUEST_INTERVAL_NS : 0;
    if (sl_rate_debt_ns(limiter, e->now_ns) > slack_ns ||
        (!is_validated && !sl_addr_limiter_admit_ping(&e->addr_limiter, to, e->now_ns, false)))
        return false;
    sl_rate_charge(limiter, e->now_ns, REQUEST_INTERVAL_NS);
    return true;
}

void sl_admission_request_claim(struct sl_engine *e, const struct sl_input *input, uint64_t id)
{
    if (!admit_request(e, &input->from, false))
        return;
    e->member->admission.requested_id = id;
    (void)sl_request_range(e, &input->from, id, id,
                           sl_admission_request_cookie(e, input->header.sender_id, &input->from),
                           true, SL_CLAIM_REQUEST_BYTES);
}

/*
 * Ask the sender to repeat a claim that may be a replay. The cookie names the claim's member, so a
 * reply about another member is fresh but remains subject to the limits on gossip. The reply also
 * validates the sender.
 */
static void request_fresh_claim(struct sl_engine *e, const struct sl_input *input, uint64_t id,
                                uint32_t record_bytes)
{
    const uint32_t reply_bytes = SL_HEADER_BYTES + SL_SYNC_BODY_BYTES + record_bytes;
    const bool is_validated = sl_engine_is_source_validated(e, input);
    if (sl_budget_allows_member_sync(e, 2 * reply_bytes) &&
        admit_request(e, &input->from, is_validated) &&
        sl_budget_admit_reply(e, input->header.sender_id, SL_CLASS_MEMBERSHIP, reply_bytes))
        (void)sl_request_range(e, &input->from, id, id,
                               sl_admission_request_cookie(e, id, &input->from), !is_validated,
                               reply_bytes);
}

/*
 * Return true if this node requested the record about member `id`, and otherwise request it. A
 * validated sender proves nothing: its reply advanced only one of its replay windows, and even that
 * one still accepts earlier frames.
 */
static bool confirm_record(struct sl_engine *e, const struct sl_member_source *source, uint64_t id,
                           uint32_t record_bytes)
{
    if (source->is_solicited || sl_admission_has_cookie(e, source->input, id))
        return true;
    sl_engine_count_drop(e, SL_DROP_POSSIBLE_REPLAY);
    request_fresh_claim(e, source->input, id, record_bytes);
    return false;
}

bool sl_admission_rejects_revival(struct sl_engine *e, const struct sl_member_source *source,
                                  const struct sl_record_prefix *record)
{
    if (e->member->gone_count == 0 || !sl_word_is_live(record->word) || record->id == e->self_id ||
        sl_replay_has_current_timestamp(e, source->input))
        return false;
    const uint64_t stored = sl_view_word(e->view, record->id);
    return stored != 0 && !sl_word_is_live(stored) && record->word > stored &&
           !confirm_record(e, source, record->id, record->length_bytes);
}

/* ---- Quotas ---- */

static bool is_within_provisional_quota(const struct sl_engine *e, enum trust trust,
                                        uint64_t cold_bytes)
{
    const struct sl_admission *admission = &e->member->admission;
    uint64_t eighths = trust == UNVALIDATED ? SL_UNVALIDATED_SHARE : SL_PROVISIONAL_SHARE;
    uint64_t members = e->config.max_members * eighths / 8;
    members = SL_MAX(members, SL_PROVISIONAL_LIMIT_MIN);
    return admission->count < members &&
           admission->cold_bytes + cold_bytes <= admission->cold_bytes_max * eighths / 16;
}

/*
 * Each new member costs an event, a rumor, and a probe, so limit the arrival rate. Anti-entropy
 * later delivers any real members that were rejected.
 */
static bool is_rate_limited(struct sl_engine *e)
{
    struct sl_admission *admission = &e->member->admission;
    const uint64_t second = e->now_ns >> 30;
    uint32_t max = e->config.max_members / SL_NEWCOMERS_SHARE;
    if (admission->second != second) {
        admission->second = second;
        admission->newcomers = 0;
    }
    return admission->newcomers >= SL_MAX(max, SL_NEWCOMERS_LIMIT_MIN);
}

bool sl_admission_is_provisional(const struct sl_engine *e, uint32_t slot)
{
    return (e->member->admission.provisional[slot / 64] >> slot % 64 & 1) != 0;
}

bool sl_admission_clear_provisional(struct sl_engine *e, uint32_t slot)
{
    struct sl_admission *admission = &e->member->admission;
    if (!sl_admission_is_provisional(e, slot))
        return false;
    admission->provisional[slot / 64] &= ~(1ull << slot % 64);
    admission->count--;
    admission->cold_bytes -= sl_view_cold_bytes(e->view, slot);
    return true;
}

void sl_admission_mark_provisional(struct sl_engine *e, uint32_t slot)
{
    struct sl_admission *admission = &e->member->admission;
    SL_ASSERT(!sl_admission_is_provisional(e, slot));
    admission->provisional[slot / 64] |= 1ull << slot % 64;
    admission->count++;
    admission->cold_bytes += sl_view_cold_bytes(e->view, slot);
}

/* ---- Table overflow ---- */

void sl_admission_report_full(struct sl_engine *e, int error)
{
    if (error == -ENOBUFS) {
        sl_engine_count_drop(e, SL_DROP_MEMBER_RECORDS_FULL);
        return;
    }
    sl_engine_count_drop(e, SL_DROP_MEMBER_LIMIT);
    if (e->member->full_notified_ns == 0 ||
        e->now_ns - e->member->full_notified_ns >= SL_SECOND_NS) {
        e->member->full_notified_ns = e->now_ns;
        sl_member_emit_event(e, SL_EVENT_MEMBER_LIMIT, SL_SLOT_NONE, e->self_word, 0, 0);
    }
}

static int add_with_eviction(struct sl_engine *e, const struct sl_record *record, bool is_direct,
                             uint32_t *slot)
{
    int error = sl_view_add(e->view, record->id, record->word, &record->identity, slot);
    bool is_full = error == -ENOSPC || (error == -ENOBUFS && !sl_view_has_pending_reclaim(e->view));
    if (is_full && sl_retention_evict_one(e, is_direct))
        error = sl_view_add(e->view, record->id, record->word, &record->identity, slot);
    else if (is_full && is_direct)
        e->member->admission.needs_eviction = true;
    return error;
}

bool sl_admission_add(struct sl_engine *e, const struct sl_member_source *source,
                      const struct sl_record *record, uint32_t *slot)
{
    enum trust trust = classify_source(e, source, record);
    /*
     * Confirming every claim would double the duration of a mass join. Also check the generation,
     * in case the sender's clock is ahead.
     */
    const bool is_fresh =
        sl_replay_has_current_timestamp(e, source->input) && is_generation_recent(e, record->word);
    if (!is_fresh && !confirm_record(e, source, record->id, record->length_bytes))
        return false;
    if (trust != DIRECT &&
        !is_within_provisional_quota(e, trust, sl_cold_bytes(&record->identity))) {
        sl_engine_count_drop(e, SL_DROP_PROVISIONAL_LIMIT);
        return false;
    }
    if (trust != DIRECT && is_rate_limited(e)) {
        sl_engine_count_drop(e, SL_DROP_JOIN_RATE_LIMIT);
        return false;
    }
    int error = add_with_eviction(e, record, trust == DIRECT, slot);
    if (error) {
        sl_admission_report_full(e, error);
        return false;
    }
    /*
     * With signing enforced, provisional members initially do not count as accusers
     * (gossip/detect/accusers.h). Source addresses can be spoofed, so in that mode even a member's
     * own ALIVE record is provisional unless it was requested.
     */
    bool is_known = trust == DIRECT && (!e->evidence.is_signed || source->is_solicited);
    if (!is_known)
        sl_admission_mark_provisional(e, *slot);
    e->member->admission.newcomers += trust != DIRECT;
    return true;
}
