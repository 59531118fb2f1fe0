/* SPDX-License-Identifier: BSD-3-Clause */
/* Moves on purpose. HANDOVERs only say when to give and when to ask; the witnesses decide as
 * always. */
#include <errno.h>

#include "lib/modules/lease/lease_private.h"

_Static_assert(SL_OWNER_CANDIDATES_MAX <= 8, "note_to has a bit for each candidate");

/* Steps for which an owner that has handed a group over leaves it to the next one. */
#define REST_STEPS 8

void sl_handover_note(struct sl_lease *l, struct sl_group *g, enum sl_handover_step step,
                      uint32_t to)
{
    const uint32_t others = ((1u << g->config->candidate_count) - 1) & ~(1u << g->self);
    g->note_step = (uint8_t)step;
    g->note_to = (uint8_t)(to == SL_LEASE_NOBODY ? others : 1u << to);
    g->note_sends = SL_LEASE_SENDS;
    l->notes_ns = l->now_ns;
}

/* Sends one frame with all groups that have this step for the member `id`. */
static void send_to(struct sl_engine *e, uint8_t step, uint64_t id, uint8_t *waiting)
{
    const struct sl_lease *l = e->lease;
    struct sl_handover handover = {.candidate_id = id, .step = step};
    uint8_t record[SL_HANDOVER_BYTES + sizeof(handover.groups.all)];
    struct sl_endpoint to = {.port = 0};
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const uint32_t bit = 1u << sl_group_candidate(&l->groups[i], id);
        if (l->groups[i].note_step != step || (waiting[i] & bit) == 0)
            continue;
        waiting[i] &= (uint8_t)~bit;
        handover.groups.all[handover.groups.count++] = l->groups[i].id;
    }
    if (sl_lease_find_endpoint(e, id, &to))
        sl_lease_send(e, record, sl_handover_write(record, &handover), id, &to);
}

void sl_handover_send(struct sl_engine *e)
{
    struct sl_lease *l = e->lease;
    uint8_t waiting[SL_OWNER_GROUPS_MAX];
    l->notes_ns = 0;
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        struct sl_group *g = &l->groups[i];
        waiting[i] = g->note_sends > 0 ? g->note_to : 0;
        if (g->note_sends > 0 && --g->note_sends > 0)
            l->notes_ns = l->now_ns + l->step_ns;
    }
    for (uint32_t i = 0; i < l->config->group_count; i++) {
        const struct sl_group *g = &l->groups[i];
        while (waiting[i] != 0)
            send_to(e, g->note_step, g->candidates[__builtin_ctz(waiting[i])], waiting);
    }
}

/* A candidate that lacks a majority would leave the group without an owner. */
static void accept_invitation(struct sl_engine *e, struct sl_group *g)
{
    struct sl_lease *l = e->lease;
    const bool is_short = sl_lease_has_been_short(l, l->step_ns);
    if (!g->is_wanted && (!is_short || g->config->prefer == SL_PREFER_ANY))
        sl_handover_note(l, g, SL_HANDOVER_REQUEST, SL_LEASE_NOBODY);
}

static void hand_over(struct sl_engine *e, struct sl_group *g, uint32_t to)
{
    struct sl_lease *l = e->lease;
    sl_group_give(e, g, SL_OWNER_MOVED);
    g->rest_ns = l->now_ns + REST_STEPS * l->step_ns;
    g->take_back_ns = l->now_ns + g->config->take_back_ns;
    sl_handover_note(l, g, SL_HANDOVER_YOURS, to);
}

static void take_step(struct sl_engine *e, struct sl_group *g, uint64_t id, uint8_t step)
{
    const uint32_t from = sl_group_candidate(g, id);
    if (step == SL_HANDOVER_INVITE) {
        if (from != SL_LEASE_NOBODY || sl_voters_find(e->lease, id) != NULL)
            accept_invitation(e, g);
    } else if (from == SL_LEASE_NOBODY) {
        sl_engine_drop(e, SL_DROP_LEASE_REFUSED);
    } else if (step == SL_HANDOVER_REQUEST) {
        if (g->until_ns != 0)
            hand_over(e, g, from);
    } else if (step == SL_HANDOVER_YOURS && !g->is_wanted) {
        g->note_sends = 0;
        sl_group_want(e->lease, g);
    } else if (!g->is_wanted && g->try_ns == 0) {
        g->last_owner_id = id;
        sl_group_plan_try(e, g);
    }
}

void sl_handover_take(struct sl_engine *e, uint64_t id, const struct sl_handover *handover)
{
    struct sl_lease *l = e->lease;
    for (struct sl_group *g = l->groups; g < l->groups + l->config->group_count; g++) {
        bool is_meant = false;
        for (uint32_t i = 0; i < handover->groups.count; i++)
            is_meant |= sl_group_ids_overlap(&handover->groups.all[i], &g->id);
        if (is_meant && g->self != SL_LEASE_NOBODY && sl_group_obstacle(e, g) == SL_LEASE_ELIGIBLE)
            take_step(e, g, id, handover->step);
    }
}

int sl_ownership_move(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_owner_move *move = arguments;
    if (!sl_lease_enter(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *l = e->lease;
    if (bytes != sizeof(*move) || move->group >= l->config->group_count)
        return -EINVAL;
    struct sl_group *g = &l->groups[move->group];
    const uint64_t id = sl_member_id(&e->cluster, move->to, strnlen(move->to, sizeof(move->to)));
    const uint32_t to = sl_group_candidate(g, id);
    if (to == SL_LEASE_NOBODY)
        return -ENOENT;
    if (g->self == SL_LEASE_NOBODY && !l->is_witness)
        return -EPERM;
    if (to == g->self && g->until_ns != 0)
        return -EALREADY;
    if (!sl_word_is_live(sl_view_word(e->view, id)))
        return -EHOSTUNREACH;
    /* The report may be older than another node's move, so the invitation is sent in any case. */
    const int result = id == g->report.owner_id ? -EALREADY : 0;
    if (to == g->self)
        accept_invitation(e, g);
    else
        sl_handover_note(l, g, SL_HANDOVER_INVITE, to);
    sl_lease_turn(e);
    return result;
}
