/* SPDX-License-Identifier: BSD-3-Clause */
/* The effect of each action on one node. */
#include "bench/sim/world.h"

static void later(struct sim_node *node, enum sim_chore chore, uint64_t in_ns)
{
    struct sim_world *w = node->world;
    node->chore = chore;
    sim_wheel_set(&w->wheel, &node->chore_link, sim_tick_at(w->now_ns + in_ns));
}

/* Excludes viewers that hold the node dead already or never knew it; all of them if another node
 * goes on under its name. */
static void note_blind(const struct sim_node *crashed, struct sim_news *news)
{
    const struct sim_world *w = crashed->world;
    uint64_t id = w->directory.entries[crashed->number].id;
    bool goes_on = sim_node_is_doubled(crashed);
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        if (w->nodes[i].state != SIM_NODE_DOWN &&
            (goes_on || !sl_word_is_live(sl_view_word(sl_engine_view(w->nodes[i].engine), id))))
            sim_watch_blind(news, i);
    }
}

static void crash(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)a, (void)rank;
    struct sim_world *w = node->world;
    struct sim_news news = {.at_ns = sim_world_ns(w), .node = node->number};
    sim_node_stop(node);
    news.earlier = SIM_NEWS_NONE;
    note_blind(node, &news);
    node->crash = sim_watch_news(&w->watch, SIM_NEWS_CRASH, &news);
    sim_world_count(w, SIM_METRIC_resurrection_chances, 1);
}

/* Records a silence, unless it is within max_pause: then the node soon catches up. */
static void hears_nothing(struct sim_node *node, uint64_t from_ns, uint64_t until_ns)
{
    if (until_ns - from_ns <= node->world->scenario->options.config.max_pause_ns)
        return;
    struct sim_silence silence = {from_ns, until_ns, SIM_SILENCE_NODE, node->number, 0};
    sim_silence_begin(&node->world->lives, &silence);
}

/* The links of the chosen nodes stop one by one, and come back in random order. */
static void clog_links(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    struct sim_world *w = node->world;
    uint64_t quarter_ns = a->duration_ns / 4;
    node->clog_from_ns = w->now_ns + quarter_ns * rank.index / rank.count;
    node->clog_until_ns = w->now_ns + 3 * quarter_ns + sl_prng_next(&w->prng) % (quarter_ns + 1);
    node->excused_until_ns = node->clog_until_ns + sim_world_echo_ns(w);
    hears_nothing(node, node->clog_from_ns, node->clog_until_ns);
}

static void leave(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)a, (void)rank;
    node->crash = SIM_NEWS_NONE;
    sim_node_leave(node);
}

static void start(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    sim_world_count(node->world, SIM_METRIC_resurrection_chances, 1);
    later(node, SIM_CHORE_START, a->duration_ns * rank.index / rank.count);
}

static void pause_for(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    hears_nothing(node, node->world->now_ns, node->world->now_ns + a->duration_ns);
    if (a->verb == SIM_FREEZE)
        sim_node_freeze(node);
    else
        sim_node_pause(node);
    later(node, SIM_CHORE_RESUME, a->duration_ns);
}

static void starve(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    uint64_t until_ns = node->world->now_ns + a->duration_ns;
    hears_nothing(node, node->world->now_ns, until_ns);
    sim_node_starve(node, a->millionths, until_ns);
}

static void lie(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    if (a->lying >= SIM_ABOUT_MEMBERS)
        sim_liars_begin(node->world, node->number, a);
    else
        sim_lies_begin(node->world, node->number, node->world->now_ns + a->duration_ns, a->lying);
}

static void change_clock(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    int64_t step_s = (int64_t)(a->duration_ns / 1000000000u);
    node->clock_s += a->back ? -step_s : step_s;
}

static void drift(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_node_drift(node, a->back ? -(int32_t)a->millionths : (int32_t)a->millionths);
}

static void change_claim(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    if (a->verb == SIM_MOVE)
        sim_node_move(node, a->number);
    else
        sim_node_update(node);
}

static void change_ring(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    node->ring = a->number;
}

static void change_key(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_sealing_change(node, a->change, a->number);
}

static void rewind_counter(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_sealing_rewind(node, a->number);
}

static void change_state(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_node_write(node, a);
}

static void send_event(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_node_send_event(node, a->text);
}

static void ask(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_node_ask(node, a->text);
}

static void decide(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_authority_decide(node->world, node->number, a->verb == SIM_REVOKE);
}

static void lose_store(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    sim_authority_lose(node->world, node->number, node->world->now_ns + a->duration_ns);
}

static void change_groups(struct sim_node *node, const struct sim_action *a, struct sim_rank rank)
{
    (void)rank;
    struct sim_node *by = a->from == SIM_FROM_STRANGER ? node : &node->world->nodes[a->from];
    if (by->state != SIM_NODE_UP)
        return;
    if (a->verb == SIM_HAND)
        sim_leases_hand(by, node->number);
    else if (a->verb == SIM_RELIST)
        sim_leases_relist(node);
    else
        sim_leases_set_fit(node, a->verb == SIM_FIT);
    sim_node_step(by, NULL);
}

void sim_timeline_act_on_node(struct sim_node *node, const struct sim_action *a,
                              struct sim_rank rank)
{
    static void (*const acts[])(struct sim_node *, const struct sim_action *, struct sim_rank) = {
        [SIM_CRASH] = crash,          [SIM_RESTART] = start,
        [SIM_PAUSE] = pause_for,      [SIM_LEAVE] = leave,
        [SIM_JOIN] = start,           [SIM_CLOCK] = change_clock,
        [SIM_DRIFT] = drift,          [SIM_UPDATE] = change_claim,
        [SIM_MOVE] = change_claim,    [SIM_CLOG] = clog_links,
        [SIM_STARVE] = starve,        [SIM_RING] = change_ring,
        [SIM_KEY] = change_key,       [SIM_LIE] = lie,
        [SIM_SET] = change_state,     [SIM_DELETE] = change_state,
        [SIM_EVENT] = send_event,     [SIM_ASK] = ask,
        [SIM_REVOKE] = decide,        [SIM_ALLOW] = decide,
        [SIM_OUTAGE] = lose_store,    [SIM_REWIND] = rewind_counter,
        [SIM_FREEZE] = pause_for,     [SIM_UNFIT] = change_groups,
        [SIM_FIT] = change_groups,    [SIM_HAND] = change_groups,
        [SIM_RELIST] = change_groups,
    };
    acts[a->verb](node, a, rank);
}
