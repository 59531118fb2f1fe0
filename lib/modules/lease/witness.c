/* SPDX-License-Identifier: BSD-3-Clause */
/* A witness promises each name and each address to one life of one candidate at a time. */
#include "lib/modules/lease/lease_private.h"

/* Lives of one member that may have promises at once, so that one member cannot fill the tables. */
#define LIVES_MAX 4

#define NO_PROMISE SL_OWNER_PROMISES_MAX

static uint16_t as_holder(const struct sl_promises *p, const struct sl_asker *asker)
{
    return (uint16_t)(1 + (asker - p->askers));
}

static const struct sl_asker *holder_of(const struct sl_lease *l, const struct sl_promise *promise)
{
    const struct sl_asker *holder =
        promise->holder == 0 ? NULL : &l->promises.askers[promise->holder - 1];
    return holder != NULL && holder->until_ns > l->now_ns ? holder : NULL;
}

const struct sl_asker *sl_witness_holder(const struct sl_lease *l, uint32_t promise,
                                         const struct sl_asker *except)
{
    const struct sl_promises *p = &l->promises;
    const struct sl_promise *own = &p->all[promise];
    const struct sl_promise *end = own->has_overlap ? p->all + p->count : own + 1;
    for (const struct sl_promise *one = own->has_overlap ? p->all : own; one < end; one++) {
        const struct sl_asker *holder = holder_of(l, one);
        if (holder != NULL && holder != except &&
            sl_group_ids_overlap(&one->group_id, &own->group_id))
            return holder;
    }
    return NULL;
}

/* ---- the tables ---- */

static void release(struct sl_promises *p, const struct sl_asker *asker)
{
    for (uint32_t i = 0; i < asker->count; i++) {
        struct sl_promise *promise = &p->all[asker->promises[i]];
        if (promise->holder == as_holder(p, asker))
            promise->holder = 0;
    }
}

static void forget(struct sl_promises *p, struct sl_asker *asker)
{
    release(p, asker);
    for (uint32_t i = 0; i < asker->count; i++)
        p->all[asker->promises[i]].users--;
    *asker = (struct sl_asker){.id = 0};
}

/* Forgets the askers whose promises have ended: those of the member `id`, or all if it is 0. */
static void forget_ended(struct sl_lease *l, uint64_t id)
{
    struct sl_promises *p = &l->promises;
    for (struct sl_asker *a = p->askers; a < p->askers + SL_OWNER_ASKERS_MAX; a++) {
        if (a->id != 0 && (id == 0 || a->id == id) && a->until_ns <= l->now_ns)
            forget(p, a);
    }
}

static struct sl_asker *find_asker(struct sl_promises *p, uint64_t id, uint64_t life)
{
    for (struct sl_asker *a = p->askers; a < p->askers + SL_OWNER_ASKERS_MAX; a++) {
        if (a->id == id && a->life == life)
            return a;
    }
    return NULL;
}

static void add_promise(struct sl_promises *p, uint32_t index, const struct sl_group_id *id)
{
    p->all[index] = (struct sl_promise){.group_id = *id};
    p->count += index == p->count;
    for (struct sl_promise *other = p->all; other < p->all + p->count; other++) {
        if (other->users != 0 && sl_group_ids_overlap(&other->group_id, id))
            other->has_overlap = p->all[index].has_overlap = true;
    }
    p->all[index].users = 1;
}

void sl_witness_start(struct sl_lease *l)
{
    for (uint32_t i = 0; i < l->config->group_count; i++)
        add_promise(&l->promises, i, &l->groups[i].id);
}

static uint32_t use_promise(struct sl_promises *p, const struct sl_group_id *id)
{
    uint32_t unused = p->count;
    for (uint32_t i = p->count; i-- > 0;) {
        if (p->all[i].users == 0) {
            unused = i;
        } else if (sl_group_ids_equal(&p->all[i].group_id, id)) {
            p->all[i].users++;
            return i;
        }
    }
    if (unused != NO_PROMISE)
        add_promise(p, unused, id);
    return unused;
}

/* NULL: there is no room. */
static struct sl_asker *add_asker(struct sl_promises *p, uint64_t id, const struct sl_ask *ask)
{
    struct sl_asker *asker = find_asker(p, 0, 0);
    uint32_t lives = 0;
    for (uint32_t i = 0; i < SL_OWNER_ASKERS_MAX; i++)
        lives += p->askers[i].id == id;
    if (asker == NULL || lives >= LIVES_MAX)
        return NULL;
    *asker = (struct sl_asker){.id = id, .life = ask->life};
    while (asker->count < ask->groups.count) {
        const uint32_t promise = use_promise(p, &ask->groups.all[asker->count]);
        if (promise == NO_PROMISE) {
            forget(p, asker);
            return NULL;
        }
        asker->promises[asker->count++] = (uint16_t)promise;
    }
    return asker;
}

static struct sl_asker *admit(struct sl_lease *l, uint64_t id, const struct sl_ask *ask)
{
    forget_ended(l, id);
    struct sl_asker *asker = add_asker(&l->promises, id, ask);
    if (asker != NULL)
        return asker;
    forget_ended(l, 0);
    return add_asker(&l->promises, id, ask);
}

