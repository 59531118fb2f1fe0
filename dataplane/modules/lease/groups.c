/* SPDX-License-Identifier: BSD-3-Clause */
/* Parsing and validation of the [failover] and [group NAME] sections. */
#include "dataplane/modules/lease/groups.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <stdarg.h>
#include <string.h>

#include "dataplane/config/config_module.h"
#include "dataplane/config/named_section.h"
#include "dataplane/config/option_value.h"
#include "dataplane/config/options_check.h"
#include "lib/base/macros.h"
#include "lib/host/ownership.h"
#include "lib/text/names.h"

/* ---- lists ---- */

#define FIRST_PRIORITY 100
#define PRIORITY_MAX   255

static int parse_candidates(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    struct sl_group_config *g = field;
    const char *word;
    size_t length;
    int error = 0;
    while (error == 0 && (word = sl_option_next_word(&text, &length)) != NULL) {
        const char *colon = memrchr(word, ':', length), *end = colon != NULL ? colon + 1 : text;
        uint64_t priority = FIRST_PRIORITY - g->candidate_count;
        if (g->candidate_count == SL_GROUP_CANDIDATES_MAX)
            return sl_option_format_error(errbuf, errbuf_size,
                                          "cannot list more than %d candidates",
                                          SL_GROUP_CANDIDATES_MAX);
        if (sl_name_check("a name", word, length, errbuf, errbuf_size) != 0)
            return -EINVAL;
        if (colon != NULL &&
            (!sl_digits_parse(&end, &priority) || end != text || priority > PRIORITY_MAX))
            return sl_option_format_error(
                errbuf, errbuf_size, "expected NAME or NAME:PRIORITY, with a priority of 0 to %d",
                PRIORITY_MAX);
        struct sl_group_candidate *one = &g->candidates[g->candidate_count++];
        one->priority = (uint32_t)priority;
        error = sl_option_parse_name(
            one->name, word, colon != NULL ? (size_t)(colon - word) : length, errbuf, errbuf_size);
    }
    return error;
}

static int parse_uplinks(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    struct sl_options_uplinks *u = field;
    const char *word;
    size_t length;
    while ((word = sl_option_next_word(&text, &length)) != NULL) {
        if (u->count == SL_GROUP_UPLINKS || length >= sizeof(u->names[0]))
            return sl_option_format_error(errbuf, errbuf_size,
                                          "expected up to %d interfaces, such as eth0, eth1",
                                          SL_GROUP_UPLINKS);
        if (sl_name_check("an interface", word, length, errbuf, errbuf_size) != 0)
            return -EINVAL;
        memcpy(u->names[u->count++], word, length);
    }
    return 0;
}

/* Append the entries of a list of "ADDRESS/BITS [dev INTERFACE]". */
static int parse_vips(int family, const char *text, struct sl_options_vips *vips, char *errbuf,
                      size_t errbuf_size)
{
    struct sl_options_vip *last = NULL;
    const char *word;
    size_t length;
    while ((word = sl_option_next_word(&text, &length)) != NULL) {
        struct sl_options_family parsed = {.set = false};
        char copy[2 * INET6_ADDRSTRLEN];
        snprintf(copy, sizeof(copy), "%.*s", (int)length, word);
        if (last != NULL && strcmp(copy, "dev") == 0) {
            word = sl_option_next_word(&text, &length);
            if (word == NULL || length >= sizeof(last->interface) || memchr(word, '/', length))
                return sl_option_format_error(errbuf, errbuf_size,
                                              "expected an interface after 'dev', such as eth1");
            if (sl_name_check("an interface", word, length, errbuf, errbuf_size) != 0)
                return -EINVAL;
            memcpy(last->interface, word, length);
            last = NULL;
            continue;
        }
        if (vips->count == SL_GROUP_VIPS)
            return sl_option_format_error(errbuf, errbuf_size,
                                          "a group can have at most %d addresses", SL_GROUP_VIPS);
        if (sl_option_parse_prefix(family, copy, &parsed, errbuf, errbuf_size) != 0)
            return -EINVAL;
        last = &vips->all[vips->count++];
        *last =
            (struct sl_options_vip){.prefix_bits = parsed.prefix_bits, .is_v6 = family == AF_INET6};
        memcpy(last->address, parsed.address, sizeof(last->address));
    }
    return 0;
}

