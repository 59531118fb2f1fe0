/* SPDX-License-Identifier: BSD-3-Clause */
/* One group: its candidates, and the steps by which this node takes it and gives it up. */
#include "lib/modules/lease/lease_private.h"

void sl_group_start(struct sl_engine *e, struct sl_group *g, const struct sl_owner_group *config)
{
    g->config = config;
    g->id = sl_group_id_of(&e->cluster, config);
    for (uint32_t i = 0; i < config->candidate_count; i++) {
        const char *name = config->candidates[i].name;
        g->candidates[i] = sl_member_id(&e->cluster, name, strlen(name));
    }
    g->self = sl_group_candidate(g, e->self_id);
    g->obstacles = config->obstacles;
    g->take_back_ns = e->lease->now_ns + config->take_back_ns;
    g->report = (struct sl_owner_report){
        .why = g->self == SL_LEASE_NOBODY ? SL_OWNER_NO_CANDIDATE : SL_OWNER_WAITING,
        .owner = SL_LEASE_NOBODY,
        .since_ns = e->lease->now_ns,
    };
}

uint32_t sl_group_candidate(const struct sl_group *g, uint64_t id)
{
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        if (g->candidates[i] == id)
            return i;
    }
    return SL_LEASE_NOBODY;
}

bool sl_group_is_better(const struct sl_group *g, uint32_t candidate, uint32_t than)
{
    const struct sl_owner_candidate *a = &g->config->candidates[candidate];
    const struct sl_owner_candidate *b = &g->config->candidates[than];
    return a->priority != b->priority ? a->priority > b->priority : strcmp(a->name, b->name) < 0;
}

/* The view only orders the candidates. If it is wrong, two ask at once, or one waits a step. */
void sl_group_plan_try(struct sl_engine *e, struct sl_group *g)
{
    const struct sl_lease *l = e->lease;
    uint32_t rank = 0;
    for (uint32_t i = 0; i < g->config->candidate_count; i++) {
        rank += sl_group_is_better(g, i, g->self) && g->candidates[i] != g->last_owner_id &&
                sl_engine_member_is_up(e, g->candidates[i]);
    }
    g->try_ns = sl_lease_most(l->now_ns, g->rest_ns) + rank * l->step_ns;
}

enum sl_owner_why sl_group_obstacle(const struct sl_engine *e, const struct sl_group *g)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return SL_OWNER_LEAVING;
    if (e->is_revoked)
        return SL_OWNER_REVOKED;
    if (e->services != NULL && e->services[e->self_slot] != SL_SERVICE_SERVING)
        return SL_OWNER_NOT_SERVING;
    if (g->obstacles != 0)
        return (enum sl_owner_why)__builtin_ctz(g->obstacles);
    if (g->until_ns == 0 && g->config->prefer == SL_PREFER_ONE &&
        sl_voters_object(e->lease, sl_lease_index(e->lease, g)))
        return SL_OWNER_OTHER_LIST;
    return SL_LEASE_ELIGIBLE;
}

void sl_group_want(struct sl_lease *l, struct sl_group *g)
{
    if (!g->is_wanted)
        g->first_number = l->number + 1;
    g->is_wanted = l->must_ask = true;
    g->try_ns = 0;
    g->try_end_ns = l->now_ns + SL_LEASE_SENDS * l->step_ns;
}

static void set_deadline(struct sl_lease *l, struct sl_group *g, uint64_t until_ns)
{
    __atomic_store_n(&g->until_ns, until_ns, __ATOMIC_RELEASE);
    if (l->config->set_deadline != NULL)
        l->config->set_deadline(l->config->context, sl_lease_index(l, g), until_ns);
}

void sl_group_serve(struct sl_engine *e, struct sl_group *g, uint64_t until_ns,
                    enum sl_owner_why why)
{
    const bool is_new = g->until_ns == 0;
    if (until_ns > g->until_ns)
        set_deadline(e->lease, g, until_ns);
    sl_report_why(g, why);
    if (!is_new)
        return;
    SL_STAT(e, owners_taken);
    SL_STAT(e, owners_held);
    sl_report_owner(e, g, e->self_id, 0, until_ns);
    sl_report_event(e, g, SL_EVENT_OWNER_TAKEN, e->self_id, why);
}

void sl_group_close(struct sl_engine *e, struct sl_group *g, enum sl_owner_why why)
{
    if (g->until_ns == 0)
        return;
    set_deadline(e->lease, g, 0);
    __atomic_store_n(&e->stats.owners_held, e->stats.owners_held - 1, __ATOMIC_RELAXED);
    sl_count(&e->stats.owners_expired, why == SL_OWNER_EXPIRED);
    sl_report_why(g, SL_OWNER_ASKING);
    sl_report_owner(e, g, 0, 0, 0);
    sl_report_event(e, g, SL_EVENT_OWNER_GIVEN, e->self_id, why);
}

void sl_group_give(struct sl_engine *e, struct sl_group *g, enum sl_owner_why why)
{
    struct sl_lease *l = e->lease;
    sl_group_close(e, g, why);
    g->is_wanted = false;
    for (uint32_t i = 0; i < l->voter_count; i++)
        l->voters[i].valid_ns[sl_lease_index(l, g)] = 0;
    l->must_ask = true;
    l->repeats = SL_LEASE_SENDS;
}
