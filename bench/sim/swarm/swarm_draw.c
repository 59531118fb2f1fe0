/* SPDX-License-Identifier: BSD-3-Clause */
/* Draws a draft from a seed. Most drafts have only a few kinds of faults, because many faults at
 * once can hide each other's effects (swarm testing). */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "bench/sim/swarm/swarm.h"
#include "lib/api/macros.h"

/* The limits that a profile is made for: outside of them it promises nothing. */
struct sim_terrain {
    const char *profile;
    uint32_t weight;           /* in tenths */
    uint32_t nodes_max;        /* fewer on edge, because edge nodes send ten times as much */
    uint32_t fastprobe_rtt_us; /* greatest round trip within a zone */
    uint32_t far_rtt_ms;       /* greatest round trip between zones */
    uint32_t pause_ms;         /* longest pause of a healthy member: max_pause */
    uint32_t faults_s;         /* least duration of the faults; the most is three times that */
    uint32_t loss_percent;     /* highest without false deaths, if no node is paused */
    uint32_t paused_percent;   /* highest with paused nodes */
};

struct sim_drawing {
    struct sl_prng prng;
    struct sim_draft *draft;
    const struct sim_terrain *terrain;
};

static uint64_t draw_between(struct sim_drawing *d, uint64_t least, uint64_t most)
{
    return least + sl_prng_below(&d->prng, (uint32_t)(most - least + 1));
}

static bool draw_chance(struct sim_drawing *d, uint32_t percent)
{
    return sl_prng_below(&d->prng, 100) < percent;
}

struct sim_draw_kind {
    void (*draw)(struct sim_drawing *drawing);
    uint32_t percent;
};

/* ---- lines of a draft ---- */

void sim_draft_add(struct sim_draft *draft, const struct sim_draft_event *event)
{
    if (draft->event_count < SIM_DRAFT_EVENTS_MAX)
        draft->events[draft->event_count++] = *event;
}

/* Adds a line to the timeline. */
static void __attribute__((format(printf, 3, 4)))
draw_once(struct sim_drawing *d, uint64_t at_ms, const char *format, ...)
{
    struct sim_draft_event event = {.at_ms = at_ms};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(event.what, sizeof(event.what), format, arguments);
    va_end(arguments);
    sim_draft_add(d->draft, &event);
}

/* Adds a line to the topology. */
static void __attribute__((format(printf, 2, 3)))
draw_line(struct sim_drawing *d, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(d->draft->lines[d->draft->line_count++], sizeof(d->draft->lines[0]), format,
              arguments);
    va_end(arguments);
}

/* Draws each kind with its own chance. */
static void draw_some(struct sim_drawing *d, const struct sim_draw_kind *kinds, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (draw_chance(d, kinds[i].percent))
            kinds[i].draw(d);
    }
}

/* A time among the faults, at least `rest_ms` before their end; often in the last seconds, so that
 * healing meets faults that have just begun. */
static uint64_t draw_moment(struct sim_drawing *d, uint64_t rest_ms)
{
    uint64_t all = d->draft->faults_ms, last;
    if (rest_ms + 1000 >= all)
        return 500;
    last = all - rest_ms - 500;
    return draw_between(d, last > 5000 && draw_chance(d, 30) ? last - 4000 : 500, last);
}

/* Repeats the last event until `rest_ms` before the faults end. */
static void draw_repeat(struct sim_drawing *d, uint64_t every_ms, uint64_t rest_ms)
{
    struct sim_draft *draft = d->draft;
    if (draft->event_count == 0 || rest_ms + 500 >= draft->faults_ms)
        return;
    struct sim_draft_event *last = &draft->events[draft->event_count - 1];
    uint64_t until_ms = draft->faults_ms - rest_ms - 500;
    if (until_ms < last->at_ms)
        return;
    last->every_ms = every_ms;
    last->until_ms = until_ms;
}

/* ---- faults of some nodes' own network, and false records in their names ---- */

/* Faults of some nodes' own network, one way or both. */
static void draw_node_loss(struct sim_drawing *d)
{
    static const char *const whose[] = {"n4",        "2 nodes", "n4 -> all",
                                        "all -> n3", "n3 n4",   "5% -> all"};
    uint64_t most = d->draft->promises ? d->terrain->loss_percent / 2 : 90;
    draw_once(d, draw_moment(d, 0), "loss %" PRIu64 "%% %s", draw_between(d, 0, most),
              whose[draw_between(d, 0, 5)]);
}

