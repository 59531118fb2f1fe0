/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/rotation/rotation.h"

#include <string.h>

bool sl_rotation_is_over(const struct sl_key_ring *ring, uint64_t target)
{
    return ring->count == 1 && ring->keys[0].id == sl_key_target_id(target);
}

void sl_rotation_survey_begin(struct sl_rotation_survey *s, const struct sl_rotation *rotation,
                              const struct sl_key_ring *ring, uint64_t self_id)
{
    memset(s, 0, sizeof(*s));
    s->ring = ring;
    s->target = rotation->target;
    s->self_id = self_id;
    s->is_recalled = rotation->is_recalled;
    s->usual = rotation->usual != 0 ? rotation->usual : ring->keys[ring->used].id;
}

static void take_offer(struct sl_rotation_survey *s, bool is_live, const struct sl_key_note *note)
{
    s->is_offered |= is_live;
    if (!s->has_offer && sl_key_ring_find(s->ring, note->offer.under) != NULL) {
        s->has_offer = true;
        s->offer = note->offer;
    }
}

static void count_keys(struct sl_rotation_survey *s, const struct sl_key_note *note)
{
    for (uint32_t i = 0; i < s->ring->count; i++) {
        s->have[i] += sl_key_note_has(note, &s->ring->keys[i]);
        s->use[i] += sl_key_note_uses(note, &s->ring->keys[i]);
    }
}

/* A member without a note has only the usual key. Or it has restarted during a change of keys, and
 * will publish a note. */
static bool count_silent(struct sl_rotation_survey *s, uint16_t wanted)
{
    bool is_behind = s->target != 0 && !sl_rotation_is_over(s->ring, s->target);
    const struct sl_group_key *key = sl_key_ring_find(s->ring, s->usual);
    if (key != NULL && (!is_behind || s->usual != wanted)) {
        s->have[key - s->ring->keys]++;
        s->use[key - s->ring->keys]++;
    }
    return is_behind;
}

/* A member that is changing to this node's only key must learn that this node has finished,
 * although this node may have withdrawn its note. */
static bool must_hear(const struct sl_key_ring *ring, const struct sl_key_note *note)
{
    return ring->count == 1 && sl_key_target_id(note->target) == ring->keys[0].id &&
           (note->count > 1 || !sl_key_note_has(note, &ring->keys[0]));
}

bool sl_rotation_survey_add(struct sl_rotation_survey *s, uint64_t id, bool is_live,
                            const struct sl_key_note *note)
{
    const struct sl_group_key *wanted = sl_key_ring_find(s->ring, sl_key_target_id(s->target));
    if (s->is_recalled && !is_live)
        return false;
    s->member_count++;
    s->silent_count += note == NULL;
    if (note == NULL)
        return count_silent(s, sl_key_target_id(s->target));
    count_keys(s, note);
    if (id != s->self_id) {
        s->newest = note->target > s->newest ? note->target : s->newest;
        s->unfinished += must_hear(s->ring, note);
    }
    if (s->target == 0)
        return false;
    s->hears_recalled |= note->is_recalled && note->target == s->target;
    bool has = wanted != NULL && sl_key_note_has(note, wanted);
    if (has && is_live && (s->least_holder_id == 0 || id < s->least_holder_id))
        s->least_holder_id = id;
    if (note->has_offer && note->target == s->target)
        take_offer(s, is_live, note);
    return has && wanted == &s->ring->keys[s->ring->used] ? !sl_key_note_uses(note, wanted) : !has;
}

/* The step whose condition is met, if the condition lasts. */
static enum sl_rotation_step find_step(const struct sl_rotation_survey *s)
{
    const struct sl_key_ring *ring = s->ring;
    const struct sl_group_key *key = sl_key_ring_find(ring, sl_key_target_id(s->target));
    if (key == NULL)
        return s->has_offer ? SL_ROTATION_INSTALL : SL_ROTATION_WAIT;
    if (key->standing == SL_KEY_BY_HAND)
        return SL_ROTATION_WAIT;
    uint32_t index = (uint32_t)(key - ring->keys);
    if (ring->used != index && s->have[index] == s->member_count)
        return SL_ROTATION_USE;
    if (ring->used != index)
        return !s->is_offered && s->least_holder_id == s->self_id ? SL_ROTATION_OFFER
                                                                  : SL_ROTATION_WAIT;
    return ring->count > 1 && s->use[index] == s->member_count ? SL_ROTATION_RETIRE
                                                               : SL_ROTATION_WAIT;
}

static void turn_to(struct sl_rotation *r, uint64_t target)
{
    r->target = target;
    r->settling = SL_ROTATION_WAIT;
    r->settling_since_ns = 0;
    r->is_recalled = false;
}

void sl_rotation_yield(struct sl_rotation *r, const struct sl_rotation_survey *s)
{
    uint64_t latest = s->newest > r->target ? s->newest : r->target;
    if (latest > r->done)
        r->done = latest;
    turn_to(r, 0);
}

bool sl_rotation_is_under_way(const struct sl_rotation *r, const struct sl_key_ring *ring)
{
    return r->target > r->done && !sl_rotation_is_over(ring, r->target);
}

enum sl_rotation_step sl_rotation_next(struct sl_rotation *r, const struct sl_rotation_survey *s,
                                       uint64_t now_ns)
{
    const bool is_over = sl_rotation_is_over(s->ring, r->target);
    const bool has_key = sl_key_ring_find(s->ring, sl_key_target_id(r->target)) != NULL;
    if (is_over && r->target > r->done)
        r->done = r->target;
    /* A rotation is forgotten once it is over here, or never arrived, and no note names it any
     * more. */
    if ((s->newest > r->target && s->newest > r->done) ||
        (s->newest < r->target && (is_over || !has_key))) {
        turn_to(r, s->newest > r->done ? s->newest : 0);
        return SL_ROTATION_WAIT;
    }
    r->is_recalled |= s->hears_recalled;
    enum sl_rotation_step step = r->target > r->done ? find_step(s) : SL_ROTATION_WAIT;
    if (step == SL_ROTATION_INSTALL)
        return step;
    if (step != r->settling) {
        r->settling = step;
        r->settling_since_ns = now_ns;
    }
    return now_ns - r->settling_since_ns >= SL_ROTATION_SETTLE_NS ? step : SL_ROTATION_WAIT;
}

uint16_t sl_rotation_spare(const struct sl_rotation_survey *s)
{
    const struct sl_key_ring *ring = s->ring;
    for (uint32_t i = 0; i < ring->count && ring->count == SL_RING_KEYS_MAX; i++) {
        const struct sl_group_key *key = &ring->keys[i];
        const bool is_wanted =
            key->id == sl_key_target_id(s->target) || (s->has_offer && key->id == s->offer.under);
        if (key->standing == SL_KEY_ROTATED && i != ring->used && s->use[i] == 0 && !is_wanted)
            return key->id;
    }
    return 0;
}

bool sl_rotation_must_tell(const struct sl_rotation_survey *s)
{
    return s->ring->count > 1 || s->unfinished > 0;
}
