/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects members whose advertised configuration digests differ from this node's. Runs on the
 * control thread.
 */
#include "lib/wire/identity.h"
#include "ports/management/alarms/alarms.h"

__BEGIN_DECLS

/* Must be zeroed before each scan of the members. */
struct sl_setup_watch {
    /* For each option, the name of one member whose value differs from this node's, or empty. */
    char names[SL_SETUP_KEYS][SL_NAME_BYTES_MAX + 1];
};

/*
 * Compare a member's digests with this node's. Record any mismatch and return true if there is one.
 */
bool sl_setup_watch_compare_member(struct sl_setup_watch *watch, const struct sl_setup_info *own,
                                   const struct sl_identity *member);

/* Raise or clear the config-mismatch alarm for each option. */
void sl_setup_watch_report(const struct sl_setup_watch *watch, struct sl_alarms *alarms);

__END_DECLS
