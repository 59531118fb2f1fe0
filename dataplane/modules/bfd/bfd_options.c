/* SPDX-License-Identifier: BSD-3-Clause */
/* The [bfd] section of the configuration. */
#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "dataplane/config/config_module.h"
#include "dataplane/config/option_value.h"
#include "dataplane/config/options_check.h"
#include "lib/base/macros.h"
#include "lib/modules/bfd/planes.h"

static bool parse_address(const char *word, size_t length, uint8_t ip[16])
{
    char text[INET6_ADDRSTRLEN] = "";
    if (length >= sizeof(text))
        return false;
    memcpy(text, word, length);
    memcpy(ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
    return inet_pton(AF_INET, text, ip + sizeof(SL_V4_PREFIX)) == 1 ||
           inet_pton(AF_INET6, text, ip) == 1;
}

int sl_bfd_addresses_parse(const char *text, struct sl_bfd_addresses *out, char *errbuf,
                           size_t errbuf_size)
{
    memset(out, 0, sizeof(*out));
    for (text += strspn(text, ", \t"); *text != '\0'; text += strspn(text, ", \t")) {
        size_t length = strcspn(text, ", \t");
        if (out->count == SL_BFD_ADDRESSES_MAX)
            return sl_option_format_error(errbuf, errbuf_size, "cannot list more than %d addresses",
                                          SL_BFD_ADDRESSES_MAX);
        if (!parse_address(text, length, out->all[out->count++]))
            return sl_option_format_error(
                errbuf, errbuf_size, "'%.*s' is not an address, such as 192.0.2.9 or 2001:db8::9",
                (int)SL_MIN(length, 60), text);
        text += length;
    }
    return 0;
}

static int parse_addresses(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    return sl_bfd_addresses_parse(text, field, errbuf, errbuf_size);
}

static bool are_addresses_equal(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct sl_bfd_addresses)) == 0;
}

static const struct sl_option_list addresses = {parse_addresses, are_addresses_equal};

static const struct sl_option options[] = {
    SL_OPTION("bfd", "frr_socket", STRING, bfd.bfdd, 0, 107, NULL, "", NULL,
              "Data plane socket of FRR's bfdd, which must be started with `--dplaneaddr "
              "unix:SOCKET`. If set, this node runs BFD sessions on behalf of bfdd."),
    SL_OPTION_OF_LIST(
        "bfd", "peers", addresses, bfd.peers, "", NULL,
        "Addresses of directly connected BFD peers, for static sessions that do not involve FRR."),
    SL_OPTION("bfd", "interval", DURATION, bfd.interval_ns, 0, UINT64_MAX, NULL, "300ms", NULL,
              "Transmit and receive interval of the static sessions listed in bfd.peers."),
    SL_OPTION("bfd", "multiplier", NUMBER, bfd.multiplier, 1, 255, NULL, "3", NULL,
              "Detection multiplier: the number of intervals without a BFD packet before a session "
              "goes down."),
    SL_OPTION("bfd", "echo_interval", DURATION, bfd.echo_interval_ns, 0, UINT64_MAX, NULL, "0",
              NULL,
              "Interval between echo packets, which the forwarding plane of each peer loops back. "
              "Use 0 to disable echo mode; see starlingd(8)."),
    SL_OPTION("bfd", "auth", CHOICE, bfd.auth, 0, 0, "none|sha1|meticulous_sha1", "none", NULL,
              "Authentication type of the static sessions listed in bfd.peers (RFC 5880, section "
              "6.7.4). `meticulous_sha1` also prevents replay attacks."),
    SL_OPTION("bfd", "key_id", NUMBER, bfd.key_id, 0, 255, NULL, "1", NULL,
              "Authentication key ID, which must match on both ends. Change it whenever you change "
              "the password."),
    SL_OPTION("bfd", "password_file", STRING, bfd.password_file, 0, 255, NULL, "", NULL,
              "File whose first line is the authentication password, 1 to 20 bytes long."),
    SL_OPTION("bfd", "plane", CHOICE, bfd.plane, 0, 0, "auto|a|b", "auto", NULL,
              "Plane of the static and multihop sessions whose addresses match both planes."),
};

#define BFD_INTERVAL_MIN_NS SL_MILLISECOND_NS
#define BFD_INTERVAL_MAX_NS (60 * SL_SECOND_NS)

static bool is_bfd_interval(uint64_t ns)
{
    return ns >= BFD_INTERVAL_MIN_NS && ns <= BFD_INTERVAL_MAX_NS;
}

int sl_bfd_static_peer_plane(const struct sl_options *o, const uint8_t ip[16])
{
    const struct sl_plane_table table = sl_options_plane_table(o);
    struct sl_bfd_path path = {0};
    memcpy(path.remote, ip, sizeof(path.remote));
    for (uint32_t i = 0; i < table.count; i++) {
        if (memcmp(table.subnets[i][0].ip, ip, 16) == 0 ||
            memcmp(table.subnets[i][1].ip, ip, 16) == 0)
            return -ENODEV; /* this node's own address */
    }
    return sl_bfd_find_plane(&table, &path, o->bfd.plane);
}

static int check_peers(const struct sl_option_check *c)
{
    const struct sl_options_bfd *bfd = &c->options->bfd;
    for (uint32_t i = 0; i < bfd->peers.count; i++) {
        const int plane = sl_bfd_static_peer_plane(c->options, bfd->peers.all[i]);
        if (plane == -ENODEV)
            return sl_option_report_invalid(
                c, "bfd", "peers",
                "entry %u is not the address of a directly connected peer on a poll-mode port; use "
                "FRR's bfdd for multihop sessions",
                i + 1);
        if (plane < 0)
            return sl_option_report_invalid(
                c, "bfd", "peers",
                "entry %u matches both planes; set plane in [bfd] to the peer's poll-mode plane",
                i + 1);
    }
    return 0;
}

static int check_options(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    const struct sl_options_bfd *bfd = &o->bfd;
    const bool has_peers = bfd->peers.count > 0, uses_frr = bfd->bfdd[0] != '\0';
    const struct sl_port_spec *port = o->port.is_shared ? &o->port : &o->second.port;
    if (sl_options_plane_table(o).poll_mode == 0 && (has_peers || uses_frr))
        return sl_option_report_invalid(
            c, "bfd", has_peers ? "peers" : "frr_socket",
            "BFD requires a poll-mode device with a dedicated address, such as "
            "port.device = af_packet:eth1");
    if (uses_frr && port->is_shared)
        return sl_option_report_invalid(
            c, "bfd", "frr_socket",
            "FRR's sessions use the kernel's address, whose packets a shared "
            "device does not receive; set port.device = af_packet:%s",
            port->device);
    if (!is_bfd_interval(bfd->interval_ns))
        return sl_option_report_invalid(c, "bfd", "interval", "must be between 1ms and 60s");
    if (bfd->echo_interval_ns != 0 && !is_bfd_interval(bfd->echo_interval_ns))
        return sl_option_report_invalid(c, "bfd", "echo_interval",
                                        "must be 0 or between 1ms and 60s");
    if (bfd->auth != 0 && bfd->password_file[0] == '\0')
        return sl_option_report_invalid(c, "bfd", "auth", "authentication requires password_file");
    return check_peers(c);
}

const struct sl_config_module sl_bfd_config_module = {
    .options = options,
    .option_count = SL_COUNT_OF(options),
    .check = check_options,
};