/* ---- the answer ---- */

/* The last entry sums up all holders that find no room. */
static void name_holder(struct sl_grant *grant, uint32_t place, uint64_t id, uint64_t left_ns)
{
    const uint16_t left_ms = (uint16_t)((left_ns + SL_LEASE_MS - 1) / SL_LEASE_MS);
    struct sl_holder *h = grant->holders, *end = h + grant->holder_count;
    while (h < end && (h->id != id || h->left_ms != left_ms))
        h++;
    if (h == grant->holders + SL_HOLDERS_MAX) {
        h--;
        h->id = 0;
        h->left_ms = (uint16_t)sl_lease_least(h->left_ms, left_ms);
    } else if (h == end) {
        *h = (struct sl_holder){.id = id, .left_ms = left_ms};
        grant->holder_count++;
    }
    sl_group_bits_add(&h->groups, place);
}

void sl_witness_sum_up(struct sl_grant *grant)
{
    struct sl_holder *sum = &grant->holders[0];
    while (grant->holder_count > 1) {
        const struct sl_holder *last = &grant->holders[--grant->holder_count];
        sum->id = 0;
        sum->left_ms = (uint16_t)sl_lease_least(sum->left_ms, last->left_ms);
        for (size_t i = 0; i < sizeof(sum->groups.bytes); i++)
            sum->groups.bytes[i] |= last->groups.bytes[i];
    }
}

/* Is the member a candidate of each configured group that overlaps with this one? */
static bool may_have(const struct sl_lease *l, uint32_t promise, uint64_t id)
{
    const struct sl_promise *own = &l->promises.all[promise];
    const uint32_t count = l->config->group_count;
    if (!own->has_overlap)
        return promise >= count || sl_group_candidate(&l->groups[promise], id) != SL_LEASE_NOBODY;
    for (const struct sl_group *g = l->groups; g < l->groups + count; g++) {
        if (sl_group_ids_overlap(&g->id, &own->group_id) &&
            sl_group_candidate(g, id) == SL_LEASE_NOBODY)
            return false;
    }
    return true;
}

static void promise(struct sl_lease *l, struct sl_asker *asker, const struct sl_ask *ask,
                    struct sl_grant *grant)
{
    const uint64_t promise_ns = ask->promise_ms * SL_LEASE_MS;
    /* A promise that has ended must not come back with the asker's new until_ns. */
    release(&l->promises, asker);
    for (uint32_t place = 0; place < asker->count; place++) {
        const uint32_t index = asker->promises[place];
        const struct sl_asker *rival = sl_witness_holder(l, index, asker);
        if (rival != NULL) {
            name_holder(grant, place, rival->id, rival->until_ns - l->now_ns);
        } else if (!may_have(l, index, asker->id)) {
            name_holder(grant, place, 0, promise_ns);
        } else if (sl_group_bits_has(&ask->wanted, place)) {
            l->promises.all[index].holder = as_holder(&l->promises, asker);
            sl_group_bits_add(&grant->granted, place);
        }
    }
    /* The promise for an ASK's first copy outlasts the candidate's count for all of them. */
    if (asker->until_ns <= l->now_ns || ask->number != asker->number)
        asker->until_ns = sl_lease_most(asker->until_ns, l->now_ns + promise_ns);
    asker->number = ask->number;
}

/* Candidates get the next list before witnesses do. */
static bool accepts_list(const struct sl_lease *l, const struct sl_ask *ask)
{
    return ask->version == l->version + 1 ||
           (ask->version == l->version && ask->witnesses_hash == l->witnesses_hash);
}

bool sl_witness_answer(struct sl_engine *e, uint64_t id, const struct sl_ask *ask,
                       struct sl_grant *grant)
{
    struct sl_lease *l = e->lease;
    struct sl_promises *p = &l->promises;
    /* Two nodes of one name would have two votes. */
    if (e->phase == SL_PHASE_JOINING && !e->name_is_free)
        return false;
    *grant = (struct sl_grant){.life = ask->life, .number = ask->number, .version = l->version};
    struct sl_asker *asker = find_asker(p, id, ask->life);
    if (!accepts_list(l, ask))
        grant->flags = SL_GRANT_OTHER_LIST;
    else if (asker == NULL && ask->groups.count == 0)
        grant->flags = SL_GRANT_SEND_GROUPS;
    if (grant->flags != 0)
        return true;
    if (asker == NULL && (asker = admit(l, id, ask)) == NULL) {
        sl_engine_drop(e, SL_DROP_LEASE_REFUSED);
        return false;
    }
    /* A late ASK without a group must not end a later promise of that group. A copy of the
     * newest one is answered, because it may have come by the only plane whose way back works. */
    if (asker->until_ns > l->now_ns && sl_lease_is_newer(asker->number, ask->number))
        return false;
    if (l->now_ns >= p->ready_ns)
        promise(l, asker, ask, grant);
    for (uint32_t place = 0; l->now_ns < p->ready_ns && place < asker->count; place++)
        name_holder(grant, place, 0, p->ready_ns - l->now_ns);
    SL_STAT(e, owners_grants);
    return true;
}
