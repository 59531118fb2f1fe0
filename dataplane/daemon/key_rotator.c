/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/key_rotator_private.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "dataplane/daemon/node.h"
#include "lib/api/key_notes.h"
#include "lib/base/hash.h"
#include "ports/control/refusal.h"
#include "ports/text/log.h"

/* How long a node keeps its note of a finished rotation, for members that were away. */
#define FINISHED_NS (3600ull * 1000000000)

void sl_key_rotator_open(struct sl_key_rotator *r, struct sl_key_keeper *keeper,
                         struct sl_runtime *runtime, const char *cluster_name)
{
    memset(r, 0, sizeof(*r));
    r->keeper = keeper;
    r->runtime = runtime;
    r->own_key_ns = SL_OWN_KEY_NS;
    r->cluster_id = sl_cluster_from_name(cluster_name).id;
    const struct sl_key_ring *ring = sl_key_keeper_ring(keeper);
    if (ring != NULL) {
        r->rotation.target = ring->rotation_target;
        r->rotation.done = ring->rotation_done;
    }
}

/* ---- this node's note ---- */

static void finish_telling(void *context, uint64_t token, int result)
{
    struct sl_key_rotator *r = context;
    (void)token;
    if (result == 0)
        return;
    /* Others may still have an older note, which does not expire: the next turn tries again. */
    r->told_bytes = 0;
    r->told_lasts = true;
}

/* Writes the own note if it has changed. */
static void tell(struct sl_key_rotator *r, const struct sl_rotation_survey *survey)
{
    struct sl_soft_write write = {.key_bytes = sizeof(SL_KEY_NOTES_KEY) - 1};
    struct sl_key_note note = sl_key_rotator_note(r);
    uint8_t text[SL_KEY_NOTE_BYTES_MAX];
    bool lasts = sl_rotation_must_tell(survey) || note.takes_clear;
    uint32_t bytes = sl_key_note_write(&note, text);
    bool is_same =
        lasts == r->told_lasts && bytes == r->told_bytes && memcmp(text, r->told, bytes) == 0;
    if (is_same || (!lasts && !r->told_lasts))
        return;
    write.ttl_ns = lasts ? 0 : FINISHED_NS;
    write.value_bytes = (uint16_t)bytes;
    memcpy(write.bytes, SL_KEY_NOTES_KEY, write.key_bytes);
    memcpy(write.bytes + write.key_bytes, text, bytes);
    const struct sl_command command = {
        .run = sl_key_notes_set,
        .arguments = &write,
        .bytes = (uint32_t)(offsetof(struct sl_soft_write, bytes) + write.key_bytes + bytes),
        .done = finish_telling,
        .context = r,
    };
    if (sl_command_submit(&r->runtime->commands, &command) != 0)
        return;
    memcpy(r->told, text, bytes);
    r->told_bytes = bytes;
    r->told_lasts = lasts;
}

/* ---- steps ---- */

/* Retires an unused key, so that many unfinished rotations cannot block the next one. */
static void make_room(struct sl_key_rotator *r, const struct sl_rotation_survey *survey)
{
    const uint16_t spare = sl_rotation_spare(survey);
    if (spare != 0 && sl_key_keeper_change(r->keeper, sl_key_ring_retire, spare) == 0)
        SL_LOG(SL_LOG_NOTICE, "keys: %04x, which no member uses, makes room for a new key", spare);
}

/* After a failure it tries again once the ring has changed. */
static void install(struct sl_key_rotator *r, const struct sl_key_offer *offer)
{
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    const struct sl_group_key *older = sl_key_ring_find(ring, offer->under);
    uint16_t id = sl_key_target_id(r->rotation.target);
    struct sl_group_key key;
    int error = -EBADMSG;
    if (r->refused_target == r->rotation.target && r->refused_ring == ring->number)
        return;
    r->refused_target = r->rotation.target;
    r->refused_ring = ring->number;
    if (sl_key_offer_open(offer, &r->keeper->aeads[older->suite], r->cluster_id, older, id, &key)) {
        key.standing = SL_KEY_ROTATED;
        error = sl_key_keeper_install(r->keeper, &key);
        explicit_bzero(&key, sizeof(key));
    }
    if (error == 0)
        SL_LOG(SL_LOG_NOTICE, "keys: has the new key %04x, and uses it once all members have it",
               id);
    else
        SL_LOG(
            SL_LOG_WARNING,
            "keys: the new key %04x that a member offers is not installed: %s; `starling keyring` "
            "shows the ring, `starling keyring retire` makes room",
            id, sl_control_refusal(-error));
}

