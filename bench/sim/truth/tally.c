/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/truth/tally.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/picking.h"
#include "bench/sim/world/world.h"

void sim_tallies_create(struct sim_world *w)
{
    const struct sim_scenario *s = w->scenario;
    size_t pairs = (size_t)s->node_count * s->node_count;
    w->tallies = calloc(s->expect_count + 1, sizeof(*w->tallies));
    for (uint32_t i = 0; w->tallies != NULL && i < s->expect_count; i++) {
        if (s->expects[i].kind != SIM_EXPECT_FLAPS && s->expects[i].kind != SIM_EXPECT_CHANGES)
            continue;
        w->tallies[i].pairs = calloc(pairs, sizeof(uint16_t));
        if (w->tallies[i].pairs == NULL)
            errx(1, "out of memory for the flaps of %u nodes", s->node_count);
    }
    if (w->tallies == NULL)
        errx(1, "out of memory for expectations");
}

void sim_tallies_destroy(struct sim_world *w)
{
    for (uint32_t i = 0; w->tallies != NULL && i < w->scenario->expect_count; i++) {
        free(w->tallies[i].pairs);
        free(w->tallies[i].now);
        free(w->tallies[i].lasted_ns);
    }
    free(w->tallies);
}

/*
 * Return true if the expectation selects this observing node and this member. Two nodes with the
 * same name count as one member.
 */
static bool expectation_matches(const struct sim_world *w, const struct sim_expect *x,
                                const struct sim_node *viewer, const struct sim_node *member)
{
    const struct sim_node *other = sim_node_with_same_name(member);
    return sim_selector_matches(w, &x->viewers, viewer->number) &&
           (sim_selector_matches(w, &x->selector, member->number) ||
            (other != NULL && sim_selector_matches(w, &x->selector, other->number)));
}

/* ---- deaths ---- */

static void start_false_death(struct sim_tally *t, uint64_t at_ns, const struct sim_node *viewer,
                              const struct sim_node *member)
{
    t->now = sim_array_grow(t->now, t->now_count, &t->now_capacity, sizeof(*t->now));
    t->now[t->now_count++] = (struct sim_false_death){at_ns, viewer->number, member->number,
                                                      viewer->start_count, member->start_count};
}

void sim_tallies_increment_metric(struct sim_world *w, const struct sim_node *viewer,
                                  const struct sim_node *member, uint32_t metric)
{
    for (uint32_t i = 0; i < w->scenario->expect_count; i++) {
        const struct sim_expect *x = &w->scenario->expects[i];
        if (x->kind == SIM_EXPECT_COUNT && x->metric == metric &&
            expectation_matches(w, x, viewer, member))
            w->tallies[i].value++;
    }
}

void sim_tallies_on_false_death(struct sim_world *w, const struct sim_node *viewer,
                                const struct sim_node *member)
{
    for (uint32_t i = 0; i < w->scenario->expect_count; i++) {
        const struct sim_expect *x = &w->scenario->expects[i];
        if (x->kind == SIM_EXPECT_REVIVED && expectation_matches(w, x, viewer, member))
            start_false_death(&w->tallies[i], sim_world_elapsed_ns(w), viewer, member);
    }
}

/* Stop timing a false death, and record its duration if the member recovered without a restart. */
static void end_false_death(struct sim_world *w, struct sim_tally *t, const struct sim_node *viewer,
                            const struct sim_node *member, bool is_alive)
{
    for (uint32_t i = 0; i < t->now_count; i++) {
        const struct sim_false_death *f = &t->now[i];
        if (f->viewer != viewer->number || f->member != member->number)
            continue;
        if (is_alive && f->viewer_start_count == viewer->start_count &&
            f->member_start_count == member->start_count) {
            t->lasted_ns = sim_array_grow(t->lasted_ns, t->lasted_count, &t->lasted_capacity,
                                          sizeof(*t->lasted_ns));
            t->lasted_ns[t->lasted_count++] = sim_world_elapsed_ns(w) - f->at_ns;
        }
        t->now[i] = t->now[--t->now_count];
        return;
    }
}

static void count_pair(const struct sim_world *w, struct sim_tally *t,
                       const struct sim_node *viewer, const struct sl_event *event)
{
    uint32_t member = sim_directory_find(&w->directory, event->id);
    uint16_t *pair = &t->pairs[(uint64_t)viewer->number * w->scenario->node_count + member];
    if (*pair < UINT16_MAX)
        ++*pair;
    t->value = *pair > t->value ? *pair : t->value;
}

