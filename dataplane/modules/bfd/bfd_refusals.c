/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_refusals.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ports/os/endpoint_text.h"

/* A session without an interface is on the link that has its neighbour, or its own address. */
uint32_t sl_bfd_plane_of(const struct sl_options *o, const struct sl_bfd_path *path)
{
    if (!sl_options_has_planes(o))
        return 0;
    if (path->interface != 0 && path->interface == if_nametoindex(o->second.port.device))
        return 1;
    if (path->interface != 0 && path->interface == if_nametoindex(o->port.device))
        return 0;
    return sl_options_is_on_second(o, path->remote) || sl_options_is_on_second(o, path->local);
}

/* first: the index of the first port's interface; 0: the kernel has none. */
static int check_port(const struct sl_options *o, uint32_t first, const struct sl_bfd_path *path)
{
    const struct sl_endpoint remote = sl_bfd_remote_endpoint(path);
    const bool is_second = sl_bfd_plane_of(o, path) != 0;
    const struct sl_port_spec *port = is_second ? &o->second.port : &o->port;
    const struct sl_options_family *v4 = is_second ? &o->second.v4 : &o->v4;
    const struct sl_options_family *v6 = is_second ? &o->second.v6 : &o->v6;
    const uint32_t own = is_second ? if_nametoindex(port->device) : first;
    if (sl_options_has_planes(o) && port->kind == SL_PORT_UDP)
        return -ENODEV;
    if (sl_endpoint_is_v4(&remote) ? !v4->set : !v6->set)
        return -EAFNOSUPPORT;
    return own != 0 && path->interface != 0 && own != path->interface ? -ENODEV : 0;
}

static uint32_t find(const struct sl_bfd_refusals *r, uint32_t discriminator)
{
    uint32_t i = 0;
    while (i < r->count && r->all[i].discriminator != discriminator)
        i++;
    return i;
}

void sl_bfd_refusals_remove(struct sl_bfd_refusals *r, uint32_t discriminator)
{
    uint32_t at = find(r, discriminator);
    if (at == r->count)
        return;
    r->count--;
    memmove(&r->all[at], &r->all[at + 1], (r->count - at) * sizeof(r->all[0]));
}

int sl_bfd_refusals_check(struct sl_bfd_refusals *r, const struct sl_options *options,
                          const struct sl_bfd_config *wanted)
{
    int error = check_port(options, if_nametoindex(options->port.device), &wanted->path);
    uint32_t at = find(r, wanted->discriminator);
    if (error == 0) {
        sl_bfd_refusals_remove(r, wanted->discriminator);
    } else if (at < SL_BFD_REFUSALS_MAX) {
        r->count += at == r->count;
        r->all[at] = *wanted;
    }
    return error;
}

/* Finds the interface of this index if it is a bridge or a VLAN above the port's. */
static bool find_above(const char *device, uint32_t index, char name[IF_NAMESIZE])
{
    char path[160];
    if (if_indextoname(index, name) == NULL)
        return false;
    snprintf(path, sizeof(path), "/sys/class/net/%s/upper_%s", device, name);
    return access(path, F_OK) == 0;
}

/* `who` is the neighbour's address, with the number of further refused neighbours. */
static void report_place(const struct sl_options *options, uint32_t interface, const char *who,
                         struct sl_troubles *troubles)
{
    char above[IF_NAMESIZE], advice[128];
    if (!find_above(options->port.device, interface, above)) {
        sl_troubles_raise(troubles, SL_TROUBLE_BFD, "", 0,
                          "keep it out of BFD, or start bfdd without --dplaneaddr",
                          "bfdd's neighbour %s has no BFD, because it is not on the interface of "
                          "%s %s",
                          who, sl_options_has_planes(options) ? "a polled port, such as" : "port",
                          options->port.kind == SL_PORT_UDP && sl_options_has_planes(options)
                              ? options->second.port.text
                              : options->port.text);
        return;
    }
    snprintf(advice, sizeof(advice), "set port.spec = af_packet:%s%s, and restart starlingd", above,
             options->vlan != 0 ? " and port.vlan = 0" : "");
    sl_troubles_raise(
        troubles, SL_TROUBLE_BFD, "", 0, advice,
        "bfdd's neighbour %s has no BFD, because it is on %s, an interface above that "
        "of port %s",
        who, above, options->port.text);
}

void sl_bfd_refusals_report(const struct sl_bfd_refusals *r, const struct sl_options *options,
                            struct sl_troubles *troubles)
{
    const struct sl_bfd_path *first = NULL;
    uint32_t others = 0, own = r->count > 0 ? if_nametoindex(options->port.device) : 0;
    char who[96];
    for (uint32_t i = 0; i < r->count; i++) {
        bool is_refused = check_port(options, own, &r->all[i].path) != 0;
        others += is_refused && first != NULL;
        if (is_refused && first == NULL)
            first = &r->all[i].path;
    }
    if (first == NULL) {
        sl_troubles_clear(troubles, SL_TROUBLE_BFD, "");
        return;
    }
    const struct sl_endpoint remote = sl_bfd_remote_endpoint(first);
    int used = snprintf(who, sizeof(who), "%s", sl_endpoint_text(&remote).text);
    if (others > 0)
        snprintf(who + used, sizeof(who) - (size_t)used, " (and %u more)", others);
    if (check_port(options, own, first) == -ENODEV)
        report_place(options, first->interface, who, troubles);
    else
        sl_troubles_raise(troubles, SL_TROUBLE_BFD, "", 0,
                          "set port.address or port.address6, and restart starlingd",
                          "bfdd's neighbour %s has no BFD, because this node has no address of "
                          "its family",
                          who);
}
