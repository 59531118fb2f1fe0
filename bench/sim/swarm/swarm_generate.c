/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Generates a random scenario (a draft) from a seed. Each scenario enables only some kinds of
 * faults, because simultaneous faults can mask each other.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "bench/sim/swarm/swarm.h"
#include "lib/base/macros.h"

/* The operating limits within which a profile must produce no false deaths. */
struct profile_limits {
    const char *profile;
    uint32_t weight;         /* probability of choosing the profile, in tenths */
    uint32_t nodes_max;      /* maximum cluster size; lower for the busier fast profile */
    uint32_t near_rtt_us;    /* greatest round trip within a zone */
    uint32_t far_rtt_ms;     /* greatest round trip between zones */
    uint32_t pause_ms;       /* longest pause of a healthy member: max_pause */
    uint32_t faults_s;       /* minimum length of the fault phase; the maximum is 3x */
    uint32_t loss_percent;   /* maximum loss without pauses */
    uint32_t paused_percent; /* maximum loss combined with pauses */
};

struct generator {
    struct sl_prng prng;
    struct sim_draft *draft;
    const struct profile_limits *limits;
};

static uint64_t random_between(struct generator *gen, uint64_t min, uint64_t max)
{
    return min + sl_prng_below(&gen->prng, (uint32_t)(max - min + 1));
}

static bool random_chance(struct generator *gen, uint32_t percent)
{
    return sl_prng_below(&gen->prng, 100) < percent;
}

struct weighted_generator {
    void (*draw)(struct generator *gen);
    uint32_t percent;
};

/* ---- adding lines to a generated scenario ---- */

void sim_draft_add_action(struct sim_draft *draft, const struct sim_draft_event *event)
{
    if (draft->event_count < SIM_DRAFT_EVENTS_MAX)
        draft->events[draft->event_count++] = *event;
}

/* Add an action that runs at `at_ms` to the generated scenario. */
static void __attribute__((format(printf, 3, 4))) add_action(struct generator *gen, uint64_t at_ms,
                                                             const char *format, ...)
{
    struct sim_draft_event event = {.at_ms = at_ms, .spares_host = at_ms % 2 == 1};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(event.what, sizeof(event.what), format, arguments);
    va_end(arguments);
    sim_draft_add_action(gen->draft, &event);
}

/* Add a setup statement, such as `voters n1-n3`, to the generated scenario. */
static void __attribute__((format(printf, 2, 3))) add_statement(struct generator *gen,
                                                                const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(gen->draft->lines[gen->draft->line_count++], sizeof(gen->draft->lines[0]), format,
              arguments);
    va_end(arguments);
}

/* Run each generator with its configured probability. */
static void run_generators(struct generator *gen, const struct weighted_generator *kinds,
                           size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (random_chance(gen, kinds[i].percent))
            kinds[i].draw(gen);
    }
}

/*
 * Choose a time at least `rest_ms` before the fault phase ends. Favor the last seconds, so that
 * healing often interrupts a fault that has just started.
 */
static uint64_t random_fault_time(struct generator *gen, uint64_t rest_ms)
{
    uint64_t all = gen->draft->faults_ms, last;
    if (rest_ms + 1000 >= all)
        return 500;
    last = all - rest_ms - 500;
    return random_between(gen, last > 5000 && random_chance(gen, 30) ? last - 4000 : 500, last);
}

/* Make the last added action repeat, stopping at least `rest_ms` before the fault phase ends. */
static void repeat_last_action(struct generator *gen, uint64_t every_ms, uint64_t rest_ms)
{
    struct sim_draft *draft = gen->draft;
    if (draft->event_count == 0 || rest_ms + 500 >= draft->faults_ms)
        return;
    struct sim_draft_event *last = &draft->events[draft->event_count - 1];
    uint64_t until_ms = draft->faults_ms - rest_ms - 500;
    if (until_ms < last->at_ms)
        return;
    last->every_ms = every_ms;
    last->until_ms = until_ms;
}

/* ---- faults that affect individual nodes ---- */

static void gen_node_loss(struct generator *gen)
{
    static const char *const selectors[] = {"n4",        "2 nodes", "n4 -> all",
                                            "all -> n3", "n3 n4",   "5% -> all"};
    uint64_t max = gen->draft->is_mild ? gen->limits->loss_percent / 2 : 90;
    add_action(gen, random_fault_time(gen, 0), "loss %" PRIu64 "%% %s", random_between(gen, 0, max),
               selectors[random_between(gen, 0, 5)]);
}

/* Give one set of nodes packet loss, and then possibly crash and restart the same nodes. */
static void gen_lossy_nodes(struct generator *gen)
{
    uint64_t max = gen->draft->is_mild ? gen->limits->loss_percent / 2 : 90;
    uint64_t at_ms = random_fault_time(gen, 2000);
    add_action(gen, at_ms, "pick bad %" PRIu64 " nodes", random_between(gen, 1, 3));
    add_action(gen, at_ms, "loss %" PRIu64 "%% bad", random_between(gen, 0, max));
    if (random_chance(gen, 50))
        add_action(gen, at_ms + random_between(gen, 0, 800), "crash bad over %" PRIu64 "ms",
                   random_between(gen, 0, 500));
    add_action(gen, at_ms + random_between(gen, 1400, 1900), "restart bad");
}

