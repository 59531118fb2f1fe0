/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks the state that users could read at any time, not only after convergence. Deadlines are
 * enforced only while there are no faults other than node churn.
 */
#include "bench/sim/world/sampler.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/language/settings.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/availability.h"
#include "bench/sim/truth/connectivity.h"
#include "lib/gossip/detect/suspicion.h"
#include "lib/gossip/node/core.h"
#include "lib/host/kv_state.h"
#include "lib/host/service.h"

/* ---- member status and event delivery ---- */

/* A failed path is retested within this time. */
#define PATH_TESTS_NS (20 * SL_SECOND_NS)

#define FEW_CRASHES 3

/* Return true if the node has been a member of a fault-free cluster for `for_ns`. */
static bool has_been_stable(const struct sim_world *world, const struct sim_node *node,
                            uint64_t for_ns)
{
    return node->state == SIM_NODE_UP && node->joined_ns != SIM_NEVER && !node->was_full &&
           sl_engine_leave_duration_ns(node->engine) == 0 &&
           world->now_ns - node->joined_ns >= for_ns &&
           world->now_ns >= world->disturbed_ns + for_ns && sim_node_with_same_name(node) == NULL &&
           !sim_is_recently_revoked(world, node->number);
}

static bool has_tags(const struct sim_node *viewer, const struct sim_node *member)
{
    const struct sim_world *world = viewer->world;
    const uint64_t id = world->directory.entries[member->number].id;
    for (uint32_t i = 0; i < world->scenario->tag_count; i++) {
        char key[16];
        struct sl_kv_item tag;
        const size_t bytes = (size_t)snprintf(key, sizeof(key), "tag/t%u", i);
        if (!sl_kv_get(sl_engine_kv_store(viewer->engine), id, key, bytes, 0, &tag))
            return false;
    }
    return true;
}

/*
 * Return true if nodes may have accepted a forged ALIVE record for the member's current generation.
 * Such a record lists no tags, so the member can be reported up without them.
 */
static bool has_forged_claim(const struct sim_node *member)
{
    return !member->world->scenario->signs_claims &&
           sl_word_generation(member->forged_alive) == sl_word_generation(member->word);
}

static void check_member_up(struct sim_world *world, const struct sim_node *viewer,
                            const struct sim_node *member)
{
    const uint64_t id = world->directory.entries[member->number].id;
    const uint64_t held = sl_view_word(sl_engine_view(viewer->engine), id);
    const uint64_t bound_ns = sim_fault_aftermath_ns(world) + PATH_TESTS_NS;
    if (member->state == SIM_NODE_DOWN || held != member->word || !sl_word_is_live(held))
        return;
    if (!sl_engine_member_is_up(viewer->engine, id)) {
        if (has_been_stable(world, viewer, bound_ns) && has_been_stable(world, member, bound_ns))
            sim_record_violation(&world->invariants, SIM_RULE_UP_AGAIN, sim_world_elapsed_ns(world),
                                 viewer->number, member->number);
    } else if (member->has_tags && !has_tags(viewer, member) && !has_forged_claim(member) &&
               !sim_generation_is_reused(&world->history, member->number,
                                         sl_word_generation(held))) {
        sim_record_violation(&world->invariants, SIM_RULE_UP_IS_WHOLE, sim_world_elapsed_ns(world),
                             viewer->number, member->number);
    }
}

/*
 * Return true if the viewer should have learned that the member is dead. A claim that was still
 * queued at the crash overrides a DEAD like a refutation, so the crash must be detected again.
 */
static bool is_death_overdue(const struct sim_node *viewer, const struct sim_node *member)
{
    const struct sim_world *world = viewer->world;
    const struct sl_config *config = &world->scenario->options.config;
    const uint64_t held =
        sl_view_word(sl_engine_view(viewer->engine), world->directory.entries[member->number].id);
    return world->now_ns - member->dead_word_ns >=
           (held > member->dead_word ? sim_fault_aftermath_ns(world)
                                     : config->repair_delay_ns + 2 * config->dissemination_ns);
}

