/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/lease/group_check.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "dataplane/config/option_value.h"
#include "dataplane/modules/lease/group_table.h"

#define CHECK_INTERVAL_NS_MIN 50000000ull
#define CHECK_INTERVAL_NS_MAX 3600000000000ull

struct check {
    const struct sl_options *options;
    uint32_t group;
    char *why;
    size_t why_bytes;
};

/* "FILE:LINE: [owner NAME] key: sentence". A key that is not set gets the group's first line. */
static int __attribute__((format(printf, 3, 4)))
refuse(const struct check *c, const char *key, const char *format, ...)
{
    const uint32_t *lines = c->options->groups[c->group].lines;
    uint32_t line = lines[sl_group_table_find(key)];
    const bool is_set = line != 0;
    char sentence[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(sentence, sizeof(sentence), format, arguments);
    va_end(arguments);
    for (uint32_t i = 0; i < SL_GROUP_KEYS && !is_set; i++) {
        if (lines[i] != 0 && (line == 0 || lines[i] < line))
            line = lines[i];
    }
    return sl_option_refuse(c->why, c->why_bytes, "%s:%u: [owner %s] %s: %s", c->options->file,
                            line, c->options->leases[c->group].name, key, sentence);
}

static bool is_same(const struct sl_options_family *a, const struct sl_options_family *b)
{
    return a->set && b->set && memcmp(a->address, b->address, sizeof(a->address)) == 0;
}

static int check_address(const struct check *c, bool is_v6)
{
    const struct sl_options *o = c->options;
    const struct sl_options_group *g = &o->groups[c->group];
    const struct sl_options_family *f = is_v6 ? &g->v6 : &g->v4;
    const char *key = is_v6 ? "address6" : "address";
    if (is_same(f, is_v6 ? &o->v6 : &o->v4))
        return refuse(c, key, "this is the node's own address; a group needs one that can move");
    for (uint32_t i = 0; i < c->group; i++) {
        if (is_same(f, is_v6 ? &o->groups[i].v6 : &o->groups[i].v4))
            return refuse(c, key, "group '%s' has this address already", o->leases[i].name);
    }
    /* The kernel answers for the whole network of an IPv4 address on the loopback interface. */
    if (f->set && !is_v6 && f->prefix_bits != 32 && strcmp(g->interface, "lo") == 0)
        return refuse(c, key, "an address on lo needs the prefix length 32");
    return 0;
}

static int check_place(const struct check *c)
{
    const struct sl_port_spec *port = &c->options->port;
    const struct sl_options_group *g = &c->options->groups[c->group];
    const bool has_interface = g->interface[0] != '\0';
    if (!has_interface && g->uplinks.count > 0)
        return refuse(c, "uplinks", "they need an interface, such as lo");
    if (!g->assign && !sl_group_is_gated(g))
        return refuse(c, "assign", "the gate needs an address and its interface");
    if (!has_interface && sl_group_has_address(g) && (port->kind == SL_PORT_UDP || port->is_shared))
        return refuse(c, "interface",
                      "name the kernel's interface that gets the address, such as eth0");
    if (sl_group_is_gated(g) && strcmp(g->interface, "lo") == 0 && g->uplinks.count == 0)
        return refuse(c, "uplinks",
                      "name the interfaces by which packets for an address on lo arrive, such as "
                      "eth0, eth1");
    if (sl_group_is_gated(g) && port->kind == SL_PORT_AF_XDP && !port->is_shared &&
        strcmp(g->interface, port->device) == 0)
        return refuse(c, "interface",
                      "the node's port takes all frames of this interface from the kernel; leave "
                      "the key out, or share the port");
    return 0;
}

static int check_group(const struct check *c)
{
    const struct sl_options *o = c->options;
    const struct sl_options_group *g = &o->groups[c->group];
    if (o->leases[c->group].candidate_count == 0)
        return refuse(c, "candidates", "name the members that may own the group, such as one, two");
    if (o->ownership.witnesses.count == 0)
        return refuse(c, "candidates",
                      "a group needs witnesses; name three or five members in [owners] witnesses");
    if (g->check_interval_ns < CHECK_INTERVAL_NS_MIN ||
        g->check_interval_ns > CHECK_INTERVAL_NS_MAX)
        return refuse(c, "check_interval", "must be within 50ms and 1h");
    if (g->file[0] != '\0' && g->file[0] != '/')
        return refuse(c, "file", "write an absolute path, such as /run/vip-a.owner");
    for (uint32_t i = 0; i < c->group && g->file[0] != '\0'; i++) {
        if (strcmp(g->file, o->groups[i].file) == 0)
            return refuse(c, "file", "group '%s' writes this file already", o->leases[i].name);
    }
    int error = check_address(c, false);
    if (error == 0)
        error = check_address(c, true);
    return error != 0 ? error : check_place(c);
}

/* The witnesses must know the addresses, because two nodes may have one under different names. */
static void copy_addresses(struct sl_owner_group *lease, const struct sl_options_group *g)
{
    if (g->v4.set)
        memcpy(lease->address4, g->v4.address, sizeof(lease->address4));
    if (g->v6.set)
        memcpy(lease->address6, g->v6.address, sizeof(lease->address6));
}

int sl_groups_check(struct sl_options *o, char *why, size_t why_bytes)
{
    struct check c = {.options = o, .why = why, .why_bytes = why_bytes};
    char sentence[256], where[PATH_MAX + 16];
    int error = 0;
    for (; c.group < o->ownership.group_count && error == 0; c.group++) {
        copy_addresses(&o->leases[c.group], &o->groups[c.group]);
        error = check_group(&c);
    }
    if (error != 0 || o->ownership.witnesses.count == 0)
        return error;
    o->ownership.groups = o->leases;
    o->config.ownership = &o->ownership;
    if (sl_ownership_check(&o->ownership, o->config.frame_bytes, sentence, sizeof(sentence)) == 0)
        return 0;
    for (c.group = 0; c.group < o->ownership.group_count; c.group++) {
        const struct sl_owner_group *lease = &o->leases[c.group];
        snprintf(where, sizeof(where), "group '%.*s'", (int)sizeof(lease->name), lease->name);
        if (strncmp(sentence, where, strlen(where)) == 0)
            return refuse(&c, "candidates", "%s", sentence);
    }
    const char *key =
        strncmp(sentence, "promise", strlen("promise")) == 0 ? "promise" : "witnesses";
    sl_options_where(o, "owners", key, where, sizeof(where));
    return sl_option_refuse(why, why_bytes, "%s: [owners] %s: %s", where, key, sentence);
}
