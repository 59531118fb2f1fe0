/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How a cluster changes its key without a coordinator. One member makes the new key and offers it
 * under the old one. Then every member decides by the same rules, from the notes of all members
 * (note.h):
 *
 *   install  at once, when it finds an offer that it can open;
 *   use      when all members have the new key;
 *   retire   all other keys, when all members use the new one.
 *
 * A member that has left or was removed does not count: it gets the key when it returns
 * (lib/seal/recall.h). A dead one does, because it comes back with the keys that it had. But if
 * members that were away change to the key of the others, whom they may hold dead, they do not wait
 * for dead members. A note counts only for its own member. A key that came by hand is neither
 * offered nor used, even if a note names it as a rotation's target. The last two steps wait until
 * their condition has held for a while, so that news and frames under way arrive. If the member
 * that offers is gone while others lack the key, another one offers it. Of two rotations at once
 * the later one wins.
 *
 * Pure. One thread.
 */
#include "lib/rotation/note.h"

__BEGIN_DECLS

#define SL_ROTATION_SETTLE_NS 2000000000ull

enum sl_rotation_step {
    SL_ROTATION_WAIT,
    SL_ROTATION_INSTALL, /* install the key in survey.offer */
    SL_ROTATION_OFFER,   /* offer the target's key under the key in use */
    SL_ROTATION_USE,     /* use the target's key */
    SL_ROTATION_RETIRE,  /* retire all other keys */
};

/* What a node remembers between two surveys. All zero at start. */
struct sl_rotation {
    uint64_t target; /* 0: no rotation is known */
    enum sl_rotation_step settling;
    uint64_t settling_since_ns;
    bool is_recalled; /* the target's key came from members that were held dead */
    uint64_t done;    /* the latest target that is finished for this node, which takes no more steps
                         for it */
    uint16_t usual; /* id of its last single key, which members without a note are assumed to have;
                       0: the key in use */
};

/* The notes of all members, as one node sees them. */
struct sl_rotation_survey {
    const struct sl_key_ring *ring;
    uint64_t self_id, target;
    bool is_recalled; /* dead members do not count then */
    bool hears_recalled;
    uint16_t usual;
    uint64_t newest;                     /* target that others announce */
    uint32_t member_count, silent_count; /* silent: members without a note */
    /* Numbers of members that have, and that use, each key of the ring. */
    uint32_t have[SL_RING_KEYS_MAX];
    uint32_t use[SL_RING_KEYS_MAX];
    uint32_t unfinished; /* members that change to this node's only key, and have not finished */
    uint64_t least_holder_id; /* least id of the live members that have the target's key; 0: none */
    bool is_offered;          /* a live member offers the target's key */
    bool has_offer;           /* there is an offer that this node may be able to open */
    struct sl_key_offer offer;
};

void sl_rotation_survey_begin(struct sl_rotation_survey *survey, const struct sl_rotation *rotation,
                              const struct sl_key_ring *ring, uint64_t self_id);

/* Adds a member that has neither left nor been removed; this node too. note: NULL: it has none.
 * Returns whether the next step waits for it. */
bool sl_rotation_survey_add(struct sl_rotation_survey *survey, uint64_t id, bool is_live,
                            const struct sl_key_note *note);

/* The operator changes keys by hand: a rotation that is under way, here or elsewhere, goes on
 * without this node. */
void sl_rotation_yield(struct sl_rotation *rotation, const struct sl_rotation_survey *survey);

/* Does this node still have steps to take? */
bool sl_rotation_is_under_way(const struct sl_rotation *rotation, const struct sl_key_ring *ring);

/* What this node has to do now. */
enum sl_rotation_step sl_rotation_next(struct sl_rotation *rotation,
                                       const struct sl_rotation_survey *survey, uint64_t now_ns);

/* Does the ring have the target's key and no other? */
bool sl_rotation_is_over(const struct sl_key_ring *ring, uint64_t target);

/* A full ring has no room for the next rotation's key. Returns the id of the oldest key that a
 * rotation brought, and that no member uses because a later rotation came. Retiring that key makes
 * room. 0: there is room, or no such key. */
uint16_t sl_rotation_spare(const struct sl_rotation_survey *survey);

/* Must others still know which keys this node has? */
bool sl_rotation_must_tell(const struct sl_rotation_survey *survey);

__END_DECLS
