/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/option_table.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/config/config_module.h"
#include "lib/api/macros.h"
#include "lib/base/assert.h"
#include "lib/options/protocol_options.h"
#include "lib/options/renamed.h"
#include "ports/os/key_file.h"
#include "ports/os/plain_text.h"

#define PROTOCOL_OPTION(type, name, field, choices, help) \
    SL_OPTION("protocol", #name, type, config.field, 0, UINT64_MAX, choices, NULL, NULL, help),

static const struct sl_option core[] = {
    SL_OPTION(
        "cluster", "name", STRING, config.cluster_name, 1, SL_NAME_BYTES_MAX, NULL, NULL, "example",
        "Name of the cluster. Nodes with the same cluster name form a cluster; frames of other "
        "clusters are dropped."),
    SL_OPTION(
        "cluster", "profile", WORD, profile, 0, 7, "lan|wan|fast|metered", "lan", NULL,
        "Defaults of [protocol]: lan for one data centre, wan for several, edge for a handful of "
        "quick nodes, metered for links that are paid by the byte."),
    SL_OPTION("node", "name", STRING, config.name, 0, SL_NAME_BYTES_MAX, NULL, "", NULL,
              "This node's name, unique in the cluster. Empty: the machine's host name."),
    SL_OPTION("node", "zone", STRING, config.zone, 1, SL_ZONE_BYTES_MAX, NULL, "default", NULL,
              "This node's failure domain, such as a rack or a site. If a whole zone of 8 or more "
              "members stops answering, they count as unreachable, not as dead."),
    SL_OPTION(
        "node", "tags", TAGS, tags, 0, SL_TAGS_BYTES_MAX, NULL, "", NULL,
        "This node's tags: up to 12 pairs key=value, separated by commas. All members see them as "
        "soft "
        "state under tag/, and the node is up at a member once that member has them."),
    SL_OPTION("node", "start_drained", CHOICE, start_drained, 0, 0, "no|yes", "no", NULL,
              "yes: a node that has saved no state yet, as on a new machine, drains until "
              "`starling resume`. Later starts keep what was announced last."),
    SL_OPTION(
        "port", "device", PORT, port, 0, 0, NULL, "udp", NULL,
        "How the node sends and receives. udp: kernel sockets on the machine's address, without "
        "special rights; udp:IF: on the address of one interface. Polled ports: pci:0000:3b:00.0, "
        "af_packet:IF, af_xdp:IF[,shared], memif:SOCKET[,role=server] or ring."),
    SL_OPTION(
        "port", "address", PREFIX4, v4, 0, 0, NULL, "", NULL,
        "IPv4 address and prefix length. With udp it must be an address of the machine; empty: the "
        "address from which the machine reaches the first seed. Any other port needs an address of "
        "its own, here or in address6."),
    SL_OPTION("port", "address6", PREFIX6, v6, 0, 0, NULL, "", NULL,
              "IPv6 address and prefix length of the port."),
    SL_OPTION(
        "port", "gateway", GATEWAY4, v4, 0, 0, NULL, "", NULL,
        "Next hop of IPv4 packets that leave the link. A node that no member answers also probes "
        "the gateway, to find out whether it is cut off. Empty: none."),
    SL_OPTION("port", "gateway6", GATEWAY6, v6, 0, 0, NULL, "", NULL,
              "Next hop of IPv6 packets that leave the link. Empty: none."),
    SL_OPTION("port", "advertise", ADVERTISE4, advertise_v4, 0, 0, NULL, "", NULL,
              "IPv4 address and port at which others reach this node behind NAT, such as "
              "203.0.113.7:7947. Empty: the node's own address."),
    SL_OPTION("port", "advertise6", ADVERTISE6, advertise_v6, 0, 0, NULL, "", NULL,
              "IPv6 address and port at which others reach this node behind NAT, such as "
              "[2001:db8::7]:7947. Empty: the node's own address6."),
    SL_OPTION("port", "mtu", NUMBER, mtu, 0, 9600, NULL, "0", NULL,
              "Size of the largest IP packet on the link, in bytes. 0: the device's MTU."),
    SL_OPTION("port", "vlan", NUMBER, vlan, 0, 4094, NULL, "0", NULL,
              "802.1Q VLAN id of every frame. 0: untagged."),
    SL_OPTION("port", "dscp", NUMBER, dscp, 0, SL_DSCP_MAX, NULL, SL_DSCP_DEFAULT, NULL,
              "DSCP of every packet sent, in both planes. 48: CS6, network control."),
    SL_OPTION(
        "port", "udp_port", NUMBER, udp_port, 1, 65535, NULL, "7947", NULL,
        "First UDP port of gossip, in both planes. The node uses one port for each worker, or up "
        "to 8 for each if "
        "the NIC reports how it spreads flows over its queues."),
    SL_OPTION(
        "port", "ecmp_ports", NUMBER, spare_ports, 0, 15, NULL, "2", NULL,
        "Further UDP ports, from which copies of the later tries of a probe leave. A network with "
        "several equal paths chooses one by the ports, so a broken link then takes only some "
        "tries. Firewalls need no rule for them. With udp the kernel chooses them; else they "
        "follow those of the workers. For both planes."),
    SL_OPTION("port", "rx_descriptors", NUMBER, rx_descriptors, 64, 32768, NULL, "1024", NULL,
              "Size of each RX ring of a pci port, in both planes. It is adjusted to the limits of "
              "the device. Larger rings absorb longer bursts, and need more eal.memory."),
    SL_OPTION("port", "tx_descriptors", NUMBER, tx_descriptors, 64, 32768, NULL, "1024", NULL,
              "Size of each TX ring of a pci port, in both planes. It is adjusted to the limits of "
              "the device. Larger rings absorb longer bursts, and need more eal.memory."),
    SL_OPTION(
        "port.b", "device", PORT, second.port, 0, 0, NULL, "", NULL,
        "A second network, such as udp:eth2: a member is up while it answers in either. Of any "
        "kind, "
        "like port.device. Empty: the node has one network."),
    SL_OPTION("port.b", "address", PREFIX4, second.v4, 0, 0, NULL, "", NULL,
              "IPv4 address and prefix length in the second network. Empty, with udp:IF: the "
              "interface's."),
    SL_OPTION(
        "port.b", "address6", PREFIX6, second.v6, 0, 0, NULL, "", NULL,
        "IPv6 address and prefix length in the second network. Gossip uses it only if there is no "
        "IPv4 address there."),
    SL_OPTION("port.b", "gateway", GATEWAY4, second.v4, 0, 0, NULL, "", NULL,
              "Next hop of IPv4 packets that leave the second link. Empty: none."),
    SL_OPTION("port.b", "gateway6", GATEWAY6, second.v6, 0, 0, NULL, "", NULL,
              "Next hop of IPv6 packets that leave the second link. Empty: none."),
    SL_OPTION(
        "port.b", "advertise", ADVERTISE4, second.advertise_v4, 0, 0, NULL, "", NULL,
        "IPv4 address and port at which others reach this node behind NAT in the second network. "
        "Empty: the node's own address there."),
    SL_OPTION(
        "port.b", "advertise6", ADVERTISE6, second.advertise_v6, 0, 0, NULL, "", NULL,
        "IPv6 address and port at which others reach this node behind NAT in the second network. "
        "Empty: the node's own address6 there."),
    SL_OPTION("port.b", "mtu", NUMBER, second.mtu, 0, 9600, NULL, "0", NULL,
              "Size of the largest IP packet on the second link, in bytes. 0: the device's MTU."),
    SL_OPTION("port.b", "vlan", NUMBER, second.vlan, 0, 4094, NULL, "0", NULL,
              "802.1Q VLAN id of every frame on the second link. 0: untagged."),
    SL_OPTION(
        "join", "seeds", SEEDS, seeds, 0, SL_SEEDS_MAX, NULL, "", NULL,
        "Members through which this node joins, separated by commas: address, [IPv6]:port, DNS "
        "name, name:port. Give all nodes the same list: a node skips itself."),
    SL_OPTION(
        "security", "encryption", CHOICE, security, 0, 0, "on|off", "on", NULL,
        "sealed: frames are encrypted and authenticated. off: frames are in the clear, and whoever "
        "reaches the port can change the cluster. All members need the same mode."),
    SL_OPTION(
        "security", "permissive_for", DURATION, change_for_ns, SL_SECOND_NS, UINT64_MAX, NULL,
        "24h", NULL,
        "How long after its start the node accepts unsigned claims (with signing = permissive)."),
    SL_OPTION(
        "security", "key_file", STRING, key_file, 1, 255, NULL, SL_KEY_FILE, NULL,
        "Key file that all members share; `starling keygen` makes one. The node follows changes of "
        "the file. A name without a slash is that of a systemd credential."),
    SL_OPTION(
        "security", "sandbox", CHOICE, sandbox, 0, 0, "no|yes", "yes", NULL,
        "yes: once the node is up, it keeps only the rights that it needs. no: for a debugger, "
        "core dumps, or a resolver module that needs more rights."),
    SL_OPTION(
        "security", "user", STRING, user, 0, 63, NULL, "", NULL,
        "User, by name or number, that the node becomes once it is up. Empty: a node that root "
        "starts becomes `starling`, or `nobody` if there is no such user."),
    SL_OPTION(
        "security", "signing", CHOICE, sign_policy, 0, 0, "off|on|permissive", "off", NULL,
        "yes: members sign their claims about themselves, and refuse claims that others make in a "
        "member's name. All members need the same setting. change: takes a running cluster from no "
        "to yes, node by node; see CHANGE TO SIGNED CLAIMS in starlingd(8)."),
    SL_OPTION("security", "node_key_file", STRING, node_key, 1, 255, NULL, SL_NODE_KEY_FILE, NULL,
              "With signing = on or change: this node's private key; `starling cert key` makes "
              "one."),
    SL_OPTION(
        "security", "authority_key_file", STRING, authority, 0, 255, NULL, "", NULL,
        "File with the public key of the authority, which signs members' certificates and hard "
        "facts such as revocations. While that key is changed, the file has both .pub files, one "
        "after the other. Empty: no authority; a name then belongs to the first key seen "
        "for it."),
    SL_OPTION("security", "cert_file", STRING, certificate, 0, 255, NULL, "", NULL,
              "With an authority: this node's certificate; `starling cert sign` makes one."),
    SL_OPTION("control", "socket", STRING, control_socket, 1, 107, NULL,
              "/run/starling/starling.sock", NULL, "UNIX socket for `starling`."),
    SL_OPTION(
        "control", "group", STRING, control_group, 0, 63, NULL, "", NULL,
        "Group that owns the control socket, by name or number. Empty: the group that the node was "
        "started with."),
    SL_OPTION("control", "mode", MODE, control_mode, 0, 0777, NULL, "0660", NULL,
              "Permissions of the control socket. Users who may connect can read the node's state; "
              "changes also need admin_group."),
    SL_OPTION(
        "control", "admin_group", STRING, control_admin_group, 0, 63, NULL, "", NULL,
        "Group that may make changes: join, leave, remove members, set keys and tags, send events. "
        "Root and the user who started the node may, too. Empty: the socket's group. `group` and "
        "`mode` must "
        "let this group's members connect."),
    SL_OPTION(
        "hook", "program", STRING, hook_program, 0, 255, NULL, "", NULL,
        "Program that runs for each event, such as a member's death; see `starling events --exec`. "
        "It has the rights that the node has at its start. Empty: none."),
    SL_OPTION(
        "hook", "events", CHOICE, hook_events, 0, 0, "members|user|all|up-set", "members", NULL,
        "Events that start the program. members: those of members and this node. users: those sent "
        "by `starling send-event`. all: both; many events of users then delay the run for a death. "
        "traffic: only the event 'up-set-changed', which says that the members that may get "
        "traffic, or "
        "their tags, have changed; a thousand deaths at once are then one run."),

    SL_OPTION("eal", "hugepages", CHOICE, huge, 0, 0, "auto|yes|no", "auto", NULL,
              "Whether packet memory is in huge pages; auto: if there are free ones."),
    SL_OPTION("eal", "memory", MEMORY, memory_mb, 64, 1u << 20, NULL, "256MiB", NULL,
              "Megabytes of packet memory."),
    SL_OPTION("eal", "telemetry", CHOICE, telemetry, 0, 0, "no|yes", "no", NULL,
              "yes: dpdk-telemetry.py shows this node, its port and its members (/starling/...)."),
    SL_OPTION("workers", "count", NUMBER, workers, 0, SL_WORKERS_MAX - 1, NULL, "0", NULL,
              "Number of cores that only handle packets. 0: one core handles packets and runs the "
              "engine."),
    SL_OPTION("workers", "cpus", CPUS, cpus, 0, 0, NULL, "", NULL,
              "CPUs, such as 2,4-7: the first for the engine, then one per worker. Empty: any."),
    SL_OPTION("workers", "idle", CHOICE, idle, 0, 0, "adaptive|busy", "adaptive", NULL,
              "What a core does when there are no packets: it sleeps briefly (adaptive), or keeps "
              "polling (busy)."),
    SL_OPTION(
        "log", "level", CHOICE, log_level, 0, 0, "error|warning|notice|info|debug", "notice", NULL,
        "Least urgent level that is logged. error: failures; warning: deaths, alarms; notice: "
        "joins, leaves, commands; info: suspicions."),
    SL_OPTION(
        "log", "format", CHOICE, log_form, 0, 0, "text|json|rfc5424", "text", NULL,
        "Format of log lines. json and rfc5424 (syslog) have event ids and fields, for programs; "
        "see LOG in starlingd(8)."),

    SL_PROTOCOL_OPTIONS(PROTOCOL_OPTION)};

#define CORE_COUNT ((uint32_t)(SL_COUNT_OF(core)))

#define MODULE(name) &sl_##name##_config_module,
const struct sl_config_module *const sl_config_modules[] = {SL_CONFIG_MODULES(MODULE) NULL};

uint32_t sl_option_count(void)
{
    uint32_t count = CORE_COUNT;
    SL_MODULES_WITH (sl_config_modules, options, m)
        count += m->option_count;
    SL_ASSERT(count <= SL_OPTIONS_KEYS);
    return count;
}

const struct sl_option *sl_option_at(uint32_t row)
{
    if (row < CORE_COUNT)
        return &core[row];
    row -= CORE_COUNT;
    const struct sl_config_module *const *m = sl_config_modules;
    for (; *m != NULL && row >= (*m)->option_count; m++)
        row -= (*m)->option_count;
    SL_ASSERT(*m != NULL);
    return &(*m)->options[row];
}

int sl_option_find(const char *section, const char *key)
{
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        if (strcmp(sl_option_at(i)->section, section) == 0 &&
            strcmp(sl_option_at(i)->key, key) == 0)
            return (int)i;
    }
    return -1;
}

