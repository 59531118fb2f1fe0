/* SPDX-License-Identifier: BSD-3-Clause */
/* Seed resolution and join retries. */
#include "ports/os/dns/joiner.h"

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
    struct sl_joiner *joiner = context;
    if (result == 0)
        return;
    joiner->submitted_count = 0;
    if (result != -ESHUTDOWN)
        SL_LOG(SL_LOG_WARNING, "join: cannot use %u seed addresses: %s", (unsigned)seeds,
               strerror(-result));
}

static int submit_seeds(struct sl_joiner *joiner, const struct sl_endpoint *seeds, uint32_t count)
{
    struct sl_command command = {.run = run_join_command,
                                 .arguments = seeds,
                                 .bytes = count * (uint32_t)sizeof(*seeds),
                                 .done = handle_join_result,
                                 .context = joiner,
                                 .token = count};
    int rc = joiner->node->submit(joiner->node->context, &command);
    joiner->submitted_count = rc == 0 ? count : 0;
    if (joiner->submitted_count > 0)
        memcpy(joiner->submitted, seeds, count * sizeof(*seeds));
    return rc;
}

/*
 * Return true if the engine already has this set of endpoints, which must not contain duplicates.
 * Ignore the order, because DNS servers rotate their records.
 */
static bool are_seeds_submitted(const struct sl_joiner *joiner, const struct sl_endpoint *seeds,
                                uint32_t count)
{
    uint32_t same = 0;
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < joiner->submitted_count; k++)
            same += sl_endpoint_equal(&seeds[i], &joiner->submitted[k]);
    }
    return same == count && same == joiner->submitted_count;
}

/* Re-resolve the names if one is unresolved, the node is isolated, or a refresh is due. */
static void refresh_seed_dns(struct sl_joiner *joiner, uint64_t now_ns)
{
    bool wanted = joiner->is_isolated || sl_resolver_has_unresolved(joiner->resolver);
    if (wanted || now_ns - joiner->refreshed_ns >= SL_JOINER_REFRESH_NS) {
        sl_resolver_refresh(joiner->resolver);
        joiner->refreshed_ns = now_ns;
    }
    joiner->source.due_ns = now_ns + joiner->retry_ns;
    joiner->retry_ns *= 2;
    if (joiner->retry_ns > joiner->options.config->join_retry_max_ns)
        joiner->retry_ns = joiner->options.config->join_retry_max_ns;
}

static bool is_own_endpoint(const struct sl_joiner *joiner, const struct sl_endpoint *endpoint)
{
    const struct sl_config *c = joiner->options.config;
    const struct sl_endpoint own[] = {c->v4,       c->v6,       c->second,
                                      c->bound_v4, c->bound_v6, c->bound_second};
    bool is_own = false;
    for (size_t i = 0; i < SL_COUNT_OF(own); i++)
        is_own |= sl_ip_and_port_equal(endpoint, &own[i]);
    return is_own;
}

static uint32_t count_own_endpoints(const struct sl_joiner *joiner,
                                    const struct sl_endpoint *endpoints, uint32_t count)
{
    uint32_t own_count = 0;
    for (uint32_t i = 0; i < count; i++)
        own_count += is_own_endpoint(joiner, &endpoints[i]);
    return own_count;
}

/* Return true if seeds are configured, and none of them is known to be this node. */
static bool are_only_others_configured(const struct sl_joiner *joiner)
{
    for (uint32_t i = 0; i < *joiner->options.seed_count; i++) {
        struct sl_endpoint found[SL_SEEDS_MAX];
        const uint32_t count =
            sl_resolver_get_seed_endpoints(joiner->resolver, joiner->options.seeds[i], found);
        if (count_own_endpoints(joiner, found, count) > 0)
            return false;
    }
    return *joiner->options.seed_count > 0;
}

/*
 * Collect the endpoints for the engine. An added seed must not turn a node that waits for its
 * configured seeds into a seed, which would bootstrap a separate cluster.
 */
static uint32_t collect_seeds(const struct sl_joiner *joiner, struct sl_endpoint out[SL_SEEDS_MAX])
{
    const uint32_t count = sl_resolver_collect_endpoints(joiner->resolver, out);
    uint32_t kept = 0;
    if (joiner->added_count == 0 || !are_only_others_configured(joiner))
        return count;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_own_endpoint(joiner, &out[i]))
            out[kept++] = out[i];
    }
    return kept;
}

/*
 * Return true to wait briefly for more DNS results if all seed addresses so far are this node's
 * own. Its own name usually resolves first, and a node whose only seed is itself would bootstrap a
 * new cluster.
 */