/* One set of nodes has several faults, one after the other. */
static void draw_bad_nodes(struct sim_drawing *d)
{
    uint64_t most = d->draft->promises ? d->terrain->loss_percent / 2 : 90;
    uint64_t at_ms = draw_moment(d, 2000);
    draw_once(d, at_ms, "pick bad %" PRIu64 " nodes", draw_between(d, 1, 3));
    draw_once(d, at_ms, "loss %" PRIu64 "%% bad", draw_between(d, 0, most));
    if (draw_chance(d, 50))
        draw_once(d, at_ms + draw_between(d, 0, 800), "crash bad over %" PRIu64 "ms",
                  draw_between(d, 0, 500));
    draw_once(d, at_ms + draw_between(d, 1400, 1900), "restart bad");
}

static void draw_node_mtu(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "mtu %" PRIu64 " %s", draw_between(d, 300, 1400),
              draw_chance(d, 50) ? "n4" : "n3 -> all");
}

static void draw_node_cut(struct sim_drawing *d)
{
    static const char *const whose[] = {"n4", "3 nodes", "all -> n4", "n3-n4 -> all", "n3 n4"};
    uint64_t long_ms = draw_between(d, 500, d->draft->faults_ms - 1000);
    uint64_t at_ms = draw_moment(d, long_ms);
    draw_once(d, at_ms, "cut %s", whose[draw_between(d, 0, 4)]);
    draw_once(d, at_ms + long_ms, "heal%s", draw_chance(d, 30) ? " n4" : "");
}

/* Changes the topology's delays until the faults end. */
static void draw_delays(struct sim_drawing *d)
{
    bool mild = d->draft->promises;
    uint64_t most_us =
        mild ? 2ull * d->terrain->fastprobe_rtt_us : 3000ull * d->terrain->far_rtt_ms;
    draw_once(d, draw_moment(d, 0), "rtt %s%" PRIu64 "us", draw_chance(d, 50) ? "n4 " : "",
              draw_between(d, 100, most_us));
    if (draw_chance(d, 50))
        draw_once(d, draw_moment(d, 0), "delay n3 -> all %" PRIu64 "us jitter %" PRIu64 "us",
                  draw_between(d, 100, most_us), draw_between(d, 0, most_us / 10));
}

/* A bad crystal is off by 0.01 %. */
static void draw_drift(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "drift 20%% by 0.0%" PRIu64 "%% %s", draw_between(d, 1, 9),
              draw_chance(d, 50) ? "faster" : "slower");
}

static void draw_forged(struct sim_drawing *d)
{
    static const char *const statuses[] = {"alive", "suspect", "dead"};
    static const char *const senders[] = {"n4", "stranger"};
    draw_once(d, draw_moment(d, 2000), "forge %s of 2 nodes up %" PRIu64 " from %s",
              statuses[draw_between(d, 0, 2)], draw_between(d, 0, 3),
              senders[draw_between(d, 0, 1)]);
}

/* The node returns at another address, maybe before any other node has missed it. */
static void draw_move(struct sim_drawing *d)
{
    uint64_t at_ms = draw_moment(d, 2000);
    draw_once(d, at_ms, "crash n4");
    if (d->draft->zone_count > 1 && draw_chance(d, 30))
        draw_once(d, at_ms, "move n4 to zone z2");
    else
        draw_once(d, at_ms, "move n4");
    draw_once(d, at_ms + draw_between(d, 100, 1800), "restart n4");
}

/* Removes all that are dead or have left in n4's view: after a cut, living members too. */
static void draw_removal(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "remove all by n4");
}

static const struct sim_draw_kind of_nodes[] = {
    {draw_node_loss, 20}, {draw_bad_nodes, 10}, {draw_node_mtu, 5},
    {draw_node_cut, 20},  {draw_delays, 15},    {draw_forged, 10},
    {draw_drift, 15},     {draw_move, 10},      {draw_removal, 15},
};

/* Faults of some nodes' own network, and records in their names. */
static void draw_node_faults(struct sim_drawing *d)
{
    draw_some(d, of_nodes, SL_COUNT_OF(of_nodes));
}

/* ---- the other faults ---- */

static void draw_loss(struct sim_drawing *d)
{
    uint64_t most = d->draft->promises ? d->terrain->loss_percent : 30;
    for (uint64_t i = draw_between(d, 1, 3); i > 0; i--) {
        uint64_t percent = draw_between(d, 0, most);
        uint64_t at_ms = draw_chance(d, 50) ? 0 : draw_moment(d, 0);
        if (d->draft->zone_count > 1 && draw_chance(d, 30))
            draw_once(d, at_ms, "loss %" PRIu64 "%% z1 z2", percent);
        else
            draw_once(d, at_ms, "loss %" PRIu64 "%%", percent);
    }
}

static void draw_duplicates(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "duplicate %" PRIu64 "%%", draw_between(d, 1, 20));
}

static void draw_reorder(struct sim_drawing *d)
{
    uint64_t most_ms = d->terrain->pause_ms / (d->draft->promises ? 10 : 1);
    draw_once(d, draw_moment(d, 0), "reorder %" PRIu64 "%% by %" PRIu64 "ms",
              draw_between(d, 1, 20), draw_between(d, 1, most_ms));
}

