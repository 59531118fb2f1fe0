/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Background thread for public-key operations that are too slow for a packet core: verifying the
 * signatures of membership records (lib/crypto/sign/check.h), and key agreement with each member
 * (lib/crypto/sign/pairing.h). Records come from the engine core and return to it through the
 * handoff rings. If the queue is full, they are dropped and counted; anti-entropy recovers them
 * later.
 */
#include <pthread.h>

#include "dataplane/datapath/handoff.h"
#include "dataplane/datapath/idle.h"
#include "lib/base/guard.h"
#include "lib/base/wake.h"
#include "lib/crypto/sign/check.h"
#include "lib/crypto/sign/pairing.h"

__BEGIN_DECLS

#define SL_CHECKER_SLEEP_NS 1000000 /* polling interval while idle */

struct sl_checker {
    struct sl_sign_check check;
    struct sl_pairing pairing;
    struct sl_handoff *handoff;
    struct sl_wake *wake_engine; /* signals a checked input; NULL if the engine polls */
    struct sl_idle_wakeup bell;  /* ends a sleep early, if it is open */
    struct sl_guard *guard;      /* if NULL, a failed assertion aborts the process */
    pthread_t thread;
    bool is_running; /* accessed only by the control thread */
    bool stop;       /* written by the control thread */
};

/* Start the thread. Call on the control thread after initializing `check`. Return 0 or -errno. */
int sl_checker_start(struct sl_checker *checker);
/* Stop and join the thread. Queued inputs remain in the handoff rings. */
void sl_checker_stop(struct sl_checker *checker);

__END_DECLS
