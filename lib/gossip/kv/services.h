/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Services that members announce (lib/api/service.h). A key says which one, and for how long. A
 * joiner may get that key long after the view, so the member's claim also says that it does not
 * serve (SL_FIELD_NOT_SERVING). Only the member takes that back, so one that has died in
 * maintenance gets no traffic when the key expires. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/service.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

/* Users cannot set this key themselves. */
#define SL_SERVICE_KEY "starling/service"

/* Is it the key of a member's service? */
bool sl_service_is_key(const char *key, uint32_t key_bytes);
/* Does a received record of that key keep the limits of sl_service_announce()? */
bool sl_service_keeps_limits(const struct sl_state_record *record);
/* The value of that key has changed. */
void sl_service_note(struct sl_engine *e, const struct sl_owned_change *change);

/* Like sl_service_announce(), but only sets the key. The command must be valid. */
int sl_service_write(struct sl_engine *e, uint64_t now_ns,
                     const struct sl_service_command *command);

/* Handler of the claim timer: bring this node's service key and its claim up to date. */
void sl_service_refresh(struct sl_engine *e);

/* One of sl_member_observers. */
void sl_service_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

__END_DECLS
