/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/node.h"

#include <stdio.h>
#include <string.h>

#include "dataplane/daemon/module.h"
#include "dataplane/inspection/seed_routes.h"
#include "lib/base/macros.h"

static void copy_text(char *out, size_t out_bytes, const char *text)
{
    snprintf(out, out_bytes, "%.*s", (int)out_bytes - 1, text);
}

enum sl_phase sl_node_phase(const struct sl_runtime *runtime)
{
    const struct sl_engine_stats *stats = sl_engine_stats(runtime->loop.engine);
    return (enum sl_phase)__atomic_load_n(&stats->phase, __ATOMIC_RELAXED);
}

static const char *link_state_name(const struct sl_port *port)
{
    static const char *const names[] = {
        [SL_LINK_UP] = "up", [SL_LINK_DOWN] = "down", [SL_LINK_GONE] = "gone"};
    return names[sl_port_effective_link_state(port)];
}

static int get_node_info(void *context, struct sl_node_info *info)
{
    struct sl_node_context *node = context;
    const struct sl_options *o = node->options;
    sl_inspection_fill_node_info(&node->inspection, info);
    SL_MODULES_WITH (sl_daemon_modules, describe, m)
        m->describe(node, info);
    copy_text(info->profile, sizeof(info->profile), o->profile);
    copy_text(info->port, sizeof(info->port), o->port.text);
    info->workers = o->workers;
    snprintf(info->link, sizeof(info->link), "%s", link_state_name(&node->runtime->port));
    if (sl_options_has_plane_b(o)) {
        copy_text(info->second_port, sizeof(info->second_port), o->second.port.text);
        snprintf(info->second_link, sizeof(info->second_link), "%s",
                 link_state_name(&node->runtime->second_port));
    }
    sl_key_mgr_describe(node->keys, info->security, sizeof(info->security));
    if (o->config.credentials != NULL)
        strncat(info->security, "; members sign",
                sizeof(info->security) - strlen(info->security) - 1);
    return 0;
}

static int get_node_stats(void *context, struct sl_node_stats *stats)
{
    struct sl_node_context *node = context;
    sl_inspection_fill_stats(&node->inspection, stats);
    stats->daemon = node->stats;
    stats->keys = sl_key_mgr_stats(node->keys);
    for (uint32_t i = 0; i < node->runtime->host.port_count; i++)
        stats->counters.drops[SL_DROP_RX_MISSED] +=
            sl_port_counts(node->runtime->host.ports[i].port).missed;
    return 0;
}

static int join_seeds(void *context, const char *const *seeds, uint32_t count)
{
    struct sl_node_context *node = context;
    return sl_joiner_update_seeds(node->joiner, seeds, count);
}

static void fill_seed_info(struct sl_node_seed *seed, const struct sl_seed_state *from,
                           const struct sl_options *options)
{
    struct sl_seed_verdict v = sl_seed_verdict(sl_seed_network_from_options(options), from);
    memset(seed, 0, sizeof(*seed));
    copy_text(seed->text, sizeof(seed->text), from->text);
    seed->addresses = v.addresses;
    seed->state = v.state;
    if (v.state == SL_NODE_SEED_SKIPPED)
        snprintf(seed->reason, sizeof(seed->reason), "%s; %s", v.problem, v.advice);
}

static int list_seeds(void *context, struct sl_node_seed *out)
{
    struct sl_node_context *node = context;
    struct sl_seed_state states[SL_SEEDS_MAX];
    uint32_t count = sl_resolver_get_seed_states(node->joiner->resolver, states);
    for (uint32_t i = 0; i < count; i++)
        fill_seed_info(&out[i], &states[i], node->options);
    return (int)count;
}

/* Return true if any seed is not this node. */
static bool has_other_seed(const struct sl_node_context *node)
{
    struct sl_seed_state states[SL_SEEDS_MAX];
    const uint32_t count = sl_resolver_get_seed_states(node->joiner->resolver, states);
    for (uint32_t i = 0; i < count; i++) {
        if (!sl_seed_verdict(sl_seed_network_from_options(node->options), &states[i]).is_self)
            return true;
    }
    return false;
}

static int get_key_status(void *context, struct sl_node_keys *out)
{
    const struct sl_node_context *node = context;
    sl_inspection_survey_keys(&node->inspection, sl_key_mgr_get_encryption_state(node->keys), out);
    if (out->member_count == 1 && out->blocker != SL_KEYS_NOT_JOINED && has_other_seed(node))
        out->blocker = SL_KEYS_SEEDS_ABSENT;
    if (out->count > 0 && !sl_key_mgr_matches_file(node->keys))
        out->blocker = SL_KEYS_FILE_DIFFERS;
    return 0;
}

static int node_submit_command(void *context, const struct sl_command *command)
{
    struct sl_node_context *node = context;
    return sl_command_submit(&node->runtime->commands, command);
}

static int node_announce_service(void *context, const struct sl_service_command *service,
                                 sl_command_done_fn done, void *done_context)
{
    struct sl_node_context *node = context;
    return sl_self_saver_announce_service_state(node->saver, service, done, done_context);
}

static int reload_config(void *context, bool is_forced, sl_node_reloaded_fn done,
                         void *done_context)
{
    const struct sl_node_context *node = context;
    return sl_reload_with_callback(node->reload, is_forced, done, done_context);
}

struct sl_node_access sl_node_context_init(struct sl_node_context *context)
{
    context->inspection =
        (struct sl_inspection){.alarms = context->alarms, .started_ns = context->started_ns};
    struct sl_node_access access = sl_inspection_attach_runtime(
        &context->inspection, context->runtime, &context->options->config);
    access.info = get_node_info;
    access.stats = get_node_stats;
    access.join = join_seeds;
    access.seeds = list_seeds;
    access.submit = node_submit_command;
    access.announce = node_announce_service;
    access.keys = get_key_status;
    access.reload = reload_config;
    SL_MODULES_WITH (sl_daemon_modules, expose, m)
        m->expose(&access);
    return access;
}
