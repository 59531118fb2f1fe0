/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Observations of a run: which viewer learned which news when, how long joining took, how many
   views were right. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SIM_NEVER     UINT64_MAX
#define SIM_NEWS_NONE UINT32_MAX

struct sim_sight {
    uint64_t at_ns;
    uint32_t viewer;
};

enum sim_news_kind {
    SIM_NEWS_CRASH,
    SIM_NEWS_UPDATE,
    SIM_NEWS_REMOVAL,
    SIM_NEWS_REVOCATION,
    SIM_NEWS_UNREACHABLE, /* a zone is cut off from all others, or crashed as a whole */
    SIM_NEWS_REACHABLE,   /* the zone's cut has healed */
    SIM_NEWS_KINDS
};

/* News that the other nodes should learn. */
struct sim_news {
    uint64_t at_ns;
    uint64_t word; /* UPDATE, REMOVAL: a viewer that holds this or a greater one knows */
    uint32_t node; /* the subject; of a zone: its number */
    bool of_zone;
    uint32_t earlier;         /* that node's previous news, or SIM_NEWS_NONE */
    struct sim_sight *sights; /* in the order of time */
    uint32_t count, capacity;
    uint32_t *blind; /* viewers with nothing to learn. CRASH: they did not know it alive; REMOVAL:
                        they knew */
    uint32_t blind_count, blind_capacity;
};

struct sim_start {
    uint64_t at_ns, took_ns; /* took: SIM_NEVER until the view is there */
    uint32_t node;
};

struct sim_sample {
    uint64_t at_ns;
    uint32_t right, total; /* viewers that agree, of all */
};

struct sim_samples {
    struct sim_sample *all;
    uint32_t count, capacity;
};

struct sim_news_list {
    struct sim_news *all;
    uint32_t count, capacity;
};

struct sim_watch {
    struct sim_news_list news[SIM_NEWS_KINDS];
    struct sim_start *starts;
    uint32_t start_count, start_capacity;
    struct sim_samples views;    /* right: the hash is that of the nodes that run */
    struct sim_samples states;   /* right: its soft state equals that of most others */
    struct sim_samples policies; /* right: it holds all hard facts */
    uint64_t last_action_ns;     /* since the start */
};

/* These two return the number of the new entry. */
uint32_t sim_watch_news(struct sim_watch *watch, enum sim_news_kind kind,
                        const struct sim_news *news);
uint32_t sim_watch_start(struct sim_watch *watch, uint64_t at_ns, uint32_t node);
void sim_watch_sight(struct sim_news *news, uint64_t at_ns, uint32_t viewer);
void sim_watch_blind(struct sim_news *news, uint32_t viewer);
void sim_watch_sample(struct sim_samples *samples, uint64_t at_ns, uint32_t right, uint32_t total);
void sim_watch_destroy(struct sim_watch *watch);

/* Time from the news until a share of the counted viewers had learned it; SIM_NEVER if fewer ever
   did. counts[viewer] marks the viewers that count, total is their number. counts is restored. */
uint64_t sim_news_latency(const struct sim_news *news, uint8_t *counts, uint32_t total,
                          uint32_t millionths);

/* Something happens at this time, or lasts until then. */
void sim_watch_act(struct sim_watch *watch, uint64_t at_ns);

/* Time from the last action until a share of the viewers agreed for the first time; for all of
   them, until they agreed and did so from then on. samples: the watch's. */
uint64_t sim_watch_equal(const struct sim_watch *watch, const struct sim_samples *samples,
                         uint32_t millionths);

/* Nearest rank; sorts. SIM_NEVER if there are none. */
uint64_t sim_percentile(uint64_t *values, uint32_t count, uint32_t percentile);

/* ---- durations of which a run prints percentiles ---- */

struct sim_times {
    uint64_t *all;
    uint32_t count, capacity;
};

void sim_times_add(struct sim_times *times, uint64_t took_ns);
/* Sorts the times. Returns 0 if there are none. */
uint64_t sim_times_percentile(struct sim_times *times, uint32_t percentile);
void sim_times_destroy(struct sim_times *times);

__END_DECLS
