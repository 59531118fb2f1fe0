/* SPDX-License-Identifier: BSD-3-Clause */
/* Validation of constraints that involve several options. */
#include "dataplane/config/options_check.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dataplane/config/config_module.h"
#include "dataplane/config/eal_args.h"
#include "dataplane/config/host_address.h"
#include "dataplane/config/option_table.h"
#include "dataplane/config/option_value.h"
#include "lib/base/hash.h"
#include "lib/base/macros.h"
#include "lib/host/profile.h"
#include "lib/text/names.h"
#include "lib/wire/identity.h"
#include "lib/wire/placeholder.h"

const char *sl_options_section_for_plane(const struct sl_options *options, const char *section)
{
    return options->plane != 0 && strcmp(section, "port") == 0 ? "port.b" : section;
}

void sl_options_format_source(const struct sl_options *options, const char *section,
                              const char *key, char *out, size_t out_bytes)
{
    section = sl_options_section_for_plane(options, section);
    int row = sl_option_find(section, key);
    uint32_t origin = row < 0 ? 0 : options->origin[row];
    if (origin != 0 && origin != SL_ORIGIN_FLAG)
        snprintf(out, out_bytes, "%s:%u", options->file, origin);
    else if (origin == 0 && options->file[0] != '\0')
        snprintf(out, out_bytes, "%s", options->file);
    else
        snprintf(out, out_bytes, "--%s.%s", section, key);
}

