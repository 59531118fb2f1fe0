/* SPDX-License-Identifier: BSD-3-Clause */
/* Refutation: answers to accusations of this node. */
#include "lib/gossip/detect/detect_state.h"

/* The greatest word that this node refutes. Others would refuse the answer to a greater one, and
 * true accusations could then not be refuted. An accusation of this very life is always answered,
 * because the answer is hardly greater. Where nobody signs, anybody could claim the greatest word
 * for an earlier life, so that all others hold that life dead. A joining node then has nothing to
 * lose by answering. */
static uint64_t most_answered(const struct sl_engine *e, uint64_t word)
{
    bool is_own = sl_word_status(word) == SL_ALIVE ||
                  sl_word_generation(word) <= sl_word_generation(e->self_word);
    bool is_claimed = !e->evidence.is_signed && e->phase == SL_PHASE_JOINING;
    return is_own || is_claimed ? sl_self_word_most(e) : sl_self_word_answered(e);
}

/* An accusation slows this node down, and one that says DEAD makes it drop its own accusations. So
 * a single liar could hide every crash. Where members sign, accusations have that effect only if
 * many of this node's own probes have failed, too. */
static bool is_borne_out(const struct sl_engine *e)
{
    return !e->evidence.is_signed || e->health.had_mass_failure;
}

/* Does the word lie so far ahead that this node must leave its generation? That number of
 * refutations would leave too little room for the answers to true accusations. */
static bool is_leap(const struct sl_engine *e, uint64_t word)
{
    return e->evidence.keeps_signatures && e->phase == SL_PHASE_MEMBER &&
           sl_word_incarnation(word) > sl_word_incarnation(e->self_word) &&
           (sl_word_generation(word) > sl_word_generation(e->self_word) ||
            sl_word_refutations(word) > SL_REFUTATION_MAX / 2);
}

/* This node was slow to answer (memberlist, state.go: refute). Where members sign, a liar must not
 * slow down its probes by many accusations: answers mend its health faster than this. */
static void note_accused(struct sl_engine *e)
{
    const uint64_t last_ns = e->detect->accused_ns;
    if (e->evidence.is_signed && last_ns != 0 && e->now_ns - last_ns < e->config.suspicion_max_ns)
        return;
    e->detect->accused_ns = e->now_ns;
    sl_engine_contradicted(e);
}

static void rise_above(struct sl_engine *e, uint64_t word)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    if (word > most_answered(e, word)) {
        sl_engine_drop(e, SL_DROP_FUTURE_GENERATION);
        return;
    }
    uint64_t previous = e->self_word;
    /* A later generation than this node's: an earlier life of it had a faster clock. */
    uint64_t generation = sl_word_generation(word);
    bool leaps = is_leap(e, word);
    bool later_life =
        (leaps || generation > sl_word_generation(previous)) && generation < SL_GENERATION_MAX;
    if (later_life && sl_name_conflict_is_twin(e, word))
        return;
    /* A leap counts as a refutation, so that others do not take it for a restart. */
    uint64_t raised = later_life ? sl_word(generation + 1, leaps, SL_ALIVE) : sl_word_refute(word);
    sl_self_publish_word(e, raised);
    sl_view_raise(e->view, e->self_slot, raised);
    sl_settle_note(e);
    SL_STAT(e, refutations);
    const bool is_at_fault = !later_life && is_borne_out(e);
    if (is_at_fault && sl_word_status(word) != SL_ALIVE)
        note_accused(e);
    sl_member_notify(e, SL_EVENT_SELF_SUSPECTED, SL_SLOT_NONE, raised, word, 0);
    if (e->phase == SL_PHASE_MEMBER || e->name_is_free)
        sl_self_disseminate(e);
    if (is_at_fault && !sl_word_is_live(word))
        sl_stall_held_dead(e);
}

void sl_refute(struct sl_engine *e, uint64_t word)
{
    if (word > e->self_word)
        rise_above(e, word);
}

void sl_refute_claim(struct sl_engine *e, uint64_t word)
{
    if (word >= e->self_word)
        rise_above(e, word);
}

/* Others ask a later generation under the group key again (answers.h), and report it to users. One
 * in this time is enough to overtake an earlier life with a faster clock. */
#define LATER_LIFE_EVERY_NS 600000000000ull

/* Ten minutes by default, which is twice the longest cut that is tolerated. */
#define YOUNG_GRACES 10

/* Where members sign, only an earlier life can have claimed a greater incarnation than this one.
 * A node learns of that soon after its start, or after a cut. At other times such a word is a lie,
 * and rising above it would let a liar answer for this node as if it were new (answers.h). */
static bool is_invented(const struct sl_engine *e, uint64_t word)
{
    return e->evidence.is_signed && e->phase == SL_PHASE_MEMBER && !e->health.had_mass_failure &&
           sl_word_incarnation(word) > sl_word_incarnation(e->self_word) &&
           e->now_ns - e->started_ns >= YOUNG_GRACES * e->config.join_grace_ns;
}

bool sl_refute_heeds(struct sl_engine *e, uint64_t word)
{
    struct sl_detect_state *d = e->detect;
    if (is_invented(e, word))
        return false;
    if (!is_leap(e, word))
        return true;
    if (d->later_life_ns != 0 && e->now_ns - d->later_life_ns < LATER_LIFE_EVERY_NS)
        return false;
    d->later_life_ns = e->now_ns;
    return true;
}

void sl_refute_ping(struct sl_engine *e, const struct sl_input *input)
{
    /* Any holder of the group key may have sent this word. */
    uint64_t accused = input->is_by_group ? 0 : input->body.probe.target_word;
    uint64_t held = 0;
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, &held);
    bool am_accused = input->body.probe.target_id == e->self_id && accused >= e->self_word &&
                      sl_word_status(accused) != SL_ALIVE;
    /* The word in a PING is not signed. */
    if (e->evidence.is_signed && accused > sl_self_word_answered(e))
        return;
    if (!sl_work_admit_refutation(e, input, accused) || !sl_refute_heeds(e, accused))
        return;
    if (am_accused || accused > e->self_word)
        sl_refute(e, accused);
    bool gone = slot != SL_SLOT_NONE && !sl_word_is_live(held);
    if (slot == SL_SLOT_NONE || !(am_accused || gone))
        return;
    /* An unvalidated address gets no more bytes than it sent, and the ACK was as long as the PING.
     */
    if (!sl_engine_is_from_validated(e, input)) {
        sl_probe_validate(e, slot);
        return;
    }
    struct sl_buffer buffer;
    uint32_t length;
    const uint32_t limit = sl_engine_answer_bytes(e, input, SL_CLASS_REFUTATION);
    if (limit == 0 || !sl_engine_begin(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    length +=
        sl_claim_write(e, buffer.bytes + length, limit - length, e->self_slot, SL_RECORD_ALIVE, 0);
    if (gone) {
        bool left = sl_word_status(held) == SL_LEFT && !sl_view_is_removed(e->view, slot);
        /* A DEAD with a LEFT word is written as REMOVED. */
        uint8_t type = left ? SL_RECORD_LEFT : SL_RECORD_DEAD;
        length += sl_claim_write(e, buffer.bytes + length, limit - length, slot, type, e->self_id);
    }
    sl_engine_answer(e, input, &buffer, length, SL_CLASS_REFUTATION, 0);
}
