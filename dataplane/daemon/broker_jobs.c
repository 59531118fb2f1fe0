/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/broker_jobs.h"

#include <string.h>

#include "dataplane/daemon/loader.h"
#include "lib/base/macros.h"
#include "ports/os/broker.h"
#include "ports/os/log.h"
#include "ports/os/socket_file.h"
#include "ports/packet_io/device/memif_socket.h"

static void add_jobs(struct sl_daemon *d)
{
    static char keys[PATH_MAX];
    const struct sl_options *o = d->options;
    if (o->security != SL_SECURITY_OFF && sl_key_mgr_find_file(o->key_file, keys))
        sl_broker_add_job(sl_broker_open_file_job, keys, NULL);
    SL_MODULES_WITH (sl_daemon_modules, add_jobs, m)
        m->add_jobs(d);
    sl_control_register_broker_jobs(&d->control);
    for (uint32_t i = 0; i < d->plane_count; i++) {
        const struct sl_port_spec *port = &d->planes[i]->port;
        if (port->kind != SL_PORT_MEMIF)
            continue;
        sl_broker_add_job(sl_memif_is_server(port) ? sl_socket_file_remove : sl_memif_connect_job,
                          port->device, NULL);
    }
}

int sl_broker_jobs_start(struct sl_daemon *d)
{
    const struct sl_options *o = d->options;
    add_jobs(d);
    int rc = sl_loader_init(&d->reload);
    if (rc == 0)
        rc = sl_hook_init(&d->hook, o, (enum sl_hook_events)o->hook_events);
    if (rc == 0 && o->hook_queries[0] != '\0')
        rc = sl_hook_init(&d->query_hook, o, SL_HOOK_QUERIES);
    SL_MODULES_WITH (sl_daemon_modules, add_children, m)
        rc = rc != 0 ? rc : m->add_children(d);
    if (rc == 0)
        rc = sl_broker_start(d->sandbox.user);
    if (rc == 0 && d->hook.follower != NULL)
        rc = sl_broker_start_child(&d->hook.child);
    if (rc == 0 && d->query_hook.follower != NULL)
        rc = sl_broker_start_child(&d->query_hook.child);
    if (rc != 0)
        SL_LOG(SL_LOG_ERROR,
               "cannot start the starling-broker process: %s; check the resource limits, and that "
               "/proc is mounted",
               strerror(-rc));
    return rc;
}
