/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/daemon_ports.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/config/options_check.h"
#include "dataplane/platform/host_info.h"
#include "ports/os/log.h"
#include "ports/packet_io/device/share.h"

void sl_daemon_init_planes(struct sl_daemon *d)
{
    static struct sl_options second; /* too large for the stack */
    d->planes[0] = d->options;
    d->plane_count = 1;
    if (!sl_options_has_plane_b(d->options))
        return;
    sl_options_for_plane_b(d->options, &second);
    sl_options_copy_plane_b_endpoints(&second, &d->options->config);
    d->planes[d->plane_count++] = &second;
}

int sl_daemon_lock_addresses(struct sl_daemon *d)
{
    int rc = sl_address_mgr_open(&d->addresses[0], d->planes[0]);
    if (rc != 0 || d->plane_count == 1)
        return rc;
    rc = sl_address_mgr_open(&d->addresses[1], d->planes[1]);
    if (rc != 0)
        sl_address_mgr_close(&d->addresses[0]);
    return rc;
}

void sl_daemon_unlock_addresses(struct sl_daemon *d)
{
    for (uint32_t i = 0; i < d->plane_count; i++)
        sl_address_mgr_close(&d->addresses[i]);
}

int sl_daemon_open_ports(struct sl_daemon *d)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    int rc = 0;
    if (d->plane_count > 1 &&
        sl_has_shared_subnet_problem("", &d->options->config, errbuf, sizeof(errbuf)))
        SL_LOG(SL_LOG_WARNING, "%s", errbuf);
    for (uint32_t i = 0; i < d->plane_count && rc == 0; i++) {
        struct sl_options *o = d->planes[i];
        rc = sl_share_prepare_xdp_program(&o->port, o->v4.set ? o->v4.address : NULL,
                                          o->v6.set ? o->v6.address : NULL);
    }
    if (rc == 0)
        rc = sl_platform_open(d->platforms, d->planes, d->plane_count);
    if (rc != -EAGAIN)
        return rc;
    execv("/proc/self/exe", d->reload.argv);
    SL_LOG(SL_LOG_ERROR,
           "DPDK found no free hugepages, and starlingd failed to restart itself with hugepages "
           "disabled: %s; set eal.hugepages = no",
           strerror(errno));
    return rc;
}

/* The kernel does neighbor resolution for UDP sockets, so any MAC address will do. */
static bool resolve_dummy_mac(void *context, const uint8_t next_hop[16], uint8_t mac[6])
{
    (void)context;
    (void)next_hop;
    memset(mac, 0, 6);
    return true;
}

struct sl_runtime_port sl_daemon_get_port(struct sl_daemon *d, uint32_t plane)
{
    const struct sl_platform *platform = &d->platforms[plane];
    if (plane >= d->plane_count)
        return (struct sl_runtime_port){.net = NULL};
    return (struct sl_runtime_port){
        .net = &platform->net,
        .port = &platform->port,
        .packets = platform->packets[0],
        .resolve = platform->options->port.kind == SL_PORT_UDP ? resolve_dummy_mac : NULL,
        .ping = platform->options->port.kind == SL_PORT_UDP ? &d->pings[plane] : NULL,
    };
}

bool sl_daemon_has_address(const struct sl_daemon *d)
{
    return sl_port_mgr_has_address(&d->port_mgrs[0]) ||
           (d->plane_count > 1 && sl_port_mgr_has_address(&d->port_mgrs[1]));
}