static void gen_node_mtu(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "mtu %" PRIu64 " %s", random_between(gen, 300, 1400),
               random_chance(gen, 50) ? "n4" : "n3 -> all");
}

static void gen_node_partition(struct generator *gen)
{
    static const char *const selectors[] = {"n4", "3 nodes", "all -> n4", "n3-n4 -> all", "n3 n4"};
    uint64_t duration_ms = random_between(gen, 500, gen->draft->faults_ms - 1000);
    uint64_t at_ms = random_fault_time(gen, duration_ms);
    add_action(gen, at_ms, "partition %s", selectors[random_between(gen, 0, 4)]);
    add_action(gen, at_ms + duration_ms, "heal%s", random_chance(gen, 30) ? " n4" : "");
}

/* Change the round-trip time of some or all paths, and possibly the one-way delay from n3. */
static void gen_delays(struct generator *gen)
{
    bool mild = gen->draft->is_mild;
    uint64_t max_us = mild ? 2ull * gen->limits->near_rtt_us : 3000ull * gen->limits->far_rtt_ms;
    add_action(gen, random_fault_time(gen, 0), "rtt %s%" PRIu64 "us",
               random_chance(gen, 50) ? "n4 " : "", random_between(gen, 100, max_us));
    if (random_chance(gen, 50))
        add_action(gen, random_fault_time(gen, 0),
                   "delay n3 -> all %" PRIu64 "us jitter %" PRIu64 "us",
                   random_between(gen, 100, max_us), random_between(gen, 0, max_us / 10));
}

/* Add clock drift of 0.01% to 0.09%. For comparison, a bad crystal is off by 0.01%. */
static void gen_drift(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "drift 20%% by 0.0%" PRIu64 "%% %s",
               random_between(gen, 1, 9), random_chance(gen, 50) ? "faster" : "slower");
}

static void gen_forged_records(struct generator *gen)
{
    static const char *const statuses[] = {"alive", "suspect", "dead"};
    static const char *const senders[] = {"n4", "outsider"};
    add_action(gen, random_fault_time(gen, 2000), "forge %s of 2 nodes up %" PRIu64 " from %s",
               statuses[random_between(gen, 0, 2)], random_between(gen, 0, 3),
               senders[random_between(gen, 0, 1)]);
}

/* Restart a node at another address, possibly before any peer has detected its crash. */
static void gen_address_change(struct generator *gen)
{
    uint64_t at_ms = random_fault_time(gen, 2000);
    add_action(gen, at_ms, "crash n4");
    if (gen->draft->zone_count > 1 && random_chance(gen, 30))
        add_action(gen, at_ms, "move n4 to zone z2");
    else
        add_action(gen, at_ms, "move n4");
    add_action(gen, at_ms + random_between(gen, 100, 1800), "restart n4");
}

/* Remove every member that n4 considers dead or left. After a partition, some may be running. */
static void gen_removal(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "remove all by n4");
}

static const struct weighted_generator node_faults[] = {
    {gen_node_loss, 20},      {gen_lossy_nodes, 10},    {gen_node_mtu, 5},
    {gen_node_partition, 20}, {gen_delays, 15},         {gen_forged_records, 10},
    {gen_drift, 15},          {gen_address_change, 10}, {gen_removal, 15},
};

static void gen_node_faults(struct generator *gen)
{
    run_generators(gen, node_faults, SL_COUNT_OF(node_faults));
}

/* ---- general network and node faults ---- */

static void gen_loss(struct generator *gen)
{
    uint64_t max = gen->draft->is_mild ? gen->limits->loss_percent : 30;
    for (uint64_t i = random_between(gen, 1, 3); i > 0; i--) {
        uint64_t percent = random_between(gen, 0, max);
        uint64_t at_ms = random_chance(gen, 50) ? 0 : random_fault_time(gen, 0);
        if (gen->draft->zone_count > 1 && random_chance(gen, 30))
            add_action(gen, at_ms, "loss %" PRIu64 "%% z1 z2", percent);
        else
            add_action(gen, at_ms, "loss %" PRIu64 "%%", percent);
    }
}

static void gen_duplicates(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "duplicate %" PRIu64 "%%",
               random_between(gen, 1, 20));
}

static void gen_reorder(struct generator *gen)
{
    uint64_t max_ms = gen->limits->pause_ms / (gen->draft->is_mild ? 10 : 1);
    add_action(gen, random_fault_time(gen, 0), "reorder %" PRIu64 "%% by %" PRIu64 "ms",
               random_between(gen, 1, 20), random_between(gen, 1, max_ms));
}