/* Check that all nodes learn of the last crash. Skip mass failures, which nodes apply late. */
static void check_last_crash(struct sim_world *world)
{
    const struct sim_incident_list *crashes = &world->watch.incidents[SIM_INCIDENT_CRASH];
    if (crashes->count == 0)
        return;
    const struct sim_incident *crash = &crashes->all[crashes->count - 1];
    const struct sl_config *config = &world->scenario->options.config;
    const uint64_t since_ns = sim_world_elapsed_ns(world) - crash->at_ns;
    /* Skip a node that has restarted since this crash, even if it is down again because it left. */
    if (world->nodes[crash->node].crash != crashes->count - 1)
        return;
    if (crash->count == 0 || world->nodes[crash->node].state != SIM_NODE_DOWN ||
        sim_node_with_same_name(&world->nodes[crash->node]) != NULL ||
        (crashes->count > FEW_CRASHES &&
         crash->at_ns - crash[-FEW_CRASHES].at_ns < sim_fault_aftermath_ns(world)) ||
        sim_world_elapsed_ns(world) - crash->observations[0].at_ns <
            config->repair_delay_ns + 2 * config->dissemination_ns ||
        world->disturbed_ns + sim_fault_aftermath_ns(world) + since_ns > world->now_ns)
        return;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (has_been_stable(world, &world->nodes[i], since_ns) &&
            is_death_overdue(&world->nodes[i], &world->nodes[crash->node]) &&
            sl_engine_member_is_up(world->nodes[i].engine,
                                   world->directory.entries[crash->node].id))
            sim_record_violation(&world->invariants, SIM_RULE_CRASH_LEARNED,
                                 sim_world_elapsed_ns(world), i, crash->node);
    }
}

static void check_events(struct sim_world *world, const struct sim_node *viewer)
{
    if (!has_been_stable(world, viewer, sim_convergence_deadline_ns(world->scenario)) ||
        sl_engine_counters(viewer->engine)->drops[SL_DROP_STATE_FULL] != 0)
        return;
    for (uint32_t i = 0; i < world->items.count; i++) {
        const struct sim_item *item = &world->items.all[i];
        if (item->is_event && sim_event_is_missed(world, item, viewer))
            sim_record_violation(&world->invariants, SIM_RULE_EVENT_ARRIVES,
                                 sim_world_elapsed_ns(world), viewer->number, item->originator);
    }
}

static bool is_service_state_disseminated(const struct sim_world *world,
                                          const struct sim_node *member)
{
    const uint64_t id = world->directory.entries[member->number].id;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const struct sl_engine *e = world->nodes[i].engine;
        if (e != NULL && (sl_service_get_state(e, id) != member->away.service ||
                          sl_view_word(sl_engine_view(e), id) < member->away.word))
            return false;
    }
    return true;
}

static void check_up_events(struct sim_world *world, const struct sim_node *viewer)
{
    struct sl_view_range range;
    struct sl_view_item member;
    uint64_t sum = 0;
    sl_view_range_begin(&range, sl_engine_view(viewer->engine), 0, UINT64_MAX);
    while (sl_view_range_next(&range, &member))
        sum += sl_engine_member_is_up(viewer->engine, member.id) ? member.id : 0;
    if (sum != viewer->up_sum)
        sim_record_violation(&world->invariants, SIM_RULE_UP_BY_EVENTS, sim_world_elapsed_ns(world),
                             viewer->number, viewer->number);
}

/*
 * Check the member state that applications can read. `is_full_check` is true once per second and
 * enables the more expensive checks.
 */
static void check_visible_state(struct sim_world *world, bool is_full_check)
{
    if (world->scenario->has_adversary || (!is_full_check && world->scenario->tag_count == 0))
        return;
    if (world->disturbed_ns < world->now_ns && !sim_connectivity_is_full(world))
        world->disturbed_ns = world->now_ns;
    if (is_full_check)
        check_last_crash(world);
    for (struct sim_node *n = world->nodes;
         is_full_check && n < world->nodes + world->scenario->node_count; n++)
        n->away.is_known |=
            world->now_ns < n->away.until_ns && is_service_state_disseminated(world, n);
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++) {
        const struct sim_node *viewer = &world->nodes[world->watched[i]];
        if (viewer->state == SIM_NODE_DOWN)
            continue;
        for (uint32_t member = 0; member < world->scenario->node_count; member++)
            check_member_up(world, viewer, &world->nodes[member]);
        if (is_full_check)
            check_events(world, viewer);
    }
}

