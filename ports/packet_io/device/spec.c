/* SPDX-License-Identifier: BSD-3-Clause */
/* Port specifications: parsing, conversion to EAL arguments, and preflight checks. */
#include "ports/packet_io/device/spec.h"

#include <ctype.h>
#include <errno.h>
#include <libgen.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "ports/os/plain_text.h"
#include "ports/packet_io/device/interface.h"
#include "ports/packet_io/device/memif_socket.h"
#include "ports/packet_io/device/xdp_program.h"

#define FORMS                                                                                \
    "expected udp, eth0, pci:0000:3b:00.0, af_packet:eth1, af_xdp:eth1, memif:/run/x.sock, " \
    "vdev:NAME or ring, then ,option=value..."

static const struct {
    const char *name;
    enum sl_port_kind kind;
} kinds[] = {
    {"udp", SL_PORT_UDP},       {"pci", SL_PORT_PCI},     {"af_packet", SL_PORT_AF_PACKET},
    {"af_xdp", SL_PORT_AF_XDP}, {"memif", SL_PORT_MEMIF}, {"ring", SL_PORT_RING},
    {"vdev", SL_PORT_VDEV},
};

static bool parse_kind(const char *text, size_t bytes, enum sl_port_kind *kind)
{
    for (size_t i = 0; i < SL_COUNT_OF(kinds); i++) {
        if (strlen(kinds[i].name) == bytes && memcmp(kinds[i].name, text, bytes) == 0) {
            *kind = kinds[i].kind;
            return true;
        }
    }
    return false;
}