/* ---- suggestions for a mistyped section or key ---- */

static bool is_section(const char *section)
{
    bool known = false;
    for (uint32_t i = 0; i < sl_option_count(); i++)
        known |= strcmp(sl_option_at(i)->section, section) == 0;
    return known;
}

/* [port2], [plane.b] and the like. */
static bool means_second_port(const char *section)
{
    const size_t length = strlen(section);
    return strncmp(section, "plane", 5) == 0 ||
           (strncmp(section, "port", 4) == 0 && strchr("2bB", section[length - 1]) != NULL);
}

static const char *nearest_section(const char *section)
{
    if (sl_renamed_section(section) != NULL)
        return sl_renamed_section(section);
    if (means_second_port(section))
        return "port.b";
    uint32_t best = sl_typo_tolerance(section) + 1;
    const char *found = NULL;
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        uint32_t d = sl_typo_distance(section, sl_option_at(i)->section);
        if (d < best) {
            best = d;
            found = sl_option_at(i)->section;
        }
    }
    return found;
}

/* Finds a key that contains `key`, as gossip_fanout contains "fanout". section: NULL means any. */
static const struct sl_option *longer_key(const char *section, const char *key)
{
    for (uint32_t i = 0; i < sl_option_count() && strlen(key) >= 4; i++) {
        const struct sl_option *o = sl_option_at(i);
        if ((section == NULL || strcmp(o->section, section) == 0) && strstr(o->key, key) != NULL)
            return o;
    }
    return NULL;
}

