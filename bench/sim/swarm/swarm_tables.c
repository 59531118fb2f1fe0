/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Generates scenarios in which a large, nearly full table meets recurring faults or planned
 * changes. Their periods differ, so that each often strikes during the repair of another.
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

static void begin_draft(struct sim_draft *draft, uint64_t seed, uint32_t rtt_us)
{
    *draft = (struct sim_draft){
        .seed = seed,
        .run_seed = seed,
        .profile = "lan",
        .is_sealed = true,
        .settles = true,
        .zone_count = 1,
        .zone_nodes = {NODES},
        .rtt_us = rtt_us,
        .jitter_us = rtt_us / 4,
        .faults_ms = FILL_MS + FAULTS_MS,
    };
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
    begin_draft(draft, seed, random_between(&prng, 100, SL_MIN(lease_ms * 100, 30000u)));
    if (sl_prng_below(&prng, 3) == 0)
        SIM_DRAFT_ADD_STATEMENT(draft, "claims signed certified");
    generate_group(draft, &prng, lease_ms);
    generate_faults(draft, &prng, lease_ms);
}

/* ---- Planned changes ---- */

/*
 * A handover takes up to three rounds of the owner's subscriber, two of the successor's, and these
 * round trips and milliseconds, which allow for a second attempt.
 */
#define GAP_ROUNDS      5
#define GAP_ROUND_TRIPS 24
#define GAP_MS          100

/* A refill takes up to 20 s, and an application may need 5 s to load before it first reads. */
static uint32_t generate_slow_group(struct sim_draft *draft, struct sl_prng *prng, char name,
                                    const char *candidates, uint32_t lease_ms)
{
    const uint32_t round_ms =
        sl_prng_below(prng, 3) != 0 ? random_between(prng, 10, lease_ms / 8) : 0;
    char reader[48] = "";
    if (round_ms != 0)
        snprintf(reader, sizeof(reader), " read every %ums after %ums%s", round_ms,
                 sl_prng_below(prng, 5000), sl_prng_below(prng, 2) != 0 ? " joined" : "");
    SIM_DRAFT_ADD_STATEMENT(draft, "group %c %s table 1500 keys 200 writes of 500 bytes%s", name,
                            candidates, reader);
    return round_ms;
}

static void generate_operations(struct sim_draft *draft, struct sl_prng *prng, uint32_t count)
{
    char what[4][48];
    snprintf(what[0], sizeof(*what), "stop 1 nodes for %ums", random_between(prng, 10, 2000));
    snprintf(what[1], sizeof(*what), "stop owners for %ums", random_between(prng, 10, 4000));
    snprintf(what[2], sizeof(*what), "stop n%u for %ums", random_between(prng, 1, count),
             random_between(prng, 10, 8000));
    snprintf(what[3], sizeof(*what), "try_drain 1 nodes for %ums",
             random_between(prng, 1000, 6000));
    for (size_t i = 0; i < SL_COUNT_OF(what); i++) {
        if (sl_prng_below(prng, 4) != 0)
            add_recurring_action(draft, prng, what[i], random_between(prng, 500, 2500));
    }
    add_recurring_action(draft, prng, "handover 1 nodes", random_between(prng, 200, 1000));
}

void sim_draft_generate_handovers(struct sim_draft *draft, uint64_t seed)
{
    static const uint32_t leases_ms[] = {300, 1000, 2000, 4000};
    struct sl_prng prng = {seed};
    const uint32_t lease_ms = leases_ms[sl_prng_below(&prng, SL_COUNT_OF(leases_ms))];
    const uint32_t count = random_between(&prng, 2, 4), table_count = random_between(&prng, 1, 2);
    const bool needs_quorum = sl_prng_below(&prng, 3) != 0;
    begin_draft(draft, seed, random_between(&prng, 100, SL_MIN(lease_ms * 20, 20000u)));
    SIM_DRAFT_ADD_STATEMENT(draft, "voters n1-n%u lease_duration %ums",
                            needs_quorum ? 3 + 2 * sl_prng_below(&prng, 2) : count, lease_ms);
    char candidates[40];
    snprintf(candidates, sizeof(candidates), "n1-n%u%s%s", count, needs_quorum ? "" : " any",
             sl_prng_below(&prng, 4) == 0 ? " preempt_delay 3s" : "");
    uint32_t round_ms = 0;
    for (uint32_t i = 0; i < table_count; i++) {
        const uint32_t of_table =
            generate_slow_group(draft, &prng, (char)('a' + i), candidates, lease_ms);
        round_ms = SL_MAX(round_ms, of_table);
    }
    SIM_DRAFT_ADD_STATEMENT(draft, "group c %s", candidates);
    const uint32_t load_rate = table_count * (count - 1) * 200 * (500 + HEAD_BYTES);
    SIM_DRAFT_ADD_STATEMENT(draft, "set state_bandwidth_limit %u",
                            load_rate / 10 * random_between(&prng, 14, 50));
    draft->gap_ms = GAP_MS + GAP_ROUNDS * round_ms + GAP_ROUND_TRIPS * draft->rtt_us / 1000;
    generate_operations(draft, &prng, count);
}