static void gen_replay(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "replay %" PRIu64 "%% after %" PRIu64 "ms",
               random_between(gen, 1, 5), random_between(gen, 100, gen->draft->faults_ms));
}

static void gen_corruption(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "corrupt %" PRIu64 "%%",
               random_between(gen, 1, gen->draft->is_mild ? 1 : 5));
}

/*
 * Add burst loss. Bursts are independent for each pair of nodes, so indirect probes usually still
 * reach the target.
 */
static void gen_burst_loss(struct generator *gen)
{
    bool mild = gen->draft->is_mild;
    uint64_t max_ms = gen->limits->pause_ms / (mild ? 10 : 1) + 1;
    add_action(gen, random_fault_time(gen, 0), "burst %" PRIu64 "%% for %" PRIu64 "ms",
               random_between(gen, 1, mild ? 1 : 10), random_between(gen, 1, max_ms));
}

/* Limit the path MTU to a random size between 300 and 1,400 bytes. */
static void gen_mtu(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "mtu %" PRIu64, random_between(gen, 300, 1400));
}

/*
 * Drop all traffic of some nodes for a while. Skip this in mild scenarios, which allow no false
 * deaths, because peers would declare those nodes dead.
 */
static void gen_link_outages(struct generator *gen)
{
    if (gen->draft->is_mild)
        return;
    uint64_t for_ms = random_between(gen, 1000, gen->draft->faults_ms);
    add_action(gen, random_fault_time(gen, for_ms), "clog %" PRIu64 " nodes for %" PRIu64 "ms",
               random_between(gen, 1, 5), for_ms);
}

/* Slow down a node's polling and shrink its RX ring, so that the ring may overflow. */
static void gen_cpu_starvation(struct generator *gen)
{
    uint64_t for_ms = random_between(gen, 1000, gen->draft->faults_ms),
             at_ms = random_fault_time(gen, for_ms);
    add_action(gen, at_ms, "ring n4 to %" PRIu64 " packets", random_between(gen, 1, 100));
    add_action(gen, at_ms, "starve n4 to %" PRIu64 "%% for %" PRIu64 "ms",
               random_between(gen, 5, 50), for_ms);
}

static void gen_false_accusations(struct generator *gen)
{
    uint64_t for_ms = random_between(gen, 100, 2000);
    add_action(gen, random_fault_time(gen, for_ms), "attack n4 for %" PRIu64 "ms", for_ms);
}

static void gen_pauses(struct generator *gen)
{
    bool mild = gen->draft->is_mild;
    uint64_t max_ms = (uint64_t)gen->limits->pause_ms * (mild ? 1 : 8);
    uint64_t for_ms = random_between(gen, max_ms / 10, max_ms);
    add_action(gen, random_fault_time(gen, for_ms), "pause %" PRIu64 "%% for %" PRIu64 "ms",
               random_between(gen, 1, mild ? 5 : 40), for_ms);
    if (random_chance(gen, 60))
        repeat_last_action(
            gen, random_between(gen, mild ? 5ull * gen->limits->pause_ms : for_ms, 10 * max_ms),
            for_ms);
}

/* Crash only a minority, because a few survivors would need minutes to detect all failures. */
static void gen_crashes(struct generator *gen)
{
    uint64_t at_ms = random_fault_time(gen, 2000);
    if (random_chance(gen, 50))
        add_action(gen, at_ms, "crash %" PRIu64 "%%",
                   random_between(gen, 1, gen->draft->is_mild ? 10 : 40));
    else
        add_action(gen, at_ms, "crash %" PRIu64 " nodes", random_between(gen, 1, 3));
    if (random_chance(gen, 60))
        add_action(gen, at_ms + random_between(gen, 100, gen->draft->faults_ms - at_ms - 200),
                   "restart crashed");
}

static void gen_churn(struct generator *gen)
{
    uint64_t every_ms = random_between(gen, 500, 10000);
    uint64_t at_ms = random_fault_time(gen, 2 * every_ms);
    add_action(gen, at_ms, "crash 1 nodes");
    repeat_last_action(gen, every_ms, 0);
    add_action(gen, at_ms + random_between(gen, 1, every_ms), "restart crashed");
    repeat_last_action(gen, every_ms, 0);
}

static void gen_seed_crashes(struct generator *gen)
{
    uint64_t at_ms = random_fault_time(gen, 2000);
    add_action(gen, at_ms, "crash n1-n3");
    add_action(gen, at_ms + random_between(gen, 100, 1800), "restart n1-n3");
}

static void gen_graceful_leaves(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "leave %" PRIu64 " nodes",
               random_between(gen, 1, 3));
    if (random_chance(gen, 30))
        add_action(gen, random_fault_time(gen, 0), "leave n4");
}

static void gen_updates(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "update %" PRIu64 " nodes",
               random_between(gen, 1, 5));
    if (random_chance(gen, 50))
        repeat_last_action(gen, random_between(gen, 100, 5000), 0);
}

