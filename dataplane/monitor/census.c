/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/census.h"

#include <stdio.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "lib/api/certificates.h"
#include "lib/api/service.h"
#include "lib/base/mix.h"

_Static_assert(SL_STATUS_COUNT == SL_NODE_STATUSES, "a count for each status");

/* ---- one member ---- */

static bool is_joining(const struct sl_engine *engine)
{
    return __atomic_load_n(&sl_engine_stats(engine)->phase, __ATOMIC_RELAXED) == SL_PHASE_JOINING;
}

enum sl_member_status sl_census_status(const struct sl_engine *engine,
                                       const struct sl_view_item *member)
{
    if (member->removed)
        return SL_STATUS_REMOVED;
    if (sl_is_denied(engine, member->id))
        return SL_STATUS_REVOKED;
    if (!sl_word_is_live(member->word) || sl_engine_member_is_up(engine, member->id))
        return (enum sl_member_status)sl_word_status(member->word);
    if (sl_engine_is_expired(engine, member->slot))
        return SL_STATUS_EXPIRED;
    switch (sl_service_of(engine, member->id)) {
    case SL_SERVICE_MAINTENANCE:
        return SL_STATUS_MAINTENANCE;
    case SL_SERVICE_DRAINING:
        return SL_STATUS_DRAINING;
    default:
        if (sl_engine_is_pending(engine, member->slot))
            return SL_STATUS_PENDING;
        /* While this node joins, no member is up, but that says nothing about the member. */
        return is_joining(engine) ? (enum sl_member_status)sl_word_status(member->word)
                                  : SL_STATUS_UNREACHABLE;
    }
}

bool sl_census_is_unwell(const struct sl_engine *engine, uint64_t id, enum sl_member_status status)
{
    return status != SL_STATUS_ALIVE || sl_engine_path(engine, id, 0) == SL_PATH_DOWN ||
           sl_engine_path(engine, id, 1) == SL_PATH_DOWN;
}

static uint64_t mix_endpoint(uint64_t seed, const struct sl_endpoint *endpoint)
{
    uint64_t ip[2];
    memcpy(ip, endpoint->ip, sizeof(ip));
    return sl_mix(seed ^ endpoint->port, sl_mix(ip[0], ip[1]));
}

/* ---- all members ---- */

static void name_overdue(struct sl_census *c, const struct sl_cold *cold)
{
    const size_t at = strlen(c->overdue);
    if (at + sizeof(", ") + cold->name_bytes <= sizeof(c->overdue))
        snprintf(c->overdue + at, sizeof(c->overdue) - at, "%s%.*s", at > 0 ? ", " : "",
                 cold->name_bytes, cold->text);
}

static void count_slice(struct sl_census *c, const struct sl_runtime *runtime, uint32_t slice)
{
    const struct sl_engine *engine = runtime->loop.engine;
    struct sl_census_slice *s = &c->slices[slice];
    struct sl_view_range range;
    struct sl_view_item item;
    memset(s, 0, sizeof(*s));
    sl_view_range_begin(&range, sl_engine_view(engine), slice * SL_SLICE_IDS,
                        (slice + 1) * SL_SLICE_IDS - 1);
    while (sl_view_range_next(&range, &item)) {
        const enum sl_member_status status = sl_census_status(engine, &item);
        const struct sl_identity identity = sl_cold_identity(item.cold);
        s->by_status[status]++;
        s->has_unwell |= sl_census_is_unwell(engine, item.id, status);
        if (status == SL_STATUS_PENDING && sl_engine_is_overdue(engine, item.slot)) {
            name_overdue(c, item.cold);
            s->has_alarm = true;
        }
        if (sl_word_is_live(item.word))
            s->has_alarm |= sl_setup_watch_compare(&c->setup, &runtime->setup, &identity);
        if (status > SL_STATUS_SUSPECT)
            continue;
        const struct sl_endpoint second = sl_cold_second(item.cold);
        s->up +=
            mix_endpoint(mix_endpoint(mix_endpoint(item.id, &identity.v4), &identity.v6), &second);
    }
}

static void count(struct sl_census *c, const struct sl_runtime *runtime)
{
    uint64_t up = sl_engine_tag_changes(runtime->loop.engine);
    c->overdue[0] = '\0';
    memset(c->by_status, 0, sizeof(c->by_status));
    memset(&c->setup, 0, sizeof(c->setup));
    for (uint32_t i = 0; i < SL_SLICES; i++) {
        if (c->slices[i].has_alarm || sl_slice_has_changed(&runtime->slices, i, c->generation))
            count_slice(c, runtime, i);
        for (uint32_t status = 0; status < SL_STATUS_COUNT; status++)
            c->by_status[status] += c->slices[i].by_status[status];
        up += c->slices[i].up;
    }
    c->has_changed |= up != c->up;
    c->up = up;
}

void sl_census_take(struct sl_census *c, struct sl_runtime *runtime)
{
    const struct sl_engine *engine = runtime->loop.engine;
    const uint64_t phase = __atomic_load_n(&sl_engine_stats(engine)->phase, __ATOMIC_ACQUIRE);
    const uint64_t generation = sl_engine_generation(engine);
    const uint64_t now_ns = sl_clock_now(&runtime->clock);
    /* Whoever learns that the join has ended must not get a count from its middle. */
    if (phase != c->phase)
        c->due_ns = 0;
    if (now_ns < c->due_ns || (c->due_ns != 0 && generation == c->generation))
        return;
    urcu_qsbr_thread_online();
    count(c, runtime);
    urcu_qsbr_thread_offline();
    c->phase = phase;
    c->generation = generation;
    c->due_ns = now_ns + 1 + sl_clock_rest_ns(sl_clock_now(&runtime->clock) - now_ns);
}

/* ---- the event ---- */

struct notice {
    struct sl_engine_host *host;
    uint64_t self_id;
    uint32_t up_count;
    uint32_t reserved;
};

static int notify(struct sl_engine *engine, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct notice *notice = arguments;
    char text[SL_NAME_BYTES_MAX];
    const int text_bytes = snprintf(text, sizeof(text), "%u %s up", notice->up_count,
                                    notice->up_count == 1 ? "member is" : "members are");
    const struct sl_event event = {.type = SL_EVENT_TRAFFIC,
                                   .id = notice->self_id,
                                   .user = {.name = text, .name_bytes = (uint8_t)text_bytes}};
    (void)engine;
    (void)now_ns;
    (void)bytes;
    sl_engine_host_notify(notice->host, &event);
    return 0;
}

void sl_census_poll(struct sl_census *c, struct sl_runtime *runtime, sl_census_submit_fn submit,
                    void *context)
{
    const struct sl_engine *engine = runtime->loop.engine;
    const uint64_t now_ns = sl_clock_now(&runtime->clock);
    const uint32_t link_ups = __atomic_load_n(&runtime->loop.watch.link_ups, __ATOMIC_RELAXED);
    sl_census_take(c, runtime);
    /* While a node joins it finds one member after the other. */
    if (c->phase != SL_PHASE_MEMBER)
        return;
    const struct notice notice = {&runtime->host, sl_engine_self_id(engine),
                                  c->by_status[SL_STATUS_ALIVE] + c->by_status[SL_STATUS_SUSPECT],
                                  0};
    const struct sl_command command = {
        .run = notify, .arguments = &notice, .bytes = sizeof(notice)};
    if ((!c->has_changed && link_ups == c->link_ups) || now_ns < c->event_ns ||
        submit(context, &command) != 0)
        return;
    c->has_changed = false;
    c->link_ups = link_ups;
    c->event_ns = now_ns + SL_CENSUS_EVENT_NS;
}
