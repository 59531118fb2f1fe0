/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Generates scenarios in which a steady load of writes takes a part of the links between zones.
 * Faults and bursts cause a backlog, after which the delay must return to what it was. In other
 * scenarios, one node cannot carry the load, and must not delay the rest.
 */
#include <stdarg.h>

#include "bench/sim/swarm/swarm.h"
#include "lib/base/macros.h"
#include "lib/wire/log_record.h"

/* The time before the first fault, in which the usual delay is measured. */
#define WARM_UP_MS        6000
#define FAULTS_MS         12000
#define UNTIL_END         " until 18s" /* the sum of these two */
/*
 * Time for zones that have declared each other dead to meet again, or for a relay that was bypassed
 * to return after 8 s, and to open its window.
 */
#define REUNION_MS        10000
/* Time between two writes of one writer's load. */
#define INTERVAL_MS       10
#define KEY_BYTES         8
/* A node relays each change to at most two children on each of the two rings. */
#define CHILDREN_MAX      4
/* An MTU, and a value that needs a larger one. */
#define SMALL_MTU         900
#define LARGE_VALUE_BYTES 1000

struct generator {
    struct sl_prng prng;
    struct sim_draft *draft;
    uint32_t value_bytes;
    uint32_t load_rate;   /* bytes per second that the writers add to their logs */
    uint32_t store_bytes; /* size of all keys, which bounds the backlog */
};

static uint32_t random_between(struct generator *gen, uint32_t min, uint32_t max)
{
    return min + sl_prng_below(&gen->prng, max - min + 1);
}

static void __attribute__((format(printf, 3, 4))) add_action(struct generator *gen, uint32_t at_ms,
                                                             const char *format, ...)
{
    struct sim_draft_event event = {.at_ms = at_ms, .spares_host = at_ms % 2 == 1};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(event.what, sizeof(event.what), format, arguments);
    va_end(arguments);
    sim_draft_add_action(gen->draft, &event);
}

static uint32_t entry_bytes(const struct generator *gen)
{
    return SL_ENTRY_HEAD_BYTES + KEY_BYTES + gen->value_bytes;
}

static void generate_zones(struct generator *gen)
{
    struct sim_draft *draft = gen->draft;
    draft->zone_count = random_between(gen, 2, 3);
    for (uint32_t i = 0; i < draft->zone_count; i++) {
        draft->zone_nodes[i] = random_between(gen, draft->has_weak_node ? 4 : 2, i == 0 ? 6 : 16);
        for (uint32_t j = i + 1; j < draft->zone_count; j++)
            draft->far_rtt_us[i][j] = random_between(gen, 4000, 60000);
    }
    draft->rtt_us = random_between(gen, 100, 2000);
    draft->jitter_us = draft->rtt_us / 4;
    draft->link_rate = random_between(gen, 250000, 1250000);
    draft->link_queue_ms = random_between(gen, 10, 200);
}

/* Between one and four nodes write, and together take 10% to 50% of a link. */
static void generate_load(struct generator *gen)
{
    gen->value_bytes = random_between(gen, 32, 400);
    const uint32_t writers = random_between(gen, 1, SIM_DRAFT_NODES_MIN);
    const uint32_t unit_rate = writers * entry_bytes(gen) * 1000 / INTERVAL_MS;
    const uint32_t wanted_rate = gen->draft->link_rate / 100 * random_between(gen, 10, 50);
    const uint32_t times = SL_MAX(wanted_rate / unit_rate, 1u);
    const uint32_t keys = times * random_between(gen, 1000, 5000) / INTERVAL_MS;
    gen->load_rate = times * unit_rate;
    gen->store_bytes = writers * keys * entry_bytes(gen);
    gen->draft->link_rate = SL_MAX(gen->draft->link_rate, 2 * gen->load_rate);
    SIM_DRAFT_ADD_STATEMENT(
        gen->draft, "at 1s every %ums%s set n1-n%u load*%u of %u bytes %u times", INTERVAL_MS,
        gen->draft->has_weak_node ? UNTIL_END : "", writers, keys, gen->value_bytes, times);
}

/* Give single nodes a slower link or other settings, which still carry the load. */
static void generate_unequal_nodes(struct generator *gen)
{
    static const char *const settings[] = {"bandwidth_limit 50KB", "bandwidth_limit 1MB",
                                           "gossip_interval 200ms", "max_pause 2s"};
    const uint32_t rate = CHILDREN_MAX * gen->draft->link_rate;
    if (random_between(gen, 0, 1) == 0)
        SIM_DRAFT_ADD_STATEMENT(gen->draft, "link %u n%u", rate, random_between(gen, 1, 4));
    if (random_between(gen, 0, 1) == 0)
        SIM_DRAFT_ADD_STATEMENT(gen->draft, "set state_bandwidth_limit %u for n%u", rate,
                                random_between(gen, 1, 4));
    const uint32_t index = random_between(gen, 0, 2 * SL_COUNT_OF(settings) - 1);
    if (index < SL_COUNT_OF(settings))
        SIM_DRAFT_ADD_STATEMENT(gen->draft, "set %s for n%u", settings[index],
                                random_between(gen, 1, 4));
}

