/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/option_table.h"

#include <stdio.h>
#include <string.h>

#include "dataplane/config/config_module.h"
#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "ports/os/files/key_file.h"
#include "ports/os/plain_text.h"

static const struct sl_option core_options[] = {
    SL_OPTION(
        "cluster", "name", NAME, config.cluster_name, 1, SL_NAME_BYTES_MAX, NULL, NULL, "example",
        "Cluster name. Must be the same on all nodes; packets from other clusters are dropped."),
    SL_OPTION("cluster", "profile", WORD, profile, 0, 7, "lan|wan|fast|metered", "lan", NULL,
              "Selects the default values of the [protocol] options. Use `lan` for one data "
              "center, `wan` for several sites, `fast` for low-latency networks whose hosts never "
              "pause, and `metered` for links that are billed by volume."),
    SL_OPTION("node", "name", NAME, config.name, 0, SL_NAME_BYTES_MAX, NULL, "", NULL,
              "Node name, which must be unique in the cluster. Defaults to the hostname."),
    SL_OPTION("node", "zone", NAME, config.zone, 1, SL_ZONE_BYTES_MAX, NULL, "default", NULL,
              "Failure domain, such as a rack or site. If an entire zone of 8 or more members "
              "stops responding, its members are marked unreachable instead of dead."),
    SL_OPTION(
        "node", "tags", TAGS, tags, 0, SL_TAGS_BYTES_MAX, NULL, "", NULL,
        "Up to 12 comma-separated key=value pairs, published in the key-value store under tag/. "
        "Other members do not report this node as `up` until they have received its tags."),
    SL_NODE_OPTIONS(SL_OPTION_SHARED),
    SL_OPTION("port", "device", PORT, port, 0, 0, NULL, "udp", NULL,
              "Packet I/O backend and device. `udp` uses unprivileged kernel sockets on the host's "
              "address, and `udp:IF` uses the address of interface IF. The poll-mode devices are "
              "pci:0000:3b:00.0, af_packet:IF, af_xdp:IF[,shared], memif:SOCKET[,role=server], "
              "ring, and vdev:NAME[,DEVARGS] for any other DPDK virtual device."),
    SL_OPTION(
        "port", "address", PREFIX4, v4, 0, 0, NULL, "", NULL,
        "IPv4 address and prefix length. With the `udp` device, the address must be one of the "
        "host's addresses, and defaults to the source address of the route to the first seed. A "
        "poll-mode device requires a dedicated address, set with this option or with address6. "
        "A node with a single `udp` device can omit the prefix length."),
    SL_OPTION("port", "address6", PREFIX6, v6, 0, 0, NULL, "", NULL,
              "IPv6 address and prefix length. With the `udp` device, it does not affect the "
              "default of `address`."),
    SL_OPTION("port", "gateway", GATEWAY4, v4, 0, 0, NULL, "", NULL,
              "IPv4 default gateway of a poll-mode device. If no member responds, the node also "
              "probes the gateway to determine whether its own network connection has failed."),
    SL_OPTION("port", "gateway6", GATEWAY6, v6, 0, 0, NULL, "", NULL,
              "IPv6 default gateway of a poll-mode device."),
    SL_OPTION("port", "advertise", ADVERTISE4, advertise_v4, 0, 0, NULL, "", NULL,
              "IPv4 address and UDP port to advertise when the node is behind NAT, such as "
              "203.0.113.7:7947. Defaults to the local address."),
    SL_OPTION("port", "advertise6", ADVERTISE6, advertise_v6, 0, 0, NULL, "", NULL,
              "IPv6 address and UDP port to advertise when the node is behind NAT, such as "
              "[2001:db8::7]:7947. Defaults to the local address."),
    SL_OPTION("port", "mtu", NUMBER, mtu, 0, 9600, NULL, "0", NULL,
              "IP MTU of the link, in bytes. Use 0 for the device's MTU."),
    SL_OPTION("port", "vlan", NUMBER, vlan, 0, 4094, NULL, "0", NULL,
              "802.1Q VLAN ID, or 0 for untagged traffic."),
    SL_PORT_OPTIONS(SL_OPTION_SHARED),
    SL_OPTION("port", "udp_port", NUMBER, udp_port, 1, 65535, NULL, "7947", NULL,
              "First UDP port for gossip, on both [port] and [port.b]. The node uses one UDP port "
              "per worker, or up to 8 per worker if the NIC reports its RSS configuration."),
    SL_OPTION(
        "port", "ecmp_ports", NUMBER, ecmp_ports, 0, 15, NULL, "2", NULL,
        "Number of extra UDP source ports on each plane. Probe retries are also sent from these "
        "ports, so that ECMP can hash them onto other paths and avoid a failed link. These ports "
        "need no firewall rules. With the udp device, the kernel assigns the port numbers. Other "
        "devices use the port numbers that immediately follow those assigned to the workers."),
    SL_OPTION("port", "rx_descriptors", NUMBER, rx_descriptors, 64, 32768, NULL, "1024", NULL,
              "Number of descriptors in each RX ring of a PCI device, in [port] or [port.b]. The "
              "value is adjusted to the device's limits. Larger rings absorb longer bursts but "
              "need more eal.memory."),
    SL_OPTION("port", "tx_descriptors", NUMBER, tx_descriptors, 64, 32768, NULL, "1024", NULL,
              "Number of descriptors in each TX ring of a PCI device, in [port] or [port.b]. The "
              "value is adjusted to the device's limits. Larger rings absorb longer bursts but "
              "need more eal.memory."),
    SL_OPTION("port.b", "device", PORT, second.port, 0, 0, NULL, "", NULL,
              "Device for an optional second network (plane B), such as udp:eth2. Accepts the same "
              "values as port.device. A member is up as long as it responds on either plane."),
    SL_OPTION("port.b", "address", PREFIX4, second.v4, 0, 0, NULL, "", NULL,
              "IPv4 address and prefix length on plane B. With udp:IF, defaults to the interface's "
              "address."),
    SL_OPTION("port.b", "address6", PREFIX6, second.v6, 0, 0, NULL, "", NULL,
              "IPv6 address and prefix length on plane B. Gossip uses this address only if plane B "
              "has no IPv4 address."),
    SL_OPTION("port.b", "gateway", GATEWAY4, second.v4, 0, 0, NULL, "", NULL,
              "IPv4 default gateway on plane B."),
    SL_OPTION("port.b", "gateway6", GATEWAY6, second.v6, 0, 0, NULL, "", NULL,
              "IPv6 default gateway on plane B."),
    SL_OPTION("port.b", "advertise", ADVERTISE4, second.advertise_v4, 0, 0, NULL, "", NULL,
              "IPv4 address and UDP port to advertise on plane B when the node is behind NAT. "
              "Defaults to the local address."),
    SL_OPTION("port.b", "advertise6", ADVERTISE6, second.advertise_v6, 0, 0, NULL, "", NULL,
              "IPv6 address and UDP port to advertise on plane B when the node is behind NAT. "
              "Defaults to the local address."),
    SL_OPTION("port.b", "mtu", NUMBER, second.mtu, 0, 9600, NULL, "0", NULL,
              "IP MTU on plane B, in bytes. Use 0 for the device's MTU."),
    SL_OPTION("port.b", "vlan", NUMBER, second.vlan, 0, 4094, NULL, "0", NULL,
              "802.1Q VLAN ID on plane B, or 0 for untagged traffic."),
    SL_OPTION("join", "seeds", SEEDS, seeds, 0, SL_SEEDS_MAX, NULL, "", NULL,
              "Members to contact when joining. Each entry is an IP address or DNS name with an "
              "optional UDP port, as in name:7947 or [2001:db8::1]:7947. The port defaults to "
              "this node's udp_port. Use the same list on all nodes; a node skips its own entry."),
    SL_JOIN_OPTIONS(SL_OPTION_SHARED),
    SL_OPTION("security", "encryption", CHOICE, security, 0, 0, "on|off", "on", NULL,
              "Encrypt and authenticate packets. If this is off, anyone who can reach the UDP port "
              "can modify the cluster. Must be the same on all nodes."),
    SL_OPTION("security", "permissive_for", DURATION, permissive_for_ns, SL_SECOND_NS, UINT64_MAX,
              NULL, "24h", NULL,
              "How long after startup the node accepts unsigned claims (the records in which "
              "members describe themselves). Applies only if signing is set to `permissive`."),
    SL_OPTION(
        "security", "key_file", STRING, key_file, 1, 255, NULL, SL_KEY_FILE, NULL,
        "Cluster key file, shared by all members. Create it with `starling keygen`. The node "
        "reloads the file when it changes. A name without a slash refers to a systemd credential."),
    SL_OPTION("security", "sandbox", CHOICE, sandbox, 0, 0, "no|yes", "yes", NULL,
              "Drop unneeded privileges after startup. Disable this to use a debugger, core dumps, "
              "or a resolver module that needs more privileges."),
    SL_OPTION("security", "user", NAME, user, 0, 63, NULL, "", NULL,
              "User name or ID to switch to after startup. By default, a node started as root "
              "switches to `starling`, or to `nobody` if that user does not exist."),
    SL_OPTION("security", "signing", CHOICE, signing_mode, 0, 0, "off|on|permissive", "off", NULL,
              "Require each member to sign its own membership records (claims), so that members "
              "cannot impersonate each other. Must be the same on all nodes. Use `permissive` to "
              "enable signing in a running cluster, one node at a time; see starlingd(8)."),
    SL_OPTION("security", "node_key_file", STRING, node_key, 1, 255, NULL, SL_NODE_KEY_FILE, NULL,
              "This node's private signing key, required unless signing is off. Create it with "
              "`starling cert keygen`."),
    SL_OPTION(
        "security", "authority_key_file", STRING, authority, 0, 255, NULL, "", NULL,
        "Public key of the authority, which signs member certificates and policy records such as "
        "revocations. During key rotation, concatenate the old and new .pub files. Without an "
        "authority, each name is bound to the first key seen for it (trust on first use)."),
    SL_OPTION("security", "cert_file", STRING, certificate, 0, 255, NULL, "", NULL,
              "This node's certificate, if the cluster has an authority. Create it with `starling "
              "cert sign`."),
    SL_OPTION("control", "socket", STRING, control_socket, 1, 107, NULL,
              "/run/starling/starling.sock", NULL,
              "Path of the UNIX socket that the `starling` command connects to. The environment "
              "variable STARLING_SOCKET overrides the default, but not an explicit value."),
    SL_OPTION("control", "group", NAME, control_group, 0, 63, NULL, "", NULL,
              "Name or ID of the group that owns the control socket. Defaults to the daemon's "
              "group at startup."),
    SL_OPTION("control", "mode", MODE, control_mode, 0, 0777, NULL, "0660", NULL,
              "Permissions of the control socket. Any user who can connect can read the node's "
              "state. To control write access, use admin_group."),
    SL_OPTION("control", "admin_group", NAME, control_admin_group, 0, 63, NULL, "", NULL,
              "Group that can make changes, such as joining, leaving, removing members, setting "
              "keys and tags, and sending events. Root and the user who started the daemon can "
              "always make changes. Defaults to control.group, if set. The control.group and "
              "control.mode options must also allow this group to connect."),
    SL_OPTION("hook", "program", STRING, hook_program, 0, 255, NULL, "", NULL,
              "Program to run for each event, such as a member failure; see `starling events "
              "--exec`. It runs with the privileges that the daemon had at startup."),
    SL_OPTION("hook", "events", CHOICE, hook_events, 0, 0, "members|user|all|up-set|none",
              "members", NULL,
              "Events that trigger the hook. `members` selects membership and local node events, "
              "and `user` selects those from `starling send-event`. With `all`, a burst of user "
              "events can delay the hook's response to a member failure. `up-set` runs the hook "
              "only when a member enters or leaves the `up` state or an `up` member's tags change, "
              "so that many simultaneous failures cause a single run. Use `none` for a hook that "
              "only answers queries."),
    SL_OPTION("hook", "queries", NAME, hook_queries, 0, 255, NULL, "", NULL,
              "Comma-separated names of the queries that the hook answers; see `starling query`. "
              "Any member can run the hook with these names and a payload of its choice."),

    SL_OPTION("eal", "hugepages", CHOICE, huge, 0, 0, "auto|yes|no", "auto", NULL,
              "Allocate packet memory from hugepages. With `auto`, hugepages are used if enough "
              "are free."),
    SL_OPTION("eal", "memory", MEMORY, memory_mb, 64, 1u << 20, NULL, "256MiB", NULL,
              "Amount of packet memory, rounded down to a whole MiB."),
    SL_OPTION("eal", "args", STRING, eal_args, 0, 511, NULL, "", NULL,
              "Additional EAL arguments, separated by spaces, such as --iova-mode=va. Select CPUs "
              "with workers.cpus instead."),
    SL_OPTION("eal", "telemetry", CHOICE, telemetry, 0, 0, "no|yes", "no", NULL,
              "Expose information about the node, its port, and the cluster's members to "
              "dpdk-telemetry.py, under /starling/."),
    SL_OPTION("workers", "count", NUMBER, workers, 1, SL_WORKERS_MAX, NULL, "1", NULL,
              "Number of packet-processing threads. Each has its own RX queue, TX queue, and UDP "
              "port. Worker 0 also runs the protocol engine."),
    SL_OPTION("workers", "cpus", CPUS, cpus, 0, 0, NULL, "", NULL,
              "CPUs to pin the workers to, such as 2,4-7: one per worker, starting with worker 0. "
              "By default, any CPU can be used."),
    SL_OPTION("workers", "idle", CHOICE, idle, 0, 0, "adaptive|busy", "adaptive", NULL,
              "Whether an idle core sleeps briefly (adaptive) or keeps polling (busy)."),
    SL_OPTION("log", "level", CHOICE, log_level, 0, 0, "error|warning|notice|info|debug", "notice",
              NULL,
              "Minimum severity to log. `warning` logs errors, member failures, and alarms. "
              "`notice` adds joins, leaves, and commands, and `info` adds suspicions."),
    SL_OPTION("log", "format", CHOICE, log_form, 0, 0, "text|json|rfc5424", "text", NULL,
              "Log format. `json` and `rfc5424` (syslog) are structured formats that include event "
              "IDs and fields; see starlingd(8)."),

    SL_PROTOCOL_OPTIONS(SL_OPTION_SHARED)};