int sl_option_report_invalid(const struct sl_option_check *c, const char *section, const char *key,
                             const char *format, ...)
{
    char where[PATH_MAX + 16], message[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    sl_options_format_source(c->options, section, key, where, sizeof(where));
    snprintf(c->errbuf, c->errbuf_size, "%s: [%s] %s: %s", where,
             sl_options_section_for_plane(c->options, section), key, message);
    return -EINVAL;
}

/* ---- ports ---- */

static int check_address_and_gateway(const struct sl_option_check *c,
                                     const struct sl_options_family *family, const char *address,
                                     const char *gateway)
{
    const bool is_v6 = family == &c->options->v6;
    const struct sl_prefix subnet = sl_prefix_make(family->address, family->prefix_bits, is_v6);
    const bool is_host_prefix = subnet.bits == 128;
    if (c->options->port.kind == SL_PORT_UDP)
        return 0;
    if (!is_v6 && family->set && family->address[0] == IN_LOOPBACKNET)
        return sl_option_report_invalid(c, "port", address,
                                        "a loopback address requires device = udp");
    if (family->set && is_host_prefix && !family->has_gateway)
        return sl_option_report_invalid(c, "port", address,
                                        "a /32 or /128 prefix has no on-link neighbors; use the "
                                        "subnet's prefix length, or set %s",
                                        gateway);
    if (!family->has_gateway)
        return 0;
    if (!family->set)
        return sl_option_report_invalid(c, "port", gateway,
                                        "a gateway requires %s in the same section", address);
    if (memcmp(family->address, family->gateway, sizeof(family->address)) == 0)
        return sl_option_report_invalid(
            c, "port", gateway, "this is the node's own %s; use the router's address", address);
    if (!is_host_prefix &&
        !sl_prefix_contains(&subnet, sl_options_make_endpoint(family->gateway, is_v6).ip))
        return sl_option_report_invalid(
            c, "port", gateway, "not in the same subnet as '%s'; correct one of them", address);
    return 0;
}

/* Apply the `advertise` option, if set, and save the local endpoint in `bound`. */
static int apply_advertise(const struct sl_option_check *c, bool set,
                           const struct sl_endpoint *advertised, const char *key,
                           struct sl_endpoint *claimed, struct sl_endpoint *bound)
{
    static const uint8_t unspecified[16];
    if (memcmp(advertised->ip, unspecified, sizeof(unspecified)) == 0)
        return 0;
    if (!set)
        return sl_option_report_invalid(
            c, "port", key, "requires a local address of the same family; set address or address6");
    *bound = *claimed;
    *claimed = *advertised;
    if (claimed->port == 0)
        claimed->port = bound->port;
    return 0;
}

/* Validate a kernel UDP port. The kernel handles routing and VLAN tagging. */
static int check_kernel_port(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    if (o->v4.has_gateway || o->v6.has_gateway)
        return sl_option_report_invalid(
            c, "port", o->v4.has_gateway ? "gateway" : "gateway6",
            "device %s uses the kernel's routing table; remove this option", o->port.text);
    if (o->vlan != 0)
        return sl_option_report_invalid(
            c, "port", "vlan",
            "device %s leaves VLAN tagging to the kernel; specify the VLAN "
            "interface, such as eth0.%u, in port.device",
            o->port.text, o->vlan);
    o->auto_address = !o->v4.set && !o->v6.set;
    /* With two planes, only an interface tells which of the host's addresses belong to this one. */
    if (!o->auto_address && (!sl_options_has_plane_b(o) || o->port.device[0] != '\0')) {
        o->v4.is_auto = !o->v4.set;
        o->v6.is_auto = !o->v6.set;
    }
    return 0;
}

/* The node needs its subnet to route packets itself, or to tell its two planes apart. */
static int check_prefix_lengths(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    const char *reason = o->port.kind != SL_PORT_UDP ? "a poll-mode device" : "a dual-plane node";
    if (o->port.kind == SL_PORT_UDP && !sl_options_has_plane_b(o))
        return 0;
    if (o->v4.set && o->v4.prefix_bits == 0)
        return sl_option_report_invalid(c, "port", "address",
                                        "%s requires a prefix length, as in 192.0.2.1/24", reason);
    if (o->v6.set && o->v6.prefix_bits == 0)
        return sl_option_report_invalid(
            c, "port", "address6", "%s requires a prefix length, as in 2001:db8::1/64", reason);
    return 0;
}

static int check_configured_addresses(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    if (!o->v4.set && !o->v6.set)
        return sl_option_report_invalid(
            c, "port", "address",
            "a poll-mode device requires an address; set address or address6, "
            "such as 192.0.2.1/24");
    int error = check_prefix_lengths(c);
    if (error == 0)
        error = check_address_and_gateway(c, &o->v4, "address", "gateway");
    if (error == 0)
        error = check_address_and_gateway(c, &o->v6, "address6", "gateway6");
    if (o->v4.set)
        o->config.v4 = sl_endpoint_v4(o->v4.address, (uint16_t)o->udp_port);
    if (o->v6.set)
        o->config.v6 = sl_endpoint_v6(o->v6.address, (uint16_t)o->udp_port);
    if (error == 0 && !o->v4.is_auto)
        error = apply_advertise(c, o->v4.set, &o->advertise_v4, "advertise", &o->config.v4,
                                &o->config.bound_v4);
    if (error == 0)
        error = apply_advertise(c, o->v6.set, &o->advertise_v6, "advertise6", &o->config.v6,
                                &o->config.bound_v6);
    return error;
}

static int check_addresses(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    int error = o->port.kind == SL_PORT_UDP ? check_kernel_port(c) : 0;
    if (error == 0 && !o->auto_address)
        error = check_configured_addresses(c);
    if (error == 0 && o->port.kind == SL_PORT_UDP)
        (void)sl_host_address_update(o, NULL);
    return error;
}

static int check_port(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    uint32_t headers = o->v6.set || o->auto_address ? 48 : 28; /* IP and UDP header bytes */
    if (o->mtu != 0 && o->mtu < o->config.frame_bytes + headers)
        return sl_option_report_invalid(
            c, "port", "mtu",
            "%u is less than max_udp_payload %u plus %u bytes of headers; raise "
            "mtu or lower max_udp_payload",
            o->mtu, o->config.frame_bytes, headers);
    /* A DNS result may still add an IPv6 address. */
    o->port.packet_bytes = o->config.frame_bytes + (o->v6.is_auto ? 48 : headers);
    o->port.packet_bytes = SL_MAX(o->port.packet_bytes, o->mtu);
    if (o->port.is_shared && o->vlan != 0)
        return sl_option_report_invalid(
            c, "port", "vlan",
            "a shared device does not support VLAN tags; specify the VLAN "
            "interface, such as %s.%u, in port.device",
            o->port.device, o->vlan);
    const uint32_t udp_port_max = UINT16_MAX + 1 - o->workers - o->ecmp_ports;
    if (o->udp_port > udp_port_max)
        return sl_option_report_invalid(c, "port", "udp_port",
                                        "the UDP port range for workers.count = %u and ecmp_ports "
                                        "exceeds 65535; use at most %u",
                                        o->workers, udp_port_max);
    if (o->cpu_count != 0 && o->cpu_count != o->workers)
        return sl_option_report_invalid(
            c, "workers", "cpus",
            "the list has length %u, but workers.count is %u; list one CPU per worker",
            o->cpu_count, o->workers);
    char reason[SL_OPTIONS_ERRBUF_SIZE];
    if (sl_eal_args_check(o->eal_args, reason, sizeof(reason)) != 0)
        return sl_option_report_invalid(c, "eal", "args", "%s", reason);
    return 0;
}

static struct sl_endpoint make_placeholder_endpoint(const struct sl_options *o)
{
    const struct sl_cluster cluster = sl_cluster_from_name(o->config.cluster_name);
    const uint64_t id = sl_member_id(&cluster, o->config.name, strlen(o->config.name));
    return sl_placeholder_address(id, (uint16_t)o->udp_port);
}

static int check_plane(const struct sl_option_check *c)
{
    struct sl_options *o = c->options;
    if (sl_options_has_plane_b(o) && o->port.kind == SL_PORT_UDP && o->port.device[0] == '\0' &&
        !o->v4.set && !o->v6.set)
        return sl_option_report_invalid(
            c, "port", "device",
            "with two planes, 'udp' is ambiguous; use udp:INTERFACE or set an address");
    const int error = check_addresses(c);
    if (o->lacks_address && o->auto_address)
        o->config.v4 = make_placeholder_endpoint(o);
    return error ? error : check_port(c);
}

/* ---- plane b ---- */

static void copy_plane_b_options(const struct sl_options *o, struct sl_options *out)
{
    const struct sl_options_plane_b *b = &o->second;
    const struct sl_endpoint none = {.port = 0};
    *out = *o;
    out->plane = 1;
    out->port = b->port;
    out->port.number = 1;
    out->v4 = b->v4;
    out->v6 = b->v6;
    out->advertise_v4 = b->advertise_v4;
    out->advertise_v6 = b->advertise_v6;
    out->mtu = b->mtu;
    out->vlan = b->vlan;
    out->address_reason[0] = '\0';
    out->auto_address = out->lacks_address = out->had_route = false;
    out->config.v4 = out->config.v6 = out->config.bound_v4 = out->config.bound_v6 = none;
}

void sl_options_copy_plane_b_endpoints(const struct sl_options *port, struct sl_config *config)
{
    const struct sl_config *own = &port->config;
    const bool has_v4 = sl_endpoint_is_set(&own->v4);
    if (port->plane == 0)
        return;
    config->second = has_v4 ? own->v4 : own->v6;
    config->bound_second = has_v4 ? own->bound_v4 : own->bound_v6;
    config->second.plane = 1;
}

void sl_options_for_plane_b(const struct sl_options *options, struct sl_options *second)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    const struct sl_option_check c = {second, errbuf, sizeof(errbuf)};
    copy_plane_b_options(options, second);
    (void)check_plane(&c); /* already validated; called to derive the endpoints */
    sl_options_copy_plane_b_endpoints(second, &second->config);
}