static void draw_replay(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "replay %" PRIu64 "%% after %" PRIu64 "ms",
              draw_between(d, 1, 5), draw_between(d, 100, d->draft->faults_ms));
}

static void draw_corruption(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "corrupt %" PRIu64 "%%",
              draw_between(d, 1, d->draft->promises ? 1 : 5));
}

/* A pair of nodes loses everything for a while, but others do not, so helpers reach the target. */
static void draw_bursts(struct sim_drawing *d)
{
    bool mild = d->draft->promises;
    uint64_t most_ms = d->terrain->pause_ms / (mild ? 10 : 1) + 1;
    draw_once(d, draw_moment(d, 0), "burst %" PRIu64 "%% for %" PRIu64 "ms",
              draw_between(d, 1, mild ? 1 : 10), draw_between(d, 1, most_ms));
}

/* At the least, room for one long record. */
static void draw_mtu(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "mtu %" PRIu64, draw_between(d, 300, 1400));
}

/* A clogged node is rightly declared dead. */
static void draw_clog(struct sim_drawing *d)
{
    if (d->draft->promises)
        return;
    uint64_t for_ms = draw_between(d, 1000, d->draft->faults_ms);
    draw_once(d, draw_moment(d, for_ms), "clog %" PRIu64 " nodes for %" PRIu64 "ms",
              draw_between(d, 1, 5), for_ms);
}

/* The node polls more rarely than the tolerated pause, and its ring overflows at times. */
static void draw_starving(struct sim_drawing *d)
{
    uint64_t for_ms = draw_between(d, 1000, d->draft->faults_ms), at_ms = draw_moment(d, for_ms);
    draw_once(d, at_ms, "ring n4 to %" PRIu64 " packets", draw_between(d, 1, 100));
    draw_once(d, at_ms, "starve n4 to %" PRIu64 "%% for %" PRIu64 "ms", draw_between(d, 5, 50),
              for_ms);
}

static void draw_forgeries(struct sim_drawing *d)
{
    uint64_t for_ms = draw_between(d, 100, 2000);
    draw_once(d, draw_moment(d, for_ms), "lie n4 for %" PRIu64 "ms", for_ms);
}

static void draw_pauses(struct sim_drawing *d)
{
    bool mild = d->draft->promises;
    uint64_t most_ms = (uint64_t)d->terrain->pause_ms * (mild ? 1 : 8);
    uint64_t for_ms = draw_between(d, most_ms / 10, most_ms);
    draw_once(d, draw_moment(d, for_ms), "pause %" PRIu64 "%% for %" PRIu64 "ms",
              draw_between(d, 1, mild ? 5 : 40), for_ms);
    if (draw_chance(d, 60))
        draw_repeat(d, draw_between(d, mild ? 5ull * d->terrain->pause_ms : for_ms, 10 * most_ms),
                    for_ms);
}

/* Most nodes stay: a few survivors of many crashes would probe for minutes to find all the dead. */
static void draw_crashes(struct sim_drawing *d)
{
    uint64_t at_ms = draw_moment(d, 2000);
    if (draw_chance(d, 50))
        draw_once(d, at_ms, "crash %" PRIu64 "%%",
                  draw_between(d, 1, d->draft->promises ? 10 : 40));
    else
        draw_once(d, at_ms, "crash %" PRIu64 " nodes", draw_between(d, 1, 3));
    if (draw_chance(d, 60))
        draw_once(d, at_ms + draw_between(d, 100, d->draft->faults_ms - at_ms - 200),
                  "restart crashed");
}

static void draw_churn(struct sim_drawing *d)
{
    uint64_t every_ms = draw_between(d, 500, 10000);
    uint64_t at_ms = draw_moment(d, 2 * every_ms);
    draw_once(d, at_ms, "crash 1 nodes");
    draw_repeat(d, every_ms, 0);
    draw_once(d, at_ms + draw_between(d, 1, every_ms), "restart crashed");
    draw_repeat(d, every_ms, 0);
}

static void draw_lost_seeds(struct sim_drawing *d)
{
    uint64_t at_ms = draw_moment(d, 2000);
    draw_once(d, at_ms, "crash n1-n3");
    draw_once(d, at_ms + draw_between(d, 100, 1800), "restart n1-n3");
}

static void draw_leaves(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "leave %" PRIu64 " nodes", draw_between(d, 1, 3));
    if (draw_chance(d, 30))
        draw_once(d, draw_moment(d, 0), "leave n4");
}

static void draw_updates(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "update %" PRIu64 " nodes", draw_between(d, 1, 5));
    if (draw_chance(d, 50))
        draw_repeat(d, draw_between(d, 100, 5000), 0);
}

