/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sends and receives lease frames on the engine thread. Timers bound their rate, so they are exempt
 * from the bandwidth limit, except for GRANTs to unvalidated addresses.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/*
 * Handle an input with one lease record, or drop it if failover is not configured. Return true if
 * it was an ASK for this node that passed the sender and CPU budget checks.
 */
bool sl_lease_handle_input(struct sl_engine *e, const struct sl_input *input);
/*
 * Send a record to member `id` on both planes, if there are two. A lease could otherwise expire
 * before probing detects a failed path.
 */
void sl_lease_send(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                   const struct sl_endpoint *to);
/* Refresh *endpoint from the view if the member is known. Return true if *endpoint is usable. */
bool sl_lease_find_endpoint(const struct sl_engine *e, uint64_t id, struct sl_endpoint *endpoint);

__END_DECLS
