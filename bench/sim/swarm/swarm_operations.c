/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Generates scenarios in which a small cluster goes through restarts, stalls and operator mistakes.
 * The network is lossless and the incidents do not overlap, so each recovery has a tight deadline.
 * The scenarios of swarm_generate.c overlap their faults, and can only require convergence at the
 * end.
 */
#include <stdarg.h>

#include "bench/sim/swarm/swarm.h"
#include "lib/base/macros.h"

/*
 * Deadline for connected nodes to form one cluster: one reconnect interval of the lan profile, plus
 * its jitter and the time to exchange views.
 */
#define MERGE_TIMEOUT_MS 8000
/* Fault-free time after each incident. It must exceed every recovery deadline. */
#define RECOVERY_MS      15000
/* Minimum time for which a fault keeps recurring. It must exceed the deadline of a failover. */
#define RECURRENCE_MS    10000

struct generator {
    struct sl_prng prng;
    struct sim_draft *draft;
    uint64_t now_ms; /* time of the latest event */
};

static uint32_t random_between(struct generator *gen, uint32_t min, uint32_t max)
{
    return min + sl_prng_below(&gen->prng, max - min + 1);
}

static bool random_chance(struct generator *gen, uint32_t percent)
{
    return sl_prng_below(&gen->prng, 100) < percent;
}

static void __attribute__((format(printf, 3, 0))) add_event(struct generator *gen,
                                                            struct sim_draft_event event,
                                                            const char *format, va_list arguments)
{
    event.spares_host = (event.at_ms + gen->draft->seed) % 2 == 1;
    vsnprintf(event.what, sizeof(event.what), format, arguments);
    sim_draft_add_action(gen->draft, &event);
}

static void __attribute__((format(printf, 3, 4)))
add_delayed_action(struct generator *gen, uint32_t delay_ms, const char *format, ...)
{
    gen->now_ms += delay_ms;
    va_list arguments;
    va_start(arguments, format);
    add_event(gen, (struct sim_draft_event){.at_ms = gen->now_ms}, format, arguments);
    va_end(arguments);
}

static void add_statement(struct sim_draft *draft, const char *text)
{
    snprintf(draft->lines[draft->line_count++], sizeof(draft->lines[0]), "%s", text);
}

static void crash_and_restart(struct generator *gen, const char *selector)
{
    add_delayed_action(gen, 1000, "crash %s", selector);
    add_delayed_action(gen, random_between(gen, 100, 2000), "restart crashed");
}

/*
 * Restart all seed nodes, sometimes during maintenance. A member in maintenance is not suspected,
 * so recovery then cannot rely on failure detection.
 */
static void restart_all_seeds(struct generator *gen)
{
    static const char *const seeds[] = {"n1", "n1-n2", "n1-n3"};
    const char *selector = seeds[gen->draft->live_seeds - 1];
    if (random_chance(gen, 50))
        add_delayed_action(gen, 0, "maintain %s for %ums", selector, RECOVERY_MS);
    crash_and_restart(gen, selector);
}

static void restart_some_nodes(struct generator *gen)
{
    static const char *const selector[] = {"n1", "2 nodes", "all but n4", "all"};
    crash_and_restart(gen, selector[random_between(gen, 0, SL_COUNT_OF(selector) - 1)]);
}

/*
 * Make a seed node leave and restart. Peers have no reason to contact a member that left, so the
 * seed must find them itself.
 */
static void restart_seed_gracefully(struct generator *gen)
{
    add_delayed_action(gen, 0, "leave n1");
    add_delayed_action(gen, random_between(gen, 2000, 4000), "restart n1");
}

/*
 * Revoke n4 and later allow it again. Like an embedded node, n4 cannot read the authority's store,
 * so it must learn of the change from its peers.
 */
static void revoke_and_readmit_node(struct generator *gen)
{
    gen->draft->has_policy_store = true;
    add_delayed_action(gen, 0, "revoke n4");
    add_delayed_action(gen, 4000, "outage n4 for %ums", RECOVERY_MS + 8000);
    if (random_chance(gen, 70))
        crash_and_restart(gen, "all but n4");
    add_delayed_action(gen, 8000, "allow n4");
}

static void advertise_wrong_address(struct generator *gen)
{
    add_delayed_action(gen, 0, "misadvertise n4");
    crash_and_restart(gen, "n4");
    gen->now_ms += RECOVERY_MS;
    crash_and_restart(gen, "n4");
}