/* A step of the clock shows at the next start. */
static void draw_clock(struct sim_drawing *d)
{
    uint64_t at_ms = draw_moment(d, 2000);
    bool back = !d->draft->promises && draw_chance(d, 50);
    draw_once(d, at_ms, "clock n4 %s %" PRIu64 "s", back ? "back" : "forward",
              draw_between(d, 1, 3600));
    draw_once(d, at_ms, "crash n4");
    draw_once(d, at_ms + draw_between(d, 100, 1800), "restart n4");
}

static void draw_cut(struct sim_drawing *d)
{
    uint64_t from = draw_between(d, 1, d->draft->zone_count);
    uint64_t to = from % d->draft->zone_count + 1;
    uint64_t long_ms = draw_between(d, 500, d->draft->faults_ms - 1000);
    uint64_t at_ms = draw_moment(d, long_ms);
    if (draw_chance(d, 40))
        draw_once(d, at_ms, "cut z%" PRIu64, from);
    else
        draw_once(d, at_ms, "cut z%" PRIu64 " %sz%" PRIu64, from, draw_chance(d, 50) ? "-> " : "",
                  to);
    if (draw_chance(d, 30))
        draw_once(d, at_ms + long_ms, "heal z%" PRIu64 " z%" PRIu64, from, to);
    else
        draw_once(d, at_ms + long_ms, "heal");
}

static void draw_repeated_cuts(struct sim_drawing *d)
{
    const uint64_t each_ms = d->draft->faults_ms / draw_between(d, 3, 6);
    draw_once(d, each_ms / 4, "cut n1-n4");
    draw_repeat(d, each_ms, 0);
    draw_once(d, each_ms, "heal");
    draw_repeat(d, each_ms, 0);
}

/* Nothing is promised while some flows are lost: a node without spare ports has only one to each.
 */
static void draw_flows(struct sim_drawing *d)
{
    if (!d->draft->promises)
        draw_once(d, draw_moment(d, 0), "flows %" PRIu64 "%%", draw_between(d, 1, 25));
}

static const struct sim_draw_kind of_all[] = {
    {draw_duplicates, 25},    {draw_reorder, 25},  {draw_replay, 25},    {draw_corruption, 20},
    {draw_crashes, 60},       {draw_leaves, 30},   {draw_updates, 40},   {draw_lost_seeds, 15},
    {draw_clock, 20},         {draw_churn, 15},    {draw_bursts, 20},    {draw_mtu, 10},
    {draw_clog, 15},          {draw_starving, 15}, {draw_forgeries, 10}, {draw_flows, 25},
    {draw_repeated_cuts, 15},
};

/* The timeline of a draft that has its topology. */
static void draw_faults(struct sim_drawing *d)
{
    bool mild = d->draft->promises;
    bool pauses = draw_chance(d, 40);
    if (!pauses || !mild) /* nothing is promised for pauses together with much loss */
        draw_loss(d);
    else
        draw_once(d, 0, "loss %" PRIu64 "%%", draw_between(d, 0, d->terrain->paused_percent));
    if (pauses)
        draw_pauses(d);
    draw_some(d, of_all, SL_COUNT_OF(of_all));
    for (uint32_t i = 0; i < 3 && d->draft->zone_count > 1 && draw_chance(d, 45); i++)
        draw_cut(d);
    draw_node_faults(d);
}

/* ---- groups and their faults: drawn last, so they change nothing else of a seed's draft ---- */

static void draw_hand(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "hand n%" PRIu64 "%s", draw_between(d, 1, 4),
              draw_chance(d, 50) ? " by n3" : "");
    draw_repeat(d, draw_between(d, 100, 3000), 0);
}

static void draw_unfit(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "unfit owners");
    draw_repeat(d, draw_between(d, 200, 3000), 0);
    draw_once(d, draw_moment(d, 0), "fit n1-n4");
    draw_repeat(d, draw_between(d, 200, 3000), 0);
}

static void draw_freeze(struct sim_drawing *d)
{
    const uint64_t long_ms = draw_between(d, 1, 2ull * d->terrain->pause_ms);
    const bool has_sessions =
        strncmp(d->draft->lines[0], "bfd", 3) == 0; /* their bounds need clocks that run */
    if (!d->draft->promises && !has_sessions)
        draw_once(d, draw_moment(d, long_ms), "freeze owners for %" PRIu64 "ms", long_ms);
}

/* The list can change 4 s after the witnesses have started. */
static void draw_relist(struct sim_drawing *d)
{
    draw_line(d, "voters n1-n4");
    draw_once(d, draw_moment(d, 0), "relist n1-n4");
    draw_repeat(d, draw_between(d, 200, 3000), 0);
}

