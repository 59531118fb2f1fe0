/* SPDX-License-Identifier: BSD-3-Clause */
/* Seed resolution and join retries. */
#include "ports/dns/joiner.h"

#include <errno.h>
#include <string.h>

#include "ports/os/log.h"

/* Large enough for a message that quotes a seed. */
#define ERRBUF_SIZE 512

static int run_join_command(struct sl_engine *engine, uint64_t now_ns, const void *seeds,
                            uint32_t bytes)
{
    return sl_engine_join(engine, now_ns, seeds, bytes / sizeof(struct sl_endpoint));
}

static void handle_join_result(void *context, uint64_t seeds, int result)
{
    struct sl_joiner *j = context;
    if (result == 0)
        return;
    j->submitted_count = 0;
    if (result != -ESHUTDOWN)
        SL_LOG(SL_LOG_WARNING, "join: cannot use %u seed addresses: %s", (unsigned)seeds,
               strerror(-result));
}

static int submit_seeds(struct sl_joiner *j, const struct sl_endpoint *seeds, uint32_t count)
{
    struct sl_command command = {.run = run_join_command,
                                 .arguments = seeds,
                                 .bytes = count * (uint32_t)sizeof(*seeds),
                                 .done = handle_join_result,
                                 .context = j,
                                 .token = count};
    int rc = j->node->submit(j->node->context, &command);
    j->submitted_count = rc == 0 ? count : 0;
    if (j->submitted_count > 0)
        memcpy(j->submitted, seeds, count * sizeof(*seeds));
    return rc;
}

/*
 * Return true if the engine already has this set of endpoints, which must not contain duplicates.
 * Ignore the order, because DNS servers rotate their records.
 */
static bool are_seeds_submitted(const struct sl_joiner *j, const struct sl_endpoint *seeds,
                                uint32_t count)
{
    uint32_t same = 0;
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < j->submitted_count; k++)
            same += sl_endpoint_equal(&seeds[i], &j->submitted[k]);
    }
    return same == count && same == j->submitted_count;
}

/* Re-resolve the names if one is unresolved, the node is isolated, or a refresh is due. */
static void refresh_names(struct sl_joiner *j, uint64_t now_ns)
{
    bool wanted = j->is_isolated || sl_resolver_has_unresolved(j->resolver);
    if (wanted || now_ns - j->refreshed_ns >= SL_JOINER_REFRESH_NS) {
        sl_resolver_refresh(j->resolver);
        j->refreshed_ns = now_ns;
    }
    j->source.due_ns = now_ns + j->retry_ns;
    j->retry_ns *= 2;
    if (j->retry_ns > j->options.config->join_retry_max_ns)
        j->retry_ns = j->options.config->join_retry_max_ns;
}

/*
 * A node whose only seed is itself bootstraps a cluster immediately, and its own name usually
 * resolves first. If all endpoints so far are its own, wait briefly for the other names.
 */
static bool should_wait_for_other_seeds(struct sl_joiner *j, const struct sl_endpoint *seeds,
                                        uint32_t count)
{
    const struct sl_config *c = j->options.config;
    const struct sl_endpoint own[] = {c->v4,       c->v6,       c->second,
                                      c->bound_v4, c->bound_v6, c->bound_second};
    for (uint32_t i = 0; i < count; i++) {
        bool is_own = false;
        for (size_t k = 0; k < SL_COUNT_OF(own); k++)
            is_own |= sl_ip_and_port_equal(&seeds[i], &own[k]);
        if (!is_own)
            return false;
    }
    return sl_loop_now_ns() < j->names_until_ns;
}

static void poll_joiner(struct sl_source *source, short ready)
{
    struct sl_joiner *j = source->context;
    struct sl_endpoint seeds[SL_SEEDS_MAX];
    uint64_t now_ns = sl_loop_now_ns();
    if (now_ns >= source->due_ns)
        refresh_names(j, now_ns);
    if (ready == 0 && !j->needs_submit)
        return;
    j->results++;
    if (!sl_resolver_has_unresolved(j->resolver))
        j->names_until_ns = 0;
    uint32_t count = sl_resolver_collect_endpoints(j->resolver, seeds);
    /* Never submit an empty list here: a DNS failure must not bootstrap a new cluster. */
    j->needs_submit =
        count > 0 && !are_seeds_submitted(j, seeds, count) &&
        (should_wait_for_other_seeds(j, seeds, count) || submit_seeds(j, seeds, count) != 0);
}