/* ---- sampling ---- */

#define CHECK_EVERY 10 /* samples between the expensive checks (one second) */

static const struct sl_view *node_view(const struct sim_world *world, uint32_t node)
{
    return sl_engine_view(world->nodes[node].engine);
}

void sim_sampler_create(struct sim_world *world)
{
    uint32_t count = world->scenario->node_count;
    for (uint32_t i = 0; i < world->scenario->expect_count; i++) {
        const struct sim_expect *expect = &world->scenario->expects[i];
        world->samples_equality |= expect->kind == SIM_EXPECT_EQUAL && !expect->has_sample_time;
        world->samples_states |= expect->kind == SIM_EXPECT_STATES;
        world->samples_policies |= expect->kind == SIM_EXPECT_POLICIES;
    }
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++) {
        world->watched[i] = sl_prng_below(&world->prng, count);
        world->watched_words[i] = sim_check_alloc(calloc(count, sizeof(uint64_t)));
    }
}

static void sample_views(struct sim_world *world)
{
    sim_samples_add(&world->watch.views, sim_world_elapsed_ns(world),
                    sim_count_correct_views(world), world->up_count);
    world->watch.views.all[world->watch.views.count - 1].has_refutation =
        world->true_hash != world->sampled_hash && !sim_network_is_healthy(&world->network);
    world->sampled_hash = world->true_hash;
}

static void sample_states(struct sim_world *world)
{
    uint32_t total, equal = sim_count_kv_converged(world, &total);
    sim_samples_add(&world->watch.states, sim_world_elapsed_ns(world), equal, total);
}

static void sample_policies(struct sim_world *world)
{
    uint32_t total, equal = sim_count_policy_converged(world, &total);
    sim_samples_add(&world->watch.policies, sim_world_elapsed_ns(world), equal, total);
}

static void check_no_resurrection(struct sim_world *world, uint32_t viewer, uint32_t member,
                                  uint64_t word)
{
    struct sim_change held = {
        .at_ns = sim_world_elapsed_ns(world),
        .viewer = viewer,
        .member = member,
        .word = word,
        .gone_ns = sim_time_since_generation_end(world, viewer, member, word),
        .grace_ns = sim_resurrection_grace_ns(world),
    };
    sim_check_no_resurrection(&world->invariants, &held);
}

/* A stopped member may get an extension only if a fault delayed or lost its host's ICMP packets. */
static void check_extension(struct sim_world *world, const struct sim_node *viewer,
                            const struct sim_node *member)
{
    const struct sl_engine *e = viewer->engine;
    const uint32_t slot = sl_view_find(e->view, world->directory.entries[member->number].id, NULL);
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    if (suspicion == NULL || suspicion->extended_ns == 0 || sim_node_with_same_name(member) != NULL)
        return;
    const bool was_stopped = member->state == SIM_NODE_DOWN &&
                             member->down_ns < sim_node_to_world_ns(viewer, suspicion->raised_ns);
    const bool is_late =
        suspicion->extended_ns - suspicion->raised_ns >= e->config.stalled_process_timeout_ns;
    if (is_late || (was_stopped && world->disturbed_ns < member->down_ns))
        sim_record_violation(&world->invariants, SIM_RULE_EXTENSION, sim_world_elapsed_ns(world),
                             viewer->number, member->number);
}