void sim_tallies_on_event(struct sim_world *w, const struct sim_node *viewer,
                          const struct sim_node *member, const struct sl_event *event)
{
    for (uint32_t i = 0; i < w->scenario->expect_count; i++) {
        const struct sim_expect *x = &w->scenario->expects[i];
        if (x->kind == SIM_EXPECT_CHANGES && expectation_matches(w, x, viewer, member))
            count_pair(w, &w->tallies[i], viewer, event);
    }
}

void sim_tallies_on_member_change(struct sim_world *w, const struct sim_node *viewer,
                                  const struct sim_node *member, const struct sl_event *event)
{
    bool is_alive = sl_word_is_live(event->word);
    bool was_dead = event->previous_word != 0 && sl_word_status(event->previous_word) == SL_DEAD;
    if (!was_dead)
        return;
    for (uint32_t i = 0; i < w->scenario->expect_count; i++) {
        const struct sim_expect *x = &w->scenario->expects[i];
        if ((x->kind != SIM_EXPECT_REVIVED && x->kind != SIM_EXPECT_FLAPS) ||
            !expectation_matches(w, x, viewer, member))
            continue;
        if (x->kind == SIM_EXPECT_REVIVED)
            end_false_death(w, &w->tallies[i], viewer, member, is_alive);
        else if (is_alive)
            count_pair(w, &w->tallies[i], viewer, event);
    }
}

uint64_t *sim_tally_latencies(const struct sim_world *w, uint32_t expect, uint32_t *count)
{
    const struct sim_tally *t = &w->tallies[expect];
    uint64_t *values =
        sim_check_alloc(malloc((t->lasted_count + t->now_count + 1) * sizeof(*values)));
    *count = t->lasted_count;
    if (t->lasted_count > 0)
        memcpy(values, t->lasted_ns, t->lasted_count * sizeof(*values));
    for (uint32_t i = 0; i < t->now_count; i++) {
        const struct sim_false_death *f = &t->now[i];
        const struct sim_node *viewer = &w->nodes[f->viewer], *member = &w->nodes[f->member];
        if (viewer->state != SIM_NODE_DOWN && viewer->start_count == f->viewer_start_count &&
            member->state != SIM_NODE_DOWN && member->start_count == f->member_start_count)
            values[(*count)++] = SIM_NEVER;
    }
    return values;
}

/* ---- sampled values ---- */

static uint64_t current_value(const struct sim_world *w, const struct sim_expect *x)
{
    if (x->kind == SIM_EXPECT_EQUAL)
        return w->up_count == 0 ? 0
                                : (uint64_t)sim_count_correct_views(w) * SIM_MILLION / w->up_count;
    switch ((enum sim_metric)x->metric) {
    case SIM_METRIC_nodes_up:
        return w->up_count;
    case SIM_METRIC_views_wrong:
        return w->up_count - sim_count_correct_views(w);
    case SIM_METRIC_misdirected:
        return sim_count_stale_up_views(w);
    default:
        return w->metrics.values[x->metric];
    }
}

uint32_t sim_count_correct_views(const struct sim_world *w)
{
    uint32_t right = 0;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (w->nodes[i].state != SIM_NODE_DOWN)
            right += sl_view_summary(sl_engine_view(w->nodes[i].engine))->view_hash == w->true_hash;
    }
    return right;
}

static bool considers_stopped_node_up(const struct sim_world *w, const struct sim_node *viewer)
{
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (w->nodes[i].state == SIM_NODE_DOWN &&
            sl_engine_member_is_up(viewer->engine, w->directory.entries[i].id))
            return true;
    }
    return false;
}

uint32_t sim_count_stale_up_views(const struct sim_world *w)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < w->scenario->node_count; i++)
        count += w->nodes[i].state != SIM_NODE_DOWN && considers_stopped_node_up(w, &w->nodes[i]);
    return count;
}

void sim_tallies_sample(struct sim_world *w)
{
    for (uint32_t i = 0; i < w->scenario->expect_count; i++) {
        const struct sim_expect *x = &w->scenario->expects[i];
        struct sim_tally *t = &w->tallies[i];
        if (!x->has_moment || t->is_sampled || sim_world_elapsed_ns(w) < x->at_ns)
            continue;
        t->value = current_value(w, x);
        t->is_sampled = true;
    }
}