static bool is_same_address(const struct sl_options_family *a, const struct sl_options_family *b)
{
    return a->set && b->set && memcmp(a->address, b->address, sizeof(a->address)) == 0;
}

static int check_planes_distinct(const struct sl_option_check *c, const struct sl_options *first)
{
    const struct sl_options *o = c->options;
    const bool are_polled = o->port.kind != SL_PORT_UDP && first->port.kind != SL_PORT_UDP;
    if (are_polled && o->port.device[0] != '\0' && strcmp(o->port.device, first->port.device) == 0)
        return sl_option_report_invalid(c, "port", "device",
                                        "[port] already uses %s; specify a different device",
                                        o->port.device);
    if (is_same_address(&o->v4, &first->v4) || is_same_address(&o->v6, &first->v6))
        return sl_option_report_invalid(
            c, "port", o->v4.set ? "address" : "address6",
            "[port] already uses this address; each plane needs a separate address");
    return 0;
}

static int check_plane_b(const struct sl_option_check *first)
{
    const struct sl_option_check c = {malloc(sizeof(struct sl_options)), first->errbuf,
                                      first->errbuf_size};
    if (c.options == NULL) {
        (void)sl_option_report_invalid(first, "port.b", "device",
                                       "out of memory while loading the configuration");
        return -ENOMEM;
    }
    copy_plane_b_options(first->options, c.options);
    int error = check_plane(&c);
    if (error == 0)
        error = check_planes_distinct(&c, first->options);
    sl_options_copy_plane_b_endpoints(c.options, &first->options->config);
    free(c.options);
    return error;
}