/*
 * Stall a node while keys are written. One key expires during the stall, one waits in the node's
 * receive queue, and one is written afterward.
 */
static void stall_during_writes(struct generator *gen)
{
    const uint32_t stall_ms = random_between(gen, 1000, 10000);
    const uint32_t ttl_ms = stall_ms + random_between(gen, 1000, 4000);
    add_delayed_action(gen, 0, "pause n3 for %ums", stall_ms);
    add_delayed_action(gen, 100, "set n1-n2 expired for %ums", stall_ms / 3);
    add_delayed_action(gen, 500, "set n1-n2 queued for %ums", ttl_ms);
    add_delayed_action(gen, stall_ms - random_between(gen, 0, 600), "set n1-n2 fresh for %ums",
                       ttl_ms);
    if (random_chance(gen, 50))
        add_delayed_action(gen, 0, "maintain n2 for %ums", ttl_ms);
}

/* Fail a health check on n3, and then restart n3, which is what clears the simulated failure. */
static void fail_health_check(struct generator *gen)
{
    add_delayed_action(gen, 0, "fail_check n3");
    crash_and_restart(gen, "n3");
}

/* A fault of one candidate. It recurs unless `period_ms` is 0. */
struct disturbance {
    uint32_t node, duration_ms, period_ms, repeats;
};

static void __attribute__((format(printf, 4, 5))) add_step(struct generator *gen,
                                                           const struct disturbance *d,
                                                           uint32_t offset_ms, const char *format,
                                                           ...)
{
    struct sim_draft_event event = {.at_ms = gen->now_ms + offset_ms, .every_ms = d->period_ms};
    event.until_ms = event.at_ms + d->repeats * d->period_ms;
    va_list arguments;
    va_start(arguments, format);
    add_event(gen, event, format, arguments);
    va_end(arguments);
}

static void add_host_fault(struct generator *gen, const struct disturbance *d)
{
    static const char *const faults[] = {"disconnect",   "lose_gateway", "stop_service",
                                         "stop_service", "pause",        "drain",
                                         "firewall",     "firewall",     "drop_ip"};
    add_step(gen, d, 0, "%s n%u for %ums", faults[random_between(gen, 0, SL_COUNT_OF(faults) - 1)],
             d->node, d->duration_ms);
}

static void add_handover(struct generator *gen, const struct disturbance *d)
{
    add_step(gen, d, 0, "handover n%u", d->node);
}

static void add_crash(struct generator *gen, const struct disturbance *d)
{
    add_step(gen, d, 0, "crash n%u", d->node);
    add_step(gen, d, d->duration_ms, "restart n%u", d->node);
}

static void add_one_way_firewall(struct generator *gen, const struct disturbance *d)
{
    add_step(gen, d, 0, random_chance(gen, 50) ? "block a n%u -> all" : "block a all -> n%u",
             d->node);
    add_step(gen, d, d->duration_ms, "unblock a n%u", d->node);
}

/* Make the node mute or deaf, which also cuts it off from the client and its tracked address. */
static void add_one_way_link(struct generator *gen, const struct disturbance *d)
{
    add_step(gen, d, 0, random_chance(gen, 50) ? "partition n%u -> all" : "partition all -> n%u",
             d->node);
    add_step(gen, d, 0, "lose_gateway n%u for %ums", d->node, d->duration_ms);
    add_step(gen, d, d->duration_ms, "heal n%u", d->node);
}

/* Return a time within 25% of one of the lease protocol's timers, on either side. */
static uint32_t random_near_timer_ms(struct generator *gen, uint32_t lease_ms)
{
    const uint32_t timers_ms[] = {
        lease_ms / 4,     /* renewal */
        lease_ms / 2,     /* loss of contact */
        lease_ms * 4 / 5, /* validity of a vote */
        lease_ms,         /* expiry of a vote */
        lease_ms + 1500,  /* wait after carrier returns */
        4000,             /* wait after a start */
        10000,            /* hold-down */
    };
    return timers_ms[random_between(gen, 0, SL_COUNT_OF(timers_ms) - 1)] *
           random_between(gen, 75, 125) / 100;
}

/*
 * Unlike other incidents, these may overlap, because the VIP invariants have their own deadlines.
 */
