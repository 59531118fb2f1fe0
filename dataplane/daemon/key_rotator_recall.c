/* SPDX-License-Identifier: BSD-3-Clause */
/* A node that was away during a rotation gets the present key from a member (lib/seal/recall.h).
 * Anybody with the former key can send a false key. So a node first tries to join with its own key,
 * and keeps it until all members report that they use the new key (lib/rotation/rotation.h), or for
 * an hour. Members that were away together meet under their own key. They change to the recalled
 * key by a rotation, so that they do not lose each other. */
#include <errno.h>

#include "dataplane/daemon/key_rotator_private.h"
#include "dataplane/daemon/node.h"
#include "ports/text/log.h"

#define TRIAL_NS    30000000000ull
#define KEEP_OLD_NS 3600000000000ull

/* Nodes that were away together need some seconds to join each other. One that tried the new key
 * meanwhile would leave the others behind, perhaps without a seed. */
#define JOIN_TOGETHER_NS 10000000000ull

static bool has_peers(const struct sl_key_rotator *r)
{
    const struct sl_view_summary *view = sl_view_summary(sl_engine_view(r->runtime->loop.engine));
    return __atomic_load_n(&view->live_count, __ATOMIC_RELAXED) > 1;
}

/* Has this node joined no other member yet? */
static bool is_alone(const struct sl_key_rotator *r)
{
    return sl_node_phase(r->runtime) == SL_PHASE_JOINING || !has_peers(r);
}

static void begin_trial(struct sl_key_rotator *r, struct sl_group_key *key, uint64_t now_ns)
{
    key->standing = SL_KEY_RECALLED;
    int error = sl_key_keeper_install(r->keeper, key);
    /* It may have got the key before it went away, but not yet used it. */
    if ((error != 0 && error != -EALREADY) ||
        sl_key_keeper_change(r->keeper, sl_key_ring_replace, key->id) != 0)
        return;
    r->trial_since_ns = r->alone_since_ns = now_ns;
    SL_LOG(
        SL_LOG_NOTICE,
        "keys: the cluster has changed its key while this node was away: tries the new key %04x, "
        "which a member sent",
        key->id);
}

/* The key before the one that is tried. */
static uint16_t replaced_id(const struct sl_key_ring *ring)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (ring->keys[i].standing == SL_KEY_REPLACED)
            return ring->keys[i].id;
    }
    return 0;
}

static void approve(struct sl_key_rotator *r, uint16_t tried, uint16_t before)
{
    (void)sl_key_keeper_change(r->keeper, sl_key_ring_approve, tried);
    if (before != 0)
        (void)sl_key_keeper_change(r->keeper, sl_key_ring_end, before);
    SL_LOG(SL_LOG_NOTICE, "keys: has joined by the new key %04x, and accepts no older one", tried);
}

static void give_up(struct sl_key_rotator *r, uint16_t tried, uint16_t before, uint64_t now_ns)
{
    (void)sl_key_keeper_change(r->keeper, sl_key_ring_use, before);
    (void)sl_key_keeper_change(r->keeper, sl_key_ring_retire, tried);
    r->trial_since_ns = 0;
    r->alone_since_ns = now_ns;
    r->own_key_ns = TRIAL_NS;
    SL_LOG(SL_LOG_WARNING, "keys: no member answers under key %04x: uses %04x again", tried,
           before);
}

static void go_on_with_trial(struct sl_key_rotator *r, uint16_t tried, bool alone, uint64_t now_ns)
{
    const uint16_t before = replaced_id(sl_key_keeper_ring(r->keeper));
    r->rotation.usual = before;
    if (r->trial_since_ns == 0) /* the node has started anew meanwhile */
        r->trial_since_ns = r->alone_since_ns = now_ns;
    if (!alone)
        r->alone_since_ns = now_ns;
    if (before == 0 || (!alone && now_ns - r->trial_since_ns > KEEP_OLD_NS))
        approve(r, tried, before);
    else if (now_ns - r->alone_since_ns > TRIAL_NS)
        give_up(r, tried, before, now_ns);
}

/* Has the node been alone long enough for members with its own key to answer? */
static bool may_try(struct sl_key_rotator *r, bool alone, uint64_t now_ns)
{
    if (!alone) {
        r->alone_since_ns = 0;
        r->own_key_ns = SL_OWN_KEY_NS;
    } else if (r->alone_since_ns == 0) {
        r->alone_since_ns = now_ns;
    }
    const uint64_t wait_ns = r->own_key_ns + (has_peers(r) ? JOIN_TOGETHER_NS : 0);
    return alone && now_ns - r->alone_since_ns >= wait_ns;
}

/* Least time between two rotations that recalled keys start, because such a key may be false. */
#define ROTATIONS_APART_S 60

static void rotate_to(struct sl_key_rotator *r, struct sl_group_key *key, uint64_t now_s)
{
    if (sl_key_keeper_ring(r->keeper)->count > 1 ||
        now_s < sl_key_rotator_latest_s(r) + ROTATIONS_APART_S ||
        sl_engine_soft(r->runtime->loop.engine) == NULL || r->keeper->file < 0 ||
        r->keeper->file_error != 0)
        return;
    key->standing = SL_KEY_ROTATED;
    if (sl_key_keeper_install(r->keeper, key) != 0)
        return;
    SL_LOG(SL_LOG_NOTICE,
           "keys: other members have changed their key while this node and its peers were "
           "away; it offers the new key %04x to these peers",
           key->id);
    (void)sl_key_rotator_offer(r, key->id, now_s);
    r->rotation.is_recalled = true;
}

/* Forgets former keys after SL_KEY_FORMER_S. A member that was away for longer needs a copy of
 * another member's key file. */
static void forget_former(struct sl_key_rotator *r, uint64_t now_s)
{
    if (sl_key_keeper_ring(r->keeper)->former_count > 0 &&
        now_s > sl_key_rotator_latest_s(r) + SL_KEY_FORMER_S)
        sl_key_keeper_forget(r->keeper);
}

void sl_key_rotator_recall(struct sl_key_rotator *r, uint64_t now_s)
{
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    const uint16_t used = ring->keys[ring->used].id;
    const uint64_t now_ns = sl_clock_now(&r->runtime->clock);
    const bool alone = is_alone(r);
    struct sl_group_key key;
    if (ring->keys[ring->used].standing == SL_KEY_RECALLED) {
        go_on_with_trial(r, used, alone, now_ns);
    } else {
        const bool may = may_try(r, alone, now_ns);
        /* A key that comes too early waits. */
        if ((may || !alone) && sl_recall_take(r->keeper->node.recall, &key)) {
            if (may)
                begin_trial(r, &key, now_ns);
            else
                rotate_to(r, &key, now_s);
            explicit_bzero(&key, sizeof(key));
        }
    }
    forget_former(r, now_s);
}
