/* SPDX-License-Identifier: BSD-3-Clause */
/* Member counts by status. */
#include "ports/management/alarms/census.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/mix.h"
#include "lib/gossip/detect/indirect.h"
#include "lib/host/certificates.h"
#include "lib/host/service.h"
#include "lib/store/view/outdated.h"
#include "ports/os/clocks.h"

static_assert(SL_STATUS_COUNT == SL_NODE_STATUSES, "a count for each status");

/* ---- Member ---- */

static bool is_joining(const struct sl_engine *engine)
{
    return __atomic_load_n(&sl_engine_stats(engine)->phase, __ATOMIC_RELAXED) == SL_PHASE_JOINING;
}

enum sl_member_status sl_census_member_status(const struct sl_engine *engine,
                                              const struct sl_view_item *member)
{
    if (member->removed)
        return SL_STATUS_REMOVED;
    if (sl_engine_is_revoked(engine, member->id))
        return SL_STATUS_REVOKED;
    if (sl_word_status(member->word) == SL_LEFT && sl_engine_member_is_up(engine, member->id))
        return SL_STATUS_ALIVE; /* a planned restart */
    if (!sl_word_is_live(member->word) || sl_engine_member_is_up(engine, member->id))
        return (enum sl_member_status)sl_word_status(member->word);
    if (sl_engine_is_cert_expired(engine, member->slot))
        return SL_STATUS_EXPIRED;
    switch (sl_service_get_state(engine, member->id)) {
    case SL_SERVICE_MAINTENANCE:
        return SL_STATUS_MAINTENANCE;
    case SL_SERVICE_DRAINING:
        return SL_STATUS_DRAINING;
    default:
        if (sl_engine_member_is_unhealthy(engine, member->id))
            return SL_STATUS_UNHEALTHY;
        if (sl_engine_tags_pending(engine, member->slot) ||
            sl_view_is_claim_outdated(sl_engine_view(engine), member->slot, member->word))
            return SL_STATUS_PENDING;
        /*
         * While this node is joining, no member counts as up, so report the gossiped status instead
         * of "unreachable".
         */
        return is_joining(engine) ? (enum sl_member_status)sl_word_status(member->word)
                                  : SL_STATUS_UNREACHABLE;
    }
}

bool sl_census_member_has_problem(const struct sl_engine *engine, uint64_t id,
                                  enum sl_member_status status)
{
    return status != SL_STATUS_ALIVE || sl_service_get_failed_tags(engine, id).count > 0 ||
           sl_engine_member_path_state(engine, id, 0) == SL_PATH_DOWN ||
           sl_engine_member_path_state(engine, id, 1) == SL_PATH_DOWN;
}

/*
 * Fill in the state of the path to the member on each network plane. If the member is down and
 * answers only indirect probes, show both paths as down: the engine itself marks a path down only
 * while the other one works.
 */
static void fill_path_states(const struct sl_engine *engine, struct sl_member_info *m)
{
    const bool is_indirect_only = !m->up && sl_indirect_is_only_path(engine, m->id);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        const enum sl_path_state state = sl_engine_member_path_state(engine, m->id, plane);
        m->paths[plane] =
            (uint8_t)(is_indirect_only && state != SL_PATH_NONE ? SL_PATH_DOWN : state);
    }
}

void sl_census_describe_member(const struct sl_engine *engine, const struct sl_view_item *member,
                               struct sl_member_info *m)
{
    const struct sl_identity identity = sl_cold_identity(member->cold);
    memset(m, 0, sizeof(*m));
    m->id = member->id;
    m->word = member->word;
    m->v4 = identity.v4;
    m->v6 = identity.v6;
    m->second = sl_cold_second_endpoint(member->cold);
    m->self = member->id == sl_engine_self_id(engine);
    memcpy(m->name, identity.name, identity.name_bytes);
    m->status = (uint8_t)sl_census_member_status(engine, member);
    m->revoked = m->status == SL_STATUS_REVOKED;
    m->up = m->status <= SL_STATUS_SUSPECT && sl_engine_member_is_up(engine, m->id);
    m->failed_tags = sl_identity_failed_tags(&identity);
    fill_path_states(engine, m);
}

static uint64_t hash_endpoint(uint64_t seed, const struct sl_endpoint *endpoint)
{
    uint64_t ip[2];
    memcpy(ip, endpoint->ip, sizeof(ip));
    return sl_hash_mix(seed ^ endpoint->port, sl_hash_mix(ip[0], ip[1]));
}

