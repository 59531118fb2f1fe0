/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A thread's loop over sources: descriptors, deadlines, and news from other threads. A source adds
 * itself and says what it waits for; the loop runs it when that has come. Any source may add and
 * remove sources, itself too, while it runs. One thread; others only call `wake`.
 */
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/wake.h"

__BEGIN_DECLS

#define SL_LOOP_SOURCES_MAX 1024
/* A busy thread, such as the engine's, makes at most one system call in this time to wake the
 * loop. */
#define SL_LOOP_NEWS_NS     1000000ull

struct sl_source {
    int fd;          /* -1: none */
    short events;    /* to wait for, as for poll(); errors and hang-ups always run the source */
    bool wants_news; /* runs after sl_loop.wake was called */
    uint64_t due_ns; /* runs at this time of sl_loop_now_ns(); UINT64_MAX: never */
    /* ready: what poll() has reported; 0: it is due, or there is news. */
    void (*run)(struct sl_source *source, short ready);
    /* Called by sl_loop_close(); NULL: nothing is to be done. */
    void (*close)(struct sl_source *source);
    void *context;
};

struct sl_loop {
    struct sl_wake wake; /* for other threads: see lib/api/wake.h */
    int news_fd;
    uint64_t news_ns;     /* when news came last */
    uint64_t news_due_ns; /* when to look for news again; UINT64_MAX: the wake is armed */
    uint32_t count;
    struct sl_source *sources[SL_LOOP_SOURCES_MAX]; /* NULL: removed in this turn */
};

/* Returns the time of CLOCK_MONOTONIC. */
uint64_t sl_loop_now_ns(void);

/* 0 or -errno. */
int sl_loop_open(struct sl_loop *loop);

/* The caller keeps the source. 0; -EMFILE: there are too many. */
int sl_loop_add(struct sl_loop *loop, struct sl_source *source);

/* Does nothing if the source is not in the loop. */
void sl_loop_remove(struct sl_loop *loop, struct sl_source *source);

/* Waits until a source has something to do, at most timeout_ms (-1: as long as it takes), and runs
 * all that have, in the order in which they were added. */
void sl_loop_turn(struct sl_loop *loop, int timeout_ms);

/* Removes and closes all sources, the last one first. */
void sl_loop_close(struct sl_loop *loop);

__END_DECLS