/* Shift a node's wall clock, and restart the node because the shift applies from its next start. */
static void gen_clock_step(struct generator *gen)
{
    uint64_t at_ms = random_fault_time(gen, 2000);
    bool back = !gen->draft->is_mild && random_chance(gen, 50);
    add_action(gen, at_ms, "clock n4 %s %" PRIu64 "s", back ? "back" : "forward",
               random_between(gen, 1, 3600));
    add_action(gen, at_ms, "crash n4");
    add_action(gen, at_ms + random_between(gen, 100, 1800), "restart n4");
}

static void gen_partition(struct generator *gen)
{
    uint64_t from = random_between(gen, 1, gen->draft->zone_count);
    uint64_t to = from % gen->draft->zone_count + 1;
    uint64_t duration_ms = random_between(gen, 500, gen->draft->faults_ms - 1000);
    uint64_t at_ms = random_fault_time(gen, duration_ms);
    if (random_chance(gen, 40))
        add_action(gen, at_ms, "partition z%" PRIu64, from);
    else
        add_action(gen, at_ms, "partition z%" PRIu64 " %sz%" PRIu64, from,
                   random_chance(gen, 50) ? "-> " : "", to);
    if (random_chance(gen, 30))
        add_action(gen, at_ms + duration_ms, "heal z%" PRIu64 " z%" PRIu64, from, to);
    else
        add_action(gen, at_ms + duration_ms, "heal");
}

static void gen_repeated_partitions(struct generator *gen)
{
    const uint64_t each_ms = gen->draft->faults_ms / random_between(gen, 3, 6);
    add_action(gen, each_ms / 4, "partition n1-n4");
    repeat_last_action(gen, each_ms, 0);
    add_action(gen, each_ms, "heal");
    repeat_last_action(gen, each_ms, 0);
}

/*
 * Blackhole a share of the UDP flows. Skip this in mild scenarios, which allow no false deaths,
 * because a node without ECMP ports has only one flow to each peer.
 */
static void gen_flow_blackholes(struct generator *gen)
{
    if (!gen->draft->is_mild)
        add_action(gen, random_fault_time(gen, 0), "flows %" PRIu64 "%%",
                   random_between(gen, 1, 25));
}

static const struct weighted_generator general_faults[] = {
    {gen_duplicates, 25},
    {gen_reorder, 25},
    {gen_replay, 25},
    {gen_corruption, 20},
    {gen_crashes, 60},
    {gen_graceful_leaves, 30},
    {gen_updates, 40},
    {gen_seed_crashes, 15},
    {gen_clock_step, 20},
    {gen_churn, 15},
    {gen_burst_loss, 20},
    {gen_mtu, 10},
    {gen_link_outages, 15},
    {gen_cpu_starvation, 15},
    {gen_false_accusations, 10},
    {gen_flow_blackholes, 25},
    {gen_repeated_partitions, 15},
};

/* Generate the faults. The topology must already be set. */
static void gen_faults(struct generator *gen)
{
    bool mild = gen->draft->is_mild;
    bool pauses = random_chance(gen, 40);
    if (!pauses || !mild) /* mild scenarios never combine pauses with high loss */
        gen_loss(gen);
    else
        add_action(gen, 0, "loss %" PRIu64 "%%",
                   random_between(gen, 0, gen->limits->paused_percent));
    if (pauses)
        gen_pauses(gen);
    run_generators(gen, general_faults, SL_COUNT_OF(general_faults));
    for (uint32_t i = 0; i < 3 && gen->draft->zone_count > 1 && random_chance(gen, 45); i++)
        gen_partition(gen);
    gen_node_faults(gen);
}

/* ---- failover groups ---- */

static void gen_handover(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "handover n%" PRIu64 "%s", random_between(gen, 1, 4),
               random_chance(gen, 50) ? " by n3" : "");
    repeat_last_action(gen, random_between(gen, 100, 3000), 0);
}

static void gen_failed_checks(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "unhealthy owners");
    repeat_last_action(gen, random_between(gen, 200, 3000), 0);
    add_action(gen, random_fault_time(gen, 0), "healthy n1-n4");
    repeat_last_action(gen, random_between(gen, 200, 3000), 0);
}

static void gen_vm_freeze(struct generator *gen)
{
    const uint64_t duration_ms = random_between(gen, 1, 2ull * gen->limits->pause_ms);
    const bool has_sessions =
        /*
         * Do not freeze nodes if BFD is used, because its checks assume that clocks keep running.
         */
        strncmp(gen->draft->lines[0], "bfd", 3) == 0;
    if (!gen->draft->is_mild && !has_sessions)
        add_action(gen, random_fault_time(gen, duration_ms), "freeze owners for %" PRIu64 "ms",
                   duration_ms);
}

/* Change the voter list. Repeat the proposal, because voters that have just started reject it. */
static void gen_voter_change(struct generator *gen)
{
    add_statement(gen, "voters n1-n4");
    add_action(gen, random_fault_time(gen, 0), "propose_voters n1-n4");
    repeat_last_action(gen, random_between(gen, 200, 3000), 0);
}

