/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Services that members announce (lib/api/service.h). One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/service.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

/*
 * An entry of `services` in the engine has an enum sl_service in its low bits. The higher bits
 * count the timer periods (looks) for which maintenance is extended after its end. Nobody accused
 * the member until then, so it may have been dead for a long time, and traffic must wait until it
 * would have been found dead.
 */
#define SL_SERVICE_LOOKS_SHIFT 4

/*
 * The entry of a member whose claim has SL_FIELD_NOT_SERVING, while no key says what it does
 * instead. A claim spreads ahead of its member's keys, so without that field a member that starts
 * draining would get traffic for a moment.
 */
#define SL_SERVICE_BY_CLAIM_BIT 0x08
#define SL_SERVICE_BY_CLAIM     (SL_SERVICE_BY_CLAIM_BIT | SL_SERVICE_DRAINING)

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

/* Looks at maintenance that has ended. */
void sl_service_fire(struct sl_engine *e);

/* One of sl_member_observers. */
void sl_service_observe_claim(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* One of sl_member_life_observers. */
void sl_service_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

__END_DECLS