/* Validate both ports and set the advertised endpoints. Return 0 or -errno. */
static int check_all_planes(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    const int error = check_plane(c);
    if (error == 0 && !sl_options_has_plane_b(o) && (o->second.v4.set || o->second.v6.set))
        return sl_option_report_invalid(
            c, "port.b", o->second.v4.set ? "address" : "address6",
            "a second plane requires a device; set device in [port.b], such as udp");
    return error == 0 && sl_options_has_plane_b(o) ? check_plane_b(c) : error;
}

static void add_plane(struct sl_plane_table *table, const struct sl_port_spec *port,
                      const struct sl_options_family *v4, const struct sl_options_family *v6)
{
    const uint32_t plane = table->count++;
    table->poll_mode |= (uint32_t)(port->kind != SL_PORT_UDP) << plane;
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        const struct sl_options_family *f = is_v6 ? v6 : v4;
        table->gateways[is_v6] |= (uint32_t)f->has_gateway << plane;
        if (f->set)
            table->subnets[plane][is_v6] = sl_prefix_make(f->address, f->prefix_bits, is_v6);
    }
}

struct sl_plane_table sl_options_plane_table(const struct sl_options *o)
{
    /* A port that adds a VLAN tag is not on the link of its interface. */
    struct sl_plane_table table = {
        .interfaces = {o->vlan ? "" : o->port.device, o->second.vlan ? "" : o->second.port.device}};
    add_plane(&table, &o->port, &o->v4, &o->v6);
    if (sl_options_has_plane_b(o))
        add_plane(&table, &o->second.port, &o->second.v4, &o->second.v6);
    return table;
}

/* ---- other sections ---- */

/*
 * Return true for a default hostname such as "localhost". During boot, a host may receive its real
 * name after services have started.
 */
static bool is_placeholder_hostname(const char *host)
{
    return strcmp(host, "localhost") == 0 || strncmp(host, "localhost.", 10) == 0 ||
           strcmp(host, "(none)") == 0;
}

static int set_default_name(const struct sl_option_check *c)
{
    struct sl_config *config = &c->options->config;
    if (config->name[0] != '\0')
        return 0;
    char host[256] = "";
    if (gethostname(host, sizeof(host) - 1) != 0 || host[0] == '\0' ||
        strlen(host) >= sizeof(config->name))
        return sl_option_report_invalid(
            c, "node", "name",
            "the hostname is unavailable or too long; set a name of 1 to %d bytes",
            SL_NAME_BYTES_MAX);
    char reason[SL_NAME_ERRBUF_SIZE];
    if (sl_name_check("the hostname", host, strlen(host), reason, sizeof(reason)) != 0)
        return sl_option_report_invalid(c, "node", "name", "%s, or set a name", reason);
    memcpy(config->name, host, strlen(host) + 1);
    c->options->lacks_name = is_placeholder_hostname(host);
    return 0;
}