static void gen_failover_groups(struct generator *gen)
{
    static const struct weighted_generator kinds[] = {
        {gen_vm_freeze, 30}, {gen_handover, 50}, {gen_failed_checks, 40}, {gen_voter_change, 25}};
    if (!random_chance(gen, 40))
        return;
    add_statement(gen, "voters n1-n3");
    const bool preempts = random_chance(gen, 30);
    const uint64_t count = random_between(gen, 1, 20);
    add_statement(gen, "group a*%" PRIu64 " n4,n1-n2%s%s", count, count % 2 ? " changing" : "",
                  preempts ? " preempt_delay 1s" : "");
    add_statement(gen, "group b n2-n3%s%s", random_chance(gen, 50) ? " any" : "",
                  sim_draft_table(gen->draft, 0));
    if (count % 3 == 0)
        add_statement(gen, "group c n4,n1-n2%s", sim_draft_table(gen->draft, 1));
    run_generators(gen, kinds, SL_COUNT_OF(kinds));
}

/* ---- dual planes: only one plane fails at a time, so no false deaths are allowed ---- */

#define EPISODES_MAX 3
/* Minimum time between the end of one plane fault and the next. */
#define REST_MS      3000

static void gen_plane_fault(struct generator *gen, char plane, uint64_t from_ms, uint64_t until_ms)
{
    static const char *const paths[] = {"all",       "all",       "n1",  "n4", "n1 n2",     "n3 n4",
                                        "n4 -> all", "all -> n3", "30%", "z1", "10% -> 50%"};
    static const char *const cables[] = {"n1", "n4", "n1-n3", "25%"};
    const bool is_cable = random_chance(gen, 25);
    if (is_cable)
        add_action(gen, from_ms, "unplug %c %s", plane,
                   cables[random_between(gen, 0, SL_COUNT_OF(cables) - 1)]);
    else
        add_action(gen, from_ms, "block %c %s", plane,
                   paths[random_between(gen, 0, SL_COUNT_OF(paths) - 1)]);
    add_action(gen, until_ms, "%s %c", is_cable ? "plug" : "unblock", plane);
}

/* With probability `percent`, add a second plane and single-plane faults. */
static void gen_dual_plane_faults(struct generator *gen, uint32_t percent)
{
    struct sim_draft *draft = gen->draft;
    /* Reseed so that this choice is independent of the rest of the scenario. */
    gen->prng.state = ~draft->seed;
    if (!random_chance(gen, percent))
        return;
    const bool is_mixed = random_chance(gen, 20);
    draft->planes = is_mixed ? "all but n2" : "all";
    uint64_t at_ms = random_between(gen, 500, draft->faults_ms / 2);
    for (uint32_t i = 0; i < EPISODES_MAX && at_ms + 500 < draft->faults_ms &&
                         draft->event_count + 2 <= SIM_DRAFT_EVENTS_MAX;
         i++) {
        const uint64_t until_ms = random_between(gen, at_ms + 1, draft->faults_ms - 100);
        gen_plane_fault(gen, is_mixed || random_chance(gen, 50) ? 'b' : 'a', at_ms, until_ms);
        at_ms = until_ms + REST_MS + random_between(gen, 0, 2000);
    }
}

/* ---- workload: kv writes and user events ---- */

static const char *const selectors[] = {"1 nodes", "5 nodes", "n4", "all"};

static void gen_writes(struct generator *gen)
{
    uint64_t keys = random_between(gen, 1, 30);
    add_action(gen, random_fault_time(gen, 0), "set %s load*%" PRIu64 " of %" PRIu64 " bytes",
               selectors[random_between(gen, 0, 3)], keys, random_between(gen, 0, 100));
    repeat_last_action(gen, random_between(gen, 20, 2000), 0);
}

static void gen_expiring_keys(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "set %s lease*3 for %" PRIu64 "ms 3 times",
               selectors[random_between(gen, 0, 3)], random_between(gen, 1, 5000));
    repeat_last_action(gen, random_between(gen, 500, 5000), 0);
}

/* Delete up to 40 keys. */
static void gen_deletions(struct generator *gen)
{
    uint64_t at_ms = random_fault_time(gen, 2000);
    const char *selector = selectors[random_between(gen, 2, 3)];
    add_action(gen, at_ms, "set %s queue*40 40 times", selector);
    add_action(gen, at_ms + random_between(gen, 1, 1900), "delete %s queue*40 %" PRIu64 " times",
               selector, random_between(gen, 1, 40));
}

/* Mix stable keys with short-lived ones, which leave tombstones when they expire. */
static void gen_short_lived_keys(struct generator *gen)
{
    const uint64_t at_ms = random_fault_time(gen, 2000);
    add_action(gen, at_ms, "set n4 route*100 %" PRIu64 " times", random_between(gen, 1, 100));
    add_action(gen, at_ms, "set n4 session*400 for %" PRIu64 "ms", random_between(gen, 100, 2000));
    repeat_last_action(gen, random_between(gen, 30, 200), 0);
}

