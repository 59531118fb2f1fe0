/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/link_report.h"
#include "lib/api/planes.h"

#include <stdio.h>
#include <string.h>

#include "dataplane/config/machine_address.h"

struct cause {
    char what[128];
    const char *advice;
};

static struct cause of_machine(const struct sl_options *o, const struct sl_port *port)
{
    struct cause cause = {"the link is down", "see `ip link`, the cable and the switch"};
    int refusal = sl_port_refusal(port);
    if (o->lacks_address) {
        snprintf(cause.what, sizeof(cause.what), "this machine has no address any more");
        cause.advice = "see `ip address`; the node goes on as soon as there is one";
    } else if (refusal != 0) {
        snprintf(cause.what, sizeof(cause.what), "this machine sends none of the node's frames: %s",
                 strerror(refusal));
        cause.advice = "see its firewall's rules for outgoing packets (`nft list ruleset`), and "
                       "`ip route get` with a member's address";
    }
    return cause;
}

static struct cause find_cause(const struct sl_options *o, const struct sl_port *port)
{
    if (o->port.kind == SL_PORT_UDP)
        return of_machine(o, port);
    if (o->port.kind == SL_PORT_MEMIF)
        return (struct cause){"the link is down",
                              "start the program at the other end of its socket"};
    return (struct cause){"the link is down", o->port.kind == SL_PORT_PCI
                                                  ? "see the cable and the switch"
                                                  : "see `ip link`, the cable and the switch"};
}

const char *sl_link_subject(const struct sl_options *o)
{
    return sl_options_has_planes(o) ? sl_plane_name(o->plane) : "";
}

const char *sl_link_consequence(const struct sl_options *o)
{
    return sl_options_has_planes(o) ? "this node depends on its other plane"
                                    : "this node is cut off";
}

void sl_link_report(struct sl_troubles *troubles, const struct sl_options *options,
                    const struct sl_port *port, enum sl_link link)
{
    const char *spec = options->port.text;
    if (link == SL_LINK_UP) {
        sl_troubles_clear(troubles, SL_TROUBLE_LINK, sl_link_subject(options));
        return;
    }
    if (link == SL_LINK_GONE && port->is_lost && options->lacks_address) {
        char lack[128];
        sl_machine_address_say_lack(options, lack, sizeof(lack));
        sl_troubles_raise(troubles, SL_TROUBLE_LINK, sl_link_subject(options), 0,
                          "the node opens the port as soon as the machine has it",
                          "port %s: this machine does not yet have %s; %s", spec, lack,
                          sl_link_consequence(options));
        return;
    }
    if (link == SL_LINK_GONE) {
        sl_troubles_raise(troubles, SL_TROUBLE_LINK, sl_link_subject(options), 0,
                          "the port is opened again as soon as there is an interface of that name",
                          "port %s: interface %s %s, %s", spec, options->port.device,
                          port->is_lost ? "cannot be used yet" : "was deleted",
                          sl_link_consequence(options));
        return;
    }
    const struct cause cause = find_cause(options, port);
    sl_troubles_raise(troubles, SL_TROUBLE_LINK, sl_link_subject(options), 0, cause.advice,
                      "port %s: %s, %s%s", spec, cause.what, sl_link_consequence(options),
                      sl_options_has_planes(options) ? "" : " and accuses nobody meanwhile");
}
