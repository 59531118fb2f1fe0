/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The sessions that bfdd wants, and the link on which it requested each. If that link ends, bfdd
 * may only have lost it or be restarting, so the sessions continue for a while.
 *
 * bfdd is owed some states. It considers a session that it hands over down, but does not report
 * that to its clients, such as BGP. So a session that was up before this node or bfdd restarted
 * gets some time to come up again before Down is sent to bfdd. States that were sent over a link
 * that then ended are owed, too, because they may be lost.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/slot_map.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFD_WANTED_MAX     10000
/* How long sessions survive without a link. watchfrr needs 10 s to restart a crashed bfdd. */
#define SL_BFD_WANTED_KEPT_NS 15000000000ull
#define SL_BFD_DOWN_HELD_NS   5000000000ull /* how long Down is held back after a handover */

struct sl_bfd_want {
    bool is_taken;
    const void *link;     /* NULL: it ended */
    uint64_t unlinked_ns; /* when the link ended */
    struct sl_bfd_path path;
    uint64_t owed_ns; /* when its state is due to bfdd; 0: none is owed */
};

struct sl_bfd_wanted {
    struct sl_slot_map map; /* from discriminators to indexes */
    struct sl_bfd_want wants[SL_BFD_WANTED_MAX];
    uint32_t unlinked;   /* how many have no link */
    uint32_t owed;       /* how many have a state that is owed to bfdd */
    uint32_t next;       /* index at which the search for old sessions continues */
    uint64_t awaited_ns; /* when bfdd was last seen to start; set by the caller */
    void *memory;
};

/* 0 or -ENOMEM. */
int sl_bfd_wanted_open(struct sl_bfd_wanted *wanted);
void sl_bfd_wanted_close(struct sl_bfd_wanted *wanted);

/* *replaced: a session without a link that must end, because the new one has its path or needs its
 * slot; 0: none. A session with a link keeps its path: bfdd requests a path twice only in two VRFs,
 * which its messages do not distinguish. Returns 0, -ENOSPC or -EADDRINUSE. */
int sl_bfd_wanted_add(struct sl_bfd_wanted *wanted, const struct sl_bfd_config *config,
                      const void *link, uint32_t *replaced);
void sl_bfd_wanted_remove(struct sl_bfd_wanted *wanted, uint32_t discriminator);

void sl_bfd_wanted_unlink(struct sl_bfd_wanted *wanted, const void *link, uint64_t now_ns);

/* Removes and returns a session that has had no link for SL_BFD_WANTED_KEPT_NS, unless bfdd was
 * starting within that time. Returns 0 if there is none. */
uint32_t sl_bfd_wanted_take_old(struct sl_bfd_wanted *wanted, uint64_t now_ns);

/* Schedules the session's state to be sent to bfdd at `at_ns`, unless it is sent earlier. */
void sl_bfd_wanted_owe(struct sl_bfd_wanted *wanted, uint32_t discriminator, uint64_t at_ns);
/* Schedules the states of all sessions that still have a link, for `at_ns`. */
void sl_bfd_wanted_owe_all(struct sl_bfd_wanted *wanted, uint64_t at_ns);
bool sl_bfd_wanted_owes(const struct sl_bfd_wanted *wanted, uint32_t discriminator);
/* Records that the session's state was sent to bfdd. */
void sl_bfd_wanted_told(struct sl_bfd_wanted *wanted, uint32_t discriminator);
/* The next session whose time has come; 0: there is none. */
uint32_t sl_bfd_wanted_due(const struct sl_bfd_wanted *wanted, uint64_t now_ns);

/* Returns the next session that has a link and is owed no state, or 0 at the end. The search begins
 * at *place, and advances it. */
uint32_t sl_bfd_wanted_next(const struct sl_bfd_wanted *wanted, uint32_t *place);

__END_DECLS