/* ---- All members ---- */

static void record_member_with_overdue_tags(struct sl_census *census, const struct sl_cold *cold)
{
    const size_t at = strlen(census->overdue);
    if (at + sizeof(", ") + cold->name_bytes <= sizeof(census->overdue))
        snprintf(census->overdue + at, sizeof(census->overdue) - at, "%s%.*s", at > 0 ? ", " : "",
                 cold->name_bytes, cold->text);
}

static void count_members_in_slice(struct sl_census *census, const struct sl_engine_reader *reader,
                                   uint32_t slice)
{
    const struct sl_engine *engine = reader->engine;
    struct sl_census_slice *s = &census->slices[slice];
    struct sl_view_range range;
    struct sl_view_item item;
    memset(s, 0, sizeof(*s));
    sl_view_range_begin(&range, sl_engine_view(engine), slice * SL_SLICE_IDS,
                        (slice + 1) * SL_SLICE_IDS - 1);
    while (sl_view_range_next(&range, &item)) {
        const enum sl_member_status status = sl_census_member_status(engine, &item);
        const struct sl_identity identity = sl_cold_identity(item.cold);
        s->by_status[status]++;
        s->has_problem |= sl_census_member_has_problem(engine, item.id, status);
        if (status == SL_STATUS_PENDING && sl_engine_tags_overdue(engine, item.slot)) {
            record_member_with_overdue_tags(census, item.cold);
            s->has_alarm = true;
        }
        if (sl_word_is_live(item.word))
            s->has_alarm |=
                sl_setup_watch_compare_member(&census->setup, &reader->config->setup, &identity);
        /*
         * Hash the up and unhealthy members to detect changes for the up-set-changed event.
         * Unhealthy members are included because hooks may fall back to them. They get a different
         * hash seed, so that a change between up and unhealthy is detected too.
         */
        if (status > SL_STATUS_SUSPECT && status != SL_STATUS_UNHEALTHY)
            continue;
        uint64_t seed = status == SL_STATUS_UNHEALTHY ? ~item.id : item.id;
        const struct sl_failed_tags failed = sl_identity_failed_tags(&identity);
        for (uint32_t i = 0; i < failed.count; i++)
            seed += failed.ids[i];
        const struct sl_endpoint second = sl_cold_second_endpoint(item.cold);
        s->up +=
            hash_endpoint(hash_endpoint(hash_endpoint(seed, &identity.v4), &identity.v6), &second);
    }
}

static void count_members(struct sl_census *census, const struct sl_engine_reader *reader)
{
    uint64_t up = sl_engine_tag_changes(reader->engine);
    census->overdue[0] = '\0';
    memset(census->by_status, 0, sizeof(census->by_status));
    memset(&census->setup, 0, sizeof(census->setup));
    for (uint32_t i = 0; i < SL_SLICES; i++) {
        if (census->slices[i].has_alarm ||
            sl_slice_has_changed(reader->slices, i, census->generation))
            count_members_in_slice(census, reader, i);
        for (uint32_t status = 0; status < SL_STATUS_COUNT; status++)
            census->by_status[status] += census->slices[i].by_status[status];
        up += census->slices[i].up;
    }
    census->has_changed |= up != census->up;
    census->up = up;
}

void sl_census_update(struct sl_census *census, const struct sl_engine_reader *reader)
{
    const struct sl_engine *engine = reader->engine;
    const uint64_t phase = __atomic_load_n(&sl_engine_stats(engine)->phase, __ATOMIC_ACQUIRE);
    const uint64_t generation = sl_engine_view_version(engine);
    const uint64_t now_ns = sl_time_ns(CLOCK_MONOTONIC);
    /*
     * Recount on a phase change, so that a node never reports a finished join with partial counts.
     */
    if (phase != census->phase)
        census->due_ns = 0;
    if (now_ns < census->due_ns || (census->due_ns != 0 && generation == census->generation))
        return;
    reader->rcu_online();
    count_members(census, reader);
    reader->rcu_offline();
    census->phase = phase;
    census->generation = generation;
    census->due_ns = now_ns + 1 + sl_duty_cycle_pause_ns(sl_time_ns(CLOCK_MONOTONIC) - now_ns);
}
