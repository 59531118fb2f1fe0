/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of lib/host/node_access.h that are specific to an embedded DPDK node. */
#include <errno.h>
#include <stdio.h>

#include "dataplane/libstarling-dpdk/state.h"
#include "dataplane/modules/bfd/inspection_bfd.h"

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
    sl_embedded_access_fill_info(&control->embedded, out);
    snprintf(out->port, sizeof(out->port), "%s", control->port);
    snprintf(out->link, sizeof(out->link), "%s", link_state_name(&d->runtime, 0));
    if (d->runtime.host.port_count > 1) {
        snprintf(out->second_port, sizeof(out->second_port), "%s", control->second_port);
        snprintf(out->second_link, sizeof(out->second_link), "%s", link_state_name(&d->runtime, 1));
    }
    out->workers = d->runtime.worker_count;
    return 0;
}

static int get_stats(void *context, struct sl_node_stats *out)
{
    const struct sl_dpdk_control *control = context;
    sl_inspection_fill_stats(&control->embedded.inspection, out);
    out->keys = sl_embedded_access_key_stats(&control->embedded);
    return 0;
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

void sl_dpdk_control_init_accessors(struct sl_dpdk_control *control, const char *profile)
{
    struct sl_dpdk *d = control->dpdk;
    struct sl_embedded_access *e = &control->embedded;
    e->inspection = (struct sl_inspection){
        .alarms = &control->reporter.alarms, .started_ns = sl_loop_now_ns(), .shares_port = true};
    sl_embedded_access_init(e, &d->node, profile,
                            sl_inspection_attach_runtime(&e->inspection, &d->runtime, &d->config));
    e->access.info = get_info;
    e->access.stats = get_stats;
    SL_NODE_EXPOSE(&e->access, bfd, .sessions = list_bfd_sessions);
}