static int parse_vips4(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    return parse_vips(AF_INET, text, field, errbuf, errbuf_size);
}

static int parse_vips6(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    return parse_vips(AF_INET6, text, field, errbuf, errbuf_size);
}

static bool are_vips_equal(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct sl_options_vips)) == 0;
}

static int parse_voters(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    struct sl_failover_voters *list = field;
    return sl_option_parse_names(text, list->names, &list->count, SL_FAILOVER_VOTERS_MAX, errbuf,
                                 errbuf_size);
}

static bool are_candidates_equal(const void *one, const void *other)
{
    const struct sl_group_config *a = one, *b = other;
    return memcmp(a->candidates, b->candidates, sizeof(a->candidates)) == 0;
}

static bool are_uplinks_equal(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct sl_options_uplinks)) == 0;
}

static bool are_voters_equal(const void *one, const void *other)
{
    const struct sl_failover_voters *a = one, *b = other;
    return memcmp(a->names, b->names, sizeof(a->names)) == 0;
}

static int parse_checks(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    struct sl_check_list *list = field;
    return sl_option_parse_names(text, list->names, &list->count, SL_CHECK_LIST_MAX, errbuf,
                                 errbuf_size);
}

static bool are_checks_equal(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct sl_check_list)) == 0;
}

static int parse_retiring(const char *text, void *field, char *errbuf, size_t errbuf_size)
{
    struct sl_options_retiring *list = field;
    return sl_option_parse_names(text, list->names, &list->count, SL_GROUP_CANDIDATES_MAX - 1,
                                 errbuf, errbuf_size);
}

static bool are_retiring_equal(const void *one, const void *other)
{
    return memcmp(one, other, sizeof(struct sl_options_retiring)) == 0;
}

static const struct sl_option_list retiring = {parse_retiring, are_retiring_equal};
static const struct sl_option_list checks = {parse_checks, are_checks_equal};
static const struct sl_option_list candidates = {parse_candidates, are_candidates_equal};
static const struct sl_option_list uplinks = {parse_uplinks, are_uplinks_equal};
static const struct sl_option_list vips4 = {parse_vips4, are_vips_equal};
static const struct sl_option_list vips6 = {parse_vips6, are_vips_equal};
static const struct sl_option_list voters = {parse_voters, are_voters_equal};

/* ---- Option tables ---- */

static const struct sl_option options[] = {
    SL_OPTION_OF_LIST("failover", "voters", voters, failover.voters, "", NULL,
                      "Members that grant the lease of each [group NAME] group, typically three or "
                      "five. All candidates and voters need the same list. Leave the list empty on "
                      "nodes that are neither candidates nor voters."),
    SL_OPTION("failover", "voters_version", NUMBER, failover.voters.version, 1, 65535, NULL, "1",
              NULL,
              "Version of the voter list. Increment it each time you add or remove one voter; see "
              "starlingd(8)."),
    SL_OPTION("failover", "lease_duration", DURATION, failover.lease_duration_ns, 0, UINT64_MAX,
              NULL, "0", NULL,
              "Lease duration, from 100ms to 4s. This is the approximate failover time. The owner "
              "can pause for up to half this time without losing the lease. Use 0 for the "
              "profile's default: 300ms for fast, 1s for lan, and 4s for wan."),
};