/* Groups and their witnesses. */
static void draw_owners(struct sim_drawing *d)
{
    static const struct sim_draw_kind kinds[] = {
        {draw_freeze, 30}, {draw_hand, 50}, {draw_unfit, 40}, {draw_relist, 25}};
    if (!draw_chance(d, 40))
        return;
    draw_line(d, "voters n1-n3");
    const bool takes_back = draw_chance(d, 30);
    const uint64_t count = draw_between(d, 1, 20);
    draw_line(d, "group a*%" PRIu64 " n4,n1-n2%s%s", count, count % 2 ? " changing" : "",
              takes_back ? " back 1s" : "");
    draw_line(d, "group b n2-n3%s", draw_chance(d, 50) ? " any" : "");
    draw_some(d, kinds, SL_COUNT_OF(kinds));
}

/* ---- a second plane: one plane at a time has a fault, so all promises hold ---- */

#define EPISODES_MAX 3
/* Time in which a plane is sound before the other one fails. */
#define REST_MS      3000

static void draw_episode(struct sim_drawing *d, char plane, uint64_t from_ms, uint64_t until_ms)
{
    static const char *const ways[] = {"all",       "all",       "n1",  "n4", "n1 n2",     "n3 n4",
                                       "n4 -> all", "all -> n3", "30%", "z1", "10% -> 50%"};
    static const char *const cables[] = {"n1", "n4", "n1-n3", "25%"};
    const bool is_cable = draw_chance(d, 25);
    if (is_cable)
        draw_once(d, from_ms, "unplug %c %s", plane,
                  cables[draw_between(d, 0, SL_COUNT_OF(cables) - 1)]);
    else
        draw_once(d, from_ms, "block %c %s", plane,
                  ways[draw_between(d, 0, SL_COUNT_OF(ways) - 1)]);
    draw_once(d, until_ms, "%s %c", is_cable ? "plug" : "unblock", plane);
}

/* A second plane in this share of the drafts, and faults of one plane at a time. */
static void draw_planes(struct sim_drawing *d, uint32_t percent)
{
    struct sim_draft *draft = d->draft;
    /* With numbers of its own, the choice is independent of everything else in the draft. */
    d->prng.state = ~draft->seed;
    if (!draw_chance(d, percent))
        return;
    const bool is_mixed = draw_chance(d, 20);
    draft->planes = is_mixed ? "all but n2" : "all";
    uint64_t at_ms = draw_between(d, 500, draft->faults_ms / 2);
    for (uint32_t i = 0; i < EPISODES_MAX && at_ms + 500 < draft->faults_ms &&
                         draft->event_count + 2 <= SIM_DRAFT_EVENTS_MAX;
         i++) {
        const uint64_t until_ms = draw_between(d, at_ms + 1, draft->faults_ms - 100);
        draw_episode(d, is_mixed || draw_chance(d, 50) ? 'b' : 'a', at_ms, until_ms);
        at_ms = until_ms + REST_MS + draw_between(d, 0, 2000);
    }
}

/* ---- what nodes' users do meanwhile: soft state and events ---- */

static const char *const whose[] = {"1 nodes", "5 nodes", "n4", "all"};

static void draw_writes(struct sim_drawing *d)
{
    uint64_t keys = draw_between(d, 1, 30);
    draw_once(d, draw_moment(d, 0), "set %s load*%" PRIu64 " of %" PRIu64 " bytes",
              whose[draw_between(d, 0, 3)], keys, draw_between(d, 0, 100));
    draw_repeat(d, draw_between(d, 20, 2000), 0);
}

static void draw_expiry(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "set %s lease*3 for %" PRIu64 "ms 3 times",
              whose[draw_between(d, 0, 3)], draw_between(d, 1, 5000));
    draw_repeat(d, draw_between(d, 500, 5000), 0);
}

/* Enough deletions for a floor. */
static void draw_deletions(struct sim_drawing *d)
{
    uint64_t at_ms = draw_moment(d, 2000);
    const char *who = whose[draw_between(d, 2, 3)];
    draw_once(d, at_ms, "set %s queue*40 40 times", who);
    draw_once(d, at_ms + draw_between(d, 1, 1900), "delete %s queue*40 %" PRIu64 " times", who,
              draw_between(d, 1, 40));
}

/* Keys that nobody touches, beside short-lived ones that cause one floor after the other. */
static void draw_short_lived(struct sim_drawing *d)
{
    const uint64_t at_ms = draw_moment(d, 2000);
    draw_once(d, at_ms, "set n4 route*100 %" PRIu64 " times", draw_between(d, 1, 100));
    draw_once(d, at_ms, "set n4 session*400 for %" PRIu64 "ms", draw_between(d, 100, 2000));
    draw_repeat(d, draw_between(d, 30, 200), 0);
}

static void draw_events(struct sim_drawing *d)
{
    draw_once(d, draw_moment(d, 0), "event %s deploy", whose[draw_between(d, 0, 3)]);
    if (draw_chance(d, 50))
        draw_repeat(d, draw_between(d, 100, 5000), 0);
}