/* Validate an interface name like the kernel's dev_valid_name(). */
static bool is_valid_interface_name(const char *name)
{
    if (strlen(name) >= IFNAMSIZ || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return false;
    for (const char *c = name; *c; c++) {
        if (*c == '/' || *c == ':' || !isgraph((unsigned char)*c))
            return false;
    }
    return name[0] != '\0';
}

/* Validate a PCI address and add the domain if it is omitted, as in lspci's output. */
static bool normalize_pci_address(struct sl_port_spec *spec)
{
    unsigned domain = 0, bus, device, function;
    int end = 0;
    int fields = sscanf(spec->device, "%4x:%2x:%2x.%1x%n", &domain, &bus, &device, &function, &end);
    if (fields != 4 || spec->device[end] != '\0') {
        domain = 0;
        fields = sscanf(spec->device, "%2x:%2x.%1x%n", &bus, &device, &function, &end);
        if (fields != 3 || spec->device[end] != '\0')
            return false;
    }
    if (device > 0x1f || function > 7)
        return false;
    snprintf(spec->device, sizeof(spec->device), "%04x:%02x:%02x.%x", domain & 0xffff, bus & 0xff,
             device, function);
    return true;
}

/* Validate the device part. Returns a description of the error, or NULL. */
static const char *check_device(struct sl_port_spec *spec)
{
    switch (spec->kind) {
    case SL_PORT_UDP:
        return spec->device[0] == '\0' || is_valid_interface_name(spec->device)
                   ? NULL
                   : "not an interface name (1 to 15 characters)";
    case SL_PORT_PCI:
        return normalize_pci_address(spec) ? NULL : "not a PCI address (such as 0000:3b:00.0)";
    case SL_PORT_AF_PACKET:
    case SL_PORT_AF_XDP:
        return is_valid_interface_name(spec->device) ? NULL
                                                     : "not an interface name (1 to 15 characters)";
    case SL_PORT_MEMIF:
        return spec->device[0] == '/' ? NULL : "not an absolute socket path";
    case SL_PORT_VDEV:
        return isalpha((unsigned char)spec->device[0]) ? NULL
                                                       : "not a vdev name (such as net_vhost0)";
    case SL_PORT_RING:
        return spec->device[0] == '\0' ? NULL : "not allowed because 'ring' takes no device name";
    }
    return "unknown kind";
}

/* Consume a leading "shared" in an af_xdp port's options, and return the remaining options. */
static const char *parse_shared_flag(struct sl_port_spec *spec, const char *options)
{
    size_t bytes = strcspn(options, ",");
    const char *rest = options + bytes;
    if (spec->kind != SL_PORT_AF_XDP || bytes != strlen("shared") ||
        memcmp(options, "shared", bytes) != 0 || (*rest == ',' && *++rest == '\0'))
        return options;
    spec->is_shared = true;
    return rest;
}

/* Check for the form key=value[,key=value...], with nonempty keys and values. */
static bool are_valid_options(const char *options)
{
    while (*options) {
        size_t key = strcspn(options, "=,");
        if (key == 0 || options[key] != '=')
            return false;
        options += key + 1;
        size_t value = strcspn(options, ",");
        if (value == 0)
            return false;
        options += value;
        if (*options == ',' && *++options == '\0')
            return false;
    }
    return true;
}

static int copy_substring(char *out, size_t out_bytes, const char *from, size_t bytes)
{
    if (bytes >= out_bytes)
        return -EINVAL;
    memcpy(out, from, bytes);
    out[bytes] = '\0';
    return 0;
}

/* Write a "did you mean" hint for an unknown port kind, or "" if there is no close match. */
static void suggest_kind(const char *text, size_t kind_bytes, char *out, size_t out_bytes)
{
    struct sl_port_spec suggestion = {.kind = SL_PORT_PCI};
    char word[32] = "";
    uint32_t best = UINT32_MAX;
    *out = '\0';
    if (kind_bytes < sizeof(word))
        memcpy(word, text, kind_bytes);
    for (size_t i = 0; i < SL_COUNT_OF(kinds); i++) {
        uint32_t distance = sl_typo_distance(word, kinds[i].name);
        if (text[kind_bytes] == ':' && distance <= sl_typo_tolerance(word) && distance < best) {
            best = distance;
            snprintf(out, out_bytes, "did you mean %s%.64s? ", kinds[i].name, text + kind_bytes);
        }
    }
    if (best == UINT32_MAX &&
        copy_substring(suggestion.device, sizeof(suggestion.device), text, strlen(text)) == 0 &&
        normalize_pci_address(&suggestion))
        snprintf(out, out_bytes, "did you mean pci:%s? ", suggestion.device);
}

static int report_unknown_kind(const char *text, size_t kind_bytes, char *errbuf,
                               size_t errbuf_size)
{
    char suggestion[128];
    suggest_kind(text, kind_bytes, suggestion, sizeof(suggestion));
    return sl_errorf(EINVAL, errbuf, errbuf_size, "port \"%.64s\": unknown kind \"%.*s\"; %s" FORMS,
                     text, (int)SL_MIN(kind_bytes, 32), text, suggestion);
}

void sl_port_spec_redact(char *text)
{
    static const char key[] = "secret";
    while ((text = strcasestr(text, key)) != NULL) {
        text += strlen(key);
        text += strspn(text, " \t");
        if (*text != '=')
            continue;
        text++;
        const char *rest = text + strcspn(text, ",\n");
        if (rest == text)
            continue;
        *text++ = '*';
        memmove(text, rest, strlen(rest) + 1);
    }
}

const char *sl_port_spec_find_dedicated_kind(const char *devargs)
{
    static const char *const drivers[] = {"net_af_packet", "eth_af_packet", "net_af_xdp",
                                          "net_memif"};
    for (size_t i = 0; i < SL_COUNT_OF(drivers); i++) {
        if (strstr(devargs, drivers[i]) != NULL)
            return drivers[i] + strlen("net_");
    }
    return NULL;
}

static int reject_dedicated_driver(const struct sl_port_spec *spec, char *errbuf,
                                   size_t errbuf_size)
{
    const char *kind = sl_port_spec_find_dedicated_kind(spec->text);
    if (kind == NULL)
        return 0;
    return sl_errorf(EINVAL, errbuf, errbuf_size,
                     "port \"%.64s\": this driver has its own port kind; use %s:DEVICE", spec->text,
                     kind);
}

int sl_port_spec_parse(const char *text, struct sl_port_spec *spec, char *errbuf,
                       size_t errbuf_size)
{
    char shown[sizeof(spec->text)];
    snprintf(shown, sizeof(shown), "%s", text);
    sl_port_spec_redact(shown);
    memset(spec, 0, sizeof(*spec));
    size_t length = strlen(text);
    size_t kind = strcspn(text, ":,");
    if (text[kind] == '\0' && !parse_kind(text, kind, &spec->kind) &&
        is_valid_interface_name(text)) {
        spec->kind = SL_PORT_UDP;
        memcpy(spec->device, text, length);
        strcpy(spec->text, shown);
        return 0;
    }
    if (!parse_kind(text, kind, &spec->kind))
        return report_unknown_kind(shown, strcspn(shown, ":,"), errbuf, errbuf_size);

    const char *device = text + kind + (text[kind] == ':');
    size_t device_bytes = strcspn(device, ",");
    const char *options = device + device_bytes;
    if (*options == ',' && *++options == '\0')
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "port \"%.64s\": nothing after the comma; " FORMS, shown);
    options = parse_shared_flag(spec, options);
    strcpy(spec->text, shown);
    if (length >= sizeof(spec->text) ||
        copy_substring(spec->device, sizeof(spec->device), device, device_bytes) ||
        copy_substring(spec->options, sizeof(spec->options), options, strlen(options)))
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "port \"%.64s...\": too long; the limit is %zu characters for the device "
                         "and %zu for options",
                         shown, sizeof(spec->device) - 1, sizeof(spec->options) - 1);
    const char *problem = check_device(spec);
    if (problem) {
        sl_port_spec_redact(spec->device);
        return sl_errorf(EINVAL, errbuf, errbuf_size, "port \"%.64s\": \"%s\" is %s; " FORMS, shown,
                         spec->device, problem);
    }
    if (!are_valid_options(spec->options)) {
        sl_port_spec_redact(spec->options);
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "port \"%.64s\": malformed options \"%.64s\"; " FORMS, shown,
                         spec->options);
    }
    return spec->kind == SL_PORT_VDEV ? reject_dedicated_driver(spec, errbuf, errbuf_size) : 0;
}

