/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/detect_state.h"

/*
 * Return the greatest state word to refute. Peers would reject a refutation beyond it, leaving this
 * node unable to refute later accusations. The margin for clock skew is waived for ALIVE words and
 * for the current generation. It is also waived for a joiner without enforced signing, whose name
 * may already be DEAD at a forged maximum word.
 */
static uint64_t max_refutable_word(const struct sl_engine *e, uint64_t word)
{
    bool is_own = sl_word_status(word) == SL_ALIVE ||
                  sl_word_generation(word) <= sl_word_generation(e->self_word);
    bool is_unsigned_joiner = !e->evidence.is_signed && e->phase == SL_PHASE_JOINING;
    return is_own || is_unsigned_joiner ? sl_self_max_word(e) : sl_self_max_refutable_word(e);
}

/*
 * Being accused slows this node down, and being declared dead resets its suspicions, so an
 * adversary could use accusations to hide crashes. With signing enforced, they have these effects
 * only if many local probes have also failed.
 */
static bool is_accusation_plausible(const struct sl_engine *e)
{
    return !e->evidence.is_signed || e->health.had_mass_failure;
}

/* Return true if this node has joined, and the word has a later incarnation than its own. */
static bool is_ahead_of_member(const struct sl_engine *e, uint64_t word)
{
    return e->phase == SL_PHASE_MEMBER &&
           sl_word_incarnation(word) > sl_word_incarnation(e->self_word);
}

/*
 * Return true if a signing member must start a new generation to refute this state word. That
 * applies to an incarnation above its own that has a later generation or uses up more than half of
 * the refutation counter.
 */
static bool needs_generation_jump(const struct sl_engine *e, uint64_t word)
{
    if (!e->evidence.keeps_signatures || !is_ahead_of_member(e, word))
        return false;
    return sl_word_generation(word) > sl_word_generation(e->self_word) ||
           sl_word_refutations(word) > SL_REFUTATION_MAX / 2;
}

/*
 * Being accused suggests that this node was slow (Lifeguard). With signing enforced, rate-limit the
 * penalty so that successful probes outweigh a flood of accusations.
 */
static void penalize_health(struct sl_engine *e)
{
    if (e->evidence.is_signed &&
        sl_detect_is_recent(e, e->detect->accused_ns, e->config.suspicion_max_ns))
        return;
    e->detect->accused_ns = e->now_ns;
    sl_engine_record_local_fault(e);
}

static void supersede_state_word(struct sl_engine *e, uint64_t word)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    if (word > max_refutable_word(e, word)) {
        sl_engine_count_drop(e, SL_DROP_FUTURE_GENERATION);
        return;
    }
    uint64_t previous = e->self_word;
    /* A later generation usually means that a previous run of this node had a faster clock. */
    uint64_t generation = sl_word_generation(word);
    bool is_jump = needs_generation_jump(e, word);
    bool is_new_generation =
        (is_jump || generation > sl_word_generation(previous)) && generation < SL_GENERATION_MAX;
    if (is_new_generation && sl_namesake_detect_duplicate(e, word))
        return;
    /*
     * A generation that was forced by needs_generation_jump() starts its refutation counter at 1,
     * so that peers do not report a restart.
     */
    uint64_t raised =
        is_new_generation ? sl_word(generation + 1, is_jump, SL_ALIVE) : sl_word_refute(word);
    sl_self_publish_word(e, raised);
    sl_view_advance_word(e->view, e->self_slot, raised);
    sl_recent_changes_record(e);
    SL_STAT(e, refutations);
    e->detect->refuted_ns = e->now_ns;
    const bool is_at_fault = !is_new_generation && is_accusation_plausible(e);
    if (is_at_fault && sl_word_status(word) != SL_ALIVE)
        penalize_health(e);
    const struct sl_event event = {.type = SL_EVENT_SELF_SUSPECTED,
                                   .id = e->self_id,
                                   .word = raised,
                                   .previous_word = word,
                                   .lasted_ns = sl_engine_max_queue_delay_ns(e)};
    e->host.event(e->host.context, &event);
    if (sl_join_owns_name(e->join_state))
        sl_self_disseminate(e);
    if (is_at_fault && !sl_word_is_live(word))
        sl_stall_handle_declared_dead(e);
}