static void gen_events(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "event %s deploy",
               selectors[random_between(gen, 0, 3)]);
    if (random_chance(gen, 50))
        repeat_last_action(gen, random_between(gen, 100, 5000), 0);
}

static void gen_numbers(struct generator *gen)
{
    add_action(gen, random_fault_time(gen, 0), "set all load to skewed 1000");
}

static const struct weighted_generator kv_workloads[] = {
    {gen_writes, 70}, {gen_expiring_keys, 30}, {gen_deletions, 40},
    {gen_events, 40}, {gen_numbers, 30},       {gen_short_lived_keys, 30},
};

static void gen_kv_workload(struct generator *gen)
{
    if (random_chance(gen, 50))
        run_generators(gen, kv_workloads, SL_COUNT_OF(kv_workloads));
    if (random_chance(gen, 40))
        add_statement(gen, "tags %" PRIu64, random_between(gen, 1, 4));
}

/* ---- complete scenarios: topology, settings and faults ---- */

static const struct profile_limits profiles[] = {
    {"lan", 4, 300, 2000, 10, 500, 20, 10, 2},
    {"wan", 4, 300, 2000, 200, 2000, 40, 20, 2},
    {"fast", 2, 100, 500, 1, 50, 6, 1, 1},
};

static void gen_zones(struct generator *gen)
{
    struct sim_draft *draft = gen->draft;
    /* Draw the size limit first, so that small clusters are as common as large ones. */
    static const uint32_t sizes[] = {16, 40, 100, 300};
    uint32_t max = sizes[random_between(gen, 0, 3)];
    max = SL_MIN(max, gen->limits->nodes_max);
    uint32_t nodes = (uint32_t)random_between(gen, 8, max);
    draft->zone_count =
        random_chance(gen, 40) ? 1 : (uint32_t)random_between(gen, 2, SIM_DRAFT_ZONES_MAX);
    for (uint32_t i = 0; i < draft->zone_count; i++) {
        uint32_t left = draft->zone_count - i - 1;
        draft->zone_nodes[i] = left == 0 ? nodes : (uint32_t)random_between(gen, 1, nodes - left);
        nodes -= draft->zone_nodes[i];
        for (uint32_t j = i + 1; j < draft->zone_count; j++)
            draft->far_rtt_us[i][j] = 1000 * random_between(gen, 1, gen->limits->far_rtt_ms);
    }
    draft->rtt_us = random_between(gen, 100, gen->limits->near_rtt_us);
    draft->jitter_us = random_between(gen, 0, draft->rtt_us);
    if (random_chance(gen, 40)) {
        draft->joiners =
            (uint32_t)random_between(gen, 1, sim_draft_node_count(draft) - SIM_DRAFT_NODES_MIN);
        draft->join_at_ms = random_fault_time(gen, 5000);
        draft->join_over_ms = random_between(gen, 0, 4000);
    }
}

static void gen_protocol_settings(struct generator *gen)
{
    static const struct {
        const char *key;
        uint32_t min, max;
        bool weakens; /* the option can weaken failure detection or gossip */
    } knobs[] = {
        {"gossip_fanout", 2, 5, true},         {"probe_tries", 2, 5, true},
        {"probe_helpers", 1, 6, true},         {"suspicion_confirmations", 0, 4, true},
        {"transmit_multiplier", 2, 6, true},   {"max_rumors", 32, 512, true},
        {"max_suspicions", 8, 128, true},      {"max_udp_payload", SL_FRAME_BYTES_MIN, 1400, false},
        {"table_load_percent", 10, 90, false},
    };
    for (size_t i = 0; i < SL_COUNT_OF(knobs); i++) {
        struct sim_draft *draft = gen->draft;
        if (!random_chance(gen, 12) || (knobs[i].weakens && draft->is_mild) ||
            draft->knob_count == SIM_DRAFT_KNOBS_MAX)
            continue;
        snprintf(draft->knobs[draft->knob_count++], sizeof(draft->knobs[0]), "%s %" PRIu64,
                 knobs[i].key, random_between(gen, knobs[i].min, knobs[i].max));
    }
}

/* Add BFD sessions, and at most one fast neighbor, which fits every profile's bandwidth limit. */
static void gen_bfd_sessions(struct generator *gen)
{
    if (!random_chance(gen, 40))
        return;
    add_statement(gen, "bfd n2 n3-n4 every %" PRIu64 "ms x%" PRIu64, random_between(gen, 3, 50),
                  random_between(gen, 1, 5));
    add_statement(gen, "bfd n1 all every %" PRIu64 "ms x%" PRIu64, random_between(gen, 50, 1000),
                  random_between(gen, 2, 5));
    if (random_chance(gen, 50))
        add_statement(gen, "fastprobe n4 n3 every 50ms x%" PRIu64, random_between(gen, 2, 5));
}

