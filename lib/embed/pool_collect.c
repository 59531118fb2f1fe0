/* SPDX-License-Identifier: BSD-3-Clause */
/* Which members belong into a pool: those that are up, and silent ones while the node cannot know
 * whether the silence is theirs or its own. */
#include <string.h>

#include "lib/api/contact.h"
#include "lib/api/service.h"
#include "lib/embed/pool_private.h"
#include "lib/starling/members.h"
#include "lib/starling/state.h"

#define STEP_MEMBERS 16 /* each may cost several misses of the cache */

/* ---- silence ---- */

/* A node whose own frames are lost still receives some, so the engine does not call it cut off.
 * A node that is in the pool itself can do the work, and must if it is the last survivor. */
static bool has_reason_to_hold(const struct sl_pool_silence *s, const struct sl_contact *contact,
                               uint64_t now_ns)
{
    const bool is_unanswered = now_ns >= contact->answered_ns + contact->patience_ns;
    const bool is_alone =
        contact->is_cut_off || is_unanswered || (s->up == 0 && contact->answered_ns <= s->grown_ns);
    return contact->is_joining || (is_alone && !s->has_self);
}

/* Members return one by one after a cut, and the longer it was, the more of them must. */
static bool is_recovering(const struct sl_pool_silence *s, const struct sl_contact *contact,
                          uint64_t now_ns)
{
    const uint64_t lasted_ns = s->last_ns - s->first_ns;
    return s->had_reason &&
           now_ns <
               s->last_ns + (lasted_ns < contact->recovery_ns ? lasted_ns : contact->recovery_ns);
}

enum sl_pool_verdict sl_pool_judge(struct sl_pool_silence *s, const struct sl_engine *engine,
                                   uint64_t now_ns)
{
    const struct sl_contact contact = sl_engine_contact(engine);
    if (contact.are_others_down)
        return SL_POOL_SETTLE;
    if (has_reason_to_hold(s, &contact, now_ns)) {
        if (!s->had_reason)
            s->first_ns = contact.answered_ns < now_ns ? contact.answered_ns : now_ns;
        s->had_reason = true;
        s->last_ns = now_ns;
        return SL_POOL_HOLD;
    }
    if (is_recovering(s, &contact, now_ns))
        return SL_POOL_HOLD;
    s->had_reason = false;
    return contact.answered_ns > s->grown_ns ? SL_POOL_SETTLE : SL_POOL_LEAVE_OUT;
}

/* ---- one member ---- */

static bool has_tag(const struct sl_pool *pool, uint64_t id)
{
    char value[SL_VALUE_BYTES_MAX];
    if (pool->tag_key[0] == 0)
        return true;
    const int bytes = sl_node_get(pool->node, id, pool->tag_key, value, sizeof(value));
    return bytes >= 0 && (size_t)bytes == strlen(pool->tag_value) &&
           memcmp(value, pool->tag_value, (size_t)bytes) == 0;
}

static bool is_wanted(const struct sl_pool *pool, const struct sl_member *member)
{
    return member->is_up && (!member->is_self || pool->has_self) &&
           (pool->zone[0] == 0 || strcmp(pool->zone, member->zone) == 0) &&
           has_tag(pool, member->id);
}

/* The member is not up, although neither it nor the authority has said so. */
static bool is_silent(const struct sl_engine *engine, const struct sl_member *member)
{
    return !member->is_up && !member->is_denied && sl_word_status(member->word) != SL_LEFT &&
           sl_service_of(engine, member->id) == SL_SERVICE_SERVING;
}

static void add(struct sl_pool *pool, struct sl_pool_member member)
{
    struct sl_pool_work *w = &pool->work;
    const struct sl_pool_list *now = pool->now->list;
    if (w->list->count == SL_POOL_MEMBERS_MAX) {
        w->is_too_small = true;
        return;
    }
    member.number = w->list->count++;
    w->list->members[member.number] = member;
    w->differs |= member.number >= now->count ||
                  memcmp(&now->members[member.number], &member, sizeof(member)) != 0;
}

static void note_silent(struct sl_pool *pool, const struct sl_pool_member *member)
{
    pool->work.silent++;
    if (pool->silence.verdict == SL_POOL_HOLD)
        add(pool, *member);
}

static void look_at(struct sl_pool *pool, const struct sl_engine *engine, const struct sl_member *m)
{
    struct sl_pool_work *w = &pool->work;
    const struct sl_pool_member *settled = NULL;
    if (w->at < pool->settled->count && pool->settled->members[w->at].id == m->id)
        settled = &pool->settled->members[w->at++];
    w->after_id = m->id;
    if (is_wanted(pool, m)) {
        add(pool, (struct sl_pool_member){m->id, m->v4, m->v6, 0, m->is_self});
        w->up++;
        w->has_self |= m->is_self;
    } else if (settled != NULL && is_silent(engine, m)) {
        note_silent(pool, settled);
    }
}

/* ---- all members ---- */

/* Members of the settled list that the node has forgotten, or does not know yet, are silent. Passes
 * those with an id below `id`. false: some are left, because `*most` is used up. */
static bool pass_unknown(struct sl_pool *pool, uint64_t id, uint32_t *most)
{
    const struct sl_pool_list *settled = pool->settled;
    for (uint32_t *at = &pool->work.at; *at < settled->count && settled->members[*at].id < id;) {
        if (*most == 0)
            return false;
        (*most)--;
        note_silent(pool, &settled->members[(*at)++]);
    }
    return true;
}

bool sl_pool_collect(struct sl_pool *pool, const struct sl_engine *engine)
{
    struct sl_member members[STEP_MEMBERS];
    uint32_t most = 4 * STEP_MEMBERS;
    const unsigned found = sl_node_members(pool->node, pool->work.after_id, members, STEP_MEMBERS);
    for (unsigned i = 0; i < found; i++) {
        if (!pass_unknown(pool, members[i].id, &most))
            return false;
        look_at(pool, engine, &members[i]);
    }
    return found < STEP_MEMBERS && pass_unknown(pool, UINT64_MAX, &most);
}
