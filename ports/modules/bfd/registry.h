/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Registry of the sessions that bfdd has requested, and the link that carried each. Sessions
 * outlive their link for a grace period, because bfdd may be reconnecting or restarting. Runs on
 * the control thread.
 *
 * The registry also schedules state reports. bfdd treats a session that it hands over as down, but
 * does not notify clients such as BGP. Delaying the Down report therefore lets a session recover
 * from a restart unnoticed. Reports are also repeated after a link fails, since they may have been
 * lost.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "lib/base/slot_map.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFD_REGISTRY_MAX         10000
/*
 * How long sessions survive without a bfdd connection. watchfrr needs 10 s to restart a crashed
 * bfdd.
 */
#define SL_BFD_REGISTRY_GRACE_NS    (15 * SL_SECOND_NS)
/* Delay before a new session is reported Down. */
#define SL_BFD_DOWN_REPORT_DELAY_NS (5 * SL_SECOND_NS)

struct sl_bfd_registry_entry {
    bool in_use;
    const void *link;     /* bfdd connection that requested the session; NULL once closed */
    uint64_t unlinked_ns; /* when the bfdd connection closed */
    struct sl_bfd_path path;
    uint64_t report_due_ns; /* when a state report is due, or 0 */
};

struct sl_bfd_registry {
    struct sl_slot_map map; /* maps a discriminator to its index in `entries` */
    struct sl_bfd_registry_entry entries[SL_BFD_REGISTRY_MAX];
    uint32_t unlinked;        /* number of sessions whose bfdd connection has closed */
    uint32_t pending_reports; /* number of scheduled state reports */
    uint32_t next;            /* cursor of the expiry scan */
    uint64_t awaited_ns;      /* last time bfdd was seen starting up; postpones session expiry */
    void *memory;
};

/* Initialize an empty registry. Return 0 or -ENOMEM. */
int sl_bfd_registry_init(struct sl_bfd_registry *registry);
void sl_bfd_registry_destroy(struct sl_bfd_registry *registry);

/*
 * Register a session. Return 0, -ENOSPC, or -EADDRINUSE.
 *
 * The session may displace one whose bfdd connection has closed, to reuse its path or slot.
 * *replaced is then the old discriminator, which the caller must remove from the session manager;
 * otherwise it is 0. A session with an open connection is never displaced: bfdd requests the same
 * path twice only in different VRFs, which its messages do not identify.
 */
int sl_bfd_registry_add(struct sl_bfd_registry *registry, const struct sl_bfd_config *config,
                        const void *link, uint32_t *replaced);
void sl_bfd_registry_remove(struct sl_bfd_registry *registry, uint32_t discriminator);

void sl_bfd_registry_detach_link(struct sl_bfd_registry *registry, const void *link,
                                 uint64_t now_ns);

/*
 * Remove a session that has had no bfdd connection for SL_BFD_REGISTRY_GRACE_NS, and return its
 * discriminator. Return 0 if there is none, or if bfdd was still starting within that period.
 */
uint32_t sl_bfd_registry_pop_expired(struct sl_bfd_registry *registry, uint64_t now_ns);

/* Schedules the session's state to be sent to bfdd at `at_ns`, unless it is sent earlier. */
void sl_bfd_registry_schedule_report(struct sl_bfd_registry *registry, uint32_t discriminator,
                                     uint64_t at_ns);
/*
 * Schedule a report at `at_ns` for each session that has a bfdd connection and no report scheduled
 * yet.
 */
void sl_bfd_registry_schedule_all_reports(struct sl_bfd_registry *registry, uint64_t at_ns);
bool sl_bfd_registry_has_pending_report(const struct sl_bfd_registry *registry,
                                        uint32_t discriminator);
/* Records that the session's state was sent to bfdd. */
void sl_bfd_registry_mark_reported(struct sl_bfd_registry *registry, uint32_t discriminator);
/* Return the discriminator of a session whose report is due, or 0. */
uint32_t sl_bfd_registry_next_due_report(const struct sl_bfd_registry *registry, uint64_t now_ns);

/*
 * Iterate over the sessions that have a bfdd connection and no scheduled report. Advance *slot and
 * return a discriminator, or 0 at the end.
 */
uint32_t sl_bfd_registry_next_resendable(const struct sl_bfd_registry *registry, uint32_t *slot);

__END_DECLS
