/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Numbers the terms of a group (README.md, "Terms"). Each ASK proposes a number, and each GRANT
 * reports the highest that other candidates have proposed, so a term costs no round trip.
 */
#include "lib/failover/lease/lease_private.h"

/* Terms follow the wall clock, in microseconds, up to this value. It is in the year 2112. */
#define CLOCK_US_MAX (1ull << 52)

static uint64_t clock_us(const struct sl_engine *e)
{
    return SL_MIN(sl_engine_wall_us(e), CLOCK_US_MAX);
}

/*
 * The limit exceeds what any clock can propose, and it keeps rising, so higher numbers remain after
 * a forged one. It stays below 2^53, up to which JSON parsers are exact.
 */
uint64_t sl_term_if_plausible(const struct sl_engine *e, uint64_t term)
{
    return term <= CLOCK_US_MAX + clock_us(e) / 2 ? term : 0;
}

/* Return true if the voter's latest GRANT has a vote for the group that is still valid. */
static bool has_voted(const struct sl_lease *lease, const struct sl_voter *voter,
                      const struct sl_group *group)
{
    const uint32_t index = sl_lease_group_index(lease, group);
    return voter->valid_ns[index] > lease->now_ns &&
           sl_group_bits_test(&voter->grant.granted, index);
}

/*
 * Return true if a majority has issued the term. A voter issues any number above those of other
 * candidates, up to the one that it has recorded.
 */
static bool is_issued(const struct sl_lease *lease, const struct sl_group *group, uint64_t term)
{
    uint32_t count = 0;
    SL_FOR_EACH_VOTER (voter, lease)
        count += has_voted(lease, voter, group) && voter->grant.prior_term < term &&
                 term <= voter->proposed_term;
    return count >= sl_lease_majority(lease);
}

uint64_t sl_terms_find_issued(const struct sl_lease *lease, const struct sl_group *group)
{
    SL_FOR_EACH_VOTER (voter, lease) {
        /* Any other reply may echo the number of an earlier owner, which new voters would issue. */
        if (has_voted(lease, voter, group) && voter->proposed_term > group->last_term &&
            is_issued(lease, group, voter->proposed_term))
            return voter->proposed_term;
    }
    return 0;
}

/* Follow only the lowest majority, so that a voter that lies has no effect unless it is needed. */
static void catch_up(struct sl_lease *lease, const struct sl_group *group)
{
    uint64_t priors[SL_FAILOVER_VOTERS_MAX];
    uint32_t count = 0;
    SL_FOR_EACH_VOTER (voter, lease) {
        if (has_voted(lease, voter, group))
            sl_insert_sorted(priors, count++, voter->grant.prior_term);
    }
    const uint32_t majority = sl_lease_majority(lease);
    if (count >= (group->config->quorum == SL_QUORUM_REQUIRED ? majority : 1))
        lease->highest_term = SL_MAX(lease->highest_term, priors[SL_MIN(count, majority) - 1]);
}

void sl_terms_propose_next(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    bool is_acquiring = false;
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->state != SL_GROUP_ACQUIRING)
            continue;
        is_acquiring = true;
        catch_up(lease, group);
    }
    if (is_acquiring)
        lease->highest_term = SL_MAX(lease->highest_term + 1, clock_us(e));
}