/* Weaken a node that does not write. A writer leaves right after its last change. */
static void generate_weak_node(struct generator *gen)
{
    struct sim_draft *draft = gen->draft;
    const uint32_t node = random_between(gen, SIM_DRAFT_NODES_MIN + 1, sim_draft_node_count(draft));
    const uint32_t rate = gen->load_rate / 100 * random_between(gen, 50, 200);
    switch (random_between(gen, 0, 2)) {
    case 0:
        SIM_DRAFT_ADD_STATEMENT(draft, "link %u n%u", rate, node);
        break;
    case 1:
        SIM_DRAFT_ADD_STATEMENT(draft, "set state_bandwidth_limit %u for n%u", rate, node);
        break;
    default:
        SIM_DRAFT_ADD_STATEMENT(draft, "mtu %u n%u", SMALL_MTU, node);
    }
    SIM_DRAFT_ADD_STATEMENT(draft, "at 1s every 200ms" UNTIL_END " set n1 large*20 of %u bytes",
                            LARGE_VALUE_BYTES);
    add_action(gen, (uint32_t)draft->faults_ms + 1, "leave n1");
}

/* Write what a link carries in up to three seconds, all at once. */
static void generate_burst(struct generator *gen, uint32_t at_ms)
{
    const uint32_t bytes = gen->draft->link_rate / 1000 * random_between(gen, 500, 3000);
    const uint32_t keys = bytes / entry_bytes(gen);
    gen->store_bytes += bytes;
    add_action(gen, at_ms, "set n%u b%u/*%u of %u bytes %u times", random_between(gen, 1, 4),
               gen->draft->event_count, keys, gen->value_bytes, keys);
}

/*
 * Faults of the network last until the end of the fault phase, unless the next one replaces them.
 */
static void generate_fault(struct generator *gen, uint32_t at_ms)
{
    static const char *const victims[] = {"n1", "2 nodes", "30%", "zone z2"};
    const char *victim = victims[random_between(gen, 0, SL_COUNT_OF(victims) - 1)];
    const uint32_t for_ms = random_between(gen, 1, (uint32_t)gen->draft->faults_ms - at_ms);
    gen->draft->is_mild = false;
    switch (random_between(gen, 0, 5)) {
    case 0:
        add_action(gen, at_ms, "partition %s", victim);
        add_action(gen, at_ms + for_ms, "heal");
        break;
    case 1:
        add_action(gen, at_ms, "crash %s", victim);
        add_action(gen, at_ms + for_ms, "restart crashed");
        break;
    case 4:
        add_action(gen, at_ms, "leave %s", victim);
        add_action(gen, at_ms + for_ms, "restart leavers");
        break;
    case 2:
        add_action(gen, at_ms, "pause %s for %ums", victim, for_ms);
        break;
    case 3:
        add_action(gen, at_ms, "loss %u%% z1 z2", random_between(gen, 5, 40));
        break;
    default:
        add_action(gen, at_ms, "link %u z1 z2", gen->load_rate / random_between(gen, 1, 4));
    }
}

static void generate_faults(struct generator *gen)
{
    generate_unequal_nodes(gen);
    for (uint32_t left = random_between(gen, 1, 3); left > 0; left--) {
        const uint32_t at_ms = WARM_UP_MS + random_between(gen, 0, FAULTS_MS - 1);
        (random_between(gen, 0, 3) == 0 ? generate_burst : generate_fault)(gen, at_ms);
    }
}

void sim_draft_generate_load(struct sim_draft *draft, uint64_t seed)
{
    struct generator gen = {.prng = {seed}, .draft = draft};
    *draft = (struct sim_draft){
        .seed = seed,
        .run_seed = seed,
        .profile = "lan",
        .is_sealed = true,
        .is_mild = true,
        .settles = true,
        .faults_ms = WARM_UP_MS + FAULTS_MS,
    };
    draft->has_weak_node = random_between(&gen, 0, 3) == 0;
    generate_zones(&gen);
    generate_load(&gen);
    (draft->has_weak_node ? generate_weak_node : generate_faults)(&gen);
    /* The capacity that the load leaves may carry all keys twice. */
    draft->recovery_ms =
        REUNION_MS + 2000ull * gen.store_bytes / (draft->link_rate - gen.load_rate);
}
