/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/answers.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ports/control/times.h"

_Static_assert(SL_METRICS_MAX <= SL_CONTROL_METRICS, "raise SL_CONTROL_METRICS and the version");

/* Callers pass zeroed structs to the node, so that clients never get uninitialized memory. */

static void answer_one(struct sl_control_session *s, uint32_t id, int error, const void *answer,
                       size_t bytes)
{
    if (error != 0)
        sl_control_session_respond(s, id, error);
    else
        sl_control_session_put(s, id, 0, answer, bytes);
}

static void put_items(struct sl_control_session *s, uint32_t id, const void *items, size_t bytes,
                      int count)
{
    for (int i = 0; i < count; i++)
        sl_control_session_put(s, id, SL_CONTROL_MORE, (const char *)items + (size_t)i * bytes,
                               bytes);
}

/* count: the number of items, or -errno. */
static void answer_all(struct sl_control_session *s, uint32_t id, const void *items, size_t bytes,
                       int count)
{
    put_items(s, id, items, bytes, count);
    sl_control_session_respond(s, id, count < 0 ? count : 0);
}

static struct sl_control_page take_page(const void *payload, uint32_t most)
{
    struct sl_control_page page;
    memcpy(&page, payload, sizeof(page));
    if (page.most == 0 || page.most > most)
        page.most = most;
    page.reserved = 0;
    return page;
}

/* page: the request, with the last item's id. A full page ends with the request for the next. */
static void answer_page(struct sl_control_session *s, uint32_t id,
                        const struct sl_control_page *page, const void *items, size_t bytes,
                        int count)
{
    static const struct sl_control_page none;
    put_items(s, id, items, bytes, count);
    answer_one(s, id, count < 0 ? count : 0, count == (int)page->most ? page : &none,
               sizeof(*page));
}

/* ---- the node ---- */

void sl_control_answer_info(struct sl_control_session *s, const struct sl_node_access *node,
                            uint32_t id, const void *payload)
{
    struct sl_node_info info = {0};
    (void)payload;
    answer_one(s, id, node->info(node->context, &info), &info, sizeof(info));
}

void sl_control_write_metric(const struct sl_metric *metric, struct sl_control_metric *out)
{
    *out = (struct sl_control_metric){.value = metric->value,
                                      .is_gauge = metric->kind == SL_METRIC_GAUGE};
    snprintf(out->unit, sizeof(out->unit), "%s", metric->unit);
    snprintf(out->name, sizeof(out->name), "%s", metric->name);
    snprintf(out->label, sizeof(out->label), "%s", metric->label);
    snprintf(out->item, sizeof(out->item), "%s", metric->item);
    snprintf(out->help, sizeof(out->help), "%s", metric->help);
}

struct metric_stream {
    struct sl_control_session *session;
    uint32_t id;
};

static void put_metric(void *context, const struct sl_metric *metric)
{
    const struct metric_stream *stream = context;
    struct sl_control_metric out;
    sl_control_write_metric(metric, &out);
    put_items(stream->session, stream->id, &out, sizeof(out), 1);
}

void sl_control_answer_stats(struct sl_control_session *s, const struct sl_node_access *node,
                             uint32_t id, const void *payload)
{
    struct sl_node_stats stats = {0};
    struct metric_stream stream = {.session = s, .id = id};
    (void)payload;
    int error = node->stats(node->context, &stats);
    if (error == 0)
        sl_metrics_show(&stats, put_metric, &stream);
    struct sl_control_moment moment = {.time_ns = stats.time_ns};
    answer_one(s, id, error, &moment, sizeof(moment));
}

void sl_control_answer_histogram(struct sl_control_session *s, const struct sl_node_access *node,
                                 uint32_t id, const void *payload)
{
    struct sl_control_histogram asked;
    memcpy(&asked, payload, sizeof(asked));
    struct sl_histogram *h = sl_times_histogram();
    const int error = asked.which >= SL_HISTOGRAM_COUNT ? -EINVAL : h == NULL ? -ENOMEM : 0;
    if (error == 0)
        node->histogram(node->context, (enum sl_node_histogram)asked.which, h);
    for (uint32_t i = 0; error == 0 && i < h->slots; i++) {
        const struct sl_control_slot slot = {sl_histogram_slot_high(h, i),
                                             sl_histogram_count(h, i)};
        put_items(s, id, &slot, sizeof(slot), slot.count > 0);
    }
    sl_control_session_respond(s, id, error);
    free(h);
}

