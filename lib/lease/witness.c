/* SPDX-License-Identifier: BSD-3-Clause */
/* A witness promises each group to one life of one candidate at a time. */
#include "lib/lease/lease_private.h"

/* Lives of one member that may have promises at once, so that one member cannot fill the tables. */
#define LIVES_MAX 4

#define NO_PROMISE SL_OWNER_PROMISES_MAX

void sl_witness_start(struct sl_lease *l)
{
    for (uint32_t i = 0; i < l->config->group_count; i++)
        l->promises.all[i] = (struct sl_promise){.group_id = l->groups[i].id, .users = 1};
}

static uint16_t as_holder(const struct sl_promises *p, const struct sl_asker *asker)
{
    return (uint16_t)(1 + (asker - p->askers));
}

const struct sl_asker *sl_witness_holder(const struct sl_lease *l, uint32_t promise)
{
    const struct sl_promises *p = &l->promises;
    const uint16_t holder = p->all[promise].holder;
    return holder != 0 && p->askers[holder - 1].until_ns > l->now_ns ? &p->askers[holder - 1]
                                                                     : NULL;
}

/* ---- the tables ---- */

static void forget(struct sl_promises *p, struct sl_asker *asker)
{
    for (uint32_t i = 0; i < asker->count; i++) {
        struct sl_promise *promise = &p->all[asker->promises[i]];
        promise->users--;
        if (promise->holder == as_holder(p, asker))
            promise->holder = 0;
    }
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

static uint32_t use_promise(struct sl_promises *p, uint64_t group_id)
{
    uint32_t found = NO_PROMISE;
    for (uint32_t i = 0; i < SL_OWNER_PROMISES_MAX; i++) {
        if (p->all[i].users == 0 && found == NO_PROMISE) {
            found = i;
        } else if (p->all[i].users != 0 && p->all[i].group_id == group_id) {
            found = i;
            break;
        }
    }
    if (found != NO_PROMISE) {
        p->all[found].group_id = group_id;
        p->all[found].users++;
    }
    return found;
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
        const uint32_t promise = use_promise(p, ask->groups.all[asker->count]);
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

static bool may_have(const struct sl_lease *l, uint32_t promise, uint64_t id)
{
    return promise >= l->config->group_count ||
           sl_group_candidate(&l->groups[promise], id) != SL_LEASE_NOBODY;
}

static void promise(struct sl_lease *l, struct sl_asker *asker, const struct sl_ask *ask,
                    struct sl_grant *grant)
{
    const uint64_t promise_ns = ask->promise_ms * SL_LEASE_MS;
    for (uint32_t place = 0; place < asker->count; place++) {
        const uint32_t index = asker->promises[place];
        const struct sl_asker *holder = sl_witness_holder(l, index);
        if (holder != NULL && holder != asker) {
            name_holder(grant, place, holder->id, holder->until_ns - l->now_ns);
        } else if (!may_have(l, index, asker->id)) {
            name_holder(grant, place, 0, promise_ns);
        } else if (sl_group_bits_has(&ask->wanted, place)) {
            l->promises.all[index].holder = as_holder(&l->promises, asker);
            sl_group_bits_add(&grant->granted, place);
        } else {
            l->promises.all[index].holder = 0;
        }
    }
    asker->number = ask->number;
    asker->until_ns = sl_lease_most(asker->until_ns, l->now_ns + promise_ns);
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
    /* A late ASK without a group must not end a later promise of that group. */
    if (asker->until_ns > l->now_ns && !sl_lease_is_newer(ask->number, asker->number))
        return false;
    if (l->now_ns >= p->ready_ns)
        promise(l, asker, ask, grant);
    for (uint32_t place = 0; l->now_ns < p->ready_ns && place < asker->count; place++)
        name_holder(grant, place, 0, p->ready_ns - l->now_ns);
    SL_STAT(e, owners_grants);
    return true;
}