/* ---- Device names, buffer sizes, and EAL arguments ---- */

const char *sl_port_spec_driver(const struct sl_port_spec *spec)
{
    static const char *const drivers[SL_PORT_RING + 1] = {
        [SL_PORT_AF_PACKET] = "net_af_packet",
        [SL_PORT_AF_XDP] = "net_af_xdp",
        [SL_PORT_MEMIF] = "net_memif",
    };
    return drivers[spec->kind];
}

void sl_port_spec_device_name(const struct sl_port_spec *spec, char *out, size_t out_bytes)
{
    const char *driver = sl_port_spec_driver(spec);
    if (driver == NULL)
        snprintf(out, out_bytes, "%s", spec->device);
    else
        snprintf(out, out_bytes, "%s%u", driver, spec->number);
}

struct argument {
    char *out;
    size_t bytes, used;
};

static __attribute__((format(printf, 2, 3))) void append_format(struct argument *arg,
                                                                const char *format, ...)
{
    if (arg->used >= arg->bytes)
        return;
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(arg->out + arg->used, arg->bytes - arg->used, format, arguments);
    va_end(arguments);
    arg->used += length < 0 ? arg->bytes : (size_t)length;
}

/* Return the start of a devarg's value, or NULL if the user did not set it. */
static const char *option_value(const struct sl_port_spec *spec, const char *key)
{
    size_t bytes = strlen(key);
    for (const char *o = spec->options; *o;) {
        if (strncmp(o, key, bytes) == 0 && o[bytes] == '=')
            return o + bytes + 1;
        o += strcspn(o, ",");
        o += *o == ',';
    }
    return NULL;
}

static bool has_option(const struct sl_port_spec *spec, const char *key)
{
    return option_value(spec, key) != NULL;
}

static unsigned option_number(const struct sl_port_spec *spec, const char *key)
{
    const char *value = option_value(spec, key);
    return value != NULL ? (unsigned)strtoul(value, NULL, 10) : 0;
}

uint32_t sl_port_spec_list_members(const struct sl_port_spec *spec,
                                   char names[SL_PORT_MEMBERS_MAX][sizeof(spec->device)])
{
    uint32_t count = 0;
    for (const char *o = spec->options; *o != '\0' && count < SL_PORT_MEMBERS_MAX;) {
        /* DPDK 23.11 renamed the option. */
        count += sscanf(o, "member=%63[^,]", names[count]) == 1 ||
                 sscanf(o, "slave=%63[^,]", names[count]) == 1;
        o += strcspn(o, ",");
        o += *o == ',';
    }
    return count;
}