#define CORE_COUNT ((uint32_t)(SL_COUNT_OF(core_options)))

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

const struct sl_option *sl_option_by_index(uint32_t row)
{
    if (row < CORE_COUNT)
        return &core_options[row];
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
        if (strcmp(sl_option_by_index(i)->section, section) == 0 &&
            strcmp(sl_option_by_index(i)->key, key) == 0)
            return (int)i;
    }
    return -1;
}

/* ---- suggestions for a mistyped section or key ---- */

static bool is_known_section(const char *section)
{
    bool known = false;
    for (uint32_t i = 0; i < sl_option_count(); i++)
        known |= strcmp(sl_option_by_index(i)->section, section) == 0;
    return known;
}

/* Match likely misspellings of [port.b], such as [port2] and [plane.b]. */
static bool resembles_port_b(const char *section)
{
    const size_t length = strlen(section);
    return strncmp(section, "plane", 5) == 0 ||
           (strncmp(section, "port", 4) == 0 && strchr("2bB", section[length - 1]) != NULL);
}

static const char *find_similar_section(const char *section)
{
    if (resembles_port_b(section))
        return "port.b";
    if (strcmp(section, "vip") == 0 || strncmp(section, "vip ", strlen("vip ")) == 0)
        return "group NAME";
    uint32_t best = sl_typo_tolerance(section) + 1;
    const char *found = NULL;
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        uint32_t d = sl_typo_distance(section, sl_option_by_index(i)->section);
        if (d < best) {
            best = d;
            found = sl_option_by_index(i)->section;
        }
    }
    return found;
}

