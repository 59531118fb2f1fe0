/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/core.h"

#define IN(state) (1u << SL_JOIN_##state)
#define RUNNING   (IN(LEAVING) - 1) /* every state before LEAVING */

static const struct {
    uint32_t from;
    enum sl_join_state to;
} transitions[] = {
    [SL_JOIN_ON_SEARCH] = {IN(IDLE) | IN(NAME_IN_USE) | IN(MEMBER), SL_JOIN_DISCOVER},
    [SL_JOIN_ON_REPLY] = {IN(DISCOVER), SL_JOIN_SYNC_MEMBERS},
    [SL_JOIN_ON_VIEW_SYNCED] = {IN(SYNC_MEMBERS), SL_JOIN_SYNC_STATE},
    [SL_JOIN_ON_STATE_SYNCED] = {IN(SYNC_STATE), SL_JOIN_MEMBER},
    [SL_JOIN_ON_BOOTSTRAP] = {IN(IDLE) | IN(DISCOVER) | IN(SYNC_MEMBERS), SL_JOIN_MEMBER},
    [SL_JOIN_ON_NAME_LOST] = {RUNNING, SL_JOIN_NAME_IN_USE},
    [SL_JOIN_ON_LEAVE] = {RUNNING, SL_JOIN_LEAVING},
    [SL_JOIN_ON_LEAVE_DONE] = {IN(LEAVING), SL_JOIN_LEFT},
};

static const enum sl_phase phases[] = {
    [SL_JOIN_IDLE] = SL_PHASE_STANDALONE,    [SL_JOIN_NAME_IN_USE] = SL_PHASE_JOINING,
    [SL_JOIN_DISCOVER] = SL_PHASE_JOINING,   [SL_JOIN_SYNC_MEMBERS] = SL_PHASE_JOINING,
    [SL_JOIN_SYNC_STATE] = SL_PHASE_JOINING, [SL_JOIN_MEMBER] = SL_PHASE_MEMBER,
    [SL_JOIN_LEAVING] = SL_PHASE_LEAVING,    [SL_JOIN_LEFT] = SL_PHASE_LEFT,
};

bool sl_join_transition(struct sl_engine *e, enum sl_join_event event)
{
    if ((transitions[event].from & (1u << e->join_state)) == 0)
        return false;
    e->join_state = transitions[event].to;
    e->phase = phases[e->join_state];
    sl_budget_publish(e);
    sl_engine_publish_phase(e);
    return true;
}