static const struct profile_limits *choose_profile(struct generator *gen)
{
    uint32_t at = sl_prng_below(&gen->prng, 10);
    const struct profile_limits *limits = profiles;
    for (; at >= limits->weight; limits++)
        at -= limits->weight;
    return limits;
}

static void sort_events_by_time(struct sim_draft *draft)
{
    for (uint32_t i = 1; i < draft->event_count; i++) {
        for (uint32_t j = i; j > 0 && draft->events[j].at_ms < draft->events[j - 1].at_ms; j--) {
            struct sim_draft_event later = draft->events[j - 1];
            draft->events[j - 1] = draft->events[j];
            draft->events[j] = later;
        }
    }
}

/* Rotate the cluster key on all nodes, including stopped ones. */
static void gen_key_rotation(struct generator *gen)
{
    uint64_t at_ms = random_fault_time(gen, 3000);
    if (!gen->draft->is_sealed || !random_chance(gen, 30))
        return;
    add_action(gen, at_ms, "key 2 install all");
    add_action(gen, at_ms + random_between(gen, 1, 1000), "key 2 use all");
    add_action(gen, at_ms + random_between(gen, 2000, 3000), "key 1 retire all");
}

/* Simulate restoring VM snapshots, which rewinds TX counters. */
static void gen_snapshot_restores(struct generator *gen)
{
    if (gen->draft->is_sealed && random_chance(gen, 10))
        add_action(gen, random_fault_time(gen, 0), "rewind %" PRIu64 " nodes by %" PRIu64 " frames",
                   random_between(gen, 1, 3), random_between(gen, 1, 10000));
}

/*
 * Revoke a member and inject faults into the authority's store. Lift the revocation afterward, so
 * that the views can converge.
 */
static void gen_revocation(struct generator *gen)
{
    if (!random_chance(gen, 20))
        return;
    gen->draft->has_policy_store = true;
    uint64_t at_ms = random_fault_time(gen, 2000);
    add_action(gen, at_ms, "revoke n2");
    add_action(gen, at_ms + random_between(gen, 0, 1900), "allow n2");
    uint64_t outage_ms = random_between(gen, 1, gen->draft->faults_ms - 1000);
    if (random_chance(gen, 50))
        add_action(gen, random_fault_time(gen, outage_ms), "outage all for %" PRIu64 "ms",
                   outage_ms);
    if (random_chance(gen, 50))
        add_action(gen, random_fault_time(gen, 0), "restore %" PRIu64 "ms",
                   random_between(gen, 1, 20000));
}

/* Restart a node while another one is draining or in maintenance. */
static void gen_drain_or_maintenance(struct generator *gen)
{
    const uint64_t for_ms = gen->draft->faults_ms / 2, at_ms = random_fault_time(gen, for_ms);
    const bool is_maintenance = random_chance(gen, 50);
    if (!random_chance(gen, 30))
        return;
    add_action(gen, at_ms, "%s n3 for %" PRIu64 "ms", is_maintenance ? "maintain" : "drain",
               for_ms);
    if (is_maintenance && !gen->draft->is_mild)
        add_action(gen, at_ms + for_ms / 4, "pause n3 for %" PRIu64 "ms", for_ms / 2);
    add_action(gen, at_ms + for_ms / 4, "crash n4");
    add_action(gen, at_ms + for_ms / 3, "restart n4");
}

void sim_draft_generate(struct sim_draft *draft, uint64_t seed)
{
    struct generator gen = {.prng = {seed}, .draft = draft};
    memset(draft, 0, sizeof(*draft));
    draft->seed = draft->run_seed = seed;
    draft->settles = true;
    gen.limits = choose_profile(&gen);
    draft->profile = gen.limits->profile;
    draft->is_sealed = seed % 2 == 1;
    draft->is_mild = random_chance(&gen, 60);
    draft->faults_ms =
        1000 * random_between(&gen, gen.limits->faults_s, 3ull * gen.limits->faults_s);
    gen_zones(&gen);
    gen_protocol_settings(&gen);
    gen_faults(&gen);
    gen_kv_workload(&gen);
    gen_key_rotation(&gen);
    gen_revocation(&gen);
    gen_bfd_sessions(&gen);
    gen_snapshot_restores(&gen);
    gen_failover_groups(&gen);
    gen_dual_plane_faults(&gen, 20);
    gen_drain_or_maintenance(&gen);
    if (seed / 2 % 2 == 1)
        add_statement(&gen, "ecmp ports");
    if (seed % 3 != 0)
        add_statement(&gen, "announced crashes");
    sort_events_by_time(draft);
}

/* ---- adversary scenarios: n4 is compromised, and all other faults are mild ---- */

/* Nodes that never start, whose names the adversary can use. */
#define UNUSED_NODES 4

static const struct profile_limits lan = {.profile = "lan", .faults_s = 20, .far_rtt_ms = 2};

