/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Generates scenarios in which a large, nearly full table meets recurring faults or planned
 * changes. Their periods differ, so that each often strikes during the repair of another.
 */
#include <string.h>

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

/* ---- Changes of the candidates ---- */

#define ROLLOUT_MS      12000
#define LIST_GAP_MS     200
#define LIST_RTT_US_MAX 4000 /* so that GAP_ROUND_TRIPS fit in LIST_GAP_MS */
#define LIST_BYTES      (NODES * sizeof("n1,"))

/* Write `count` of the nodes in a random order, which gives their priorities. */
static void generate_list(char text[LIST_BYTES], struct sl_prng *prng, uint32_t count)
{
    uint32_t left[NODES] = {1, 2, 3, 4, 5};
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t chosen = random_between(prng, i, NODES - 1);
        text += sprintf(text, i > 0 ? ",n%c" : "n%c", (char)('0' + left[chosen]));
        left[chosen] = left[i];
    }
}

/* Write one change, a second one, or a rollback. Return the first list's preferred node. */
static uint32_t generate_files(struct sim_draft *draft, struct sl_prng *prng, uint32_t lease_ms,
                               bool needs_quorum)
{
    char lists[3][LIST_BYTES];
    draft->last_file = random_between(prng, 2, 3);
    for (uint32_t i = 0; i < draft->last_file; i++)
        generate_list(lists[i], prng,
                      needs_quorum ? random_between(prng, draft->has_one_fault ? 2 : 1, 3) : 2);
    if (sl_prng_below(prng, 3) == 0)
        strcpy(lists[2], lists[0]);
    const char *voters = sl_prng_below(prng, 3) != 0 ? "n1-n3" : "n1-n5";
    SIM_DRAFT_ADD_STATEMENT(draft, "voters %s lease_duration %ums",
                            needs_quorum ? voters : lists[0], lease_ms);
    SIM_DRAFT_ADD_STATEMENT(draft, "group a n1-n5%s%s table 400 keys 100 writes of 100 bytes",
                            needs_quorum ? "" : " any",
                            sl_prng_below(prng, 3) == 0 ? " preempt_delay 2s" : "");
    SIM_DRAFT_ADD_STATEMENT(draft, "candidates %s%s", lists[0],
                            sl_prng_below(prng, 3) == 0 ? " sparse" : "");
    for (uint32_t i = 1; i < draft->last_file; i++) {
        const char *renamed = sl_prng_below(prng, 5) == 0 ? " renamed" : "";
        SIM_DRAFT_ADD_STATEMENT(draft, "candidates %s%s%s", lists[i], renamed,
                                sl_prng_below(prng, 4) == 0 ? " doubled" : "");
    }
    if (sl_prng_below(prng, 3) == 0)
        SIM_DRAFT_ADD_STATEMENT(draft, "group steady %s%s", lists[0], needs_quorum ? "" : " any");
    return (uint32_t)(lists[0][1] - '0');
}

#define ADD_ACTION(draft, at, ...)                             \
    do {                                                       \
        struct sim_draft_event event = {.at_ms = (at)};        \
        event.spares_host = event.at_ms % 2 == 1;              \
        snprintf(event.what, sizeof(event.what), __VA_ARGS__); \
        sim_draft_add_action(draft, &event);                   \
    } while (0)

/* Return a time in a span of the rollout. In a short one, steps strike during each other. */
static uint32_t random_time_ms(struct sl_prng *prng, uint32_t span_ms)
{
    return FILL_MS + sl_prng_below(prng, span_ms);
}

/* Each node gets each file at any time, or misses it. */
static void generate_rollout(struct sim_draft *draft, struct sl_prng *prng, uint32_t span_ms)
{
    const uint32_t restart_share = draft->has_one_fault ? 0 : sl_prng_below(prng, 3);
    for (uint32_t file = 2; file <= draft->last_file; file++) {
        for (uint32_t node = 1; node <= NODES; node++) {
            const uint32_t at_ms = random_time_ms(prng, span_ms) + (file - 2) * span_ms / 2;
            const bool restarts = sl_prng_below(prng, 4) < restart_share;
            if (sl_prng_below(prng, 8) == 0)
                continue;
            ADD_ACTION(draft, at_ms, "%s n%u file %u", restarts ? "stage" : "deploy", node, file);
            if (restarts)
                ADD_ACTION(draft, at_ms + 1, "stop n%u for %ums", node,
                           random_between(prng, 10, 2000));
        }
    }
}

static void generate_list_fault(struct sim_draft *draft, struct sl_prng *prng, uint32_t span_ms,
                                uint32_t kind_count, uint32_t first_owner)
{
    const uint32_t at_ms = random_time_ms(prng, span_ms * 3 / 2);
    const uint32_t duration_ms = random_between(prng, 10, sl_prng_below(prng, 2) ? 1000 : 8000);
    const uint32_t kind = sl_prng_below(prng, kind_count), node = sl_prng_below(prng, NODES + 3);
    char who[16] = "owners";
    if (node < NODES || draft->has_one_fault) /* two groups can have two owners */
        snprintf(who, sizeof(who), "n%u", node < NODES ? node + 1 : first_owner);
    if (kind == 0) {
        ADD_ACTION(draft, at_ms, "pause %s for %ums", who, duration_ms);
    } else if (kind <= 2) {
        ADD_ACTION(draft, at_ms, "crash %s", who);
        ADD_ACTION(draft, at_ms + duration_ms, "restart all");
    } else {
        ADD_ACTION(draft, at_ms, "partition %s%s", who, kind == 4 ? " -> all" : "");
        ADD_ACTION(draft, at_ms + duration_ms, "heal");
    }
}

/* A third of the scenarios have no fault, and a third have one. */
void sim_draft_generate_lists(struct sim_draft *draft, uint64_t seed)
{
    static const uint32_t leases_ms[] = {300, 1000, 2000, 4000};
    static const uint32_t spans_ms[] = {100, 2000, ROLLOUT_MS / 2, ROLLOUT_MS};
    struct sl_prng prng = {seed};
    const uint32_t lease_ms = leases_ms[sl_prng_below(&prng, SL_COUNT_OF(leases_ms))];
    const uint32_t span_ms = spans_ms[sl_prng_below(&prng, SL_COUNT_OF(spans_ms))];
    const uint32_t severity = sl_prng_below(&prng, 3);
    const uint32_t fault_count = severity < 2 ? severity : random_between(&prng, 2, 6);
    const bool needs_quorum = sl_prng_below(&prng, 4) != 0;
    begin_draft(draft, seed, random_between(&prng, 100, LIST_RTT_US_MAX));
    draft->faults_ms = FILL_MS + span_ms * 3 / 2 + 8000;
    draft->gap_ms = fault_count == 0 ? LIST_GAP_MS : 0;
    draft->has_one_fault = fault_count == 1;
    const uint32_t first_owner = generate_files(draft, &prng, lease_ms, needs_quorum);
    generate_rollout(draft, &prng, span_ms);
    /* Without a quorum, an isolated node serves with what it has. */
    for (uint32_t i = 0; i < fault_count; i++)
        generate_list_fault(draft, &prng, span_ms, needs_quorum || fault_count > 1 ? 5 : 3,
                            first_owner);
    SIM_DRAFT_ADD_STATEMENT(draft, "set state_bandwidth_limit %u",
                            random_between(&prng, 1, 8) * 100000);
}