void sl_control_answer_keys(struct sl_control_session *s, const struct sl_node_access *node,
                            uint32_t id, const void *payload)
{
    struct sl_node_keys keys = {0};
    (void)payload;
    answer_one(s, id, node->keys(node->context, &keys), &keys, sizeof(keys));
}

void sl_control_answer_authority(struct sl_control_session *s, const struct sl_node_access *node,
                                 uint32_t id, const void *payload)
{
    struct sl_node_authority authority = {0};
    (void)payload;
    answer_one(s, id, node->authority(node->context, &authority), &authority, sizeof(authority));
}

void sl_control_answer_aggregate(struct sl_control_session *s, const struct sl_node_access *node,
                                 uint32_t id, const void *payload)
{
    struct sl_control_sampled sampled;
    struct sl_aggregate aggregate = {0};
    memcpy(&sampled, payload, sizeof(sampled));
    bool ends = strnlen(sampled.key, sizeof(sampled.key)) < sizeof(sampled.key) &&
                strnlen(sampled.zone, sizeof(sampled.zone)) < sizeof(sampled.zone);
    int error =
        ends ? node->aggregate(node->context, sampled.key, sampled.zone, &aggregate) : -EBADMSG;
    answer_one(s, id, error, &aggregate, sizeof(aggregate));
}

/* ---- lists ---- */

void sl_control_answer_members(struct sl_control_session *s, const struct sl_node_access *node,
                               uint32_t id, const void *payload)
{
    struct sl_member_info members[SL_CONTROL_PAGE_MEMBERS] = {0};
    struct sl_control_page page = take_page(payload, SL_CONTROL_PAGE_MEMBERS);
    int count = node->members(node->context, page.after, members, page.most);
    if (count > 0)
        page.after = members[count - 1].id;
    answer_page(s, id, &page, members, sizeof(members[0]), count);
}

void sl_control_answer_facts(struct sl_control_session *s, const struct sl_node_access *node,
                             uint32_t id, const void *payload)
{
    struct sl_fact facts[SL_CONTROL_PAGE_FACTS] = {0};
    struct sl_control_page page = take_page(payload, SL_CONTROL_PAGE_FACTS);
    int count = node->facts(node->context, &page.after, facts, page.most);
    answer_page(s, id, &page, facts, sizeof(facts[0]), count);
}

void sl_control_answer_bfd(struct sl_control_session *s, const struct sl_node_access *node,
                           uint32_t id, const void *payload)
{
    struct sl_node_bfd sessions[SL_CONTROL_PAGE_BFD] = {0};
    struct sl_control_page page = take_page(payload, SL_CONTROL_PAGE_BFD);
    int count = node->bfd(node->context, &page.after, sessions, page.most);
    answer_page(s, id, &page, sessions, sizeof(sessions[0]), count);
}

void sl_control_answer_seeds(struct sl_control_session *s, const struct sl_node_access *node,
                             uint32_t id, const void *payload)
{
    struct sl_node_seed seeds[SL_SEEDS_MAX] = {0};
    (void)payload;
    answer_all(s, id, seeds, sizeof(seeds[0]), node->seeds(node->context, seeds));
}

void sl_control_answer_neighbours(struct sl_control_session *s, const struct sl_node_access *node,
                                  uint32_t id, const void *payload)
{
    struct sl_node_neighbour neighbours[SL_NEAR_MAX] = {0};
    (void)payload;
    answer_all(s, id, neighbours, sizeof(neighbours[0]),
               node->neighbours(node->context, neighbours));
}

void sl_control_answer_owners(struct sl_control_session *s, const struct sl_node_access *node,
                              uint32_t id, const void *payload)
{
    struct sl_node_owner owners[SL_OWNER_GROUPS_MAX] = {0};
    (void)payload;
    answer_all(s, id, owners, sizeof(owners[0]),
               node->owners != NULL ? node->owners(node->context, owners) : -EOPNOTSUPP);
}
