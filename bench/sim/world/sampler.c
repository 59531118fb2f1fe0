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
#include "bench/sim/truth/connectivity.h"
#include "lib/api/service.h"
#include "lib/api/soft_state.h"

/* ---- member status and event delivery ---- */

/* A failed path is retested within this time. */
#define PATH_TESTS_NS 20000000000ull

#define FEW_CRASHES 3

/* Return true if the node has been a member of a fault-free cluster for `for_ns`. */
static bool has_been_stable(const struct sim_world *w, const struct sim_node *node, uint64_t for_ns)
{
    return node->state == SIM_NODE_UP && node->joined_ns != SIM_NEVER && !node->was_full &&
           w->now_ns - node->joined_ns >= for_ns && w->now_ns >= w->disturbed_ns + for_ns &&
           sim_node_with_same_name(node) == NULL && !sim_is_recently_revoked(w, node->number);
}

static bool has_tags(const struct sim_node *viewer, const struct sim_node *member)
{
    const struct sim_world *w = viewer->world;
    const uint64_t id = w->directory.entries[member->number].id;
    for (uint32_t i = 0; i < w->scenario->tag_count; i++) {
        char key[16];
        struct sl_soft_item tag;
        const size_t bytes = (size_t)snprintf(key, sizeof(key), "tag/t%u", i);
        if (!sl_soft_get(sl_engine_soft_store(viewer->engine), id, key, bytes, 0, &tag))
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
           sl_word_generation(member->forged) == sl_word_generation(member->word);
}

static void check_member_up(struct sim_world *w, const struct sim_node *viewer,
                            const struct sim_node *member)
{
    const uint64_t id = w->directory.entries[member->number].id;
    const uint64_t held = sl_view_word(sl_engine_view(viewer->engine), id);
    const uint64_t bound_ns = sim_fault_aftermath_ns(w) + PATH_TESTS_NS;
    if (member->state == SIM_NODE_DOWN || held != member->word || !sl_word_is_live(held))
        return;
    if (!sl_engine_member_is_up(viewer->engine, id)) {
        if (has_been_stable(w, viewer, bound_ns) && has_been_stable(w, member, bound_ns))
            sim_record_violation(&w->invariants, SIM_RULE_UP_AGAIN, sim_world_elapsed_ns(w),
                                 viewer->number, member->number);
    } else if (member->has_tags && !has_tags(viewer, member) && !has_forged_claim(member) &&
               !sim_generation_is_reused(&w->history, member->number, sl_word_generation(held))) {
        sim_record_violation(&w->invariants, SIM_RULE_UP_IS_WHOLE, sim_world_elapsed_ns(w),
                             viewer->number, member->number);
    }
}

/* Check that all nodes learn of the last crash. Skip mass failures, which nodes apply late. */
static void check_last_crash(struct sim_world *w)
{
    const struct sim_incident_list *crashes = &w->watch.incidents[SIM_INCIDENT_CRASH];
    if (crashes->count == 0)
        return;
    const struct sim_incident *crash = &crashes->all[crashes->count - 1];
    const struct sl_config *c = &w->scenario->options.config;
    const uint64_t since_ns = sim_world_elapsed_ns(w) - crash->at_ns;
    /* Skip a node that has restarted since this crash, even if it is down again because it left. */
    if (w->nodes[crash->node].crash != crashes->count - 1)
        return;
    if (crash->count == 0 || w->nodes[crash->node].state != SIM_NODE_DOWN ||
        sim_node_with_same_name(&w->nodes[crash->node]) != NULL ||
        (crashes->count > FEW_CRASHES &&
         crash->at_ns - crash[-FEW_CRASHES].at_ns < sim_fault_aftermath_ns(w)) ||
        sim_world_elapsed_ns(w) - crash->observations[0].at_ns <
            c->repair_delay_ns + 2 * c->dissemination_ns ||
        w->disturbed_ns + sim_fault_aftermath_ns(w) + since_ns > w->now_ns)
        return;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (has_been_stable(w, &w->nodes[i], since_ns) &&
            sl_engine_member_is_up(w->nodes[i].engine, w->directory.entries[crash->node].id))
            sim_record_violation(&w->invariants, SIM_RULE_CRASH_LEARNED, sim_world_elapsed_ns(w), i,
                                 crash->node);
    }
}

