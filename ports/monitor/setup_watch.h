/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Finds members whose setup note (lib/api/setup_note.h) differs from this node's. Control thread.
 */
#include "lib/wire/identity.h"
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

/* All zero before the first member is compared. */
struct sl_setup_watch {
    char names[SL_SETUP_KEYS][SL_NAME_BYTES_MAX + 1]; /* a member that differs; empty: none */
};

/* Returns whether the member differs. */
bool sl_setup_watch_compare(struct sl_setup_watch *watch, const struct sl_setup_note *own,
                            const struct sl_identity *member);

/* Raises an alarm for each key in which a member differs, and clears those of the other keys. */
void sl_setup_watch_report(const struct sl_setup_watch *watch, struct sl_alarms *alarms);

__END_DECLS
