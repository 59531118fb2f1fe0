/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/own_notice.h"

#include "lib/base/macros.h"
#include "lib/gossip/member/member_state.h"

static_assert(SL_CRASH_NOTICE_BYTES_MAX == SL_HEADER_BYTES + SL_RECORD_SIGNED_ACCUSATION_BYTES,
              "a notice must hold a signed DEAD record");

/* Time after a crash by which probes have found it too, so that the notice adds nothing. */
#define DETECTED_AFTER_S 60

void sl_engine_enable_crash_notice(struct sl_engine *e, sl_crash_notice_store_fn store,
                                   void *context)
{
    e->has_crash_notice = true;
    e->member->crash_notice = (struct sl_crash_notice_state){.store = store, .context = context};
}

/*
 * A run takes its generation from the clock. If the next run could get this one's, the notice would
 * apply to both.
 */
static bool could_restart_reuse_generation(const struct sl_engine *e, uint64_t word)
{
    const uint64_t now_s = sl_engine_wall_us(e) / SL_SECOND_US,
                   generation = sl_word_generation(word);
    return generation >= now_s && generation < now_s + DETECTED_AFTER_S;
}

/*
 * A joining node may have another member's name, and a node that is in maintenance or revoked is
 * never declared dead.
 */
static bool may_announce(const struct sl_engine *e, uint64_t dead_word)
{
    return e->phase == SL_PHASE_MEMBER && !sl_engine_is_exempt_from_suspicion(e, e->self_slot) &&
           sl_word_is_acceptable(dead_word) && !could_restart_reuse_generation(e, dead_word);
}

static struct sl_endpoint select_source(const struct sl_config *c, const struct sl_endpoint *to)
{
    if (to->plane != 0)
        return sl_endpoint_is_set(&c->bound_second) ? c->bound_second : c->second;
    if (sl_endpoint_is_v4(to))
        return sl_endpoint_is_set(&c->bound_v4) ? c->bound_v4 : c->v4;
    return sl_endpoint_is_set(&c->bound_v6) ? c->bound_v6 : c->v6;
}

/* The most recently probed peers are a random sample, and the most likely to be validated. */
static void select_recipients(const struct sl_engine *e, struct sl_crash_notice *notice)
{
    const struct sl_peers *peers = &e->peers;
    for (uint32_t age = 1; age <= SL_MIN(peers->count, SL_CRASH_NOTICE_RECIPIENTS); age++) {
        const uint32_t slot =
            sl_peers_get_slot(peers, (peers->cursor + peers->count - age) % peers->count);
        const struct sl_endpoint to = sl_engine_member_endpoint(e, slot);
        if (sl_view_is_validated(e->view, slot) && sl_endpoint_is_set(&to))
            notice->recipients[notice->recipient_count++] =
                (struct sl_crash_recipient){select_source(&e->config, &to), to};
    }
}

/*
 * The frame may be sent much later. It has no timestamp, which would look like clock skew, and
 * reports an unsettled view, which does not invite a comparison.
 */
static uint32_t write_frame(const struct sl_engine *e, uint8_t *frame)
{
    const struct sl_crash_notice_state *state = &e->member->crash_notice;
    const struct sl_view_summary *summary = sl_view_summary(e->view);
    const struct sl_header header = {
        .type = SL_FRAME_GOSSIP,
        .cluster_id = e->cluster.id,
        .sender_id = e->self_id,
        .boot_salt = e->fast.boot_salt,
        .unsettled = 1,
        .view_hash = summary->view_hash,
        .authority_revision = summary->authority_revision,
    };
    const uint32_t at = SL_HEADER_BYTES, capacity = SL_CRASH_NOTICE_BYTES_MAX - at;
    sl_header_write(frame, &header);
    if (e->evidence.keeps_signatures)
        return at + sl_record_write_signed_accusation(frame + at, capacity, e->self_id, state->word,
                                                      e->self_id, state->signature);
    return at +
           sl_record_write_accusation(frame + at, capacity, e->self_id, state->word, e->self_id);
}

void sl_crash_notice_update(struct sl_engine *e, uint64_t self_word)
{
    struct sl_crash_notice_state *state = &e->member->crash_notice;
    if (!e->has_crash_notice)
        return;
    const uint64_t dead_word = sl_word_with_status(self_word, SL_DEAD);
    const uint64_t word = may_announce(e, dead_word) ? dead_word : 0;
    if (word == state->word && e->now_ns < state->due_ns)
        return;
    const bool must_sign = e->evidence.keeps_signatures && word != 0 && word != state->word;
    if (must_sign && !sl_signing_sign_accusation(e, e->self_id, word, state->signature))
        return; /* the next step tries again */
    state->word = word;
    state->due_ns = e->now_ns + e->config.probe_period_ns;
    struct sl_crash_notice notice = {.recipient_count = 0};
    if (word != 0) {
        select_recipients(e, &notice);
        notice.frame_bytes = write_frame(e, notice.frame);
    }
    state->store(state->context, &notice);
}