/* Options of a [group NAME] section. The offsets refer to group 0. */
static const struct sl_option group_keys[SL_GROUP_KEYS] = {
    SL_OPTION_OF_LIST("group", "candidates", candidates, leases[0], NULL, "node1, node2",
                      "Members that can own the group, highest priority first. Alternatively, "
                      "write each as NAME:PRIORITY, where the highest number wins."),
    SL_OPTION_OF_LIST("group", "retiring", retiring, groups[0].retiring, "", NULL,
                      "Running members that have been removed from candidates. Each hands over the "
                      "group and its table before it drops out. Delete this option once "
                      "`starling group` shows that nobody is retiring."),
    SL_OPTION("group", "require_quorum", CHOICE, leases[0].quorum, 0, 0, "yes|no", "yes", NULL,
              "Require a majority of the voters to approve the group's owner. This prevents split "
              "brain but leaves the group without an owner if there is no quorum. If disabled, "
              "each side of a network partition elects its own owner, as in VRRP."),
    SL_OPTION("group", "preempt_delay", DURATION, leases[0].preempt_delay_ns, 0, UINT64_MAX, NULL,
              "0", NULL,
              "Time that a recovered higher-priority candidate waits before taking the group from "
              "the current owner. Use 0 to disable preemption."),
    SL_OPTION_OF_LIST("group", "address", vips4, groups[0].vips, "", NULL,
                      "Virtual IPv4 addresses, which move together. Write each as ADDRESS/BITS, "
                      "followed by `dev NAME` if it is not on `interface`. A group without an "
                      "address only elects an owner, and other programs can act on the result."),
    SL_OPTION_OF_LIST("group", "address6", vips6, groups[0].vips, "", NULL,
                      "Virtual IPv6 addresses; see address."),
    SL_OPTION("group", "interface", NAME, groups[0].interface, 0, 15, NULL, "", NULL,
              "Kernel interface to add the addresses to. The node releases the group if this "
              "interface loses carrier. If empty, the node's poll-mode port answers ARP, neighbor "
              "discovery, and ping for the addresses."),
    SL_OPTION_OF_LIST(
        "group", "uplinks", uplinks, groups[0].uplinks, "", NULL,
        "Other interfaces that receive traffic for the addresses, for example when the addresses "
        "are on lo and advertised with BGP. The fence (the tc filter that blocks the addresses on "
        "non-owners) also covers these interfaces, and at least one of them must have carrier."),
    SL_OPTION("group", "plane", CHOICE, groups[0].plane, 0, 0, "auto|a|b|both|none", "auto", NULL,
              "Plane that carries the group's traffic on a dual-plane node. The group leaves an "
              "owner on which it is down. `auto` matches the interface, or else the subnet."),
    SL_OPTION("group", "manage_address", CHOICE, groups[0].assign, 0, 0, "no|yes", "yes", NULL,
              "Add and remove the addresses on the interface. Disable this if another program, "
              "such as keepalived, manages them. The fence (a tc filter) still blocks the "
              "addresses while this node is not the owner."),
    SL_OPTION("group", "state_file", STRING, groups[0].file, 0, 107, NULL, "", NULL,
              "File to write the ownership state to: 1 while this node is the owner, and 0 "
              "otherwise. Suitable for keepalived's track_file."),
    SL_OPTION("group", "track_ip", GATEWAY4, groups[0].track_v4, 0, 0, NULL, "", NULL,
              "IPv4 address to ping, typically a gateway. If the owner stops receiving replies, "
              "the group moves to a candidate whose pings still succeed. With require_quorum = no, "
              "a node that loses this address and its peer together does not serve."),
    SL_OPTION("group", "track_ip6", GATEWAY6, groups[0].track_v6, 0, 0, NULL, "", NULL,
              "IPv6 address to ping; see track_ip."),
    SL_OPTION("group", "track_interval", DURATION, groups[0].track_interval_ns, 0, UINT64_MAX, NULL,
              "1s", NULL,
              "Interval between pings to a tracked address, from 50ms to 1h. It is at most 1s "
              "until the address first responds."),
    SL_OPTION_OF_LIST("group", "checks", checks, groups[0].checks, "", NULL,
                      "Names of [check NAME] sections. If any of these checks fails, the node "
                      "releases the group, even if no other candidate can take it."),
    SL_OPTION("group", "table", NAME, leases[0].table, 0, SL_NAME_BYTES_MAX, NULL, "", NULL,
              "Name of a table of keys, such as sessions, that only the group's owner writes and "
              "that its other candidates replicate. Use the same name on all candidates."),
    SL_OPTION("group", "table_max_keys", NUMBER, leases[0].table_max_keys, 1, SL_TABLE_KEYS_MAX,
              NULL, "65536", NULL, "Maximum number of keys in the table."),
    SL_OPTION("group", "table_max_bytes", SIZE, leases[0].table_max_bytes, 0, SL_TABLE_BYTES_MAX,
              NULL, "0", NULL,
              "Maximum total size of the table's keys and values. Use 0 for 128 bytes per key."),
};

/* Return the option's index in group_keys, or -1. */
static int find_group_key(const char *key)
{
    for (int i = 0; i < SL_GROUP_KEYS; i++) {
        if (strcmp(group_keys[i].key, key) == 0)
            return i;
    }
    return -1;
}