static void close_joiner(struct sl_source *source)
{
    struct sl_joiner *j = source->context;
    sl_resolver_destroy(j->resolver);
    j->resolver = NULL;
}

int sl_joiner_open(struct sl_joiner *j, struct sl_loop *loop, const struct sl_node_access *node,
                   struct sl_joiner_options options)
{
    *j = (struct sl_joiner){.node = node, .options = options};
    int rc = sl_resolver_create(&j->resolver, (uint16_t)options.udp_port, NULL);
    if (rc != 0)
        return rc;
    j->source = (struct sl_source){.fd = sl_resolver_fd(j->resolver),
                                   .events = POLLIN,
                                   .due_ns = UINT64_MAX,
                                   .run = poll_joiner,
                                   .close = close_joiner,
                                   .context = j};
    return sl_loop_add(loop, &j->source);
}

static int start_resolving(struct sl_joiner *j, const char *const *seeds, uint32_t count)
{
    char errbuf[ERRBUF_SIZE];
    int rc = sl_resolver_set_seeds(j->resolver, seeds, count, errbuf, sizeof(errbuf));
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "join: %s", errbuf);
        return rc;
    }
    j->submitted_count = 0;
    j->retry_ns = j->options.config->join_retry_min_ns;
    j->refreshed_ns = sl_loop_now_ns();
    j->names_until_ns = j->refreshed_ns + SL_SECOND_NS;
    j->source.due_ns = count > 0 ? j->refreshed_ns + j->retry_ns : UINT64_MAX;
    return count > 0 ? 0 : submit_seeds(j, NULL, 0);
}

static bool list_contains_seed(const char *seed, const char *const *seeds, uint32_t count)
{
    bool found = false;
    for (uint32_t i = 0; i < count; i++)
        found |= strcmp(seed, seeds[i]) == 0;
    return found;
}

/*
 * Put the newest seeds first, because one configured name may fill all of the engine's seed slots.
 * Drop added names that failed to resolve, or a typo would raise a permanent alarm.
 */
int sl_joiner_update_seeds(struct sl_joiner *j, const char *const *added, uint32_t added_count)
{
    const uint32_t configured_count = *j->options.seed_count;
    struct sl_seed_state old[SL_SEEDS_MAX];
    const char *all[2 * SL_SEEDS_MAX];
    uint32_t count = 0;
    sl_resolver_get_seed_states(j->resolver, old);
    for (; count < added_count; count++)
        all[count] = added[count];
    for (uint32_t i = 0; i < j->added_count; i++) {
        const bool is_full = count + configured_count >= SL_SEEDS_MAX;
        if (list_contains_seed(old[i].text, added, added_count))
            continue;
        if (is_full || (old[i].error != 0 && old[i].count == 0))
            SL_LOG(SL_LOG_NOTICE, "join: dropped the added seed '%s' because %s", old[i].text,
                   is_full ? "the seed list is full" : "it has no address");
        else
            all[count++] = old[i].text;
    }
    for (uint32_t i = 0; i < configured_count; i++)
        all[count + i] = j->options.seeds[i];
    const int error = start_resolving(j, all, count + configured_count);
    if (error != -EINVAL)
        j->added_count = count;
    return error;
}

void sl_joiner_handle_address_change(struct sl_joiner *j)
{
    if (j->source.due_ns == UINT64_MAX)
        return;
    j->submitted_count = 0;
    j->needs_submit = true;
    j->source.due_ns = sl_loop_now_ns();
}

void sl_joiner_set_isolated(struct sl_joiner *j, bool is_isolated)
{
    if (is_isolated && !j->is_isolated && j->source.due_ns != UINT64_MAX) {
        j->retry_ns = j->options.config->join_retry_min_ns;
        j->source.due_ns = sl_loop_now_ns() + j->retry_ns;
    }
    j->is_isolated = is_isolated;
}
