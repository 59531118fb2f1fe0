/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A thread for work that takes too long for a packet core: it checks the signatures of claims
 * (lib/crypto/sign/check.h) and derives the secrets that pairs of members share
 * (lib/crypto/sign/pairing.h). Its inputs come from the engine's core and return there through the
 * usual rings. When its queue is full, further inputs are dropped and counted, and repair fetches
 * their claims again.
 */
#include <pthread.h>
#include <stdbool.h>

#include "dataplane/datapath/handoff.h"
#include "lib/base/guard.h"
#include "lib/crypto/sign/check.h"
#include "lib/crypto/sign/pairing.h"

__BEGIN_DECLS

#define SL_CHECKER_SLEEP_NS 1000000 /* between two polls while the queue is empty */

struct sl_checker {
    struct sl_sign_check check;
    struct sl_pairing pairing;
    struct sl_handoff *handoff;
    struct sl_guard *guard; /* NULL: a failed assertion ends the process */
    pthread_t thread;
    bool runs; /* control thread */
    bool stop; /* written by the control thread */
};

/* Control thread. `check` is complete. 0, or -errno: there is no thread. */
int sl_checker_start(struct sl_checker *checker);
/* Waits until the thread has ended. Queued inputs stay in the hand-off. */
void sl_checker_stop(struct sl_checker *checker);

__END_DECLS
