/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/peer_clock.h"

#include <stdlib.h>

#include "lib/base/macros.h"
#include "lib/gossip/member/member_state.h"

/* How long a sample is reported. In a large cluster, gossip from any one member is rare. */
#define REPORT_NS (300 * SL_SECOND_NS)

/*
 * How long a sample is kept despite others, so that the alarm does not flap. Several members can be
 * skewed, and a reply to a PULL echoes this node's own timestamp.
 */
#define HOLD_NS (30 * SL_SECOND_NS)

/* Timestamps are whole seconds, so samples of a constant offset vary by this much. */
#define JITTER_S 2

static uint32_t sample_slot(uint64_t sample)
{
    return (uint32_t)(sample >> 32);
}

static int32_t sample_offset_s(uint64_t sample)
{
    return (int32_t)(uint32_t)sample;
}

static void record_skew(struct sl_engine *e, uint64_t sender_id, int64_t offset_s)
{
    struct sl_clock_skew_state *state = &e->member->clock_skew;
    const uint32_t slot = sl_view_find(e->view, sender_id, NULL);
    const bool is_tracked = state->seen_ns != 0 && slot == sample_slot(state->sample);
    const bool is_held = state->seen_ns != 0 && e->now_ns - state->seen_ns < HOLD_NS;
    if (slot == SL_SLOT_NONE || slot == e->self_slot || (is_held && !is_tracked))
        return;
    if (!is_tracked || llabs(offset_s - sample_offset_s(state->sample)) > JITTER_S)
        __atomic_store_n(&state->sample, (uint64_t)slot << 32 | (uint32_t)offset_s,
                         __ATOMIC_RELAXED);
    __atomic_store_n(&state->seen_ns, e->now_ns, __ATOMIC_RELEASE);
}

/* Return true if a correct timestamp from this sender ends the recorded skew. */
static bool has_skew_ended(const struct sl_engine *e, uint64_t sender_id)
{
    const struct sl_clock_skew_state *state = &e->member->clock_skew;
    const bool is_tracked = sl_view_find(e->view, sender_id, NULL) == sample_slot(state->sample);
    const uint64_t age_ns = e->now_ns - state->seen_ns;
    return age_ns >= REPORT_NS || (is_tracked && age_ns >= HOLD_NS);
}

void sl_clock_skew_observe(struct sl_engine *e, const struct sl_input *input, uint64_t delay_ns)
{
    struct sl_clock_skew_state *state = &e->member->clock_skew;
    if (!sl_frame_is_gossip(input->header.type) || input->header.probe == 0)
        return;
    const int64_t offset_s = (int32_t)(input->header.probe - sl_engine_timestamp_s(e));
    const bool is_skewed = offset_s > SL_CLOCK_SKEW_ALARM_S ||
                           offset_s + (int64_t)(delay_ns / SL_SECOND_NS) < -SL_CLOCK_SKEW_ALARM_S;
    if (is_skewed)
        record_skew(e, input->header.sender_id, offset_s);
    else if (state->seen_ns != 0 && has_skew_ended(e, input->header.sender_id))
        __atomic_store_n(&state->seen_ns, 0, __ATOMIC_RELAXED);
}

bool sl_engine_find_clock_skew(const struct sl_engine *e, uint64_t now_ns,
                               struct sl_clock_skew *out)
{
    const struct sl_clock_skew_state *state = &e->member->clock_skew;
    const uint64_t seen_ns = __atomic_load_n(&state->seen_ns, __ATOMIC_ACQUIRE);
    const uint64_t sample = __atomic_load_n(&state->sample, __ATOMIC_RELAXED);
    if (seen_ns == 0 || now_ns >= seen_ns + REPORT_NS)
        return false;
    const struct sl_cold *cold = sl_view_cold_record(e->view, sample_slot(sample));
    if (cold == NULL)
        return false;
    const struct sl_identity identity = sl_cold_identity(cold);
    *out = (struct sl_clock_skew){.offset_s = sample_offset_s(sample)};
    memcpy(out->name, identity.name, identity.name_bytes);
    return true;
}
