/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implementation of lib/api/node_access.h for an embedded node. The application controls the seeds,
 * keys, and shutdown, so operators cannot change them.
 */
#include <errno.h>
#include <stdio.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/embed/state.h"
#include "dataplane/modules/bfd/inspection_bfd.h"

static struct sl_key_stats get_key_stats(const struct sl_dpdk *d)
{
    struct sl_key_stats keys = {0};
    urcu_qsbr_thread_online();
    if (d->sealing != NULL)
        keys = sl_key_store_stats(d->sealing);
    urcu_qsbr_thread_offline();
    return keys;
}

/* Use the link state cached by the engine core, because the application may be closing the port. */
static const char *link_state_name(const struct sl_runtime *r, uint32_t plane)
{
    const bool *is_down =
        r->host.port_count > 1 ? &r->host.ports[plane].is_down : &r->loop.watch.notified_down;
    return __atomic_load_n(is_down, __ATOMIC_RELAXED) ? "down" : "up";
}

static int get_info(void *context, struct sl_node_info *out)
{
    struct sl_dpdk_control *control = context;
    const struct sl_dpdk *d = control->dpdk;
    sl_inspection_fill_node_info(&control->inspection, out);
    snprintf(out->profile, sizeof(out->profile), "%s", control->profile);
    snprintf(out->port, sizeof(out->port), "%s", control->port);
    snprintf(out->link, sizeof(out->link), "%s", link_state_name(&d->runtime, 0));
    if (d->runtime.host.port_count > 1) {
        snprintf(out->second_port, sizeof(out->second_port), "%s", control->second_port);
        snprintf(out->second_link, sizeof(out->second_link), "%s", link_state_name(&d->runtime, 1));
    }
    out->workers = d->runtime.worker_count;
    if (d->sealing == NULL)
        snprintf(out->security, sizeof(out->security), "off");
    else
        snprintf(out->security, sizeof(out->security), "encrypted, key %04x%s",
                 (unsigned)get_key_stats(d).used,
                 d->config.credentials != NULL ? "; members sign" : "");
    return 0;
}

static int get_stats(void *context, struct sl_node_stats *out)
{
    const struct sl_dpdk_control *control = context;
    sl_inspection_fill_stats(&control->inspection, out);
    out->keys = get_key_stats(control->dpdk);
    return 0;
}

static int get_keys(void *context, struct sl_node_keys *out)
{
    const struct sl_dpdk_control *control = context;
    sl_inspection_survey_keys(&control->inspection,
                              control->dpdk->sealing != NULL ? &control->dpdk->sealing->node : NULL,
                              out);
    return 0;
}

/*
 * Run the command synchronously. Application threads collect results from the same ring, so an
 * asynchronous `done` callback could run on one of them.
 */
static int submit_command(void *context, const struct sl_command *command)
{
    const struct sl_dpdk_control *control = context;
    const int rc = sl_command_channel_run_sync(&control->dpdk->command_channel, command->run,
                                               command->arguments, command->bytes);
    if (command->done != NULL)
        command->done(command->context, command->token, rc);
    return 0;
}

static int announce_service(void *context, const struct sl_service_command *service,
                            sl_command_done_fn done, void *done_context)
{
    const struct sl_command command = {sl_service_announce, service, sizeof(*service), done,
                                       done_context,        0};
    return submit_command(context, &command);
}

static int list_bfd_sessions(void *context, uint64_t *after, struct sl_node_bfd *out,
                             uint32_t count)
{
    const struct sl_dpdk *d = ((const struct sl_dpdk_control *)context)->dpdk;
    struct sl_bfd_config config;
    struct sl_bfd_report report;
    uint32_t found = 0;
    if (d->peers.mailbox == NULL)
        return -EOPNOTSUPP;
    while (found < count && *after < d->peers.count &&
           sl_bfd_mailbox_next_config(d->peers.mailbox, (uint32_t)*after, &config)) {
        if (!sl_bfd_mailbox_read_report(d->peers.mailbox, config.discriminator, &report))
            report = (struct sl_bfd_report){.status = {.state = SL_BFD_DOWN}};
        out[found++] =
            sl_inspection_describe_bfd_session(&config, &report, sl_clock_now(&d->runtime.clock));
        *after = config.slot + 1ull;
    }
    return (int)found;
}

struct sl_node_access sl_dpdk_control_accessors(struct sl_dpdk_control *control)
{
    struct sl_node_access access = sl_inspection_accessors(&control->inspection);
    access.info = get_info;
    access.stats = get_stats;
    access.submit = submit_command;
    access.announce = announce_service;
    access.keys = get_keys;
    SL_NODE_EXPOSE(&access, bfd, .sessions = list_bfd_sessions);
    return access;
}