/* Return a copy of an option, with its offset adjusted for the given group. */
static struct sl_option option_for_group(uint32_t row, uint32_t group)
{
    struct sl_option option = group_keys[row];
    const bool is_lease_field = option.offset < offsetof(struct sl_options, groups);
    option.offset +=
        group * (is_lease_field ? sizeof(struct sl_group_config) : sizeof(struct sl_options_group));
    return option;
}

static const struct sl_named_section group_section = {SL_GROUP_KEYS, option_for_group};

static void print_section(FILE *out)
{
    fprintf(out,
            "\n"
            "# Each failover group has one owner at a time, which serves its virtual IP (VIP). Add "
            "one section\n"
            "# per group, up to %d. These options cannot be set with flags.\n"
            "#   [group NAME]\n",
            SL_GROUPS_MAX);
    sl_section_print(&group_section, out);
}

/* ---- Parsing ---- */

#define SECTION_KIND "group"

static bool has_section(const char *section)
{
    return sl_section_instance_name(section, SECTION_KIND) != NULL;
}

/* Find or create the section's group. Return its index, or -EINVAL. */
static int find_or_create_group(struct sl_options *o, const char *section, char *errbuf,
                                size_t errbuf_size)
{
    const char *name = sl_section_instance_name(section, SECTION_KIND);
    uint32_t *count = &o->failover.group_count;
    if (name[0] == '\0' || name[strcspn(name, " \t")] != '\0')
        return sl_option_format_error(
            errbuf, errbuf_size,
            "a group needs a name without spaces, as in [group web]; options for "
            "all groups belong in [failover]");
    for (uint32_t i = 0; i < *count; i++) {
        if (strcmp(o->leases[i].name, name) == 0)
            return (int)i;
    }
    if (*count == SL_GROUPS_MAX)
        return sl_option_format_error(errbuf, errbuf_size, "a node can have at most %d groups",
                                      SL_GROUPS_MAX);
    strcpy(o->leases[*count].name, name);
    sl_section_set_defaults(&group_section, o, *count);
    return (int)(*count)++;
}

static int parse_entry(struct sl_options *o, const struct sl_config_entry *entry, char *errbuf,
                       size_t errbuf_size)
{
    const int group = find_or_create_group(o, entry->section, errbuf, errbuf_size);
    if (group < 0)
        return group;
    if (entry->key == NULL)
        return 0;
    if (sl_option_find("failover", entry->key) >= 0)
        return sl_option_format_error(errbuf, errbuf_size,
                                      "'%s' belongs in [failover], which applies to all groups",
                                      entry->key);
    return sl_section_parse(&group_section, o, (uint32_t)group, o->groups[group].lines, entry,
                            errbuf, errbuf_size);
}

bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b)
{
    bool are_equal = a->failover.group_count == b->failover.group_count;
    for (uint32_t group = 0; group < a->failover.group_count && are_equal; group++) {
        are_equal = strcmp(a->leases[group].name, b->leases[group].name) == 0;
        for (uint32_t i = 0; i < SL_GROUP_KEYS && are_equal; i++) {
            const struct sl_option row = option_for_group(i, group);
            are_equal = sl_option_is_equal(&row, a, b);
        }
    }
    return are_equal;
}

bool sl_vip_group_has_candidate(const struct sl_group_config *g, const char *name)
{
    return sl_group_config_find(g, name) < g->candidate_count;
}

const char *sl_vip_group_find_missing_interface(const struct sl_options_group *g)
{
    const char *link = g->interface;
    for (uint32_t n = 0; n < g->vips.count && if_nametoindex(link) != 0; n++)
        link = g->vips.all[n].interface;
    return link[0] != '\0' && if_nametoindex(link) == 0 ? link : NULL;
}

const uint8_t *sl_vip_group_address(const struct sl_options_group *g, bool is_v6, uint32_t index)
{
    for (const struct sl_options_vip *vip = g->vips.all; vip < g->vips.all + g->vips.count; vip++) {
        if (vip->is_v6 == is_v6 && index-- == 0)
            return vip->address;
    }
    return NULL;
}

uint32_t sl_vip_group_alias_count(const struct sl_options_group *g)
{
    uint32_t counts[2] = {0, 0};
    for (uint32_t i = 0; i < g->vips.count; i++)
        counts[g->vips.all[i].is_v6]++;
    return g->vips.count == 0 ? 0 : SL_MAX(counts[0], counts[1]) - 1;
}