static void draw_aggregates(struct sim_drawing *d)
{
    uint64_t at_ms = draw_moment(d, 2000);
    draw_once(d, at_ms, "set all load to skewed 1000");
    draw_once(d, at_ms + draw_between(d, 0, 1000), "ask 1 nodes load");
    draw_once(d, at_ms + draw_between(d, 1000, 1900), "read all load");
}

static const struct sim_draw_kind of_state[] = {
    {draw_writes, 70}, {draw_expiry, 30},     {draw_deletions, 40},
    {draw_events, 40}, {draw_aggregates, 30}, {draw_short_lived, 30},
};

/* Actions of nodes' users. */
static void draw_state(struct sim_drawing *d)
{
    if (draw_chance(d, 50))
        draw_some(d, of_state, SL_COUNT_OF(of_state));
    if (draw_chance(d, 40))
        draw_line(d, "tags %" PRIu64, draw_between(d, 1, 4));
}

/* ---- a whole draft, with its topology and knobs ---- */

static const struct sim_terrain terrains[] = {
    {"lan", 4, 300, 2000, 10, 500, 20, 10, 2},
    {"wan", 4, 300, 2000, 200, 2000, 40, 20, 2},
    {"fast", 2, 100, 500, 1, 50, 6, 1, 1},
};

static void draw_zones(struct sim_drawing *d)
{
    struct sim_draft *draft = d->draft;
    static const uint32_t sizes[] = {16, 40, 100, 300}; /* small clusters as often as large ones */
    uint32_t most = sizes[draw_between(d, 0, 3)];
    most = most < d->terrain->nodes_max ? most : d->terrain->nodes_max;
    uint32_t nodes = (uint32_t)draw_between(d, 8, most);
    draft->zone_count = draw_chance(d, 40) ? 1 : (uint32_t)draw_between(d, 2, SIM_DRAFT_ZONES_MAX);
    for (uint32_t i = 0; i < draft->zone_count; i++) {
        uint32_t left = draft->zone_count - i - 1;
        draft->zone_nodes[i] = left == 0 ? nodes : (uint32_t)draw_between(d, 1, nodes - left);
        nodes -= draft->zone_nodes[i];
        for (uint32_t j = i + 1; j < draft->zone_count; j++)
            draft->far_rtt_us[i][j] = 1000 * draw_between(d, 1, d->terrain->far_rtt_ms);
    }
    draft->rtt_us = draw_between(d, 100, d->terrain->fastprobe_rtt_us);
    draft->jitter_us = draw_between(d, 0, draft->rtt_us);
    if (draw_chance(d, 40)) {
        draft->joiners = (uint32_t)draw_between(d, 1, sim_draft_nodes(draft) - SIM_DRAFT_NODES_MIN);
        draft->join_at_ms = draw_moment(d, 5000);
        draft->join_over_ms = draw_between(d, 0, 4000);
    }
}

static void draw_knobs(struct sim_drawing *d)
{
    static const struct {
        const char *key;
        uint32_t least, most;
        bool weakens; /* with lower values the profile's promises do not hold */
    } knobs[] = {
        {"gossip_fanout", 2, 5, true},         {"probe_tries", 2, 5, true},
        {"probe_helpers", 1, 6, true},         {"suspicion_confirmations", 0, 4, true},
        {"transmit_multiplier", 2, 6, true},   {"max_rumors", 32, 512, true},
        {"max_suspicions", 8, 128, true},      {"max_udp_payload", SL_FRAME_BYTES_MIN, 1400, false},
        {"table_load_percent", 10, 90, false},
    };
    for (size_t i = 0; i < SL_COUNT_OF(knobs); i++) {
        struct sim_draft *draft = d->draft;
        if (!draw_chance(d, 12) || (knobs[i].weakens && draft->promises) ||
            draft->knob_count == SIM_DRAFT_KNOBS_MAX)
            continue;
        snprintf(draft->knobs[draft->knob_count++], sizeof(draft->knobs[0]), "%s %" PRIu64,
                 knobs[i].key, draw_between(d, knobs[i].least, knobs[i].most));
    }
}

/* With fast neighbors, gossip sees faults of a single path. Every profile's byte cap has room for
 * the PINGs to one neighbor. */
static void draw_sessions(struct sim_drawing *d)
{
    if (!draw_chance(d, 40))
        return;
    draw_line(d, "bfd n2 n3-n4 every %" PRIu64 "ms x%" PRIu64, draw_between(d, 3, 50),
              draw_between(d, 1, 5));
    draw_line(d, "bfd n1 all every %" PRIu64 "ms x%" PRIu64, draw_between(d, 50, 1000),
              draw_between(d, 2, 5));
    draw_line(d, "bfd n4 all by gossip");
    if (draw_chance(d, 50))
        draw_line(d, "fastprobe n4 n3 every 50ms x%" PRIu64, draw_between(d, 2, 5));
}