static void disturb_candidates(struct generator *gen, uint32_t lease_ms)
{
    static void (*const kinds[])(struct generator *, const struct disturbance *) = {
        add_host_fault, add_host_fault, add_host_fault,       add_host_fault,   add_host_fault,
        add_handover,   add_crash,      add_one_way_firewall, add_one_way_link,
    };
    uint64_t end_ms = 0;
    for (uint32_t left = random_between(gen, 4, 14); left > 0; left--) {
        struct disturbance d = {.node = random_between(gen, 1, 3)};
        d.duration_ms = random_between(gen, 100, random_chance(gen, 50) ? 1500 : 12000);
        if (random_chance(gen, 25)) {
            d.duration_ms = random_near_timer_ms(gen, lease_ms);
            d.period_ms = d.duration_ms + random_near_timer_ms(gen, lease_ms);
            d.repeats = 1 + RECURRENCE_MS / d.period_ms;
        }
        gen->now_ms += random_between(gen, 1, 6000);
        kinds[random_between(gen, 0, SL_COUNT_OF(kinds) - 1)](gen, &d);
        end_ms = SL_MAX(end_ms, gen->now_ms + d.repeats * d.period_ms + d.duration_ms);
    }
    gen->now_ms = end_ms + RECOVERY_MS;
}

static void generate_failover_groups(struct generator *gen)
{
    static const char *const setups[][3] = {
        {"voters n1-n2", "group a n1-n2 any", "group b n2,n1 any preempt_delay 2s"},
        {"voters n1-n3", "group a n1-n2", "group b n3,n2,n1 preempt_delay 1s"},
        {"voters n2-n4", "group a n1-n3", "group b n2,n1 any"},
    };
    static const uint32_t leases_ms[] = {300, 1000, 1000, 4000};
    const uint32_t setup = random_between(gen, 0, SL_COUNT_OF(setups) - 1);
    struct sim_draft *draft = gen->draft;
    const uint32_t lease_ms = leases_ms[random_between(gen, 0, SL_COUNT_OF(leases_ms) - 1)];
    snprintf(draft->lines[draft->line_count++], sizeof(draft->lines[0]), "%s lease_duration %ums",
             setups[setup][0], lease_ms);
    for (uint32_t i = 1; i < SL_COUNT_OF(setups[0]); i++)
        snprintf(draft->lines[draft->line_count++], sizeof(draft->lines[0]), "%s%s",
                 setups[setup][i], sim_draft_table(draft, i));
    disturb_candidates(gen, lease_ms);
}

static void generate_cluster(struct generator *gen)
{
    struct sim_draft *draft = gen->draft;
    draft->live_seeds = random_between(gen, 1, 3);
    draft->unused = random_chance(gen, 30) ? random_between(gen, 1, 40) : 0;
    draft->zone_nodes[0] = draft->unused + random_between(gen, SIM_DRAFT_NODES_MIN, 10);
    draft->rtt_us = random_between(gen, 100, 2000);
    draft->jitter_us = draft->rtt_us / 4;
    add_statement(draft, "private records");
    if (random_chance(gen, 60))
        add_statement(draft, "claims signed certified");
    if (random_chance(gen, 60))
        add_statement(draft, "saved state");
    if (random_chance(gen, 40))
        add_statement(draft, "tags 2");
    if (draft->seed % 3 != 0)
        add_statement(draft, "announced crashes");
}

void sim_draft_generate_operations(struct sim_draft *draft, uint64_t seed)
{
    static void (*const episodes[])(struct generator *) = {
        restart_all_seeds,       restart_some_nodes,      restart_seed_gracefully,
        revoke_and_readmit_node, advertise_wrong_address, stall_during_writes,
        fail_health_check,
    };
    struct generator gen = {.prng = {seed}, .draft = draft, .now_ms = 5000};
    *draft = (struct sim_draft){
        .seed = seed,
        .run_seed = seed,
        .profile = "lan",
        .zone_count = 1,
        .is_sealed = true,
        .settles = true,
        .merge_timeout_ms = MERGE_TIMEOUT_MS,
    };
    generate_cluster(&gen);
    for (uint32_t left = random_between(&gen, 1, 3); left > 0; left--) {
        episodes[random_between(&gen, 0, SL_COUNT_OF(episodes) - 1)](&gen);
        gen.now_ms += RECOVERY_MS;
    }
    if (random_chance(&gen, 50))
        generate_failover_groups(&gen);
    draft->faults_ms = gen.now_ms;
}
