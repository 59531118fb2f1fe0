/* SPDX-License-Identifier: BSD-3-Clause */
/* What the host and other threads learn of groups and witnesses. */
#include "lib/modules/lease/lease_private.h"

static void put(uint64_t *field, uint64_t value)
{
    __atomic_store_n(field, value, __ATOMIC_RELAXED);
}

static uint64_t get(const uint64_t *field)
{
    return __atomic_load_n(field, __ATOMIC_RELAXED);
}

void sl_report_owner(struct sl_engine *e, struct sl_group *g, uint64_t owner_id, uint32_t votes,
                     uint64_t until_ns)
{
    struct sl_owner_report *r = &g->report;
    put(&r->votes, votes);
    put(&r->until_ns, until_ns);
    if (r->owner_id == owner_id)
        return;
    put(&r->owner_id, owner_id);
    put(&r->owner, sl_group_candidate(g, owner_id));
    put(&r->since_ns, e->lease->now_ns);
    put(&r->changes, r->changes + 1);
    if (owner_id != 0)
        g->last_owner_id = owner_id;
    if (owner_id != 0 && owner_id != e->self_id)
        sl_report_event(e, g, SL_EVENT_OWNER_OTHER, owner_id, SL_OWNER_OTHER);
}

void sl_report_why(struct sl_group *g, enum sl_owner_why why)
{
    put(&g->report.why, why);
}

void sl_report_event(struct sl_engine *e, const struct sl_group *g, enum sl_event_type type,
                     uint64_t id, enum sl_owner_why why)
{
    uint64_t word = 0;
    const uint32_t slot = sl_view_find(e->view, id, &word), candidate = sl_group_candidate(g, id);
    const char *text = sl_owner_why_name(why);
    const struct sl_event event = {
        .type = type,
        .id = id,
        .word = word,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold(e->view, slot),
        .text = candidate == SL_LEASE_NOBODY ? NULL : g->config->candidates[candidate].name,
        .user = {.name = g->config->name,
                 .name_bytes = (uint8_t)strlen(g->config->name),
                 .payload = text,
                 .payload_bytes = (uint16_t)strlen(text)},
    };
    e->host.event(e->host.context, &event);
}

void sl_report_voters(struct sl_lease *l)
{
    for (uint32_t i = 0; i < l->voter_count; i++) {
        const struct sl_voter *v = &l->voters[i];
        put(&l->reports[i].id, v->id);
        put(&l->reports[i].answered_ns, v->answered_ns);
        put(&l->reports[i].round_trip_ns, v->round_trip_ns);
        put(&l->reports[i].version, v->version);
    }
    __atomic_store_n(&l->report_count, l->voter_count, __ATOMIC_RELEASE);
}

uint32_t sl_ownership_list(const struct sl_engine *e,
                           struct sl_owner_report out[SL_OWNER_GROUPS_MAX])
{
    const uint32_t count = e->lease == NULL ? 0 : e->lease->config->group_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_owner_report *r = &e->lease->groups[i].report;
        out[i] = (struct sl_owner_report){
            .why = get(&r->why),
            .owner_id = get(&r->owner_id),
            .owner = get(&r->owner),
            .since_ns = get(&r->since_ns),
            .until_ns = get(&r->until_ns),
            .votes = get(&r->votes),
            .changes = get(&r->changes),
        };
    }
    return count;
}

uint32_t sl_ownership_witnesses(const struct sl_engine *e,
                                struct sl_owner_witness_report out[SL_OWNER_WITNESSES_MAX])
{
    const uint32_t count =
        e->lease == NULL ? 0 : __atomic_load_n(&e->lease->report_count, __ATOMIC_ACQUIRE);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_owner_witness_report *r = &e->lease->reports[i];
        out[i] = (struct sl_owner_witness_report){get(&r->id), get(&r->answered_ns),
                                                  get(&r->round_trip_ns), get(&r->version)};
    }
    return count;
}

const uint64_t *sl_ownership_deadline(const struct sl_engine *e, uint32_t group)
{
    SL_ASSERT(e->lease != NULL && group < e->lease->config->group_count);
    return &e->lease->groups[group].until_ns;
}
