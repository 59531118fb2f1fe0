/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Common interface to the two sources of BFD session state: BFD packets (bfd_speaker.h) and, for
 * the peers in bfd.gossip_peers, gossip (bfd_gossip.h). Runs on the control thread.
 */
#include "dataplane/config/options.h"
#include "dataplane/modules/bfd/bfd_gossip.h"

__BEGIN_DECLS

struct sl_bfd_providers {
    const struct sl_options *options;
    uint32_t capacity;              /* maximum sessions per provider */
    struct sl_bfd_mailbox *packets; /* sessions that exchange BFD packets; NULL without BFD */
    struct sl_bfd_mailbox *members; /* sessions that follow gossip; NULL without BFD */
    struct sl_bfd_gossip gossip;
    bool is_due; /* the gossip provider may have pending requests */
    void *memory[2];
};

/*
 * `options` must outlive the providers. Return 0, or log the error and return -ENOMEM. Close them
 * in either case.
 */
int sl_bfd_providers_open(struct sl_bfd_providers *providers, const struct sl_options *options,
                          uint32_t capacity, struct sl_wake *wake);
/* Call before adding any session. Return 0, or log the error and return -ENOMEM. */
int sl_bfd_providers_start(struct sl_bfd_providers *providers, struct sl_runtime *runtime);
void sl_bfd_providers_close(struct sl_bfd_providers *providers);

/* Like the functions in lib/modules/bfd/mailbox.h, but applied to the session's provider. */
int sl_bfd_providers_set_session(struct sl_bfd_providers *providers,
                                 const struct sl_bfd_config *config);
void sl_bfd_providers_remove_session(struct sl_bfd_providers *providers, uint32_t discriminator);
bool sl_bfd_providers_read_session(const struct sl_bfd_providers *providers, uint32_t discriminator,
                                   struct sl_bfd_report *out);
bool sl_bfd_providers_next_changed_session(struct sl_bfd_providers *providers,
                                           uint32_t *discriminator);

/* Return true if a session on this path uses the gossip provider. */
bool sl_bfd_providers_uses_gossip(const struct sl_bfd_providers *providers,
                                  const struct sl_bfd_path *path);

/*
 * Copy the next session's configuration and advance the cursor `*after`, which starts at 0. Return
 * false at the end.
 */
bool sl_bfd_providers_next_session(const struct sl_bfd_providers *providers, uint64_t *after,
                                   struct sl_bfd_config *out);

/* Evaluate the gossip-backed sessions. Call on every wakeup, and once per second. */
void sl_bfd_providers_poll(struct sl_bfd_providers *providers);

__END_DECLS
