/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Rolling migration to signing (permissive mode; see unsigned_for_ns in config.h).
 *
 * Members with signing off strip signatures when they forward records, and enforcing nodes reject
 * those. A permissive node therefore fetches ALIVE records directly from their members until all
 * are signed. It then republishes its kv state, which no member will strip anymore. Engine thread
 * only.
 */
#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_signing_change {
    struct sl_timer timer;
    uint32_t next_slot; /* next member slot to check for an unsigned ALIVE record */
    bool has_found;     /* this scan found an unsigned ALIVE record */
    /* kv state was republished after the last unsigned record was replaced */
    bool has_written_state;
};

/* Start the migration to signing, if this node signs but still accepts unsigned records. */
void sl_signing_change_start(struct sl_engine *e);
void sl_signing_change_handle_timer(struct sl_engine *e);

__END_DECLS
