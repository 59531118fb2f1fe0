/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Which members are fast neighbours. One thread. */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

/* Reads the configuration, before the first member is known. */
void sl_near_choose(struct sl_engine *e);
/* A member observer (lib/gossip/member/observer.h). */
void sl_near_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* The sl_tag_observer_fn: a tag of the member with this id has changed. */
void sl_near_observe_tag(struct sl_engine *e, uint64_t id);
/* Looks through the table for members without an entry, a part at a time. */
void sl_near_seek(struct sl_engine *e);

__END_DECLS
