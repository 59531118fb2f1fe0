/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Runs BFD sessions (RFC 5880) on the engine core. Session requests come from the control thread
 * through a mailbox (lib/modules/bfd/mailbox.h), and packets come from all workers.
 */
#include <stdint.h>

#include <rte_mbuf.h>

#include "dataplane/datapath/engine_host.h"
#include "lib/host/node_access.h"
#include "lib/modules/bfd/mailbox.h"
#include "lib/modules/bfd/session.h"
#include "lib/modules/bfd/sessions.h"
#include "ports/modules/bfd/bfd.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

#define SL_BFD_POLL_REQUESTS   64         /* session requests and removals per poll */
#define SL_BFD_LINGER_NS       200000000u /* how long a session lingers without clients */
#define SL_BFD_POLL_REPORTS    256        /* mailbox slots per batch of counter updates */
#define SL_BFD_WORKER_STALL_NS 2000000u   /* a worker without a poll in this time has stalled */
#define SL_BFD_REPORTS_NS      10000000u  /* minimum interval between counter updates */

/* A worker that receives BFD packets, tracked for stall detection. */
struct sl_bfd_source {
    const struct sl_worker_load *load;
    uint64_t polls; /* poll count at the last check */
};

struct sl_bfd_speaker {
    struct sl_bfd_mailbox *mailbox;
    struct sl_bfd_sessions *sessions;
    struct sl_engine_host *host;
    uint32_t *requested; /* discriminator requested in each mailbox slot, or 0 */
    uint32_t *next;      /* circular list of the slots that share a session */
    uint32_t *lingering; /* discriminators of sessions queued for removal */
    uint32_t lingering_count;
    uint64_t linger_start_ns; /* when a session was last queued for removal */
    uint32_t capacity;
    uint32_t report_at; /* next slot whose counters are published */
    uint64_t report_ns; /* when counters are written next */
    uint64_t now_ns;
    struct sl_bfd_source sources[SL_WORKERS_MAX];
    unsigned source_count;
    uint64_t lost;       /* sl_handoff.bfd_lost at the last check */
    uint64_t checked_ns; /* time of the last check for stalled workers */
    void *memory;
};

/*
 * Create and destroy the speaker on the control thread. `mailbox` must have `capacity` slots, and
 * all arguments must outlive the speaker. Return 0 or -ENOMEM.
 */
int sl_bfd_speaker_create(struct sl_bfd_speaker *speaker, struct sl_bfd_mailbox *mailbox,
                          uint32_t capacity, struct sl_engine_host *host,
                          struct sl_hash_key secret);
void sl_bfd_speaker_destroy(struct sl_bfd_speaker *speaker);

void sl_bfd_speaker_input(struct sl_bfd_speaker *speaker, const struct sl_net_bfd_rx *rx,
                          uint64_t now_ns);

/*
 * Apply requests and run timers. Set `is_behind` if received packets may still be queued; timers
 * are then postponed by up to SL_BFD_LATE_NS. Return true if there was any work.
 */
bool sl_bfd_speaker_poll(struct sl_bfd_speaker *speaker, bool is_behind, uint64_t now_ns);

/* Return the time by which the speaker must be polled again. */
uint64_t sl_bfd_speaker_deadline(const struct sl_bfd_speaker *speaker);

__END_DECLS
