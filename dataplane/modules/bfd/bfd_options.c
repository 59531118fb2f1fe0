/* SPDX-License-Identifier: BSD-3-Clause */
/* The section [bfd] of the configuration. */
#include <string.h>

#include "dataplane/config/config_module.h"
#include "dataplane/config/options_check.h"
#include "lib/api/macros.h"

static int parse_prefixes(const char *text, void *field, char *why, size_t why_bytes)
{
    return sl_prefixes_parse(text, field, why, why_bytes);
}

static bool are_prefixes_equal(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct sl_prefixes)) == 0;
}

static const struct sl_option_list prefixes = {parse_prefixes, are_prefixes_equal};

static const struct sl_option options[] = {
    SL_OPTION(
        "bfd", "frr_socket", STRING, bfd.bfdd, 0, 107, NULL, "", NULL,
        "Socket of FRR's bfdd, which is started with `--dplaneaddr unix:SOCKET`. This node then "
        "runs bfdd's sessions. Empty: none."),
    SL_OPTION_OF_LIST("bfd", "peers", prefixes, bfd.peers, "", NULL,
                      "Addresses of neighbours with which this node speaks BFD without bfdd."),
    SL_OPTION("bfd", "interval", DURATION, bfd.interval_ns, 0, UINT64_MAX, NULL, "300ms", NULL,
              "Time between two BFD packets of a session with `peers`, in each direction."),
    SL_OPTION("bfd", "multiplier", NUMBER, bfd.multiplier, 1, 255, NULL, "3", NULL,
              "Number of intervals without a BFD packet after which a session is down."),
    SL_OPTION("bfd", "echo_interval", DURATION, bfd.echo_interval_ns, 0, UINT64_MAX, NULL, "0",
              NULL,
              "Time between two echo packets, which `peers` return by plain forwarding; see BFD in "
              "starlingd(8). 0: none are sent."),
    SL_OPTION("bfd", "auth", CHOICE, bfd.auth, 0, 0, "none|sha1|meticulous_sha1", "none", NULL,
              "How the packets of sessions with `peers` are authenticated (RFC 5880, 6.7.4). With "
              "meticulous_sha1 nobody can repeat a recorded packet."),
    SL_OPTION(
        "bfd", "key_id", NUMBER, bfd.key_id, 0, 255, NULL, "1", NULL,
        "Id of the password, which must be equal on both sides. A new password needs a new id."),
    SL_OPTION("bfd", "password_file", STRING, bfd.password_file, 0, 255, NULL, "", NULL,
              "With auth: file whose first line is the password, of 1 to 20 bytes."),
    SL_OPTION_OF_LIST(
        "bfd", "gossip_peers", prefixes, bfd.by_gossip, "", NULL,
        "Addresses and networks of neighbours whose sessions need no BFD packets: such a session "
        "is up while the neighbour is a member that may get traffic. See BFD in starlingd(8)."),
};

#define BFD_INTERVAL_MIN_NS 1000000ull
#define BFD_INTERVAL_MAX_NS 60000000000ull

static bool is_bfd_interval(uint64_t ns)
{
    return ns >= BFD_INTERVAL_MIN_NS && ns <= BFD_INTERVAL_MAX_NS;
}

static int check(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    const struct sl_options_bfd *bfd = &o->bfd;
    const struct sl_port_spec *port =
        sl_options_has_planes(o) && o->port.kind == SL_PORT_UDP ? &o->second.port : &o->port;
    if (port->kind == SL_PORT_UDP && (bfd->peers.count > 0 || bfd->bfdd[0] != '\0'))
        return sl_check_refuse(
            c, "bfd", bfd->peers.count > 0 ? "peers" : "frr_socket",
            "BFD packets need an interface and an address of the node's own, such as "
            "port.device = af_packet:eth1");
    if ((o->port.is_shared || o->second.port.is_shared) && bfd->bfdd[0] != '\0')
        return sl_check_refuse(
            c, "bfd", "frr_socket",
            "its packets are for the kernel's address, and a shared port leaves them to "
            "the kernel; set port.device = af_packet:%s",
            o->port.is_shared ? o->port.device : o->second.port.device);
    for (uint32_t i = 0; i < bfd->peers.count; i++) {
        if (bfd->peers.all[i].bits != 128 || !sl_options_is_on_polled_link(o, bfd->peers.all[i].ip))
            return sl_check_refuse(
                c, "bfd", "peers",
                "entry %u is not a neighbour's address in a network of the port; sessions "
                "over several hops are for FRR's bfdd",
                i + 1);
    }
    if (!is_bfd_interval(bfd->interval_ns))
        return sl_check_refuse(c, "bfd", "interval", "must be within 1ms and 60s");
    if (bfd->echo_interval_ns != 0 && !is_bfd_interval(bfd->echo_interval_ns))
        return sl_check_refuse(c, "bfd", "echo_interval", "must be 0 or within 1ms and 60s");
    if (bfd->auth != 0 && bfd->password_file[0] == '\0')
        return sl_check_refuse(c, "bfd", "auth", "authentication needs a password_file");
    return 0;
}

const struct sl_config_module sl_bfd_config_module = {
    .options = options,
    .option_count = SL_COUNT_OF(options),
    .check = check,
};
