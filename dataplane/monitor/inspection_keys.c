/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares this node's keys with the key notes of all members (lib/api/key_note.h). */
#include <stdio.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/monitor/inspection.h"
#include "lib/api/macros.h"

_Static_assert(SL_NODE_KEYS_MAX == SL_RING_KEYS_MAX, "room for a whole ring");

/* Members read in one RCU critical section; between two sections, memory can be freed. */
#define MEMBERS_AT_ONCE 512

/* Within this time, a node that no member can read any more suspects one of them. */
#define ISOLATED_NS (10 * SL_SECOND_NS)

struct survey {
    const struct sl_engine *engine;
    struct sl_key_note own;
    struct sl_node_keys *out;
};

/* A member without a note has one key. If it answers, that is the key that this node seals with. */
static struct sl_key_note note_of(const struct survey *s, const struct sl_view_item *member)
{
    const struct sl_identity identity = sl_cold_identity(member->cold);
    struct sl_key_note note = sl_identity_key_note(&identity);
    if (note.count == 0 && sl_word_status(member->word) == SL_ALIVE)
        note = (struct sl_key_note){.count = 1, .fingerprints = {s->own.fingerprints[0]}};
    return note;
}

static bool has_key(const struct sl_key_note *note, uint32_t fingerprint)
{
    for (uint32_t i = 0; i < note->count; i++) {
        if (note->fingerprints[i] == fingerprint)
            return true;
    }
    return false;
}

/* Counts a member for each key that it has. Returns whether it has just this node's keys, and
 * seals with the same one. */
static bool count_keys(const struct survey *s, const struct sl_key_note *note)
{
    uint32_t shared = 0;
    for (uint32_t i = 0; i < s->own.count; i++) {
        if (!has_key(note, s->own.fingerprints[i]))
            continue;
        shared++;
        s->out->keys[i].accepting_count++;
        s->out->keys[i].sealing_count += note->fingerprints[0] == s->own.fingerprints[i];
    }
    return shared == s->own.count && shared == note->count &&
           note->fingerprints[0] == s->own.fingerprints[0];
}

static void add_behind(struct sl_node_keys *out, const struct sl_view_item *member,
                       enum sl_member_status status, const struct sl_key_note *note)
{
    const struct sl_identity identity = sl_cold_identity(member->cold);
    if (out->behind_count++ >= SL_NODE_KEYS_BEHIND_MAX)
        return;
    struct sl_node_key_behind *behind = &out->behind[out->behind_count - 1];
    snprintf(behind->name, sizeof(behind->name), "%.*s", identity.name_bytes, identity.name);
    behind->status = (uint8_t)status;
    behind->count = (uint8_t)note->count;
    for (uint32_t i = 0; i < note->count; i++)
        behind->ids[i] = sl_key_id(note->fingerprints[i]);
}

/* A member that does not answer is behind whatever its last note says: it may have restarted with
 * another file. */
static void add_member(const struct survey *s, const struct sl_view_item *member)
{
    const enum sl_member_status status = sl_census_status(s->engine, member);
    if (status == SL_STATUS_REVOKED || status == SL_STATUS_REMOVED)
        return;
    if (status == SL_STATUS_LEFT) {
        s->out->left_count++;
        return;
    }
    const struct sl_key_note note = note_of(s, member);
    s->out->member_count++;
    if (!count_keys(s, &note) || sl_word_status(member->word) != SL_ALIVE ||
        status == SL_STATUS_MAINTENANCE)
        add_behind(s->out, member, status, &note);
}

/* Adds the members behind *after_id. Returns whether there may be more. */
static bool add_some(const struct survey *s, uint64_t *after_id)
{
    struct sl_view_range range;
    struct sl_view_item member;
    uint32_t count = 0;
    urcu_qsbr_thread_online();
    sl_view_range_begin(&range, sl_engine_view(s->engine), *after_id + 1, UINT64_MAX);
    for (; count < MEMBERS_AT_ONCE && sl_view_range_next(&range, &member); count++) {
        *after_id = member.id;
        add_member(s, &member);
    }
    urcu_qsbr_thread_offline();
    return count == MEMBERS_AT_ONCE && *after_id != UINT64_MAX;
}

/* Describes the ring. Returns its note. */
static struct sl_key_note add_own(const struct sl_seal_node *sealing, uint64_t now_ns,
                                  struct sl_node_keys *out)
{
    urcu_qsbr_thread_online();
    const struct sl_key_ring *ring = __atomic_load_n(&sealing->ring, __ATOMIC_ACQUIRE);
    const struct sl_key_note note = sl_key_ring_note(ring);
    out->count = ring->count;
    for (uint32_t i = 0; i < ring->count; i++) {
        out->keys[i].id = ring->keys[i].id;
        snprintf(out->keys[i].suite, sizeof(out->keys[i].suite), "%s",
                 sl_suite_name((enum sl_suite)ring->keys[i].suite));
    }
    if (ring->skipped_ns != 0 && now_ns < ring->skipped_ns + ISOLATED_NS)
        out->obstacle = SL_KEYS_STEP_SKIPPED;
    urcu_qsbr_thread_offline();
    return note;
}

void sl_inspection_keys(const struct sl_inspection *n, const struct sl_seal_node *sealing,
                        struct sl_node_keys *out)
{
    struct survey survey = {.engine = n->runtime->loop.engine, .out = out};
    uint64_t after_id = 0;
    memset(out, 0, sizeof(*out));
    if (sealing == NULL)
        return;
    survey.own = add_own(sealing, sl_clock_now(&n->runtime->clock), out);
    if (__atomic_load_n(&sl_engine_stats(survey.engine)->phase, __ATOMIC_RELAXED) !=
        SL_PHASE_MEMBER)
        out->obstacle = SL_KEYS_NOT_JOINED;
    while (add_some(&survey, &after_id))
        continue;
}
