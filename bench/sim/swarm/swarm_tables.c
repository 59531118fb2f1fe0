/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Generates scenarios in which a large, nearly full table meets recurring faults. Their periods
 * differ, so that each often strikes during the repair of another.
 */
#include "bench/sim/swarm/swarm.h"
#include "lib/base/macros.h"

#define NODES      5
#define FILL_MS    6000
#define FAULTS_MS  40000
#define HEAD_BYTES 16 /* about what a change takes in a frame, besides its value */

static uint32_t random_between(struct sl_prng *prng, uint32_t min, uint32_t max)
{
    return min + sl_prng_below(prng, max - min + 1);
}

static void add_recurring_action(struct sim_draft *draft, struct sl_prng *prng, const char *what,
                                 uint32_t min_period_ms)
{
    struct sim_draft_event event = {.at_ms = FILL_MS + random_between(prng, 0, 3000),
                                    .every_ms = random_between(prng, 1, 4) * min_period_ms + 1,
                                    .until_ms = draft->faults_ms - 1};
    event.spares_host = event.at_ms % 2 == 1;
    snprintf(event.what, sizeof(event.what), "%s", what);
    sim_draft_add_action(draft, &event);
}

/* The rate limit leaves little room, so that a transfer of the whole table takes seconds. */
static void generate_group(struct sim_draft *draft, struct sl_prng *prng, uint32_t lease_ms)
{
    static const uint32_t quotas[] = {100, 2000, 20000, 100000};
    const uint32_t keys = quotas[sl_prng_below(prng, SL_COUNT_OF(quotas))];
    const uint32_t candidates = random_between(prng, 2, 4), rate = SL_MAX(keys / 5, 100u);
    const uint32_t value_bytes = keys > 2000 ? 44 : random_between(prng, 8, 1000);
    const bool needs_quorum = sl_prng_below(prng, 3) != 0;
    SIM_DRAFT_ADD_STATEMENT(draft, "voters n1-n%u lease_duration %ums",
                            needs_quorum ? NODES : candidates, lease_ms);
    SIM_DRAFT_ADD_STATEMENT(draft, "group a n1-n%u%s table %u keys %u writes of %u bytes%s",
                            candidates, needs_quorum ? "" : " any", keys, rate, value_bytes,
                            sl_prng_below(prng, 4) == 0 ? " for 15s" : "");
    const uint32_t load_rate = (candidates - 1) * rate * (value_bytes + HEAD_BYTES);
    SIM_DRAFT_ADD_STATEMENT(draft, "set state_bandwidth_limit %u",
                            SL_MAX(load_rate * random_between(prng, 2, 8), 64000u));
}

static void generate_faults(struct sim_draft *draft, struct sl_prng *prng, uint32_t lease_ms)
{
    char pause[32];
    snprintf(pause, sizeof(pause), "pause 1 nodes for %ums",
             random_between(prng, 10, 3 * lease_ms));
    const char *const faults[] = {
        pause,
        "crash owners",
        "crash 1 nodes",
        "leave 1 nodes",
        "partition 1 nodes",
        "partition 1 nodes -> all",
        "handover 1 nodes",
        "unhealthy 1 nodes",
        "clock 1 nodes back 20s",
        "loss 10%",
    };
    for (size_t i = 0; i < SL_COUNT_OF(faults); i++) {
        if (sl_prng_below(prng, 5) < 2)
            add_recurring_action(draft, prng, faults[i], 2000 + lease_ms);
    }
    add_recurring_action(draft, prng, "restart all", random_between(prng, 50, 1000));
    add_recurring_action(draft, prng, "heal", 500 + lease_ms);
    add_recurring_action(draft, prng, "healthy all", 1000);
}

void sim_draft_generate_tables(struct sim_draft *draft, uint64_t seed)
{
    static const uint32_t leases_ms[] = {100, 300, 1000, 2000, 4000};
    struct sl_prng prng = {seed};
    const uint32_t lease_ms = leases_ms[sl_prng_below(&prng, SL_COUNT_OF(leases_ms))];
    *draft = (struct sim_draft){
        .seed = seed,
        .run_seed = seed,
        .profile = "lan",
        .is_sealed = true,
        .settles = true,
        .zone_count = 1,
        .zone_nodes = {NODES},
        .rtt_us = random_between(&prng, 100, SL_MIN(lease_ms * 100, 30000u)),
        .faults_ms = FILL_MS + FAULTS_MS,
    };
    draft->jitter_us = draft->rtt_us / 4;
    if (sl_prng_below(&prng, 3) == 0)
        SIM_DRAFT_ADD_STATEMENT(draft, "claims signed certified");
    generate_group(draft, &prng, lease_ms);
    generate_faults(draft, &prng, lease_ms);
}
