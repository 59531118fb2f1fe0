/* SPDX-License-Identifier: BSD-3-Clause */
/* The port's device, and what the kernel does on the same interface. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/config/machine_address.h"
#include "dataplane/doctor/checks_private.h"
#include "dataplane/platform/firewall.h"
#include "dataplane/platform/machine.h"
#include "ports/device/interface.h"

/* A loss of more than one in MANY packets is a finding. */
#define MANY 10000

void sl_check_port(const struct sl_doctor *d, struct sl_findings *f)
{
    char why[SL_OPTIONS_WHY];
    if (sl_port_spec_check(&d->options.port, why, sizeof(why)) != 0)
        sl_finding_add(f, SL_LOG_ERROR, "%s", why);
    if (!d->options.lacks_address)
        return;
    sl_machine_address_say_lack(&d->options, why, sizeof(why));
    sl_finding_add(
        f, SL_LOG_ERROR, "port %s: this machine does not have %s; the %s would wait for it",
        d->options.port.text, why, sl_options_has_planes(&d->options) ? "plane" : "node");
}

/* vfio-pci needs an IOMMU, or its unsafe no-IOMMU mode; uio_pci_generic never uses an IOMMU. */
void sl_check_iommu(const struct sl_doctor *d, struct sl_findings *f)
{
    char path[PATH_MAX], driver[PATH_MAX], unsafe[8] = "";
    const char *device = d->options.port.device;
    if (d->options.port.kind != SL_PORT_PCI)
        return;
    snprintf(path, sizeof(path), "%s/sys/bus/pci/devices/%s/driver", d->root, device);
    ssize_t length = readlink(path, driver, sizeof(driver) - 1);
    driver[length < 0 ? 0 : length] = '\0';
    snprintf(path, sizeof(path), "%s/sys/bus/pci/devices/%s/iommu_group", d->root, device);
    bool is_uio = strstr(driver, "uio_pci_generic") != NULL;
    if ((strstr(driver, "vfio-pci") == NULL && !is_uio) || access(path, F_OK) == 0)
        return;
    sl_kernel_file_read(d->root, "/sys/module/vfio/parameters/enable_unsafe_noiommu_mode", unsafe,
                        sizeof(unsafe));
    if (is_uio || unsafe[0] == 'Y')
        sl_finding_add(f, SL_LOG_NOTICE,
                       "port %s: no IOMMU keeps the device from other programs' memory; if the "
                       "machine has one, switch it on in the firmware, and boot with "
                       "intel_iommu=on or amd_iommu=on",
                       d->options.port.text);
    else
        sl_finding_add(f, SL_LOG_ERROR,
                       "port %s: vfio-pci cannot pass the device on without an IOMMU; run "
                       "`systemctl restart starling-bind@%s`, which then takes uio_pci_generic",
                       d->options.port.text, device);
}

/* false: the port has no interface of the kernel's, or this machine has none of that name. */
static bool read_interface(const struct sl_doctor *d, const char *file, char *out, size_t out_bytes)
{
    char path[160];
    snprintf(path, sizeof(path), "/sys/class/net/%s/%s", d->options.port.device, file);
    return sl_doctor_shares_interface(d) && sl_kernel_file_read(d->root, path, out, out_bytes);
}

void sl_check_link(const struct sl_doctor *d, struct sl_findings *f)
{
    const char *device = d->options.port.device;
    char state[32], flags[32];
    if (!read_interface(d, "flags", flags, sizeof(flags)) ||
        !read_interface(d, "operstate", state, sizeof(state)))
        return;
    if ((strtoul(flags, NULL, 16) & 1) == 0) /* IFF_UP */
        sl_finding_add(f, SL_LOG_ERROR, "interface %s is switched off; run `ip link set %s up`",
                       device, device);
    else if (strcmp(state, "down") == 0 || strcmp(state, "lowerlayerdown") == 0)
        sl_finding_add(f, SL_LOG_ERROR,
                       "interface %s has no link; look at the cable, the switch's port, or the "
                       "other end of a veth",
                       device);
}

/* If port.mtu is set, the node gives it to the interface. */
void sl_check_mtu(const struct sl_doctor *d, struct sl_findings *f)
{
    const struct sl_options *o = &d->options;
    char text[32], why[SL_OPTIONS_WHY];
    if (o->port.kind == SL_PORT_UDP && !sl_machine_address_fits_frames(o, why, sizeof(why)))
        sl_finding_add(f, SL_LOG_WARNING, "%s", why);
    if (o->mtu != 0 || !read_interface(d, "mtu", text, sizeof(text)))
        return;
    unsigned long mtu = strtoul(text, NULL, 10);
    if (mtu < o->port.packet_bytes)
        sl_finding_add(f, SL_LOG_ERROR,
                       "interface %s has MTU %lu, and frames of frame_bytes = %u need %u; lower "
                       "protocol.frame_bytes on all nodes, or raise the MTU if its whole network "
                       "carries longer packets",
                       o->port.device, mtu, o->config.frame_bytes, o->port.packet_bytes);
}