/*
 * Validate the protocol options. To report the file and line, find the offending option from the
 * first word of sl_config_check()'s message.
 */
static int check_protocol(const struct sl_option_check *c)
{
    char message[256];
    if (sl_config_check(&c->options->config, message, sizeof(message)) == 0)
        return 0;
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *option = sl_option_by_index(i);
        size_t length = strlen(option->key);
        if (strncmp(message, option->key, length) == 0 &&
            (message[length] == ' ' || strncmp(message + length, "_ns ", 4) == 0))
            return sl_option_report_invalid(c, option->section, option->key, "%s", message);
    }
    if (strstr(message, "a table") != NULL)
        return sl_option_format_error(c->errbuf, c->errbuf_size, "%s: %s", c->options->file,
                                      message);
    return sl_option_report_invalid(c, "protocol", "max_members", "%s", message);
}

static int check_tags(const struct sl_option_check *c)
{
    const struct sl_options *o = c->options;
    uint32_t count = 1;
    for (const char *at = o->tags; *at != '\0'; at++)
        count += *at == '\n' && at[1] != '\0';
    if (count > SL_TAGS_NAMED_MAX)
        return sl_option_report_invalid(
            c, "node", "tags",
            "%u tags exceed the limit of %u; add more at runtime with `starling "
            "kv set tag/KEY VALUE`",
            count, SL_TAGS_NAMED_MAX);
    if (o->tags[0] == '\0' || o->config.max_kv_keys != 0)
        return 0;
    return sl_option_report_invalid(
        c, "node", "tags",
        "tags require the key-value store; remove them or set protocol.max_kv_keys above 0");
}

/*
 * Treat an inaccessible path (EACCES) as executable: the user who validates the file may lack
 * the privileges that the hook program runs with.
 */
static bool is_executable(const char *path)
{
    struct stat file;
    return stat(path, &file) == 0 ? S_ISREG(file.st_mode) && (file.st_mode & 0111) != 0
                                  : errno == EACCES;
}

/*
 * Check that hook.program is executable. Search PATH for a name without a slash, as execvp() does.
 */
static int check_hook(const struct sl_option_check *c)
{
    const char *program = c->options->hook_program, *dirs = getenv("PATH");
    char path[PATH_MAX];
    bool is_name = strchr(program, '/') == NULL, is_found = program[0] == '\0';
    if (program[0] == '\0' && c->options->hook_queries[0] != '\0')
        return sl_option_report_invalid(c, "hook", "queries",
                                        "no program answers '%s'; set hook.program",
                                        c->options->hook_queries);
    if (!is_name)
        is_found = is_executable(program);
    while (is_name && !is_found && dirs != NULL) {
        int bytes = (int)strcspn(dirs, ":");
        snprintf(path, sizeof(path), "%.*s/%s", bytes, dirs, program);
        is_found = is_executable(path);
        dirs = dirs[bytes] != '\0' ? dirs + bytes + 1 : NULL;
    }
    if (is_found)
        return 0;
    return sl_option_report_invalid(
        c, "hook", "program",
        "'%s' is not an executable file; specify a program rather than a shell "
        "command, and check its permissions",
        program);
}

int sl_options_check(struct sl_options *options, char *errbuf, size_t errbuf_size)
{
    struct sl_option_check c = {.options = options, .errbuf = errbuf, .errbuf_size = errbuf_size};
    int error = set_default_name(&c);
    if (error == 0)
        error = check_all_planes(&c);
    if (error == 0)
        error = check_tags(&c);
    if (error == 0)
        error = check_hook(&c);
    SL_MODULES_WITH (sl_config_modules, check, m)
        error = error != 0 ? error : m->check(&c);
    return error ? error : check_protocol(&c);
}