static void check_events(struct sim_world *w, const struct sim_node *viewer)
{
    if (!has_been_stable(w, viewer, sim_settle_ns(w->scenario)) ||
        sl_engine_counters(viewer->engine)->drops[SL_DROP_STATE_FULL] != 0)
        return;
    for (uint32_t i = 0; i < w->items.count; i++) {
        const struct sim_item *item = &w->items.all[i];
        if (item->is_event && sim_event_is_missed(w, item, viewer))
            sim_record_violation(&w->invariants, SIM_RULE_EVENT_ARRIVES, sim_world_elapsed_ns(w),
                                 viewer->number, item->originator);
    }
}

static bool is_service_state_disseminated(const struct sim_world *w, const struct sim_node *member)
{
    const uint64_t id = w->directory.entries[member->number].id;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const struct sl_engine *e = w->nodes[i].engine;
        if (e != NULL && (sl_service_get_state(e, id) != member->away.service ||
                          sl_view_word(sl_engine_view(e), id) < member->away.word))
            return false;
    }
    return true;
}

static void check_up_events(struct sim_world *w, const struct sim_node *viewer)
{
    struct sl_view_range range;
    struct sl_view_item member;
    uint64_t sum = 0;
    sl_view_range_begin(&range, sl_engine_view(viewer->engine), 0, UINT64_MAX);
    while (sl_view_range_next(&range, &member))
        sum += sl_engine_member_is_up(viewer->engine, member.id) ? member.id : 0;
    if (sum != viewer->up_sum)
        sim_record_violation(&w->invariants, SIM_RULE_UP_BY_EVENTS, sim_world_elapsed_ns(w),
                             viewer->number, viewer->number);
}

/* `is_second` is true once per second and enables the more expensive checks. */
static void check_visible_state(struct sim_world *w, bool is_second)
{
    if (w->scenario->has_adversary || (!is_second && w->scenario->tag_count == 0))
        return;
    if (w->disturbed_ns < w->now_ns && !sim_connectivity_is_full(w))
        w->disturbed_ns = w->now_ns;
    if (is_second)
        check_last_crash(w);
    for (struct sim_node *n = w->nodes; is_second && n < w->nodes + w->scenario->node_count; n++)
        n->away.is_known |= w->now_ns < n->away.until_ns && is_service_state_disseminated(w, n);
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++) {
        const struct sim_node *viewer = &w->nodes[w->watched[i]];
        if (viewer->state == SIM_NODE_DOWN)
            continue;
        for (uint32_t member = 0; member < w->scenario->node_count; member++)
            check_member_up(w, viewer, &w->nodes[member]);
        if (is_second)
            check_events(w, viewer);
    }
}

/* ---- sampling ---- */

#define CHECK_EVERY 10 /* samples between the expensive checks (one second) */

static const struct sl_view *node_view(const struct sim_world *w, uint32_t node)
{
    return sl_engine_view(w->nodes[node].engine);
}

void sim_sampler_create(struct sim_world *w)
{
    uint32_t count = w->scenario->node_count;
    for (uint32_t i = 0; i < w->scenario->expect_count; i++) {
        const struct sim_expect *x = &w->scenario->expects[i];
        w->samples_equality |= x->kind == SIM_EXPECT_EQUAL && !x->has_moment;
        w->samples_states |= x->kind == SIM_EXPECT_STATES;
        w->samples_policies |= x->kind == SIM_EXPECT_POLICIES;
    }
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++) {
        w->watched[i] = sl_prng_below(&w->prng, count);
        w->watched_words[i] = sim_check_alloc(calloc(count, sizeof(uint64_t)));
    }
}

static void sample_views(struct sim_world *w)
{
    sim_samples_add(&w->watch.views, sim_world_elapsed_ns(w), sim_count_correct_views(w),
                    w->up_count);
}