bool sl_port_spec_vhost_server_path(const struct sl_port_spec *spec, char *out, size_t out_bytes)
{
    const char *path = NULL;
    if (spec->kind != SL_PORT_VDEV)
        return false;
    if (strstr(spec->device, "virtio_user") != NULL)
        path = option_number(spec, "server") != 0 ? option_value(spec, "path") : NULL;
    else if (strstr(spec->device, "_vhost") != NULL)
        path = option_number(spec, "client") == 0 ? option_value(spec, "iface") : NULL;
    return path != NULL && copy_substring(out, out_bytes, path, strcspn(path, ",")) == 0;
}

/* Append a devarg unless the user set it. Drivers differ in how they handle duplicate keys. */
static void append_default_devarg(struct argument *arg, const struct sl_port_spec *spec,
                                  const char *key, unsigned value)
{
    if (!has_option(spec, key))
        append_format(arg, ",%s=%u", key, value);
}

#define PACKET_BYTES_DEFAULT 1500
#define LINK_BYTES           18 /* Ethernet and a VLAN tag */
/* Per-frame overhead in an af_packet ring: TPACKET2_HDRLEN plus alignment padding. */
#define RING_HEADER_BYTES    96
#define RING_FRAME_BYTES     2048
#define RING_BLOCK_BYTES     4096 /* blocks are whole pages, and hold whole frames */
#define XDP_HEADROOM         256  /* reserved by the kernel (XDP_PACKET_HEADROOM) */

/*
 * Intel's drivers round an RX buffer down, igb and ixgbe to 1 KiB, and split a frame unless it fits
 * with its CRC and a second VLAN tag. No mbuf has less data room than DPDK's default.
 */
#define NIC_BUFFER_UNIT_BYTES    1024
#define NIC_EXTRA_BYTES          8
#define NIC_BUFFER_BYTES_DEFAULT 2048

static unsigned packet_bytes(const struct sl_port_spec *spec)
{
    return spec->packet_bytes ? spec->packet_bytes : PACKET_BYTES_DEFAULT;
}

/* Return the af_packet frame size. The driver silently drops packets that do not fit. */
static unsigned ring_frame_bytes(const struct sl_port_spec *spec)
{
    unsigned needed = packet_bytes(spec) + LINK_BYTES + RING_HEADER_BYTES;
    if (needed <= RING_FRAME_BYTES)
        return RING_FRAME_BYTES;
    return (needed + RING_BLOCK_BYTES - 1) / RING_BLOCK_BYTES * RING_BLOCK_BYTES;
}

unsigned sl_port_spec_mbuf_data_size(const struct sl_port_spec *spec)
{
    unsigned size = packet_bytes(spec) + LINK_BYTES;
    if (spec->kind == SL_PORT_AF_PACKET) {
        unsigned ours = ring_frame_bytes(spec), given = option_number(spec, "framesz");
        return SL_MAX(given, ours);
    }
    const unsigned nic_bytes = size + NIC_EXTRA_BYTES;
    if (sl_port_spec_is_generic(spec) && nic_bytes > NIC_BUFFER_BYTES_DEFAULT)
        return (nic_bytes + NIC_BUFFER_UNIT_BYTES - 1) / NIC_BUFFER_UNIT_BYTES *
               NIC_BUFFER_UNIT_BYTES;
    return spec->kind == SL_PORT_AF_XDP ? size + XDP_HEADROOM : size;
}

static void append_ring_devargs(struct argument *arg, const struct sl_port_spec *spec)
{
    unsigned frame = ring_frame_bytes(spec);
    append_default_devarg(arg, spec, "blocksz", SL_MAX(frame, RING_BLOCK_BYTES));
    append_default_devarg(arg, spec, "framesz", frame);
    append_default_devarg(arg, spec, "framecnt", SL_PORT_RING_FRAMES);
}

