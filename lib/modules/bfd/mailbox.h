/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Nonblocking exchange between the thread that configures BFD sessions and the thread that runs
 * them. Each session has a slot with its configuration and its status. The latest value overwrites
 * any unread one.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/wake.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

struct sl_bfd_report {
    struct sl_bfd_status status;
    uint64_t since_ns; /* time of the last state change, on the session thread's clock */
    uint64_t ups, downs;
};

struct sl_bfd_mailbox; /* opaque, in the arena */

/*
 * Create a mailbox, or return NULL if the arena is too small or is only being sized. `wake` signals
 * status changes to the configuring thread.
 */
struct sl_bfd_mailbox *sl_bfd_mailbox_create(struct sl_arena *arena, uint32_t capacity,
                                             struct sl_wake *wake);

/* ---- Configuring thread ---- */

/*
 * Request that a session be created or updated, and assign its slot. Return 0, -EINVAL, or -ENOSPC.
 */
int sl_bfd_mailbox_set_session(struct sl_bfd_mailbox *mailbox, const struct sl_bfd_config *config);

/* Request that a session be removed. Unknown discriminators are ignored. */
void sl_bfd_mailbox_remove_session(struct sl_bfd_mailbox *mailbox, uint32_t discriminator);

/* Copy a session's report. Return false if it does not exist or has not started yet. */
bool sl_bfd_mailbox_read_report(const struct sl_bfd_mailbox *mailbox, uint32_t discriminator,
                                struct sl_bfd_report *out);

/* Dequeue the next session that has started or changed. Return false if there is none. */
bool sl_bfd_mailbox_next_changed(struct sl_bfd_mailbox *mailbox, uint32_t *discriminator);

/* Copy the first configuration at or after `slot`. Return false if there is none. */
bool sl_bfd_mailbox_next_config(const struct sl_bfd_mailbox *mailbox, uint32_t slot,
                                struct sl_bfd_config *out);

/* ---- Session thread ---- */

/*
 * Dequeue the next configuration change. A discriminator of 0 requests removal. Return false if
 * there is none.
 */
bool sl_bfd_mailbox_next_request(struct sl_bfd_mailbox *mailbox, struct sl_bfd_config *out);

/*
 * Publish a session's status. If `notify` is set, also queue the session for
 * sl_bfd_mailbox_next_changed() and wake the configuring thread.
 */
void sl_bfd_mailbox_write_report(struct sl_bfd_mailbox *mailbox, const struct sl_bfd_status *status,
                                 uint64_t now_ns, bool notify);

/* Clear the report of a removed session. */
void sl_bfd_mailbox_clear_report(struct sl_bfd_mailbox *mailbox, uint32_t slot);

/* Copy a report to another slot that now shares the same session. */
void sl_bfd_mailbox_copy_report(struct sl_bfd_mailbox *mailbox, uint32_t from, uint32_t to);

__END_DECLS