void sl_refute(struct sl_engine *e, uint64_t word)
{
    if (word > e->self_word)
        supersede_state_word(e, word);
}

void sl_refute_alive_from_other_run(struct sl_engine *e, uint64_t word)
{
    if (word >= e->self_word)
        supersede_state_word(e, word);
}

/*
 * Minimum interval between refutations that start a new generation. Each one reopens the grace
 * period in which peers accept replies under the cluster key (reply_auth.h).
 */
#define GENERATION_JUMP_INTERVAL_NS (600 * SL_SECOND_NS)

/*
 * How long after startup this node may still learn of a previous run's incarnation, in join grace
 * periods. The default is 10 minutes, twice the zone timeout.
 */
#define STARTUP_GRACE_PERIODS 10

/*
 * With signing enforced, only a previous run can have claimed a higher incarnation, and this node
 * learns of that soon after startup or a partition. At other times the word is forged. Refuting it
 * could let an adversary impersonate this node as a new member (reply_auth.h).
 */
static bool is_forged_incarnation(const struct sl_engine *e, uint64_t word)
{
    return !is_accusation_plausible(e) && is_ahead_of_member(e, word) &&
           e->now_ns - e->started_ns >= STARTUP_GRACE_PERIODS * e->config.join_grace_ns;
}

bool sl_refute_admit_word(struct sl_engine *e, uint64_t word)
{
    struct sl_detect_state *detect = e->detect;
    if (is_forged_incarnation(e, word))
        return false;
    if (!needs_generation_jump(e, word))
        return true;
    if (sl_detect_is_recent(e, detect->generation_jump_ns, GENERATION_JUMP_INTERVAL_NS))
        return false;
    detect->generation_jump_ns = e->now_ns;
    return true;
}

/* Send this node's ALIVE record, and the sender's own record if it is DEAD or LEFT. */
static void reply_with_claims(struct sl_engine *e, const struct sl_input *input, uint32_t slot,
                              uint64_t stored)
{
    /*
     * Validate an unvalidated sender instead of replying, because the ACK has already used up its
     * anti-amplification allowance.
     */
    if (!sl_engine_is_source_validated(e, input)) {
        sl_probe_validate_address(e, slot);
        return;
    }
    struct sl_buffer buffer;
    uint32_t length;
    const uint32_t limit = sl_engine_max_reply_bytes(e, input, SL_CLASS_REFUTATION);
    if (limit == 0 || !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    length +=
        sl_claim_write(e, buffer.bytes + length, limit - length, e->self_slot, SL_RECORD_ALIVE, 0);
    if (!sl_word_is_live(stored)) {
        bool left = sl_word_status(stored) == SL_LEFT && !sl_view_is_removed(e->view, slot);
        /*
         * sl_claim_write() turns SL_RECORD_DEAD into a REMOVED record if the member's status is
         * LEFT.
         */
        uint8_t type = left ? SL_RECORD_LEFT : SL_RECORD_DEAD;
        length += sl_claim_write(e, buffer.bytes + length, limit - length, slot, type, e->self_id);
    }
    sl_engine_send_reply(e, input, &buffer, length, SL_CLASS_REFUTATION, 0);
}

void sl_refute_handle_ping(struct sl_engine *e, const struct sl_input *input)
{
    /* Ignore the PING's state word if any holder of the cluster key could have sent it. */
    uint64_t accused = input->used_cluster_key ? 0 : input->body.probe.target_word;
    uint64_t stored = 0;
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, &stored);
    bool is_self_accused = input->body.probe.target_id == e->self_id && accused >= e->self_word &&
                           sl_word_status(accused) != SL_ALIVE;
    /* The state word in a PING is not signed, so ignore one that is too far in the future. */
    if (e->evidence.is_signed && accused > sl_self_max_refutable_word(e))
        return;
    if (!sl_work_admit_refutation(e, input, accused) || !sl_refute_admit_word(e, accused))
        return;
    if (is_self_accused || accused > e->self_word)
        sl_refute(e, accused);
    if (slot != SL_SLOT_NONE && (is_self_accused || !sl_word_is_live(stored)))
        reply_with_claims(e, input, slot, stored);
}