static void gen_cluster(struct generator *gen)
{
    struct sim_draft *draft = gen->draft;
    draft->zone_count = (uint32_t)random_between(gen, 1, 3);
    uint32_t left = SIM_ADVERSARY_MEMBERS;
    for (uint32_t i = 0; i + 1 < draft->zone_count; i++) {
        draft->zone_nodes[i] = (uint32_t)random_between(gen, 4, 20 / draft->zone_count);
        left -= draft->zone_nodes[i];
    }
    draft->zone_nodes[draft->zone_count - 1] = left + UNUSED_NODES;
    draft->unused = UNUSED_NODES;
    draft->rtt_us = random_between(gen, 100, 2000);
    draft->jitter_us = random_between(gen, 0, draft->rtt_us);
    if (random_chance(gen, 40)) {
        draft->joiners = (uint32_t)random_between(gen, 1, 3);
        draft->join_at_ms = random_fault_time(gen, 5000);
    }
}

/* Crash n5 after a warm-up, at least 8 s before the attacks end. */
static void gen_background_faults(struct generator *gen)
{
    add_action(gen, 0, "loss %" PRIu64 "%%", random_between(gen, 0, 2));
    add_action(gen, random_between(gen, 10000, gen->draft->faults_ms - 8000), "crash n5");
    if (random_chance(gen, 40)) {
        const uint64_t at_ms = random_fault_time(gen, 6000);
        add_action(gen, at_ms, random_chance(gen, 50) ? "crash n6" : "leave n6");
        add_action(gen, at_ms + random_between(gen, 2000, 5000), "restart n6");
    }
    if (random_chance(gen, 20))
        add_action(gen, random_fault_time(gen, 0), "leave n7");
    if (random_chance(gen, 30)) {
        add_action(gen, random_fault_time(gen, 500), "pause n8 for %" PRIu64 "ms",
                   random_between(gen, 50, 400));
        repeat_last_action(gen, random_between(gen, 3000, 8000), 500);
    }
    if (random_chance(gen, 20))
        add_action(gen, random_fault_time(gen, 0), "loss %" PRIu64 "%% n4 -> all",
                   random_between(gen, 10, 60));
}

/*
 * Generate kv writes and user events. Some follow the end of the attacks, to reveal lasting damage.
 */
static void gen_workload(struct generator *gen)
{
    const uint64_t end_ms = gen->draft->faults_ms;
    add_action(gen, random_fault_time(gen, 0), "set all load to skewed 1000");
    add_action(gen, random_fault_time(gen, 0), "set 3 nodes queue*8 2 times");
    repeat_last_action(gen, random_between(gen, 200, 3000), 0);
    if (random_chance(gen, 50))
        add_action(gen, random_fault_time(gen, 0), "delete all queue*8 4 times");
    if (random_chance(gen, 30))
        add_action(gen, random_fault_time(gen, 0), "set all lease for 3s");
    if (random_chance(gen, 50))
        add_action(gen, random_fault_time(gen, 0), "event 5 nodes deploy");
    add_action(gen, end_ms, "set all last");
    add_action(gen, end_ms, "event all done");
}

static void gen_attacks(struct generator *gen, bool is_silent)
{
    static const char *const topics[] = {"members", "skippable", "state", "counters", "replies"};
    static const uint32_t intervals_ms[] = {2, 10, 10, 50, 200};
    for (uint64_t left = random_between(gen, 1, 4); left > 0; left--) {
        const uint64_t at_ms = random_between(gen, 1, 8000);
        const char *topic = topics[random_between(gen, 0, 4)];
        const uint32_t every_ms = intervals_ms[random_between(gen, 0, 4)];
        if (!is_silent)
            add_action(gen, at_ms, "attack n4 about %s every %ums for %" PRIu64 "ms", topic,
                       every_ms, gen->draft->faults_ms - at_ms);
    }
}

void sim_draft_generate_adversary(struct sim_draft *draft, uint64_t seed,
                                  enum sim_draft_adversary adversary)
{
    struct generator gen = {.prng = {seed}, .draft = draft, .limits = &lan};
    memset(draft, 0, sizeof(*draft));
    draft->seed = draft->run_seed = seed;
    draft->adversary = adversary;
    draft->profile = lan.profile;
    draft->settles = draft->is_sealed = true;
    draft->has_policy_store = adversary != SIM_ADVERSARY_KEY;
    draft->faults_ms = 1000 * random_between(&gen, lan.faults_s, lan.faults_s + 10);
    gen_cluster(&gen);
    gen_background_faults(&gen);
    gen_workload(&gen);
    gen_key_rotation(&gen);
    gen_attacks(&gen, adversary == SIM_ADVERSARY_SILENT);
    if (draft->has_policy_store)
        add_action(&gen, random_fault_time(&gen, 0), "revoke n%u", sim_draft_node_count(draft));
    gen_dual_plane_faults(&gen, seed % 5 < 2 ? 100 : 0);
    sort_events_by_time(draft);
}
