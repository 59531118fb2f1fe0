/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/answers.h"

#include "lib/api/macros.h"
#include "lib/gossip/detect/detect_state.h"

#define HAS_ANSWERED 0x80000000u
#define IS_SENIOR    0x40000000u /* this life was there when this node joined */
#define IS_SAID_DEAD 0x20000000u /* another node holds it dead, and it has not refuted that */
#define SECONDS      0x1fffffffu
#define NEW_S        60
/* Members looked at in one turn. */
#define SLOTS        4096u

static uint32_t age_s(const struct sl_engine *e)
{
    return (uint32_t)((e->now_ns - e->started_ns) / SL_SECOND_NS) & SECONDS;
}

void sl_answers_create(struct sl_engine *e, struct sl_arena *arena)
{
    const uint32_t count = e->evidence.keeps_signatures ? e->config.max_members : 0;
    uint32_t *lives = sl_arena_take(arena, count, sizeof(*lives));
    e->detect->answers.lives = count != 0 ? lives : NULL;
}

void sl_answers_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    uint32_t *lives = e->detect->answers.lives;
    if (lives == NULL)
        return;
    if (sl_word_generation(word) != sl_word_generation(previous))
        lives[slot] = age_s(e) | (e->phase < SL_PHASE_MEMBER ? IS_SENIOR : 0);
    else if (sl_word_status(word) == SL_ALIVE)
        lives[slot] &= ~IS_SAID_DEAD;
}

/* A member that came later may still be joining, and know neither this node nor its helpers. */
void sl_answers_note_death(struct sl_engine *e, uint32_t slot)
{
    uint32_t *lives = e->detect->answers.lives;
    if (lives != NULL && e->evidence.is_signed && e->phase == SL_PHASE_MEMBER &&
        (lives[slot] & IS_SENIOR) != 0)
        lives[slot] |= IS_SAID_DEAD;
}

/* A gone member may have forgotten this node, and with it the pair's key. Only a signed claim
 * revives it. */
static bool is_new(const struct sl_engine *e, uint32_t slot)
{
    const uint32_t life = e->detect->answers.lives[slot];
    return !sl_word_is_live(sl_view_slot_word(e->view, slot)) ||
           ((life & IS_SAID_DEAD) == 0 && age_s(e) - (life & SECONDS) < NEW_S);
}

static bool has_answered(const struct sl_engine *e, uint32_t slot)
{
    return (e->detect->answers.lives[slot] & HAS_ANSWERED) != 0 &&
           sl_word_is_live(sl_view_slot_word(e->view, slot));
}

bool sl_answers_lack_pair(const struct sl_engine *e, uint32_t slot)
{
    return e->evidence.is_signed && e->config.keys.count > 0 && !has_answered(e, slot);
}

uint32_t sl_answers_number(struct sl_engine *e, uint32_t entries, uint32_t index)
{
    uint32_t number = sl_next_number(&e->random, entries, index);
    while (e->detect->answers.lives != NULL && (number & SL_PROBE_EITHER) != 0)
        number = sl_next_number(&e->random, entries, index);
    return number;
}

uint32_t sl_answers_asked(const struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t bit = e->detect->answers.lives != NULL ? SL_PROBE_EITHER : 0;
    return input->header.probe & ~bit;
}

uint32_t sl_answers_way(const struct sl_engine *e, uint32_t slot)
{
    if (e->detect->answers.lives == NULL || slot == SL_SLOT_NONE)
        return 0;
    return is_new(e, slot) && !has_answered(e, slot) ? SL_PROBE_EITHER : 0;
}

/* A question under the group key may have been asked by an attacker in this node's name, to collect
 * answers by the pair's key. So answers to such questions count only while the member is new. */
static bool counts(struct sl_engine *e, uint32_t slot, const struct sl_input *input)
{
    if (!input->is_by_group)
        return (input->header.probe & SL_PROBE_EITHER) == 0 || is_new(e, slot);
    return !e->evidence.is_signed || (is_new(e, slot) && !has_answered(e, slot));
}

bool sl_answers_count(struct sl_engine *e, uint32_t slot, const struct sl_input *input)
{
    const uint32_t from = sl_view_find(e->view, input->header.sender_id, NULL);
    uint32_t *lives = e->detect->answers.lives;
    if (lives == NULL || slot == SL_SLOT_NONE || from == SL_SLOT_NONE)
        return true;
    if (!counts(e, slot, input)) {
        sl_engine_drop(e, SL_DROP_PAIR_KEY_REQUIRED);
        return false;
    }
    if ((input->header.lane & SL_LANE_PAIR) != 0) {
        lives[from] |= HAS_ANSWERED;
        e->detect->answers.has_paired = true;
    }
    return true;
}

void sl_answers_note_late(struct sl_engine *e, const struct sl_input *input)
{
    uint64_t held = 0;
    const uint32_t from = sl_view_find(e->view, input->header.sender_id, &held);
    if (e->detect->answers.lives != NULL && from != SL_SLOT_NONE &&
        (input->header.lane & SL_LANE_PAIR) != 0 &&
        input->body.probe.target_id == input->header.sender_id &&
        sl_word_generation(input->body.probe.target_word) == sl_word_generation(held))
        e->detect->answers.lives[from] |= HAS_ANSWERED;
}

uint32_t sl_answers_next(struct sl_engine *e)
{
    struct sl_answers *a = &e->detect->answers;
    const uint32_t max_members = e->config.max_members;
    a->is_turn = !a->is_turn;
    if (!a->is_turn || !e->evidence.is_signed || e->evidence.is_certified)
        return SL_SLOT_NONE;
    for (uint32_t i = 0; i < SLOTS && i < max_members; i++) {
        const uint32_t slot = a->cursor;
        a->cursor = (slot + 1) % max_members;
        if ((a->lives[slot] & HAS_ANSWERED) != 0 && has_answered(e, slot))
            return slot;
    }
    return SL_SLOT_NONE;
}