static void append_device(struct argument *arg, const struct sl_port_spec *spec, unsigned queues)
{
    char name[64];
    sl_port_spec_device_name(spec, name, sizeof(name));
    switch (spec->kind) {
    case SL_PORT_PCI:
        append_format(arg, "--allow=%s", name);
        break;
    case SL_PORT_AF_PACKET:
        append_format(arg, "--vdev=%s,iface=%s", name, spec->device);
        append_default_devarg(arg, spec, "qpairs", queues);
        append_ring_devargs(arg, spec);
        break;
    case SL_PORT_AF_XDP:
        append_format(arg, "--vdev=%s,iface=%s", name, spec->device);
        append_default_devarg(arg, spec, "start_queue", 0);
        append_default_devarg(arg, spec, "queue_count", queues);
        if (spec->is_shared)
            append_format(arg, ",xdp_prog=%s", spec->program);
        break;
    case SL_PORT_MEMIF:
        append_format(arg, "--vdev=%s,socket=%s", name, spec->device);
        if (!has_option(spec, "socket-abstract"))
            append_format(arg,
                          ",socket-abstract=no"); /* the driver defaults to an abstract socket */
        break;
    case SL_PORT_VDEV:
        append_format(arg, "--vdev=%s", name);
        break;
    case SL_PORT_UDP:
    case SL_PORT_RING:
        break;
    }
}

int sl_port_spec_eal_argument(const struct sl_port_spec *spec, unsigned queues, char *out,
                              size_t out_bytes)
{
    struct argument arg = {out, out_bytes, 0};
    append_format(&arg, "%s", "");
    append_device(&arg, spec, queues);
    if (spec->options[0] && spec->kind != SL_PORT_RING && spec->kind != SL_PORT_UDP)
        append_format(&arg, ",%s", spec->options);
    return arg.used < out_bytes ? 0 : -ENAMETOOLONG;
}

/* ---- Preflight checks ---- */

struct check_context {
    const struct sl_port_spec *spec;
    char *errbuf;
    size_t bytes;
};

static __attribute__((format(printf, 3, 4))) int fail_check(const struct check_context *ctx,
                                                            int error, const char *format, ...)
{
    int used = snprintf(ctx->errbuf, ctx->bytes, "port %s: ", ctx->spec->text);
    if (used >= 0 && (size_t)used < ctx->bytes) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(ctx->errbuf + used, ctx->bytes - (size_t)used, format, arguments);
        va_end(arguments);
    }
    return -error;
}

static int check_interface_exists(const struct check_context *ctx)
{
    const char *name = ctx->spec->device;
    return if_nametoindex(name) != 0 ? 0
                                     : fail_check(ctx, ENODEV,
                                                  "no interface %s in this network namespace; run "
                                                  "`ip link` to list the interfaces",
                                                  name);
}

static int check_interface(const struct check_context *ctx)
{
    const char *name = ctx->spec->device;
    int error = check_interface_exists(ctx);
    if (error)
        return error;
    if (!sl_interface_is_ethernet(name))
        return fail_check(
            ctx, EINVAL, "interface %s is not an Ethernet interface; choose another from `ip link`",
            name);
    return 0;
}

/*
 * Reject an interface that has another application's XDP program. The driver would detach that
 * program when it closes the port, even after a failed open.
 */
static int check_no_foreign_xdp_program(const struct check_context *ctx)
{
    const char *name = ctx->spec->device,
               *attached = sl_xdp_program_find_foreign(name, ctx->spec->is_shared);
    if (attached == NULL)
        return 0;
    return fail_check(
        ctx, EBUSY,
        "interface %s already has an XDP program, such as a firewall; use af_packet:%s, which can "
        "coexist with it, or unload it with `ip link set dev %s %s off`",
        name, name, name, attached);
}

static int check_raw_socket_access(const struct check_context *ctx, int family, const char *rights)
{
    int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        close(fd);
        return 0;
    }
    int error = errno;
    if (error == EPERM)
        return fail_check(ctx, error, "permission denied; run as root or with %s", rights);
    if (error == EAFNOSUPPORT)
        return fail_check(ctx, error,
                          "the kernel does not support this socket family; use another port type");
    return fail_check(ctx, error, "cannot open a raw socket: %s", strerror(error));
}

static int check_memif(const struct check_context *ctx)
{
    char path[sizeof(ctx->spec->device)];
    memcpy(path, ctx->spec->device, sizeof(path));
    const char *directory = dirname(path);
    const int mode = sl_memif_is_server(ctx->spec) ? W_OK | X_OK : X_OK;
    if (access(directory, mode) == 0)
        return 0;
    return fail_check(
        ctx, errno,
        "directory %s: %s; the socket's directory must exist and be accessible to this process",
        directory, strerror(errno));
}