/*
 * Find an option whose name contains `key`, such as gossip_fanout for "fanout". A NULL `section`
 * matches any section.
 */
static const struct sl_option *find_option_by_substring(const char *section, const char *key)
{
    for (uint32_t i = 0; i < sl_option_count() && strlen(key) >= 4; i++) {
        const struct sl_option *option = sl_option_by_index(i);
        if ((section == NULL || strcmp(option->section, section) == 0) &&
            strstr(option->key, key) != NULL)
            return option;
    }
    return NULL;
}

/*
 * Find the option with the most similar name. An option in another section must match exactly. A
 * NULL `section` matches any section.
 */
static const struct sl_option *find_similar_option(const char *section, const char *key)
{
    uint32_t best = 2 * sl_typo_tolerance(key) + 2;
    const struct sl_option *found = NULL;
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *option = sl_option_by_index(i);
        uint32_t d = sl_typo_distance(key, option->key);
        bool in_section = section == NULL || strcmp(option->section, section) == 0;
        uint32_t cost = 2 * d + !in_section;
        if (cost < best && (in_section || d == 0)) {
            best = cost;
            found = option;
        }
    }
    return found != NULL ? found : find_option_by_substring(section, key);
}

static void suggest_section(const char *section, const char *key, char *out, size_t out_bytes)
{
    const char *similar_section = find_similar_section(section);
    const struct sl_option *option = find_similar_option(NULL, key);
    if (similar_section != NULL)
        snprintf(out, out_bytes, "; did you mean [%s]?", similar_section);
    else if (option != NULL)
        snprintf(out, out_bytes, ": no such section; did you mean '%s' in [%s]?", option->key,
                 option->section);
    else
        snprintf(out, out_bytes, ": no such section" SL_OPTIONS_FIND_KEY);
}

void sl_option_suggest(const char *section, const char *key, char *out, size_t out_bytes)
{
    const struct sl_option *option = find_similar_option(section, key);
    if (!is_known_section(section))
        suggest_section(section, key, out, out_bytes);
    else if (option == NULL)
        snprintf(out, out_bytes, SL_OPTIONS_FIND_KEY);
    else if (strcmp(option->section, section) == 0)
        snprintf(out, out_bytes, "; did you mean '%s'?", option->key);
    else
        snprintf(out, out_bytes, "; it belongs in [%s]", option->section);
}

void sl_option_suggest_flag(const char *section, const char *key, char *out, size_t out_bytes)
{
    if (section != NULL && !is_known_section(section))
        section = find_similar_section(section);
    const struct sl_option *option = find_similar_option(section, key);
    if (option != NULL)
        snprintf(out, out_bytes, "; did you mean --%s.%s?", option->section, option->key);
    else
        snprintf(out, out_bytes, SL_OPTIONS_FIND_KEY);
}
