/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Whether a fast neighbor is up, and whether its path is good. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/fastprobe/fast_neighbors.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_fastprobe_peer;

/* Checks the neighbor's silence, and stalls of this node, which excuse it. */
void sl_fastprobe_look(struct sl_engine *e, struct sl_fastprobe_peer *p);
/* A PING was answered after `took_ns`. word: the neighbor's own, from its answer. */
void sl_fastprobe_heard(struct sl_engine *e, struct sl_fastprobe_peer *p, uint64_t took_ns,
                        uint64_t word);
/* The neighbor's silence counts from from_ns on, because this node could not send or receive
 * before. */
void sl_fastprobe_excuse(struct sl_engine *e, struct sl_fastprobe_peer *p, uint64_t from_ns);
/* An answer is overdue. */
bool sl_fastprobe_has_missed(const struct sl_engine *e, const struct sl_fastprobe_peer *p);
/* When the neighbor will be down if it stays silent; UINT64_MAX: it is not up. */
uint64_t sl_fastprobe_down_ns(const struct sl_engine *e, const struct sl_fastprobe_peer *p);
/* The member is dead, has left or is forgotten. */
void sl_fastprobe_gone(struct sl_engine *e, struct sl_fastprobe_peer *p);
/* Sets the state that others see, and the counts of each. */
void sl_fastprobe_set_state(struct sl_engine *e, struct sl_fastprobe_peer *p,
                            enum sl_fastprobe_state state);

__END_DECLS
