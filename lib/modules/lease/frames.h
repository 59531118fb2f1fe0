/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Frames of leases, in and out. They are outside the byte budget, because timers bound their
 * number; only GRANTs to unvalidated addresses are inside. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* Handles an input whose only record is one of leases, also at a node without any. Returns whether
 * it was an ASK for this node. */
bool sl_lease_take(struct sl_engine *e, const struct sl_input *input);
/* Sends one record to the member `id`, and once more by the other plane if there is one. A lease
 * may end sooner than a probe finds a silent path. */
void sl_lease_send(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                   const struct sl_endpoint *to);
/* Sets *endpoint if the view has the member. Returns whether *endpoint is set. */
bool sl_lease_find_endpoint(const struct sl_engine *e, uint64_t id, struct sl_endpoint *endpoint);

__END_DECLS