/* Kernel drivers that DPDK can share a device with (mlx), or that pass a device to user space. */
static int is_usable_driver(const char *driver)
{
    static const char *const usable[] = {"vfio-pci",  "uio_pci_generic", "igb_uio",
                                         "mlx4_core", "mlx5_core",       "hv_netvsc"};
    for (size_t i = 0; i < SL_COUNT_OF(usable); i++) {
        if (strcmp(driver, usable[i]) == 0)
            return 1;
    }
    return 0;
}

static int check_pci(const struct check_context *ctx)
{
    const char *device = ctx->spec->device;
    char path[128], target[256];
    snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s", device);
    if (access(path, F_OK) != 0)
        return fail_check(ctx, ENODEV, "no PCI device %s; run `lspci -D` to list the devices",
                          device);
    snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/driver", device);
    ssize_t length = readlink(path, target, sizeof(target) - 1);
    target[SL_MAX(length, 0)] = '\0';
    const char *driver = basename(target);
    if (length < 0 || !is_usable_driver(driver))
        return fail_check(ctx, EBUSY,
                          "%s is bound to %s; run `systemctl enable --now starling-bind@%s`, which "
                          "rebinds it for DPDK unless the host is using it",
                          device, length < 0 ? "no driver" : driver, device);
    return 0;
}

/* A packet, the XDP headroom, and the mbuf overhead must fit in one 4,096-byte page. */
#define XDP_PACKET_BYTES_MAX 3300

/* Check that the largest packet fits the port type and any user-supplied framesz. */
static int check_packet_size(const struct check_context *ctx)
{
    const struct sl_port_spec *spec = ctx->spec;
    const char *given = strstr(spec->options, "framesz=");
    if (spec->kind == SL_PORT_AF_XDP && spec->packet_bytes > XDP_PACKET_BYTES_MAX)
        return fail_check(ctx, EMSGSIZE,
                          "this port type supports packets of at most %u bytes, but %u are needed; "
                          "lower max_udp_payload and mtu, or use af_packet",
                          XDP_PACKET_BYTES_MAX, spec->packet_bytes);
    if (spec->kind == SL_PORT_AF_PACKET && given != NULL &&
        strtoul(given + strlen("framesz="), NULL, 10) < sl_port_spec_mbuf_data_size(spec))
        return fail_check(ctx, EMSGSIZE,
                          "framesz is too small for packets of %u bytes; omit it or set it to %u",
                          spec->packet_bytes, sl_port_spec_mbuf_data_size(spec));
    return 0;
}

int sl_port_spec_check(const struct sl_port_spec *spec, char *errbuf, size_t errbuf_size)
{
    const struct check_context ctx = {spec, errbuf, errbuf_size};
    int error = check_packet_size(&ctx);
    if (error)
        return error;
    switch (spec->kind) {
    case SL_PORT_UDP:
        return spec->device[0] == '\0' ? 0 : check_interface_exists(&ctx);
    case SL_PORT_PCI:
        return check_pci(&ctx);
    case SL_PORT_AF_PACKET:
        error = check_interface(&ctx);
        return error ? error : check_raw_socket_access(&ctx, AF_PACKET, "CAP_NET_RAW");
    case SL_PORT_AF_XDP:
        error = check_interface(&ctx);
        if (error == 0)
            error = check_raw_socket_access(&ctx, AF_XDP, "CAP_NET_ADMIN, CAP_NET_RAW and CAP_BPF");
        return error ? error : check_no_foreign_xdp_program(&ctx);
    case SL_PORT_MEMIF:
        return check_memif(&ctx);
    case SL_PORT_VDEV:
    case SL_PORT_RING:
        return 0;
    }
    return -EINVAL;
}

int sl_port_spec_check_queues(const struct sl_port_spec *spec, uint32_t queues, char *errbuf,
                              size_t errbuf_size)
{
    const struct check_context ctx = {spec, errbuf, errbuf_size};
    if (spec->kind != SL_PORT_AF_XDP)
        return 0;
    const uint32_t limit = sl_interface_xdp_queue_limit(spec->device);
    if (queues <= limit)
        return 0;
    return fail_check(&ctx, ERANGE,
                      "the driver can use only %u of the %u queues that the workers need, because "
                      "each needs a combined channel (`ethtool -l %s`); use fewer workers, add "
                      "channels, or use af_packet",
                      limit, queues, spec->device);
}
