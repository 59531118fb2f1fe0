/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sessions that one thread requests and another thread runs; neither waits for the other. Each
 * session has a place here: the first thread writes its configuration there, the second one its
 * status. A new change replaces one that was not read yet.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/wake.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

struct sl_bfd_report {
    struct sl_bfd_status status;
    uint64_t since_ns; /* when the state began, by the clock of the thread that has the session */
    uint64_t ups, downs;
};

struct sl_bfd_mailbox; /* opaque, in the arena */

/* wake: wakes the thread that wants sessions when one has changed. Returns NULL if the arena is dry
 * or too small. */
struct sl_bfd_mailbox *sl_bfd_mailbox_create(struct sl_arena *arena, uint32_t capacity,
                                             struct sl_wake *wake);

/* ---- the thread that wants sessions ---- */

/* Requests sl_bfd_set() from the other thread; the place is chosen here. 0, -EINVAL or -ENOSPC. */
int sl_bfd_mailbox_set(struct sl_bfd_mailbox *mailbox, const struct sl_bfd_config *config);

/* Nothing happens if there is no such session. */
void sl_bfd_mailbox_remove(struct sl_bfd_mailbox *mailbox, uint32_t discriminator);

/* false: there is no such session, or not yet. */
bool sl_bfd_mailbox_read(const struct sl_bfd_mailbox *mailbox, uint32_t discriminator,
                         struct sl_bfd_report *out);

/* Takes the next session that has begun or changed; false: there is none. */
bool sl_bfd_mailbox_next_changed(struct sl_bfd_mailbox *mailbox, uint32_t *discriminator);

/* Copies the configuration of the first session from that place on; false: there is none. */
bool sl_bfd_mailbox_next(const struct sl_bfd_mailbox *mailbox, uint32_t place,
                         struct sl_bfd_config *out);

/* ---- the thread that runs sessions ---- */

/* Takes the next place whose session is to change; discriminator 0: there is to be none. false:
 * nothing has changed. */
bool sl_bfd_mailbox_next_wish(struct sl_bfd_mailbox *mailbox, struct sl_bfd_config *out);

/* Writes a session's status to its place. is_news: the other thread is notified. */
void sl_bfd_mailbox_write(struct sl_bfd_mailbox *mailbox, const struct sl_bfd_status *status,
                          uint64_t now_ns, bool is_news);

/* The place has no session any more. */
void sl_bfd_mailbox_clear(struct sl_bfd_mailbox *mailbox, uint32_t place);

/* Another place has the same session now: it begins with a copy of the report. */
void sl_bfd_mailbox_copy(struct sl_bfd_mailbox *mailbox, uint32_t from, uint32_t to);

__END_DECLS
