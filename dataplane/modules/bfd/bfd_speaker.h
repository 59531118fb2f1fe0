/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * BFD on the engine's core: what the control thread wants comes over a board
 * (lib/modules/bfd/mailbox.h), packets come from all workers. Owner: the engine's core.
 */
#include <stdbool.h>
#include <stdint.h>

#include <rte_mbuf.h>

#include "dataplane/datapath/engine_host.h"
#include "lib/api/node_access.h"
#include "lib/modules/bfd/mailbox.h"
#include "lib/modules/bfd/session.h"
#include "lib/modules/bfd/sessions.h"
#include "ports/modules/bfd/bfd.h"
#include "ports/net/net.h"

__BEGIN_DECLS

#define SL_BFD_TURN_WISHES  64         /* most sessions that begin, change or end in one turn */
#define SL_BFD_UNWANTED_NS  200000000u /* how long unwanted sessions live on */
#define SL_BFD_TURN_REPORTS 256        /* places whose counters are written in one turn */
#define SL_BFD_STOOD_NS     2000000u   /* a worker without a poll in this time has stalled */
#define SL_BFD_REPORTS_NS   10000000u  /* least time between two writes of counters */

/* A worker that hands over packets for the sessions. */
struct sl_bfd_source {
    const struct sl_worker_load *load;
    uint64_t polls; /* at the last look */
};

struct sl_bfd_speaker {
    struct sl_bfd_mailbox *mailbox;
    struct sl_bfd_sessions *sessions;
    struct sl_engine_host *host;
    uint32_t *held;     /* the discriminator wanted at each place of the board; 0: none */
    uint32_t *next;     /* for each place that holds one: the next place with the same session */
    uint32_t *unwanted; /* discriminators of sessions that may end */
    uint32_t unwanted_count;
    uint64_t unwanted_ns; /* when the last unwanted session was queued */
    uint32_t capacity;
    uint32_t report_at; /* place whose counters are to be written next */
    uint64_t report_ns; /* when counters are written next */
    uint64_t now_ns;
    struct sl_bfd_source sources[SL_WORKERS_MAX];
    unsigned source_count;
    uint64_t lost;      /* the hand-off's bfd_lost, at the last look */
    uint64_t looked_ns; /* when the sources were last checked */
    void *memory;
};

/* Both run on the control thread. board: has room for `capacity` sessions. All arguments must
 * outlive the speaker. Returns 0 or -ENOMEM. */
int sl_bfd_speaker_create(struct sl_bfd_speaker *speaker, struct sl_bfd_mailbox *mailbox,
                          uint32_t capacity, struct sl_engine_host *host,
                          struct sl_hash_key secret);
void sl_bfd_speaker_destroy(struct sl_bfd_speaker *speaker);

void sl_bfd_speaker_input(struct sl_bfd_speaker *speaker, const struct sl_net_bfd_rx *rx,
                          uint64_t now_ns);

/* Does what is due. is_behind: received packets may still be queued, so timeouts are postponed, by
 * SL_BFD_LATE_NS at most. Returns whether it found anything to do. */
bool sl_bfd_speaker_turn(struct sl_bfd_speaker *speaker, bool is_behind, uint64_t now_ns);

/* When the next turn is due, even without input. */
uint64_t sl_bfd_speaker_deadline(const struct sl_bfd_speaker *speaker);

/* Reports a session that came up or went down, as an event for the log, clients and hooks. member:
 * the neighbor's cold record, if the session follows a member; else NULL, and id 0. */
void sl_bfd_notify(struct sl_engine_host *host, const struct sl_bfd_turn *turn, uint64_t id,
                   const struct sl_cold *member);

__END_DECLS