static int offer_key(struct sl_key_rotator *r)
{
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    const struct sl_group_key *older = &ring->keys[ring->used];
    uint8_t salt[SL_OFFER_SALT_BYTES];
    if (getrandom(salt, sizeof(salt), 0) != (ssize_t)sizeof(salt))
        return -EIO;
    r->offer =
        sl_key_offer_make(&r->keeper->aeads[older->suite], r->cluster_id, older,
                          sl_key_ring_find(ring, sl_key_target_id(r->rotation.target)), salt);
    r->offered_target = r->rotation.target;
    return 0;
}

static void use(struct sl_key_rotator *r, uint16_t id)
{
    if (sl_key_keeper_change(r->keeper, sl_key_ring_replace, id) == 0)
        SL_LOG(SL_LOG_NOTICE, "keys: all members have the new key %04x: this node uses it", id);
}

static void retire_others(struct sl_key_rotator *r, uint16_t id)
{
    const struct sl_key_ring *ring;
    while ((ring = sl_key_keeper_ring(r->keeper))->count > 1) {
        uint16_t other = ring->keys[ring->keys[0].id == id ? 1 : 0].id;
        if (sl_key_keeper_change(r->keeper, sl_key_ring_end, other) != 0)
            return;
        SL_LOG(SL_LOG_NOTICE, "keys: all members use the new key %04x: %04x is retired", id, other);
    }
}

static void take_step(struct sl_key_rotator *r, enum sl_rotation_step step,
                      const struct sl_rotation_survey *survey)
{
    uint16_t id = sl_key_target_id(r->rotation.target);
    switch (step) {
    case SL_ROTATION_INSTALL:
        make_room(r, survey);
        install(r, &survey->offer);
        break;
    case SL_ROTATION_OFFER:
        (void)offer_key(r); /* if it fails, the next turn tries again */
        break;
    case SL_ROTATION_USE:
        use(r, id);
        break;
    case SL_ROTATION_RETIRE:
        retire_others(r, id);
        break;
    case SL_ROTATION_WAIT:
        break;
    }
}

/* A node that has not joined does not know which members it must wait for. */
static bool has_joined(const struct sl_key_rotator *r)
{
    enum sl_phase phase = sl_node_phase(r->runtime);
    return phase == SL_PHASE_ALONE || phase == SL_PHASE_MEMBER;
}

static bool is_busy(const struct sl_key_rotator *r, const struct sl_key_ring *ring)
{
    return ring->count > 1 || r->told_lasts || r->keeper->node.clear != 0 ||
           sl_rotation_is_under_way(&r->rotation, ring);
}

void sl_key_rotator_poll(struct sl_key_rotator *r, uint64_t now_s)
{
    struct sl_rotation_survey survey;
    if (sl_key_keeper_ring(r->keeper) != NULL)
        sl_key_rotator_recall(r, now_s);
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    uint64_t notes = sl_key_notes_seen(r->runtime->loop.engine);
    if (ring != NULL && ring->count == 1)
        r->rotation.usual = ring->keys[0].id;
    if (ring == NULL || !has_joined(r) || (notes == r->notes_seen && !is_busy(r, ring))) {
        r->shown.target = 0;
        if (ring != NULL)
            sl_key_rotator_clear(r, NULL);
        return;
    }
    r->notes_seen = notes;
    sl_key_rotator_survey(r, &survey, &r->shown);
    take_step(r, sl_rotation_next(&r->rotation, &survey, sl_clock_now(&r->runtime->clock)),
              &survey);
    sl_key_keeper_remember(r->keeper, &r->rotation);
    survey.ring = sl_key_keeper_ring(r->keeper);
    sl_key_rotator_clear(r, &survey);
    tell(r, &survey);
}