static const struct sim_terrain *draw_terrain(struct sim_drawing *d)
{
    uint32_t at = sl_prng_below(&d->prng, 10);
    const struct sim_terrain *terrain = terrains;
    for (; at >= terrain->weight; terrain++)
        at -= terrain->weight;
    return terrain;
}

/* Puts the timeline into the order of time. */
static void draft_sort(struct sim_draft *draft)
{
    for (uint32_t i = 1; i < draft->event_count; i++) {
        for (uint32_t j = i; j > 0 && draft->events[j].at_ms < draft->events[j - 1].at_ms; j--) {
            struct sim_draft_event later = draft->events[j - 1];
            draft->events[j - 1] = draft->events[j];
            draft->events[j] = later;
        }
    }
}

/* In some sealed drafts the operator changes the cluster's key, also at nodes that are down. */
static void draw_rotation(struct sim_drawing *d)
{
    uint64_t at_ms = draw_moment(d, 3000);
    if (!d->draft->is_sealed || !draw_chance(d, 30))
        return;
    draw_once(d, at_ms, "key 2 install all");
    draw_once(d, at_ms + draw_between(d, 1, 1000), "key 2 use all");
    draw_once(d, at_ms + draw_between(d, 2000, 3000), "key 1 retire all");
}

/* Virtual machines are put back to a snapshot, and count frames that they have counted before. */
static void draw_snapshots(struct sim_drawing *d)
{
    if (d->draft->is_sealed && draw_chance(d, 10))
        draw_once(d, draw_moment(d, 0), "rewind %" PRIu64 " nodes by %" PRIu64 " frames",
                  draw_between(d, 1, 3), draw_between(d, 1, 10000));
}

/* An authority revokes a member, and its store fails. At last the member is allowed again, because
 * a revoked member receives no news. */
static void draw_decisions(struct sim_drawing *d)
{
    if (!draw_chance(d, 20))
        return;
    d->draft->decides_policies = true;
    uint64_t at_ms = draw_moment(d, 2000);
    draw_once(d, at_ms, "revoke n2");
    draw_once(d, at_ms + draw_between(d, 0, 1900), "allow n2");
    uint64_t outage_ms = draw_between(d, 1, d->draft->faults_ms - 1000);
    if (draw_chance(d, 50))
        draw_once(d, draw_moment(d, outage_ms), "outage all for %" PRIu64 "ms", outage_ms);
    if (draw_chance(d, 50))
        draw_once(d, draw_moment(d, 0), "restore %" PRIu64 "ms", draw_between(d, 1, 20000));
}

/* A node joins while a member does not serve. A member in maintenance may also be silent. */
static void draw_services(struct sim_drawing *d)
{
    const uint64_t for_ms = d->draft->faults_ms / 2, at_ms = draw_moment(d, for_ms);
    const bool is_maintenance = draw_chance(d, 50);
    if (!draw_chance(d, 30))
        return;
    draw_once(d, at_ms, "%s n3 for %" PRIu64 "ms", is_maintenance ? "maintain" : "drain", for_ms);
    if (is_maintenance && !d->draft->promises)
        draw_once(d, at_ms + for_ms / 4, "pause n3 for %" PRIu64 "ms", for_ms / 2);
    draw_once(d, at_ms + for_ms / 4, "crash n4");
    draw_once(d, at_ms + for_ms / 3, "restart n4");
}

void sim_draft_draw(struct sim_draft *draft, uint64_t seed)
{
    struct sim_drawing d = {.prng = {seed}, .draft = draft};
    memset(draft, 0, sizeof(*draft));
    draft->seed = draft->run_seed = seed;
    draft->settles = true;
    d.terrain = draw_terrain(&d);
    draft->profile = d.terrain->profile;
    draft->is_sealed = seed % 2 == 1;
    draft->promises = draw_chance(&d, 60);
    draft->faults_ms = 1000 * draw_between(&d, d.terrain->faults_s, 3ull * d.terrain->faults_s);
    draw_zones(&d);
    draw_knobs(&d);
    draw_faults(&d);
    draw_state(&d);
    draw_rotation(&d);
    draw_decisions(&d);
    draw_sessions(&d);
    draw_snapshots(&d);
    draw_owners(&d);
    draw_planes(&d, 20);
    draw_services(&d);
    if (seed / 2 % 2 == 1)
        draw_line(&d, "spare ports");
    draft_sort(draft);
}

/* ---- drafts in which n4 is a liar: other faults are mild, so that all promises apply ---- */

/* Nodes that never run, whose names the liar can use. */
#define UNUSED_NODES 4

static const struct sim_terrain lan = {.profile = "lan", .faults_s = 20, .far_rtt_ms = 2};