static void check_watched_view(struct sim_world *world, uint32_t index)
{
    uint32_t viewer = world->watched[index];
    uint64_t *words = world->watched_words[index];
    const struct sim_node *node = &world->nodes[viewer];
    if (node->state == SIM_NODE_DOWN)
        return;
    check_up_events(world, node);
    sim_check_queue_capacity(&world->invariants, sim_world_elapsed_ns(world), viewer,
                             sl_engine_stats(node->engine)->rumors_queued,
                             world->scenario->options.config.max_rumors);
    if (node->start_count != world->watched_generations[index])
        memset(words, 0, world->scenario->node_count * sizeof(*words));
    world->watched_generations[index] = node->start_count;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        uint64_t now = sl_view_word(node_view(world, viewer), world->directory.entries[i].id);
        sim_check_state_word_monotonic(&world->invariants, sim_world_elapsed_ns(world), viewer, i,
                                       words[i], now);
        words[i] = now;
        if (sl_word_status(now) == SL_SUSPECT)
            check_extension(world, node, &world->nodes[i]);
        if (world->history.ended > 0 && !sim_member_can_be_impersonated(world, i))
            check_no_resurrection(world, viewer, i, now);
    }
}

static uint32_t random_running_node(struct sim_world *world)
{
    uint32_t node = sl_prng_below(&world->prng, world->scenario->node_count);
    while (world->nodes[node].state == SIM_NODE_DOWN)
        node = (node + 1) % world->scenario->node_count;
    return node;
}

static uint64_t live_incarnation(const struct sl_view *view, uint64_t id)
{
    uint64_t word = sl_view_word(view, id);
    return sl_word_is_live(word) ? sl_word_incarnation(word) : 0;
}

/*
 * Return true if two views agree on a member's live incarnation and identity. The view hash covers
 * both, and an adversary can issue different ALIVE records with one incarnation.
 */
static bool have_same_claim(const struct sl_view *a, const struct sl_view *b, uint64_t id)
{
    const uint64_t incarnation = live_incarnation(a, id);
    if (incarnation != live_incarnation(b, id))
        return false;
    if (incarnation == 0)
        return true;
    const struct sl_identity identity =
        sl_cold_identity(sl_view_cold_record(a, sl_view_find(a, id, NULL)));
    return sl_cold_equal(sl_view_cold_record(b, sl_view_find(b, id, NULL)), &identity);
}

static void check_view_hashes(struct sim_world *world)
{
    if (world->up_count == 0)
        return;
    uint32_t a = random_running_node(world), b = random_running_node(world);
    bool same = true;
    for (uint32_t i = 0; i < world->scenario->node_count && same; i++) {
        uint64_t id = world->directory.entries[i].id;
        same = have_same_claim(node_view(world, a), node_view(world, b), id);
    }
    uint64_t hash_a = sl_view_summary(node_view(world, a))->view_hash;
    uint64_t hash_b = sl_view_summary(node_view(world, b))->view_hash;
    uint64_t counted_a = sl_store_range_hash(sl_view_get_store(node_view(world, a)), 0, UINT64_MAX);
    sim_check_view_hashes(&world->invariants, sim_world_elapsed_ns(world), a, b, hash_a, hash_b,
                          same);
    sim_check_view_hashes(&world->invariants, sim_world_elapsed_ns(world), a, a, hash_a, counted_a,
                          true);
}

static void sample_failover_groups(struct sim_world *world)
{
    if (world->scenario->owners.group_count == 0)
        return;
    sim_lists_clean_up(world);
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        if (sim_leases_poll_host(&world->nodes[i]) || sim_operator_poll(&world->nodes[i]))
            sim_node_run_engine(&world->nodes[i], NULL);
    }
    sim_availability_check(world);
}

void sim_sampler_run(struct sim_world *world)
{
    uint64_t number = world->next_sample_ns / SIM_SAMPLE_NS;
    world->next_sample_ns += SIM_SAMPLE_NS;
    if (world->samples_equality)
        sample_views(world);
    if (world->samples_states)
        sample_states(world);
    if (world->samples_policies)
        sample_policies(world);
    sim_items_update_coverage(world);
    sim_tallies_sample(world);
    sim_repairs_check_sessions(world);
    sim_bfd_check_invariants(world);
    sim_connectivity_sample(world);
    sample_failover_groups(world);
    check_visible_state(world, number % CHECK_EVERY == 0);
    if (number % CHECK_EVERY != 0)
        return;
    sim_repairs_check_termination(world);
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++)
        check_watched_view(world, i);
    check_view_hashes(world);
}