/* ---- Validation ---- */

#define TRACK_INTERVAL_NS_MIN (50 * SL_MILLISECOND_NS)
#define TRACK_INTERVAL_NS_MAX (3600 * SL_SECOND_NS)

struct check {
    const struct sl_options *options;
    uint32_t group;
    uint32_t alias_count, table_count; /* in the groups checked so far */
    char *errbuf;
    size_t errbuf_size;
};

/*
 * Format the error "FILE:LINE: [group NAME] key: message". For an unset option, use the group's
 * first line. Omit the line if the section is empty.
 */
static int __attribute__((format(printf, 3, 4)))
report_group_error(const struct check *c, const char *key, const char *format, ...)
{
    const uint32_t *lines = c->options->groups[c->group].lines;
    uint32_t line = lines[find_group_key(key)];
    const bool is_set = line != 0;
    char message[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    for (uint32_t i = 0; i < SL_GROUP_KEYS && !is_set; i++) {
        if (lines[i] != 0 && (line == 0 || lines[i] < line))
            line = lines[i];
    }
    char position[16] = "";
    if (line != 0)
        snprintf(position, sizeof(position), ":%u", line);
    return sl_option_format_error(c->errbuf, c->errbuf_size, "%s%s: [group %s] %s: %s",
                                  c->options->file, position, c->options->leases[c->group].name,
                                  key, message);
}

static bool is_port_address(const struct sl_options_vip *vip, const struct sl_options_family *v4,
                            const struct sl_options_family *v6)
{
    const struct sl_options_family *own = vip->is_v6 ? v6 : v4;
    return own->set && memcmp(own->address, vip->address, sizeof(vip->address)) == 0;
}

static int check_address(const struct check *c, const struct sl_options_vip *vip)
{
    const struct sl_options *o = c->options;
    const char *key = vip->is_v6 ? "address6" : "address";
    char text[INET6_ADDRSTRLEN];
    inet_ntop(vip->is_v6 ? AF_INET6 : AF_INET, vip->address, text, sizeof(text));
    if (is_port_address(vip, &o->v4, &o->v6) || is_port_address(vip, &o->second.v4, &o->second.v6))
        return report_group_error(
            c, key, "%s is the node's own address; use a separate address for the VIP", text);
    for (uint32_t i = 0; i <= c->group; i++) {
        const struct sl_options_vip *first =
            sl_group_find_vip(&o->groups[i], vip->is_v6, vip->address);
        if (first != NULL && first != vip)
            return report_group_error(c, key, "group '%s' already uses %s", o->leases[i].name,
                                      text);
    }
    /* Require /32 on lo, where the kernel would treat every address in the IPv4 subnet as local. */
    if (!vip->is_v6 && vip->prefix_bits != 32 && strcmp(vip->interface, "lo") == 0)
        return report_group_error(c, key, "an address on lo must have a /32 prefix");
    return 0;
}

static int check_vip_interface(const struct check *c, const char *interface)
{
    const struct sl_port_spec *port = &c->options->port;
    const struct sl_options_group *g = &c->options->groups[c->group];
    const bool needs_kernel = interface[0] != '\0' || port->kind == SL_PORT_UDP || port->is_shared;
    if (g->interface[0] == '\0' && needs_kernel)
        return report_group_error(c, "interface",
                                  "specify the kernel interface for the VIP, such as eth0");
    if (strcmp(interface, "lo") == 0 && g->uplinks.count == 0)
        return report_group_error(
            c, "uplinks",
            "list the interfaces that receive traffic for the address on lo, such as eth0, eth1");
    if (port->kind == SL_PORT_AF_XDP && !port->is_shared && strcmp(interface, port->device) == 0)
        return report_group_error(
            c, "interface",
            "AF_XDP diverts all traffic on this interface away from the kernel; "
            "remove this option or add ',shared' to port.device");
    return 0;
}

static_assert(SL_FAMILY_VIPS >= SL_GROUPS_MAX, "the limit on IDs must also limit the VIPs");

/* One vote request must hold the IDs of all groups, aliases, and tables. */
static int check_id_count(struct check *c, const struct sl_options_group *g)
{
    const char *of_address = sl_vip_group_address(g, false, 1) != NULL ? "address" : "address6";
    const char *key = sl_vip_group_alias_count(g) > 0 ? of_address : "table";
    c->alias_count += sl_vip_group_alias_count(g);
    c->table_count += c->options->leases[c->group].table[0] != '\0';
    const uint32_t count = c->options->failover.group_count + c->alias_count + c->table_count;
    const uint32_t bytes = sl_ask_frame_bytes(count);
    if (count > SL_GROUPS_MAX)
        return report_group_error(
            c, key, "a node can have at most %d groups, tables, and additional addresses in total",
            SL_GROUPS_MAX);
    if (c->alias_count > 0 && bytes > c->options->config.frame_bytes)
        return report_group_error(c, key,
                                  "max_udp_payload is %u, must be at least %u for these addresses",
                                  c->options->config.frame_bytes, bytes);
    return 0;
}

static int check_addresses(struct check *c)
{
    const struct sl_options_group *g = &c->options->groups[c->group];
    if (g->interface[0] == '\0' && g->uplinks.count > 0)
        return report_group_error(
            c, "uplinks", "this option requires 'interface' to be set, for example to 'lo'");
    if (!g->assign && !sl_group_is_fenced(g))
        return report_group_error(c, "manage_address",
                                  "fencing requires an address and an interface; set both");
    for (const struct sl_options_vip *vip = g->vips.all; vip < g->vips.all + g->vips.count; vip++) {
        if (check_address(c, vip) != 0 || check_vip_interface(c, vip->interface) != 0)
            return -EINVAL;
    }
    return check_id_count(c, g);
}

/* Return the plane of one of the group's interfaces as a set, or 0, or SL_PLANE_SET_UNSURE. */
static uint32_t find_link_plane(const struct sl_plane_table *table,
                                const struct sl_options_group *g, const char *link)
{
    if (link[0] == '\0')
        return sl_group_has_address(g) ? SL_PLANE_SET_A : 0;
    uint32_t planes = 0;
    for (const struct sl_options_vip *vip = g->vips.all; vip < g->vips.all + g->vips.count; vip++) {
        if (strcmp(vip->interface, link) == 0)
            planes |=
                sl_plane_lookup(table, link, sl_options_make_endpoint(vip->address, vip->is_v6).ip);
    }
    if (planes == 0)
        planes = sl_plane_lookup(table, link, NULL);
    const uint32_t matched = planes & SL_PLANE_SET_BOTH;
    return planes == 0 || __builtin_popcount(matched) == 1 ? matched : SL_PLANE_SET_UNSURE;
}

/* A group with track_ip ignores the planes, because two live members see the same plane state. */
static int select_planes(const struct check *c, struct sl_options_group *g)
{
    const struct sl_plane_table table = sl_options_plane_table(c->options);
    if (table.count == 1 || sl_group_has_tracked_ip(g) ||
        !sl_vip_group_has_candidate(&c->options->leases[c->group], c->options->config.name))
        return 0;
    /* Uplinks are redundant, so the group depends only on a plane that all of them are on. */
    uint32_t found = g->uplinks.count > 0 ? UINT32_MAX : 0;
    for (uint32_t i = 0; i < g->uplinks.count; i++)
        found &= find_link_plane(&table, g, g->uplinks.names[i]);
    found |= find_link_plane(&table, g, g->interface);
    for (uint32_t i = 0; i < g->vips.count; i++)
        found |= find_link_plane(&table, g, g->vips.all[i].interface);
    g->planes = g->plane != 0 ? g->plane & SL_PLANE_SET_BOTH : found;
    if ((g->planes & SL_PLANE_SET_UNSURE) == 0)
        return 0;
    return report_group_error(c, "plane",
                              "the group's interfaces and addresses do not identify one plane; set "
                              "plane to a, b, both, or none");
}

static int check_group(struct check *c)
{
    const struct sl_options *o = c->options;
    const struct sl_options_group *g = &o->groups[c->group];
    if (o->leases[c->group].candidate_count == 0)
        return report_group_error(c, "candidates",
                                  "list the members that can own the group, such as node1, node2");
    if (o->failover.voters.count == 0)
        return report_group_error(
            c, "candidates",
            "a group requires voters; list three or five members in [failover] voters");
    if (g->track_interval_ns < TRACK_INTERVAL_NS_MIN ||
        g->track_interval_ns > TRACK_INTERVAL_NS_MAX)
        return report_group_error(c, "track_interval", "must be between 50ms and 1h");
    const char *undefined = sl_check_find_undefined(&o->checks, &g->checks);
    if (undefined != NULL)
        return report_group_error(c, "checks", "unknown check; add a section [check %s]",
                                  undefined);
    if (g->file[0] != '\0' && g->file[0] != '/')
        return report_group_error(c, "state_file",
                                  "expected an absolute path, such as /run/vip-a.owner");
    for (uint32_t i = 0; i < c->group && g->file[0] != '\0'; i++) {
        if (strcmp(g->file, o->groups[i].file) == 0)
            return report_group_error(c, "state_file", "group '%s' already uses this file",
                                      o->leases[i].name);
    }
    return check_addresses(c);
}

/*
 * Give each VIP its interface, and copy the first of each family into the lease configuration.
 * Voters need those, because two nodes might configure one VIP under different group names.
 */
static void complete_addresses(struct sl_group_config *lease, struct sl_options_group *g)
{
    const struct sl_options_vip *v4 = sl_group_find_vip(g, false, NULL);
    const struct sl_options_vip *v6 = sl_group_find_vip(g, true, NULL);
    if (v4 != NULL)
        memcpy(lease->address4, v4->address, sizeof(lease->address4));
    if (v6 != NULL)
        memcpy(lease->address6, v6->address, sizeof(lease->address6));
    for (struct sl_options_vip *vip = g->vips.all; vip < g->vips.all + g->vips.count; vip++) {
        if (vip->interface[0] == '\0')
            memcpy(vip->interface, g->interface, sizeof(vip->interface));
    }
}

static int append_retiring(const struct check *c, struct sl_group_config *lease)
{
    const struct sl_options_retiring *list = &c->options->groups[c->group].retiring;
    for (uint32_t i = 0; i < list->count; i++) {
        if (sl_vip_group_has_candidate(lease, list->names[i]))
            return report_group_error(
                c, "retiring", "'%s' is listed twice; a retiring member must not be in candidates",
                list->names[i]);
        if (lease->candidate_count == SL_GROUP_CANDIDATES_MAX)
            return report_group_error(
                c, "retiring",
                "a group can have at most %d candidates, including those that are retiring",
                SL_GROUP_CANDIDATES_MAX);
        lease->retiring |= 1u << lease->candidate_count;
        strcpy(lease->candidates[lease->candidate_count++].name, list->names[i]);
    }
    return 0;
}

/* Validate the groups against [failover], and link them into options->config. */
static int check_options(const struct sl_option_check *all)
{
    struct sl_options *o = all->options;
    struct check c = {.options = o, .errbuf = all->errbuf, .errbuf_size = all->errbuf_size};
    char message[256], where[PATH_MAX + 16];
    int error = 0;
    for (; c.group < o->failover.group_count && error == 0; c.group++) {
        complete_addresses(&o->leases[c.group], &o->groups[c.group]);
        error = check_group(&c);
        if (error == 0)
            error = append_retiring(&c, &o->leases[c.group]);
        if (error == 0)
            error = select_planes(&c, &o->groups[c.group]);
    }
    if (error != 0 || o->failover.voters.count == 0)
        return error;
    o->failover.groups = o->leases;
    o->config.failover = &o->failover;
    if (sl_ownership_check(&o->failover, o->config.frame_bytes, message, sizeof(message)) == 0)
        return 0;
    for (c.group = 0; c.group < o->failover.group_count; c.group++) {
        const struct sl_group_config *lease = &o->leases[c.group];
        snprintf(where, sizeof(where), "group '%.*s'", (int)sizeof(lease->name), lease->name);
        if (strncmp(message, where, strlen(where)) == 0)
            return report_group_error(
                &c, strstr(message + strlen(where), "table") != NULL ? "table" : "candidates", "%s",
                message);
    }
    const char *key = strncmp(message, "lease_duration", strlen("lease_duration")) == 0
                          ? "lease_duration"
                          : "voters";
    return sl_option_report_invalid(all, "failover", key, "%s", message);
}

const struct sl_config_module sl_lease_config_module = {
    .options = options,
    .option_count = SL_COUNT_OF(options),
    .check = check_options,
    .has_section = has_section,
    .parse_entry = parse_entry,
    .print_section = print_section,
};
