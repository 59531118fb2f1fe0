/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The join state machine; see the diagram in gossip/sync/README.md. Engine thread only. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

enum sl_join_state {
    SL_JOIN_IDLE,
    SL_JOIN_NAME_IN_USE,  /* waiting for another node with this name to stop */
    SL_JOIN_DISCOVER,     /* querying the contacts for this node's name */
    SL_JOIN_SYNC_MEMBERS, /* fetching the view */
    SL_JOIN_SYNC_STATE,   /* fetching keys, events, and policy records */
    SL_JOIN_MEMBER,
    SL_JOIN_LEAVING,
    SL_JOIN_LEFT,
};

enum sl_join_event {
    SL_JOIN_ON_SEARCH,
    SL_JOIN_ON_REPLY,
    SL_JOIN_ON_VIEW_SYNCED,
    SL_JOIN_ON_STATE_SYNCED,
    SL_JOIN_ON_BOOTSTRAP,
    SL_JOIN_ON_NAME_LOST,
    SL_JOIN_ON_LEAVE,
    SL_JOIN_ON_LEAVE_DONE,
};

/* Change the state and the phase. Return false if the current state ignores the event. */
bool sl_join_transition(struct sl_engine *e, enum sl_join_event event);

static inline bool sl_join_awaits_name(enum sl_join_state state)
{
    return state == SL_JOIN_NAME_IN_USE || state == SL_JOIN_DISCOVER;
}

static inline bool sl_join_awaits_view(enum sl_join_state state)
{
    return sl_join_awaits_name(state) || state == SL_JOIN_SYNC_MEMBERS;
}

/* Return true if no name conflict was found, so that this node may gossip its own record. */
static inline bool sl_join_owns_name(enum sl_join_state state)
{
    return state >= SL_JOIN_SYNC_MEMBERS;
}

__END_DECLS
