/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/base/invariants.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "lib/host/limits.h"
#include "lib/host/word.h"
#include "lib/wire/state_record.h"

const char *sim_rule_text(enum sim_rule rule)
{
    static const char *const texts[] = {
#define SIM_RULE_TEXT(name, text) text,
        SIM_RULES(SIM_RULE_TEXT)
#undef SIM_RULE_TEXT
    };
    return texts[rule];
}

static bool __attribute__((format(printf, 4, 5)))
record_violation(struct sim_invariants *invariants, enum sim_rule rule, uint64_t at_ns,
                 const char *format, ...)
{
    if (invariants->broken[rule]++ != 0)
        return false;
    char *out = invariants->first[rule];
    int at = snprintf(out, sizeof(invariants->first[rule]),
                      "at %" PRIu64 " ms: ", at_ns / SL_MILLISECOND_NS);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(out + at, sizeof(invariants->first[rule]) - (size_t)at, format, arguments);
    va_end(arguments);
    return false;
}

void sim_record_violation(struct sim_invariants *invariants, enum sim_rule rule, uint64_t at_ns,
                          uint32_t viewer, uint32_t member)
{
    record_violation(invariants, rule, at_ns, "n%u, about n%u", viewer + 1, member + 1);
}

static bool check_incarnation(struct sim_invariants *invariants, const struct sim_change *change)
{
    if (sl_word_incarnation(change->word) <= sl_word_incarnation(change->issued))
        return true;
    return record_violation(invariants, SIM_RULE_INCARNATION, change->at_ns,
                            "n%u stores the state word %016" PRIx64
                            " for n%u, but the highest word that this member issued is %016" PRIx64,
                            change->viewer + 1, change->word, change->member + 1, change->issued);
}

bool sim_check_no_resurrection(struct sim_invariants *invariants, const struct sim_change *change)
{
    if (!sl_word_is_live(change->word) || change->gone_ns <= change->grace_ns)
        return true;
    return record_violation(invariants, SIM_RULE_RESURRECTION, change->at_ns,
                            "n%u considers n%u alive (word %016" PRIx64
                            ") although that member has been gone for %" PRIu64 " ms",
                            change->viewer + 1, change->member + 1, change->word,
                            change->gone_ns / SL_MILLISECOND_NS);
}

bool sim_check_state_word_monotonic(struct sim_invariants *invariants, uint64_t at_ns,
                                    uint32_t viewer, uint32_t member, uint64_t before, uint64_t now)
{
    if (now >= before || now == 0) /* 0 means that the member is no longer in the table */
        return true;
    return record_violation(invariants, SIM_RULE_MONOTONE, at_ns,
                            "the state word that n%u stores for n%u decreased from %016" PRIx64
                            " to %016" PRIx64,
                            viewer + 1, member + 1, before, now);
}

bool sim_check_member_change(struct sim_invariants *invariants, const struct sim_change *change)
{
    bool ok = sim_check_state_word_monotonic(invariants, change->at_ns, change->viewer,
                                             change->member, change->previous, change->word);
    ok &= check_incarnation(invariants, change);
    ok &= sim_check_no_resurrection(invariants, change);
    return ok;
}

bool sim_check_accusation_refuted(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                                  uint64_t accused, uint64_t now)
{
    if (!sl_word_is_live(now) || now > accused) /* a leaving node does not refute */
        return true;
    return record_violation(invariants, SIM_RULE_REFUTES, at_ns,
                            "n%u did not refute the state word %016" PRIx64
                            "; its own state word is still %016" PRIx64,
                            node + 1, accused, now);
}

/*
 * Maximum consecutive engine steps without input. An engine has up to 65,536 suspicion timers and
 * about 100 others, and each step after the first fires 64 of them.
 */
#define STEPS_MAX 1026
/* Maximum frames per engine step. Each record or timer may send one to a full fan-out of peers. */
#define SENT_MAX  ((SL_STEP_RECORDS_MAX + SL_STEP_TIMERS_MAX) * SL_FANOUT_MAX)

bool sim_check_bounded_work(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                            uint32_t steps, uint32_t sent)
{
    if (steps <= STEPS_MAX && sent <= steps * SENT_MAX)
        return true;
    return record_violation(invariants, SIM_RULE_WORK, at_ns,
                            "n%u sent %u packets in %u consecutive engine steps", node + 1, sent,
                            steps);
}

bool sim_check_queue_capacity(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                              uint64_t waiting, uint64_t capacity)
{
    if (waiting <= capacity)
        return true;
    return record_violation(invariants, SIM_RULE_QUEUES, at_ns,
                            "n%u: %" PRIu64 " entries, capacity %" PRIu64, node + 1, waiting,
                            capacity);
}

