/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Starts the companion process of an embedded member, and passes the crash notices to it. */
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <sys/types.h>

__BEGIN_DECLS

struct sl_lane;
struct sl_node;

struct sl_companion {
    struct sl_notice_shared *shared; /* NULL if crash notices are off */
    struct sl_lane *lane;
    pid_t group;      /* the companion's process group, or 0 if it was not started */
    pthread_t holder; /* holds shared->alive, because any application thread may exit */
    bool has_holder;
    sem_t held, must_release;
};

/*
 * Start the companion if the node's settings ask for one. Call this with signals blocked, before
 * the engine runs. `lane` is the engine's lane. Return 0, or -errno with a message in `errbuf`,
 * which may be NULL. Call sl_companion_close() in either case.
 */
int sl_companion_open(struct sl_companion *companion, const struct sl_node *node,
                      struct sl_lane *lane, char *errbuf);

/*
 * Let the companion exit, after the engine has stopped. It sends the notice unless the node has
 * left. A zeroed structure is ignored.
 */
void sl_companion_close(struct sl_companion *companion);

__END_DECLS