static void draw_cluster(struct sim_drawing *d)
{
    struct sim_draft *draft = d->draft;
    draft->zone_count = (uint32_t)draw_between(d, 1, 3);
    uint32_t left = SIM_ADVERSARY_MEMBERS;
    for (uint32_t i = 0; i + 1 < draft->zone_count; i++) {
        draft->zone_nodes[i] = (uint32_t)draw_between(d, 4, 20 / draft->zone_count);
        left -= draft->zone_nodes[i];
    }
    draft->zone_nodes[draft->zone_count - 1] = left + UNUSED_NODES;
    draft->unused = UNUSED_NODES;
    draft->rtt_us = draw_between(d, 100, 2000);
    draft->jitter_us = draw_between(d, 0, draft->rtt_us);
    if (draw_chance(d, 40)) {
        draft->joiners = (uint32_t)draw_between(d, 1, 3);
        draft->join_at_ms = draw_moment(d, 5000);
    }
}

/* n5 crashes once all members have had time to meet it, and early enough for the lies to go on. */
static void draw_fates(struct sim_drawing *d)
{
    draw_once(d, 0, "loss %" PRIu64 "%%", draw_between(d, 0, 2));
    draw_once(d, draw_between(d, 10000, d->draft->faults_ms - 8000), "crash n5");
    if (draw_chance(d, 40)) {
        const uint64_t at_ms = draw_moment(d, 6000);
        draw_once(d, at_ms, draw_chance(d, 50) ? "crash n6" : "leave n6");
        draw_once(d, at_ms + draw_between(d, 2000, 5000), "restart n6");
    }
    if (draw_chance(d, 20))
        draw_once(d, draw_moment(d, 0), "leave n7");
    if (draw_chance(d, 30)) {
        draw_once(d, draw_moment(d, 500), "pause n8 for %" PRIu64 "ms", draw_between(d, 50, 400));
        draw_repeat(d, draw_between(d, 3000, 8000), 500);
    }
    if (draw_chance(d, 20))
        draw_once(d, draw_moment(d, 0), "loss %" PRIu64 "%% n4 -> all", draw_between(d, 10, 60));
}

/* Users also act when the lies are over, because some damage shows only then. */
static void draw_users(struct sim_drawing *d)
{
    const uint64_t end_ms = d->draft->faults_ms;
    draw_once(d, draw_moment(d, 0), "set all load to skewed 1000");
    draw_once(d, draw_moment(d, 0), "set 3 nodes queue*8 2 times");
    draw_repeat(d, draw_between(d, 200, 3000), 0);
    if (draw_chance(d, 50))
        draw_once(d, draw_moment(d, 0), "delete all queue*8 4 times");
    if (draw_chance(d, 30))
        draw_once(d, draw_moment(d, 0), "set all lease for 3s");
    if (draw_chance(d, 50))
        draw_once(d, draw_moment(d, 0), "event 5 nodes deploy");
    if (draw_chance(d, 30)) {
        draw_once(d, draw_moment(d, 3000), "ask n1 load");
        draw_once(d, end_ms - 1000, "read all load");
    }
    draw_once(d, end_ms, "set all last");
    draw_once(d, end_ms, "event all done");
}

static void draw_plots(struct sim_drawing *d, bool is_silent)
{
    static const char *const topics[] = {"members", "notes", "state", "counters", "answers"};
    static const uint32_t paces_ms[] = {2, 10, 10, 50, 200};
    for (uint64_t left = draw_between(d, 1, 4); left > 0; left--) {
        const uint64_t at_ms = draw_between(d, 1, 8000);
        const char *topic = topics[draw_between(d, 0, 4)];
        const uint32_t every_ms = paces_ms[draw_between(d, 0, 4)];
        if (!is_silent)
            draw_once(d, at_ms, "lie n4 about %s every %ums for %" PRIu64 "ms", topic, every_ms,
                      d->draft->faults_ms - at_ms);
    }
}

void sim_draft_draw_adversary(struct sim_draft *draft, uint64_t seed,
                              enum sim_draft_adversary adversary)
{
    struct sim_drawing d = {.prng = {seed}, .draft = draft, .terrain = &lan};
    memset(draft, 0, sizeof(*draft));
    draft->seed = draft->run_seed = seed;
    draft->adversary = adversary;
    draft->profile = lan.profile;
    draft->settles = draft->is_sealed = true;
    draft->decides_policies = adversary != SIM_ADVERSARY_KEY;
    draft->faults_ms = 1000 * draw_between(&d, lan.faults_s, lan.faults_s + 10);
    draw_cluster(&d);
    draw_fates(&d);
    draw_users(&d);
    draw_rotation(&d);
    draw_plots(&d, adversary == SIM_ADVERSARY_SILENT);
    if (draft->decides_policies)
        draw_once(&d, draw_moment(&d, 0), "revoke n%u", sim_draft_nodes(draft));
    draw_planes(&d, seed % 5 < 2 ? 100 : 0);
    draft_sort(draft);
}