/*
 * A node's traffic in a single second may exceed its bandwidth limit by 1/PEAK_EXCESS_DIVISOR,
 * because it cannot control incoming bursts, such as the ACKs of many peers that resume from a
 * pause together. It compensates by sending less in the next second.
 */
#define PEAK_EXCESS_DIVISOR 4

bool sim_check_peak_bandwidth(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                              uint64_t bytes, uint64_t cap_bytes)
{
    if (bytes <= cap_bytes + cap_bytes / PEAK_EXCESS_DIVISOR)
        return true;
    return record_violation(invariants, SIM_RULE_BYTE_CAP, at_ns,
                            "n%u: %" PRIu64 " bytes, limit %" PRIu64, node + 1, bytes, cap_bytes);
}

bool sim_check_mean_bandwidth(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                              uint64_t mean_bytes, uint64_t cap_bytes)
{
    if (mean_bytes <= cap_bytes)
        return true;
    return record_violation(invariants, SIM_RULE_BYTE_CAP, at_ns,
                            "n%u: %" PRIu64 " bytes per second for %d s, limit %" PRIu64, node + 1,
                            mean_bytes, SIM_MEAN_SECONDS, cap_bytes);
}

bool sim_check_bytes_to_stopped_node(struct sim_invariants *invariants, uint64_t at_ns,
                                     uint32_t node, uint64_t bytes, uint64_t cap_bytes)
{
    if (bytes <= cap_bytes)
        return true;
    return record_violation(invariants, SIM_RULE_DOWN_CAP, at_ns,
                            "n%u is stopped but was sent %" PRIu64 " bytes, limit %" PRIu64,
                            node + 1, bytes, cap_bytes);
}

bool sim_check_sync_duration(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                             uint64_t took_ns, uint64_t bound_ns)
{
    if (took_ns <= bound_ns)
        return true;
    return record_violation(invariants, SIM_RULE_REPAIR_ENDS, at_ns,
                            "an anti-entropy session of n%u has lasted %" PRIu64
                            " ms; the limit is %" PRIu64 " ms",
                            node + 1, took_ns / SL_MILLISECOND_NS, bound_ns / SL_MILLISECOND_NS);
}

bool sim_check_sync_progress(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                             uint32_t peer, uint32_t before, uint32_t after)
{
    if (after < before)
        return true;
    return record_violation(invariants, SIM_RULE_REPAIR_SHRINKS, at_ns,
                            "the views of n%u and n%u differed in %u members before they "
                            "synchronized and in %u afterward",
                            node + 1, peer + 1, before, after);
}

bool sim_check_view_hashes(struct sim_invariants *invariants, uint64_t at_ns, uint32_t a,
                           uint32_t b, uint64_t hash_a, uint64_t hash_b, bool same)
{
    if ((hash_a == hash_b) == same)
        return true;
    return record_violation(invariants, SIM_RULE_DIGEST, at_ns,
                            "n%u %016" PRIx64 " and n%u %016" PRIx64 ": views %s, hashes %s", a + 1,
                            hash_a, b + 1, hash_b, same ? "equal" : "differ",
                            hash_a == hash_b ? "equal" : "differ");
}

static bool check_version_was_written(struct sim_invariants *invariants,
                                      const struct sim_item_change *change)
{
    if (change->is_written)
        return true;
    return record_violation(invariants, SIM_RULE_STATE_WRITTEN, change->at_ns,
                            "n%u stores the version word %016" PRIx64
                            " for a key of n%u, which never wrote that version",
                            change->viewer + 1, change->word, change->originator + 1);
}

static bool check_item_not_resurrected(struct sim_invariants *invariants,
                                       const struct sim_item_change *change)
{
    if (change->gone_ns <= change->grace_ns)
        return true;
    return record_violation(
        invariants, SIM_RULE_STATE_RETURNS, change->at_ns,
        "n%u accepted the version word %016" PRIx64
        " for a key of n%u, although all nodes could have known of its deletion for %" PRIu64 " ms",
        change->viewer + 1, change->word, change->originator + 1,
        change->gone_ns / SL_MILLISECOND_NS);
}

bool sim_check_item_change(struct sim_invariants *invariants, const struct sim_item_change *change)
{
    bool ok = check_version_was_written(invariants, change);
    ok &= check_item_not_resurrected(invariants, change);
    if (sl_item_version(change->word) >= sl_item_version(change->before))
        return ok;
    return record_violation(
        invariants, SIM_RULE_STATE_FALLS, change->at_ns,
        "the version word that n%u stores for a key of n%u decreased from %016" PRIx64
        " to %016" PRIx64,
        change->viewer + 1, change->originator + 1, change->before, change->word);
}

