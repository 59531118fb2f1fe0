/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What the files of the rotator share. */
#include "dataplane/daemon/key_rotator.h"

/* A node that is alone tries a recalled key after this time. Members that have the node's own key
 * answer sooner. */
#define SL_OWN_KEY_NS 3000000000ull

/* Returns this node's key note. */
struct sl_key_note sl_key_rotator_note(const struct sl_key_rotator *rotator);

/* Returns the start of the latest rotation that this node knows, in seconds since 1970. */
static inline uint64_t sl_key_rotator_latest_s(const struct sl_key_rotator *rotator)
{
    const struct sl_rotation *r = &rotator->rotation;
    return (r->target > r->done ? r->target : r->done) >> 16;
}

/* Begins a rotation to a key of the ring. now_s: since 1970. 0, or -EIO: the offer is made at the
 * next turn. */
int sl_key_rotator_offer(struct sl_key_rotator *rotator, uint16_t id, uint64_t now_s);

/* Takes the present key from a member if this node was away while the others changed to it, and
 * forgets former keys in time. now_s: since 1970. */
void sl_key_rotator_recall(struct sl_key_rotator *rotator, uint64_t now_s);

/* With security.mode = change: decides whether this node seals its frames. survey: NULL: it has not
 * joined yet. */
void sl_key_rotator_clear(struct sl_key_rotator *rotator, const struct sl_rotation_survey *survey);

/* Reads all members' key notes, and sums them up for the next step and for people. */
void sl_key_rotator_survey(const struct sl_key_rotator *rotator, struct sl_rotation_survey *survey,
                           struct sl_node_keys *shown);
