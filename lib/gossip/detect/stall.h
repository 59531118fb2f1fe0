/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* This node's own stalls, and its health. One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

void sl_stall_note_health(struct sl_engine *e, int32_t delta);
/* This node was wrong: it was accused, or it stood still. */
void sl_engine_contradicted(struct sl_engine *e);
void sl_engine_publish_paths(struct sl_engine *e);
/* true: this node has received nothing from any member since since_ns, so it is probably cut off
 * itself. This ends after a bounded time, so that a last survivor notices that it is alone. */
bool sl_engine_is_isolated(const struct sl_engine *e, uint64_t since_ns);
/* No member answers, but this node's link works: the others are down. */
bool sl_stall_are_others_down(const struct sl_engine *e);
/* A frame of another member has arrived. */
void sl_stall_heard(struct sl_engine *e);
/* A live member did not answer a probe that began at since_ns. If no member at all has sent
 * anything since, and for longer than members may pause, an event reports that this node is cut
 * off. */
void sl_stall_unanswered(struct sl_engine *e, uint64_t since_ns);
/* Notes a stall if this step comes late. */
void sl_stall_late_step(struct sl_engine *e);
/* Others declared this node dead, so frames were lost in at least one direction. */
void sl_stall_held_dead(struct sl_engine *e);

__END_DECLS
