/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the members' key notes. */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/daemon/key_rotator_private.h"
#include "dataplane/inspect/census.h"
#include "lib/api/key_notes.h"
#include "lib/starling/word.h"

/* Members read in one RCU critical section; between two sections, memory can be freed. */
#define LOOK_AT_ONCE 512

/* The note lists only the keys in this node's file. The others must wait until a key is saved,
 * because a restart would lose it. */
struct sl_key_note sl_key_rotator_note(const struct sl_key_rotator *r)
{
    const struct sl_key_ring *ring = sl_key_keeper_ring(r->keeper);
    struct sl_key_note note = r->keeper->saved;
    note.target = r->rotation.target;
    note.takes_clear = r->keeper->node.clear != 0;
    note.is_recalled = r->rotation.is_recalled;
    note.has_offer = r->offered_target != 0 && r->offered_target == note.target && ring->count > 1;
    if (note.has_offer)
        note.offer = r->offer;
    return note;
}

/* Ignores a rotation that begins far in the future, because no later rotation could replace it. */
static bool read_note(const struct sl_key_rotator *r, uint64_t id, struct sl_key_note *note)
{
    const struct sl_engine *engine = r->runtime->loop.engine;
    const struct sl_soft *soft = sl_engine_soft(engine);
    struct sl_soft_item item;
    if (id == sl_engine_self_id(engine)) {
        *note = sl_key_rotator_note(r);
        return true;
    }
    if (soft == NULL ||
        !sl_soft_get(soft, id, SL_KEY_NOTES_KEY, sizeof(SL_KEY_NOTES_KEY) - 1,
                     sl_clock_now(&r->runtime->clock), &item) ||
        !sl_key_note_read(note, item.value, item.value_bytes))
        return false;
    if (!sl_key_target_is_believed(note->target, (uint64_t)time(NULL)))
        note->target = 0;
    return true;
}

static void show_behind(struct sl_node_keys *shown, const struct sl_engine *engine,
                        const struct sl_view_item *member)
{
    struct sl_identity identity = sl_cold_identity(member->cold);
    if (shown->behind_count < SL_NODE_KEYS_BEHIND_MAX) {
        struct sl_node_key_behind *behind = &shown->behind[shown->behind_count];
        snprintf(behind->name, sizeof(behind->name), "%.*s", identity.name_bytes, identity.name);
        behind->status = (uint8_t)sl_census_status(engine, member);
    }
    shown->behind_count++;
}

/* Looks at the members behind *after_id. Returns whether there may be more. */
static bool survey_some(const struct sl_key_rotator *r, struct sl_rotation_survey *survey,
                        struct sl_node_keys *shown, uint64_t *after_id)
{
    struct sl_view_range range;
    struct sl_view_item item;
    struct sl_key_note note;
    uint32_t count = 0;
    urcu_qsbr_thread_online();
    sl_view_range_begin(&range, sl_engine_view(r->runtime->loop.engine), *after_id + 1, UINT64_MAX);
    for (; count < LOOK_AT_ONCE && sl_view_range_next(&range, &item); count++) {
        *after_id = item.id;
        if (sl_word_status(item.word) == SL_LEFT || sl_is_denied(r->runtime->loop.engine, item.id))
            continue;
        bool says = read_note(r, item.id, &note);
        if (sl_rotation_survey_add(survey, item.id, sl_word_is_live(item.word),
                                   says ? &note : NULL))
            show_behind(shown, r->runtime->loop.engine, &item);
    }
    urcu_qsbr_thread_offline();
    return count == LOOK_AT_ONCE && *after_id != UINT64_MAX;
}

static void show_keys(const struct sl_key_rotator *r, const struct sl_rotation_survey *survey,
                      struct sl_node_keys *shown)
{
    const struct sl_key_ring *ring = survey->ring;
    shown->count = ring->count;
    shown->member_count = survey->member_count;
    if (sl_rotation_is_under_way(&r->rotation, ring))
        shown->target = sl_key_target_id(survey->target);
    for (uint32_t i = 0; i < ring->count; i++) {
        const struct sl_group_key *key = &ring->keys[i];
        struct sl_node_key *out = &shown->keys[i];
        out->id = key->id;
        out->used = i == ring->used;
        out->member_count = survey->have[i];
        snprintf(out->suite, sizeof(out->suite), "%s", sl_suite_name((enum sl_suite)key->suite));
        snprintf(out->library, sizeof(out->library), "%s",
                 sl_aead_name(&r->keeper->aeads[key->suite]));
    }
}

void sl_key_rotator_survey(const struct sl_key_rotator *r, struct sl_rotation_survey *survey,
                           struct sl_node_keys *shown)
{
    uint64_t after_id = 0;
    memset(shown, 0, sizeof(*shown));
    sl_rotation_survey_begin(survey, &r->rotation, sl_key_keeper_ring(r->keeper),
                             sl_engine_self_id(r->runtime->loop.engine));
    while (survey_some(r, survey, shown, &after_id))
        continue;
    show_keys(r, survey, shown);
}

void sl_key_rotator_show(const struct sl_key_rotator *r, struct sl_node_keys *out)
{
    struct sl_rotation_survey survey;
    memset(out, 0, sizeof(*out));
    if (sl_key_keeper_ring(r->keeper) != NULL)
        sl_key_rotator_survey(r, &survey, out);
}