static void sample_states(struct sim_world *w)
{
    uint32_t total, equal = sim_count_kv_converged(w, &total);
    sim_samples_add(&w->watch.states, sim_world_elapsed_ns(w), equal, total);
}

static void sample_policies(struct sim_world *w)
{
    uint32_t total, equal = sim_count_policy_converged(w, &total);
    sim_samples_add(&w->watch.policies, sim_world_elapsed_ns(w), equal, total);
}

static void check_no_resurrection(struct sim_world *w, uint32_t viewer, uint32_t member,
                                  uint64_t word)
{
    struct sim_change held = {
        .at_ns = sim_world_elapsed_ns(w),
        .viewer = viewer,
        .member = member,
        .word = word,
        .gone_ns = sim_time_since_generation_end(w, viewer, member, word),
        .grace_ns = sim_world_grace_ns(w),
    };
    sim_check_no_resurrection(&w->invariants, &held);
}

static void check_watched_view(struct sim_world *w, uint32_t index)
{
    uint32_t viewer = w->watched[index];
    uint64_t *words = w->watched_words[index];
    const struct sim_node *node = &w->nodes[viewer];
    if (node->state == SIM_NODE_DOWN)
        return;
    check_up_events(w, node);
    sim_check_queue_capacity(&w->invariants, sim_world_elapsed_ns(w), viewer,
                             sl_engine_stats(node->engine)->rumors_queued,
                             w->scenario->options.config.max_rumors);
    if (node->start_count != w->watched_generations[index])
        memset(words, 0, w->scenario->node_count * sizeof(*words));
    w->watched_generations[index] = node->start_count;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        uint64_t now = sl_view_word(node_view(w, viewer), w->directory.entries[i].id);
        sim_check_word_monotonic(&w->invariants, sim_world_elapsed_ns(w), viewer, i, words[i], now);
        words[i] = now;
        if (w->history.ended > 0 && !sim_world_may_be_forged(w, i))
            check_no_resurrection(w, viewer, i, now);
    }
}

static uint32_t random_running_node(struct sim_world *w)
{
    uint32_t node = sl_prng_below(&w->prng, w->scenario->node_count);
    while (w->nodes[node].state == SIM_NODE_DOWN)
        node = (node + 1) % w->scenario->node_count;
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

static void check_digests(struct sim_world *w)
{
    if (w->up_count == 0)
        return;
    uint32_t a = random_running_node(w), b = random_running_node(w);
    bool same = true;
    for (uint32_t i = 0; i < w->scenario->node_count && same; i++) {
        uint64_t id = w->directory.entries[i].id;
        same = have_same_claim(node_view(w, a), node_view(w, b), id);
    }
    uint64_t hash_a = sl_view_summary(node_view(w, a))->view_hash;
    uint64_t hash_b = sl_view_summary(node_view(w, b))->view_hash;
    uint64_t counted_a = sl_store_range_hash(sl_view_get_store(node_view(w, a)), 0, UINT64_MAX);
    sim_check_digest(&w->invariants, sim_world_elapsed_ns(w), a, b, hash_a, hash_b, same);
    sim_check_digest(&w->invariants, sim_world_elapsed_ns(w), a, a, hash_a, counted_a, true);
}

void sim_sampler_run(struct sim_world *w)
{
    uint64_t number = w->next_sample_ns / SIM_SAMPLE_NS;
    w->next_sample_ns += SIM_SAMPLE_NS;
    if (w->samples_equality)
        sample_views(w);
    if (w->samples_states)
        sample_states(w);
    if (w->samples_policies)
        sample_policies(w);
    sim_items_sample(w);
    sim_tallies_sample(w);
    sim_repairs_run(w);
    sim_bfd_check_invariants(w);
    sim_connectivity_sample(w);
    check_visible_state(w, number % CHECK_EVERY == 0);
    if (number % CHECK_EVERY != 0)
        return;
    sim_repairs_check_termination(w);
    sim_bfd_refresh_all(w);
    for (uint32_t i = 0; i < SIM_WATCHED_MAX; i++)
        check_watched_view(w, i);
    check_digests(w);
}
