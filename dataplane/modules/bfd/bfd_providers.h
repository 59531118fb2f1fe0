/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The two judges of BFD sessions as one: packets (modules/bfd/bfd_speaker.h), and gossip
 * (bfd_gossip.h) for the neighbors that the configuration names for it. Control thread.
 */
#include "dataplane/modules/bfd/bfd_gossip.h"
#include "dataplane/modules/bfd/prefixes.h"

__BEGIN_DECLS

struct sl_bfd_providers {
    const struct sl_prefixes *by_gossip; /* neighbors for gossip */
    uint32_t capacity;                   /* sessions of each judge */
    struct sl_bfd_mailbox *packets; /* the engine's core reads it; NULL: this node has no BFD */
    struct sl_bfd_mailbox *members; /* `gossip` reads it; NULL: this node has no BFD */
    struct sl_bfd_gossip gossip;
    bool is_due; /* gossip has not seen all wishes yet */
    void *memory[2];
};

/* gossip_peers must outlive the judges. 0, or -ENOMEM after logging one line; close them in either
 * case. */
int sl_bfd_providers_open(struct sl_bfd_providers *j, const struct sl_prefixes *by_gossip,
                          uint32_t capacity, struct sl_wake *wake);
/* Call it before the first session. 0, or -ENOMEM after logging one line. */
int sl_bfd_providers_start(struct sl_bfd_providers *j, struct sl_runtime *runtime);
void sl_bfd_providers_close(struct sl_bfd_providers *j);

/* These work like the functions of lib/modules/bfd/mailbox.h, on whichever judge has the session.
 */
int sl_bfd_providers_set(struct sl_bfd_providers *j, const struct sl_bfd_config *config);
void sl_bfd_providers_remove(struct sl_bfd_providers *j, uint32_t discriminator);
bool sl_bfd_providers_read(const struct sl_bfd_providers *j, uint32_t discriminator,
                           struct sl_bfd_report *out);
bool sl_bfd_providers_next_changed(struct sl_bfd_providers *j, uint32_t *discriminator);

/* Whether gossip decides the sessions with this neighbor. */
bool sl_bfd_providers_by_gossip(const struct sl_bfd_providers *j, const uint8_t remote[16]);

/* Copies the configuration of the next session and advances `*after`, which starts at 0. false:
 * there are no more sessions. */
bool sl_bfd_providers_next(const struct sl_bfd_providers *j, uint64_t *after,
                           struct sl_bfd_config *out);

/* Evaluates the sessions that gossip decides. Call it for news, and once a second. */
void sl_bfd_providers_turn(struct sl_bfd_providers *j);

__END_DECLS
