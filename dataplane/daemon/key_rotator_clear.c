/* SPDX-License-Identifier: BSD-3-Clause */
/* How a running cluster changes from frames in the clear to sealed ones, node by node
 * (security.mode = change). A node accepts both kinds for a limited time. It sends in the clear as
 * long as it receives such frames, and seals its own once all members say that they have the key.
 */
#include "dataplane/daemon/key_rotator_private.h"
#include "ports/text/log.h"

#define HEARD_NS  10000000000ull
#define SETTLE_NS 10000000000ull /* a member that has just started has said nothing yet */

static uint64_t count_frames(const struct sl_seal_node *node)
{
    uint64_t frames = 0;
    for (const struct sl_seal *lane = node->lanes; lane != NULL; lane = lane->next)
        frames += __atomic_load_n(&lane->clear_frames, __ATOMIC_RELAXED);
    return frames;
}

/* A member without a note may have no keys at all, so every member must have published one. */
static bool all_have_key(struct sl_clear_change *c, const struct sl_rotation_survey *survey,
                         uint64_t now_ns)
{
    if (survey == NULL || survey->member_count == 1 || survey->silent_count > 0 ||
        survey->have[survey->ring->used] < survey->member_count)
        c->all_ns = 0;
    else if (c->all_ns == 0)
        c->all_ns = now_ns;
    return c->all_ns != 0 && now_ns - c->all_ns >= SETTLE_NS;
}

/* Until it has joined or received a frame in the clear, a node alternates between both kinds. */
static bool sends_clear(const struct sl_clear_change *c, bool has_joined, uint64_t now_ns)
{
    if (c->is_over)
        return false;
    if (c->heard_ns != 0 && now_ns - c->heard_ns < HEARD_NS)
        return true;
    return !has_joined && (now_ns - c->started_ns) / 1000000000 % 2 == 0;
}

void sl_key_rotator_clear(struct sl_key_rotator *r, const struct sl_rotation_survey *survey)
{
    struct sl_clear_change *c = &r->clear;
    struct sl_seal_node *node = &r->keeper->node;
    const uint64_t now_ns = sl_clock_now(&r->runtime->clock), frames = count_frames(node);
    if (node->clear == 0)
        return;
    if (c->started_ns == 0)
        c->started_ns = now_ns;
    if (now_ns - c->started_ns >= r->keeper->clear_for_ns) {
        __atomic_store_n(&node->clear, 0, __ATOMIC_RELAXED);
        SL_LOG(SL_LOG_NOTICE, "keys: security.change_for is over: accepts sealed frames alone");
        return;
    }
    if (frames != c->frames)
        c->heard_ns = now_ns;
    c->frames = frames;
    if (!c->is_over && all_have_key(c, survey, now_ns)) {
        c->is_over = true;
        SL_LOG(SL_LOG_NOTICE, "keys: all members have the key: this node seals its frames");
    }
    uint32_t clear = SL_CLEAR_TAKEN | (sends_clear(c, survey != NULL, now_ns) ? SL_CLEAR_SENT : 0);
    __atomic_store_n(&node->clear, clear, __ATOMIC_RELAXED);
}

uint64_t sl_key_rotator_clear_left(const struct sl_key_rotator *r)
{
    uint64_t lasts_ns = sl_clock_now(&r->runtime->clock) - r->clear.started_ns;
    return r->keeper->node.clear == 0 || lasts_ns >= r->keeper->clear_for_ns
               ? 0
               : r->keeper->clear_for_ns - lasts_ns;
}