static bool should_wait_for_other_seeds(struct sl_joiner *joiner, const struct sl_endpoint *seeds,
                                        uint32_t count)
{
    return count_own_endpoints(joiner, seeds, count) == count &&
           sl_loop_now_ns() < joiner->dns_deadline_ns;
}

static void poll_joiner(struct sl_source *source, short ready)
{
    struct sl_joiner *joiner = source->context;
    struct sl_endpoint seeds[SL_SEEDS_MAX];
    uint64_t now_ns = sl_loop_now_ns();
    if (now_ns >= source->due_ns)
        refresh_seed_dns(joiner, now_ns);
    if (ready == 0 && !joiner->needs_submit)
        return;
    joiner->results++;
    if (!sl_resolver_has_unresolved(joiner->resolver))
        joiner->dns_deadline_ns = 0;
    uint32_t count = collect_seeds(joiner, seeds);
    /* Never submit an empty list here: a DNS failure must not bootstrap a new cluster. */
    joiner->needs_submit = count > 0 && !are_seeds_submitted(joiner, seeds, count) &&
                           (should_wait_for_other_seeds(joiner, seeds, count) ||
                            submit_seeds(joiner, seeds, count) != 0);
}

static void close_joiner(struct sl_source *source)
{
    struct sl_joiner *joiner = source->context;
    sl_resolver_destroy(joiner->resolver);
    joiner->resolver = NULL;
}

int sl_joiner_open(struct sl_joiner *joiner, struct sl_loop *loop,
                   const struct sl_node_access *node, struct sl_joiner_options options)
{
    *joiner = (struct sl_joiner){.node = node, .options = options};
    int rc = sl_resolver_create(&joiner->resolver, (uint16_t)options.udp_port, NULL);
    if (rc != 0)
        return rc;
    joiner->source = (struct sl_source){.fd = sl_resolver_fd(joiner->resolver),
                                        .events = POLLIN,
                                        .due_ns = UINT64_MAX,
                                        .run = poll_joiner,
                                        .close = close_joiner,
                                        .context = joiner};
    return sl_loop_add(loop, &joiner->source);
}

/* Start the join without waiting for DNS, which may be down until the cluster has formed. */
static int submit_join_before_seeds(const struct sl_joiner *joiner)
{
    const struct sl_command command = {.run = sl_engine_join_before_seeds};
    return joiner->node->submit(joiner->node->context, &command);
}

static int start_resolving(struct sl_joiner *joiner, const char *const *seeds, uint32_t count)
{
    char errbuf[ERRBUF_SIZE];
    int rc = sl_resolver_set_seeds(joiner->resolver, seeds, count, errbuf, sizeof(errbuf));
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "join: %s", errbuf);
        return rc;
    }
    joiner->submitted_count = 0;
    joiner->retry_ns = joiner->options.config->join_retry_min_ns;
    joiner->refreshed_ns = sl_loop_now_ns();
    joiner->dns_deadline_ns = joiner->refreshed_ns + SL_SECOND_NS;
    joiner->source.due_ns = count > 0 ? joiner->refreshed_ns + joiner->retry_ns : UINT64_MAX;
    return count > 0 ? submit_join_before_seeds(joiner) : submit_seeds(joiner, NULL, 0);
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
int sl_joiner_update_seeds(struct sl_joiner *joiner, const char *const *added, uint32_t added_count)
{
    const uint32_t configured_count = *joiner->options.seed_count;
    struct sl_seed_state old[SL_SEEDS_MAX];
    const char *all[2 * SL_SEEDS_MAX];
    uint32_t count = 0;
    sl_resolver_get_seed_states(joiner->resolver, old);
    for (; count < added_count; count++)
        all[count] = added[count];
    for (uint32_t i = 0; i < joiner->added_count; i++) {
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
        all[count + i] = joiner->options.seeds[i];
    const int error = start_resolving(joiner, all, count + configured_count);
    if (error != -EINVAL)
        joiner->added_count = count;
    return error;
}

void sl_joiner_handle_address_change(struct sl_joiner *joiner)
{
    if (joiner->source.due_ns == UINT64_MAX)
        return;
    joiner->submitted_count = 0;
    joiner->needs_submit = true;
    joiner->source.due_ns = sl_loop_now_ns();
}

void sl_joiner_set_isolated(struct sl_joiner *joiner, bool is_isolated)
{
    if (is_isolated && !joiner->is_isolated && joiner->source.due_ns != UINT64_MAX) {
        joiner->retry_ns = joiner->options.config->join_retry_min_ns;
        joiner->source.due_ns = sl_loop_now_ns() + joiner->retry_ns;
    }
    joiner->is_isolated = is_isolated;
}
