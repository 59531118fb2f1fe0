/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sends events about members to the host. One thread. */
#include <stdint.h>

#include "lib/api/engine_event.h"

__BEGIN_DECLS

struct sl_engine;

/* slot: the member's; SL_SLOT_NONE: this node itself. */
void sl_member_notify(struct sl_engine *e, enum sl_event_type type, uint32_t slot, uint64_t word,
                      uint64_t previous_word, uint64_t accuser_id);

__END_DECLS
