/* SPDX-License-Identifier: BSD-3-Clause */
/* The witnesses as a candidate sees them: their list, and what their answers add up to. */
#include <errno.h>

#include "lib/modules/lease/lease_private.h"

/* Candidates ask this long after one another, unless a round trip is longer. */
#define STEP_NS_MIN (5 * SL_LEASE_MS)

/* ---- the list ---- */

struct sl_voter *sl_voters_find(struct sl_lease *l, uint64_t id)
{
    for (uint32_t i = 0; i < l->voter_count; i++) {
        if (l->voters[i].id == id)
            return &l->voters[i];
    }
    return NULL;
}

static uint64_t id_at(const struct sl_engine *e, const struct sl_owner_witnesses *list, uint32_t i)
{
    return sl_member_id(&e->cluster, list->names[i], strlen(list->names[i]));
}

static bool is_listed(const struct sl_engine *e, const struct sl_owner_witnesses *list, uint64_t id)
{
    bool is_found = false;
    for (uint32_t i = 0; i < list->count; i++)
        is_found |= id_at(e, list, i) == id;
    return is_found;
}

/* Witnesses that stay keep their promises, so an owner serves on. */
void sl_voters_set(struct sl_engine *e, const struct sl_owner_witnesses *list)
{
    struct sl_lease *l = e->lease;
    for (uint32_t i = l->voter_count; i-- > 0;) {
        if (!is_listed(e, list, l->voters[i].id) && i != --l->voter_count)
            l->voters[i] = l->voters[l->voter_count];
    }
    l->witnesses_hash = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const uint64_t id = id_at(e, list, i);
        struct sl_voter *found = sl_voters_find(l, id);
        if (found == NULL)
            *(found = &l->voters[l->voter_count++]) = (struct sl_voter){.id = id};
        const struct sl_voter voter = *found;
        *found = l->voters[i];
        l->voters[i] = voter;
        l->voters[i].has_list_ns = 0;
        l->witnesses_hash += id;
    }
    l->version = (uint16_t)list->version;
    l->list_ns = l->now_ns;
    l->is_witness = sl_voters_find(l, e->self_id) != NULL;
    l->must_ask = true;
    sl_report_voters(l);
}

/* Have all promises to candidates with the list before this one ended? Only candidates can know,
 * and only they count votes. */
static bool is_list_settled(const struct sl_lease *l)
{
    uint32_t settled = 0;
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++)
        settled += v->has_list_ns != 0 && l->now_ns - v->has_list_ns >= SL_LEASE_WAIT_NS;
    return l->is_candidate ? settled >= sl_lease_majority(l)
                           : l->now_ns - l->list_ns >= SL_LEASE_WAIT_NS;
}

int sl_ownership_set_witnesses(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                               uint32_t bytes)
{
    if (!sl_lease_enter(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *l = e->lease;
    struct sl_ownership_config next = *l->config;
    const struct sl_owner_witnesses *list = &next.witnesses;
    char why[1];
    if (bytes != sizeof(*list))
        return -EINVAL;
    memcpy(&next.witnesses, arguments, bytes);
    if (sl_ownership_check(&next, e->config.frame_bytes, why, sizeof(why)) != 0)
        return -EINVAL;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->count; i++)
        kept += sl_voters_find(l, id_at(e, list, i)) != NULL;
    const uint32_t changes = list->count - kept + l->voter_count - kept;
    if (changes == 0 && list->version == l->version)
        return 0;
    if (changes != 1 || list->version != l->version + 1u)
        return -EINVAL;
    if (!is_list_settled(l))
        return -EAGAIN;
    sl_voters_set(e, list);
    for (uint32_t i = 0; i < l->voter_count; i++)
        l->voters[i].has_agreed = true;
    sl_lease_turn(e);
    return 0;
}

/* ---- answers ---- */

static bool is_answering(const struct sl_lease *l, const struct sl_voter *v)
{
    return v->asked_ns != 0 && v->asked_ns + l->promise_ns / 2 >= sl_lease_asked_ns(l);
}

void sl_voters_review(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    uint64_t longest_ns = 0;
    uint32_t answers = 0, lately = 0;
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++) {
        answers += is_answering(l, v);
        if (v->asked_ns == 0 || l->now_ns - v->answered_ns > 2 * l->promise_ns)
            continue;
        lately++;
        longest_ns = sl_lease_most(longest_ns, v->round_trip_ns);
    }
    l->step_ns = sl_lease_least(sl_lease_most(longest_ns / 2 * 3, STEP_NS_MIN), l->promise_ns / 4);
    if (answers >= sl_lease_majority(l))
        l->short_ns = 0;
    else if (l->short_ns == 0)
        l->short_ns = l->now_ns;
    __atomic_store_n(&e->stats.owners_witnesses, lately, __ATOMIC_RELAXED);
}

/* A node that starts cannot know how its list differs from that of a witness. A witness that has
 * agreed once has no such veto, so one that goes wrong later holds up no take-over. */
bool sl_voters_object(const struct sl_lease *l, uint32_t group)
{
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++) {
        if (v->has_agreed || l->now_ns - v->heard_ns > SL_LEASE_WAIT_NS + 2 * l->promise_ns)
            continue;
        if (v->refuses_list ||
            (v->holders[group] != 0 && v->grant.holders[v->holders[group] - 1].id != 0))
            return true;
    }
    return false;
}

/* Adds a value to `count` values in rising order. */
static void insert(uint64_t *values, uint32_t count, uint64_t value)
{
    for (; count > 0 && values[count - 1] > value; count--)
        values[count] = values[count - 1];
    values[count] = value;
}

struct sl_votes sl_voters_count(const struct sl_engine *e, uint32_t group)
{
    const struct sl_lease *l = e->lease;
    struct sl_votes votes = {.free_ns = SL_LEASE_NEVER};
    uint64_t ends_ns[SL_OWNER_WITNESSES_MAX], ids[SL_OWNER_WITNESSES_MAX];
    for (const struct sl_voter *v = l->voters; v < l->voters + l->voter_count; v++) {
        if (!is_answering(l, v))
            continue;
        const struct sl_holder *h =
            v->holders[group] == 0 ? NULL : &v->grant.holders[v->holders[group] - 1];
        const uint64_t end_ns = h == NULL ? 0 : v->answered_ns + h->left_ms * SL_LEASE_MS;
        const uint64_t id = h == NULL || h->id == e->self_id ? 0 : h->id;
        insert(ends_ns, votes.answers, end_ns);
        ids[votes.answers++] = id;
        votes.free += h == NULL;
        uint32_t equal = 0;
        for (uint32_t i = 0; id != 0 && i < votes.answers; i++)
            equal += ids[i] == id;
        if (equal <= votes.rival_votes)
            continue;
        votes.rival_ns = id == votes.rival_id ? sl_lease_most(votes.rival_ns, end_ns) : end_ns;
        votes.rival_id = id;
        votes.rival_votes = equal;
    }
    if (votes.answers >= sl_lease_majority(l))
        votes.free_ns = ends_ns[sl_lease_majority(l) - 1];
    return votes;
}

uint64_t sl_voters_promised_ns(const struct sl_lease *l, uint32_t group, uint32_t *votes)
{
    uint64_t ends_ns[SL_OWNER_WITNESSES_MAX] = {0};
    *votes = 0;
    for (uint32_t i = 0; i < l->voter_count; i++) {
        insert(ends_ns, i, l->voters[i].valid_ns[group]);
        *votes += l->voters[i].valid_ns[group] > l->now_ns;
    }
    return ends_ns[l->voter_count - sl_lease_majority(l)];
}