void sl_check_address(const struct sl_doctor *d, struct sl_findings *f)
{
    const struct sl_options *o = &d->options;
    char address[INET6_ADDRSTRLEN];
    if (sl_doctor_shares_interface(d) &&
        sl_kernel_has_address(o->port.device, o->v4.set ? o->v4.address : NULL,
                              o->v6.set ? o->v6.address : NULL, address))
        sl_finding_add(f, SL_LOG_ERROR,
                       "the kernel has the node's address %s on %s, and would answer "
                       "instead; " SL_OWN_ADDRESS,
                       address, o->port.device);
    else if (sl_kernel_loses_address(&o->port, address))
        sl_finding_add(f, SL_LOG_ERROR,
                       "the kernel has %s on %s, and would get no frames any more; write "
                       "af_xdp:%s,shared in port.spec",
                       address, o->port.device, o->port.device);
}

/* Ports that poll an interface get their frames before the kernel filters any. */
void sl_check_firewall(const struct sl_doctor *d, struct sl_findings *f)
{
    const struct sl_options *o = &d->options;
    const struct sl_firewall_ports ports = {o->udp_port, o->udp_port + o->workers, o->v4.set,
                                            o->v6.set};
    struct sl_firewall_drop drop;
    if (o->port.kind == SL_PORT_UDP && sl_firewall_drops(d->firewall, &ports, &drop))
        sl_finding_add(f, SL_LOG_ERROR, "nftables drops other members' frames to %s; %s", drop.what,
                       drop.advice);
}

/* The file has a line of headings and a line for each CPU. Column 13 counts in hexadecimal how
 * often the table was full. */
static uint64_t count_overflows(const struct sl_doctor *d, const char *path)
{
    static char text[65536];
    uint64_t overflows = 0;
    if (!sl_kernel_file_read(d->root, path, text, sizeof(text)))
        return 0;
    for (const char *line = strchr(text, '\n'); line != NULL; line = strchr(line + 1, '\n')) {
        unsigned long one;
        if (sscanf(line, "%*x %*x %*x %*x %*x %*x %*x %*x %*x %*x %*x %*x %lx", &one) == 1)
            overflows += one;
    }
    return overflows;
}

/* The kernel needs an entry for each member on the same link, and has 1,024 by default. */
void sl_check_arp_table(const struct sl_doctor *d, struct sl_findings *f)
{
    const struct sl_options *o = &d->options;
    bool is_v4 = o->v4.set && count_overflows(d, "/proc/net/stat/arp_cache") > 0;
    bool is_v6 = o->v6.set && count_overflows(d, "/proc/net/stat/ndisc_cache") > 0;
    if (o->port.kind == SL_PORT_UDP && (is_v4 || is_v6))
        sl_finding_add(f, SL_LOG_WARNING,
                       "the kernel's table of neighbours has been full, and then frames to other "
                       "members are lost; raise net.%s.neigh.default.gc_thresh2 and gc_thresh3 "
                       "(sysctl) above the number of hosts on this machine's links",
                       is_v4 ? "ipv4" : "ipv6");
}

/* softnet_stat has a line for each CPU. The first two columns count the packets processed and
 * dropped since boot, in hexadecimal. */
void sl_check_kernel_drops(const struct sl_doctor *d, struct sl_findings *f)
{
    static char text[65536];
    uint64_t taken = 0, dropped = 0;
    if (!sl_doctor_shares_interface(d) ||
        !sl_kernel_file_read(d->root, "/proc/net/softnet_stat", text, sizeof(text)))
        return;
    for (const char *line = text; line != NULL && *line != '\0';) {
        unsigned long one, other;
        if (sscanf(line, "%lx %lx", &one, &other) == 2) {
            taken += one;
            dropped += other;
        }
        line = strchr(line, '\n');
        line = line != NULL ? line + 1 : NULL;
    }
    if (dropped > taken / MANY)
        sl_finding_add(f, SL_LOG_WARNING,
                       "the kernel has dropped %" PRIu64 " of %" PRIu64
                       " packets before any program saw them; raise net.core.netdev_max_backlog "
                       "(sysctl), or give the node a card of its own (pci:)",
                       dropped, taken + dropped);
}