/* ---- changes by hand ---- */

/* Counts the members of the whole cluster that have, or use, this key. *all: the number of all
 * members. */
static uint32_t count_users(const struct sl_key_rotator *r, uint16_t id, bool have, uint32_t *all)
{
    struct sl_rotation_survey survey;
    struct sl_node_keys shown;
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    const struct sl_group_key *key = ring != NULL ? sl_key_ring_find(ring, id) : NULL;
    *all = 0;
    if (key == NULL)
        return 0; /* the keeper says why it cannot be changed */
    sl_key_rotator_survey(r, &survey, &shown);
    *all = survey.member_count;
    return (have ? survey.have : survey.use)[key - ring->keys];
}

int sl_key_rotator_may_use(const struct sl_key_rotator *r, uint16_t id)
{
    uint32_t all;
    return count_users(r, id, true, &all) < all ? -ESRCH : 0;
}

int sl_key_rotator_may_retire(const struct sl_key_rotator *r, uint16_t id)
{
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    uint32_t all;
    bool is_own = ring != NULL && ring->keys[ring->used].id == id; /* the keeper refuses that */
    return !is_own && count_users(r, id, false, &all) > 0 ? -EUSERS : 0;
}

void sl_key_rotator_yield(struct sl_key_rotator *r)
{
    struct sl_rotation_survey survey;
    struct sl_node_keys shown;
    sl_key_rotator_survey(r, &survey, &shown);
    sl_rotation_yield(&r->rotation, &survey);
    sl_key_keeper_forget(r->keeper);
    sl_key_keeper_remember(r->keeper, &r->rotation);
}

/* ---- a new rotation ---- */

/* Makes and installs a key whose id differs from all others in the ring. */
static int make_key(struct sl_key_rotator *r, uint16_t *id)
{
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    enum sl_suite suite = (enum sl_suite)ring->keys[ring->used].suite;
    uint8_t secret[SL_SECRET_BYTES];
    int error;
    do {
        if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret))
            return -EIO;
        struct sl_group_key key = sl_group_key_make(suite, secret);
        key.standing = SL_KEY_ROTATED;
        error = sl_key_keeper_install(r->keeper, &key);
        *id = key.id;
        explicit_bzero(&key, sizeof(key));
        explicit_bzero(secret, sizeof(secret));
    } while (error == -EEXIST);
    return error;
}

int sl_key_rotator_offer(struct sl_key_rotator *r, uint16_t id, uint64_t now_s)
{
    const uint64_t last_s = sl_key_rotator_latest_s(r);
    const uint64_t began_s = now_s < SL_GENERATION_START_MAX ? now_s : SL_GENERATION_START_MAX;
    r->rotation = (struct sl_rotation){
        .target = sl_key_target(began_s > last_s ? began_s : last_s + 1, id),
        .done = r->rotation.done,
        .usual = r->rotation.usual,
    };
    return offer_key(r);
}

int sl_key_rotator_begin(struct sl_key_rotator *r, uint64_t now_s)
{
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    uint16_t id;
    if (ring == NULL)
        return -ENOKEY;
    if (sl_engine_soft(r->runtime->loop.engine) == NULL)
        return -EOPNOTSUPP;
    if (!has_joined(r))
        return -ENOTCONN;
    /* A rotation whose key never arrived may be forged, so a new rotation may replace it. */
    if (sl_rotation_is_under_way(&r->rotation, ring) &&
        sl_key_ring_find(ring, sl_key_target_id(r->rotation.target)) != NULL)
        return -EINPROGRESS;
    if (r->keeper->file < 0 || r->keeper->file_error != 0)
        return -EROFS;
    struct sl_rotation_survey survey;
    sl_key_rotator_survey(r, &survey, &r->shown);
    make_room(r, &survey);
    int error = make_key(r, &id);
    if (error != 0)
        return error;
    SL_LOG(SL_LOG_NOTICE, "keys: made key %04x, and offers it to all members", id);
    error = sl_key_rotator_offer(r, id, now_s);
    sl_key_rotator_poll(r, now_s);
    return error;
}