bool sim_check_event_once(struct sim_invariants *invariants, uint64_t at_ns, uint32_t viewer,
                          uint32_t originator, bool is_duplicate)
{
    return !is_duplicate || record_violation(invariants, SIM_RULE_EVENT_TWICE, at_ns,
                                             "n%u reported the same user event from n%u twice",
                                             viewer + 1, originator + 1);
}

/* ---- BFD sessions and fast neighbors ---- */

static bool record_timing_violation(struct sim_invariants *invariants, enum sim_rule rule,
                                    const struct sim_timed_condition *condition, const char *what)
{
    return record_violation(invariants, rule, condition->at_ns,
                            "n%u %s n%u after %" PRIu64 " us; the limit is %" PRIu64 " us",
                            condition->node + 1, what, condition->other + 1,
                            condition->lasted_ns / 1000, condition->bound_ns / 1000);
}

bool sim_check_bfd_late_timeout(struct sim_invariants *invariants,
                                const struct sim_timed_condition *rx_silence)
{
    return rx_silence->lasted_ns <= rx_silence->bound_ns ||
           record_timing_violation(invariants, SIM_RULE_SESSION_DEAF, rx_silence,
                                   "still reports BFD 'up' without receiving packets from");
}

bool sim_check_bfd_early_timeout(struct sim_invariants *invariants,
                                 const struct sim_timed_condition *silence)
{
    return silence->lasted_ns >= silence->bound_ns ||
           record_timing_violation(invariants, SIM_RULE_SESSION_HASTY, silence,
                                   "prematurely timed out its BFD session with");
}

bool sim_record_bfd_pause_violation(struct sim_invariants *invariants, uint64_t at_ns,
                                    uint32_t node, uint32_t other)
{
    return record_violation(invariants, SIM_RULE_SESSION_PAUSE, at_ns,
                            "n%u reported its BFD session with n%u as 'down'", node + 1, other + 1);
}

bool sim_check_bfd_follows_peer(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                                uint32_t other, bool agrees)
{
    return agrees || record_violation(invariants, SIM_RULE_SESSION_SPLIT, at_ns,
                                      "n%u did not react to the BFD state that n%u signaled",
                                      node + 1, other + 1);
}

bool sim_check_bfd_recovery(struct sim_invariants *invariants,
                            const struct sim_timed_condition *wait)
{
    return wait->lasted_ns <= wait->bound_ns ||
           record_timing_violation(invariants, SIM_RULE_SESSION_RETURNS, wait,
                                   "has still not restored its BFD session with");
}

bool sim_check_flap_backoff(struct sim_invariants *invariants,
                            const struct sim_timed_condition *absence)
{
    return absence->lasted_ns >= absence->bound_ns ||
           record_timing_violation(invariants, SIM_RULE_BACK_OFF, absence,
                                   "prematurely reported the recovery of");
}

bool sim_check_one_owner(struct sim_invariants *invariants, uint64_t at_ns, const char *group,
                         uint32_t node, uint32_t other, bool is_duplicate)
{
    return !is_duplicate ||
           record_violation(invariants, SIM_RULE_ONE_OWNER, at_ns,
                            "n%u and n%u both own the group '%s'", node + 1, other + 1, group);
}

void sim_record_term_violation(struct sim_invariants *invariants, uint64_t at_ns, const char *group,
                               uint32_t node, uint64_t term, uint64_t previous)
{
    record_violation(invariants, SIM_RULE_TERM_GROWS, at_ns,
                     "n%u began term %" PRIu64 " of '%s' after %" PRIu64, node + 1, term, group,
                     previous);
}

void sim_record_vip_violation(struct sim_invariants *invariants, enum sim_rule rule, uint64_t at_ns,
                              const char *group, uint32_t node)
{
    record_violation(invariants, rule, at_ns, "n%u works, but does not serve the client of '%s'",
                     node + 1, group);
}

void sim_record_vip_conflict(struct sim_invariants *invariants, uint64_t at_ns, const char *group)
{
    record_violation(invariants, SIM_RULE_VIP_UNIQUE, at_ns,
                     "two owners of '%s' keep serving, although they hear each other", group);
}

uint64_t sim_count_violations(const struct sim_invariants *invariants)
{
    uint64_t sum = 0;
    for (int i = 0; i < SIM_RULE_COUNT; i++)
        sum += invariants->broken[i];
    return sum;
}