/* Finds the most similar key. A key of another section counts only if its name is equal and
 * `section` has no such key. section: NULL means any. */
static const struct sl_option *nearest_key(const char *section, const char *key)
{
    uint32_t best = 2 * sl_typo_tolerance(key) + 2;
    const struct sl_option *found = NULL;
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *o = sl_option_at(i);
        uint32_t d = sl_typo_distance(key, o->key);
        bool here = section == NULL || strcmp(o->section, section) == 0;
        uint32_t cost = 2 * d + !here;
        if (cost < best && (here || d == 0)) {
            best = cost;
            found = o;
        }
    }
    return found != NULL ? found : longer_key(section, key);
}

static void suggest_section(const char *section, const char *key, char *out, size_t out_bytes)
{
    const char *near = nearest_section(section);
    const struct sl_option *option = nearest_key(NULL, key);
    if (near != NULL)
        snprintf(out, out_bytes, "; did you mean [%s]?", near);
    else if (option != NULL)
        snprintf(out, out_bytes, ": there is no such section; did you mean '%s' in [%s]?",
                 option->key, option->section);
    else
        snprintf(out, out_bytes, ": there is no such section" SL_OPTIONS_FIND_KEY);
}

void sl_option_suggest(const char *section, const char *key, char *out, size_t out_bytes)
{
    const struct sl_option *option = nearest_key(section, key);
    const struct sl_rename *renamed = sl_renamed_option(section, key);
    if (sl_renamed_section(section) != NULL)
        snprintf(out, out_bytes, "; the section was renamed to [%s]", sl_renamed_section(section));
    else if (renamed != NULL)
        snprintf(out, out_bytes, "; it was renamed to '%s'", renamed->new_name);
    else if (!is_section(section))
        suggest_section(section, key, out, out_bytes);
    else if (option == NULL)
        snprintf(out, out_bytes, SL_OPTIONS_FIND_KEY);
    else if (strcmp(option->section, section) == 0)
        snprintf(out, out_bytes, "; did you mean '%s'?", option->key);
    else
        snprintf(out, out_bytes, "; it belongs to [%s]", option->section);
}

void sl_option_suggest_flag(const char *section, const char *key, char *out, size_t out_bytes)
{
    if (section != NULL && !is_section(section))
        section = nearest_section(section);
    const struct sl_option *option = nearest_key(section, key);
    const struct sl_rename *renamed = sl_renamed_option(section, key);
    if (renamed != NULL && is_section(renamed->scope))
        snprintf(out, out_bytes, "; it was renamed to --%s.%s", renamed->scope, renamed->new_name);
    else if (option != NULL)
        snprintf(out, out_bytes, "; did you mean --%s.%s?", option->section, option->key);
    else
        snprintf(out, out_bytes, "; `starlingd --help` lists them");
}
