/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/options/option_table.h"

#include <string.h>

#include "ports/authority/store.h"
#include "ports/keys/key_file.h"

#define ROW(section, key, type, field, least, most, choices, fallback, example, help)             \
    {                                                                                             \
        section, key, SL_OPTION_##type, offsetof(struct sl_options, field), least, most, choices, \
            fallback, example, help                                                               \
    }
/* Knobs of the protocol take their defaults from the profile and their bounds from
 * sl_config_check(). Order matters once: suspicion times follow what they are derived from. */
#define KNOB(type, key, field, help) \
    ROW("protocol", key, type, config.field, 0, UINT64_MAX, NULL, NULL, NULL, help)
#define CHOICE_KNOB(key, field, choices, help) \
    ROW("protocol", key, CHOICE, config.field, 0, 0, choices, NULL, NULL, help)
/* How to get to the authority's store. */
#define STORE(key, field, fallback, help)         \
    ROW("authority", key, STRING, store.field, 0, \
        sizeof(((struct sl_options *)0)->store.field) - 1, NULL, fallback, NULL, help)

const struct sl_option sl_option_table[] = {
    ROW("cluster", "name", STRING, config.cluster_name, 1, SL_NAME_BYTES_MAX, NULL, NULL, "example",
        "Nodes of the same name form a cluster; frames of other clusters are dropped."),
    ROW("cluster", "profile", WORD, profile, 0, 7, "lan|wan|edge|metered", "lan", NULL,
        "Starting values of [protocol]: one data centre, several, a handful of quick nodes, or "
        "links "
        "that are paid by the byte."),
    ROW("node", "name", STRING, config.name, 0, SL_NAME_BYTES_MAX, NULL, "", NULL,
        "This node's name, unique in the cluster. Empty: the machine's host name."),
    ROW("node", "zone", STRING, config.zone, 1, SL_ZONE_BYTES_MAX, NULL, "default", NULL,
        "Failure domain: what tends to become unreachable together. With 8 members or more, these "
        "then count as unreachable, not as dead."),
    ROW("node", "tags", TAGS, tags, 0, SL_TAGS_BYTES_MAX, NULL, "", NULL,
        "key=value pairs, separated by commas, that all members see, as keys tag/... of soft "
        "state."),
    ROW("port", "spec", PORT, port, 0, 0, NULL, "udp", NULL,
        "udp: the machine's own address, and no special rights; udp:IF: that of one interface. For "
        "cores that poll: pci:0000:3b:00.0, af_packet:IF, af_xdp:IF[,shared], tap:IF, "
        "memif:SOCKET[,role=server] or ring."),
    ROW("port", "address", PREFIX4, v4, 0, 0, NULL, "", NULL,
        "IPv4 address and prefix length. With udp one of the machine's; empty: the one from which "
        "it reaches the first seed. Any other port needs an address of its own, here or in "
        "address6."),
    ROW("port", "address6", PREFIX6, v6, 0, 0, NULL, "", NULL,
        "IPv6 address and prefix length of the port."),
    ROW("port", "gateway", GATEWAY4, v4, 0, 0, NULL, "", NULL,
        "Next hop of IPv4 packets that leave the link. It also tells a node that hears no member "
        "whether "
        "it is cut off. Empty: none."),
    ROW("port", "gateway6", GATEWAY6, v6, 0, 0, NULL, "", NULL,
        "Next hop of IPv6 packets that leave the link. Empty: none."),
    ROW("port", "advertise", ADVERTISE4, advertise_v4, 0, 0, NULL, "", NULL,
        "Where others reach this node if a router translates its address, such as "
        "203.0.113.7:7947. Empty: at address."),
    ROW("port", "advertise6", ADVERTISE6, advertise_v6, 0, 0, NULL, "", NULL,
        "The same for address6, such as [2001:db8::7]:7947."),
    ROW("port", "mtu", NUMBER, mtu, 0, 9600, NULL, "0", NULL,
        "Bytes of an IP packet on the link. 0: what the device says."),
    ROW("port", "vlan", NUMBER, vlan, 0, 4094, NULL, "0", NULL,
        "802.1Q VLAN id of every frame. 0: untagged."),
    ROW("port", "dscp", NUMBER, dscp, 0, 63, NULL, "48", NULL,
        "DSCP of every packet sent. 48: CS6, network control."),
    ROW("port", "udp_port", NUMBER, udp_port, 1, 65535, NULL, "7947", NULL,
        "First UDP port of gossip. Each worker has one; 8 are used if the NIC says how it fills "
        "queues."),
    ROW("join", "seeds", SEEDS, seeds, 0, SL_SEEDS_MAX, NULL, "", NULL,
        "Members to join by, separated by commas: address, [IPv6]:port, DNS name, name:port. Give "
        "all nodes the same ones: a node leaves itself out."),
    ROW("security", "mode", CHOICE, security, 0, 0, "sealed|off|change", "sealed", NULL,
        "off: frames are in the clear, and whoever reaches the port can change the cluster. All "
        "members need the same. change: takes a running cluster from off to sealed, node by node; "
        "see CHANGE TO SEALED FRAMES in starlingd(8)."),
    ROW("security", "change_for", DURATION, change_for_ns, 1000000000, UINT64_MAX, NULL, "24h",
        NULL,
        "With mode = change: the node accepts frames in the clear for this time after its start. "
        "With signed_claims = change: unsigned claims."),
    ROW("security", "keys", STRING, key_file, 1, 255, NULL, SL_KEY_FILE, NULL,
        "Key file that all members share; `starling keygen` makes one. A name without a slash is "
        "that of a systemd credential."),
    ROW("security", "sandbox", CHOICE, sandbox, 0, 0, "no|yes", "yes", NULL,
        "Once the node is up, it keeps only the rights that it needs. no: for a debugger, core "
        "dumps, "
        "or a resolver module that needs more."),
    ROW("control", "socket", STRING, control_socket, 1, 107, NULL, "/run/starling/starling.sock",
        NULL, "UNIX socket for `starling`."),
    ROW("control", "group", STRING, control_group, 0, 63, NULL, "", NULL,
        "Group that the socket belongs to, by name or number. Empty: that of the process."),
    ROW("control", "mode", MODE, control_mode, 0, 0777, NULL, "0660", NULL,
        "Who may use the socket: read, and with admin_group also change something."),
    ROW("control", "admin_group", STRING, control_admin_group, 0, 63, NULL, "", NULL,
        "Group that may change something: join, leave, remove members, set keys and tags, send "
        "events. So may root and the daemon's user. Empty: the socket's group. group and mode "
        "must let its members use the socket."),
    ROW("neighbours", "members", NAMES, near, 0, SL_NEAR_MAX, NULL, "", NULL,
        "Fast neighbours: members that this node probes every few milliseconds, so that it knows "
        "within some tens of milliseconds that one does not answer. Names, separated by commas."),
    ROW("neighbours", "own_zone", CHOICE, near.own_zone, 0, 0, "no|yes", "no", NULL,
        "yes: all members of this node's zone are fast neighbours, too."),
    ROW("neighbours", "tag", STRING, near.tag, 0, SL_NEAR_TAG_BYTES_MAX, NULL, "", NULL,
        "So are all members with this tag, such as role=router. Empty: none."),
    ROW("neighbours", "interval", DURATION, near.interval_ns, 0, UINT64_MAX, NULL, "10ms", NULL,
        "Between the PINGs to one neighbour, 3ms to 50ms. byte_cap and byte_cap_joining must have "
        "room for them, here and at the neighbours."),
    ROW("neighbours", "multiplier", NUMBER, near.multiplier, 2, 50, NULL, "3", NULL,
        "A neighbour is down after so many intervals without an answer. It may pause for one "
        "less."),
    ROW("hook", "program", STRING, hook_program, 0, 255, NULL, "", NULL,
        "Program that runs for each event, such as a member's death, as `starling events --exec` "
        "says. It has the rights that the node has at its start. Empty: none."),
    ROW("hook", "events", CHOICE, hook_events, 0, 0, "members|users|all|traffic", "members", NULL,
        "For which it runs: members' and the node's own; those that members' users send (`starling "
        "event`); all; or only 'traffic', which says that traffic may go to other members than "
        "before. With traffic, a thousand deaths at once are one run. With all, many events of "
        "users delay a member's death."),

    ROW("eal", "huge", CHOICE, huge, 0, 0, "auto|yes|no", "auto", NULL,
        "Whether packet memory is in huge pages; auto: if there are free ones."),
    ROW("eal", "memory_mb", NUMBER, memory_mb, 64, 1u << 20, NULL, "256", NULL,
        "Megabytes of packet memory."),
    ROW("eal", "telemetry", CHOICE, telemetry, 0, 0, "no|yes", "no", NULL,
        "yes: dpdk-telemetry.py shows this node, its port and its members (/starling/...)."),
    ROW("workers", "count", NUMBER, workers, 0, SL_WORKERS_MAX - 1, NULL, "0", NULL,
        "Cores that do packets only. 0: one core does packets and decisions."),
    ROW("workers", "cpus", CPUS, cpus, 0, 0, NULL, "", NULL,
        "CPUs, such as 2,4-7: the first for the engine, then one per worker. Empty: any."),
    ROW("workers", "idle", CHOICE, idle, 0, 0, "adaptive|busy", "adaptive", NULL,
        "What a core does without packets: short sleeps (adaptive) or polling on (busy)."),
    ROW("log", "level", CHOICE, log_level, 0, 0, "error|warning|notice|info|debug", "notice", NULL,
        "The least urgent lines of log. error: not done; warning: deaths, troubles; notice: joins, "
        "leaves, commands; info: suspicions."),
    ROW("log", "format", CHOICE, log_form, 0, 0, "text|json|rfc5424", "text", NULL,
        "How a line is written. json and rfc5424 (syslog) have ids of events and fields, for "
        "programs; see LOG in starlingd(8)."),

    ROW("security", "signed_claims", CHOICE, origin_policy, 0, 0, "no|yes|change", "no", NULL,
        "yes: members sign what they say of themselves, and refuse what others say in their "
        "names. All members need the same. change: takes a running cluster from no to yes, node "
        "by node; see CHANGE TO SIGNED CLAIMS in starlingd(8)."),
    ROW("security", "node_key", STRING, node_key, 1, 255, NULL, SL_NODE_KEY_FILE, NULL,
        "With signed_claims = yes or change: this node's private key; `starling cert key` makes "
        "one."),
    ROW("security", "authority", STRING, authority, 0, 255, NULL, "", NULL,
        "The public key of the authority that signs members' certificates, and hard facts such as "
        "revocations. Empty: none; the first key seen for a name is its own."),
    ROW("security", "certificate", STRING, certificate, 0, 255, NULL, "", NULL,
        "With an authority: this node's certificate; `starling cert sign` makes one."),

    STORE("store", place, "",
          "Where the authority (security.authority) keeps its facts: https://HOST:PORT[,...] of "
          "etcd, or file:/PATH, on a disk of this machine. Three members of each zone read an "
          "etcd, and gossip does the rest. "
          "Empty: other members read it."),
    STORE("prefix", prefix, SL_ETCD_PREFIX,
          "Beginning of its keys in etcd; the cluster's name follows."),
    STORE("ca", ca, "",
          "With https: certificates that the servers' may come from. Empty: the system's."),
    STORE("certificate", certificate, "",
          "With https: this node's certificate, if the servers want one."),
    STORE("key", key, "", "The private key of that certificate."),
    STORE("user", user, "", "Name of this node's user in etcd. Empty: it has none."),
    STORE("password_file", password_file, "", "File with that user's password."),
    ROW("authority", "saved", STRING, facts_file, 0, 255, NULL, SL_FACTS_FILE, NULL,
        "File where this node saves the facts that it knows, so that they hold after a restart "
        "while nobody reaches the store. Each node needs its own. Empty: none."),
    ROW("authority", "on_revoked", CHOICE, on_revoked, 0, 0, "drain|stop", "drain", NULL,
        "What this node does when the authority has revoked it: it drains, and waits until it is "
        "allowed again; or it drains and ends after ten seconds (a minute if it has just started), "
        "with exit status 5."),
    ROW("authority", "on_stale", CHOICE, config.on_stale, 0, 0, "grace|stop|serve", "grace", NULL,
        "What this node does when nobody has reached the authority's store for the time `stale`: "
        "it "
        "serves on for the time `grace`, stops at once, or serves on. Revocations are enforced "
        "in any case."),
    ROW("authority", "fresh", DURATION, config.fresh_ns, 0, UINT64_MAX, NULL, "5s", NULL,
        "For so long after the store was reached, hard facts count as fresh."),
    ROW("authority", "stale", DURATION, config.stale_ns, 0, UINT64_MAX, NULL, "60s", NULL,
        "After so long they are stale."),
    ROW("authority", "grace", DURATION, config.grace_ns, 0, UINT64_MAX, NULL, "5m", NULL,
        "With on_stale = grace: the node stops serving after so long."),

    ROW("bfd", "bfdd", STRING, bfd.bfdd, 0, 107, NULL, "", NULL,
        "Socket of FRR's bfdd, which is started with `--dplaneaddr unix:SOCKET`: this node has its "
        "BFD sessions. Empty: none."),
    ROW("bfd", "peers", PREFIXES, bfd.peers, 0, 0, NULL, "", NULL,
        "Addresses of neighbours with which this node speaks BFD without bfdd."),
    ROW("bfd", "interval", DURATION, bfd.interval_ns, 0, UINT64_MAX, NULL, "300ms", NULL,
        "Between two packets of a session with `peers`, in each direction."),
    ROW("bfd", "multiplier", NUMBER, bfd.multiplier, 1, 255, NULL, "3", NULL,
        "A neighbour is down after so many intervals without a packet."),
    ROW("bfd", "echo_interval", DURATION, bfd.echo_interval_ns, 0, UINT64_MAX, NULL, "0", NULL,
        "Between two echo packets, which `peers` return without their BFD: see BFD in "
        "starlingd(8). 0: none."),
    ROW("bfd", "auth", CHOICE, bfd.auth, 0, 0, "none|sha1|meticulous_sha1", "none", NULL,
        "How the packets of sessions with `peers` are authenticated (RFC 5880, 6.7.4). With "
        "meticulous_sha1 nobody can repeat a recorded packet."),
    ROW("bfd", "key_id", NUMBER, bfd.key_id, 0, 255, NULL, "1", NULL,
        "Number that both sides give the password. A new password needs a new number."),
    ROW("bfd", "password_file", STRING, bfd.password_file, 0, 255, NULL, "", NULL,
        "With auth: file whose first line is the password, of 1 to 20 bytes."),
    ROW("bfd", "by_gossip", PREFIXES, bfd.by_gossip, 0, 0, NULL, "", NULL,
        "Addresses and networks of neighbours that are up while traffic may go to them as members, "
        "without BFD packets: see BFD in starlingd(8)."),

    KNOB(NUMBER, "max_members", max_members, "Room of the member table, fixed at start."),
    KNOB(NUMBER, "table_load_percent", table_load_percent,
         "How full the member table may get: lower is faster and larger. 0: 35, or 65 above 65,536 "
         "members."),
    KNOB(SIZE, "member_record_bytes", member_record_bytes,
         "Room for names, addresses and zones, on average. 0: 128, or 40 above 65,536 members, "
         "which is a name of 16 bytes, an IPv4 address, and no zone."),
    KNOB(NUMBER, "max_rumours", max_rumours, "Updates being spread at once."),
    KNOB(NUMBER, "max_suspicions", max_suspicions, "Members under suspicion at once."),
    KNOB(SIZE, "frame_bytes", frame_bytes,
         "UDP payload of frames sent. Set the same at all nodes: one with less cannot pass on the "
         "longest values of the others."),
    KNOB(NUMBER, "max_keys", max_keys,
         "Keys of soft state that all members may have together. 0: this node keeps none. All "
         "members should have the same limits."),
    KNOB(NUMBER, "max_member_keys", max_member_keys,
         "Keys that one member may have; not above max_keys."),
    KNOB(SIZE, "state_bytes", state_bytes,
         "Room for the keys and values of all members; each key takes 32 bytes more. At least 64 "
         "bytes for each of max_keys."),
    KNOB(SIZE, "member_state_bytes", member_state_bytes,
         "Keys and values of one member. At least 64 bytes for each of max_member_keys."),
    KNOB(NUMBER, "max_events", max_events,
         "Events of users, of all members, that this node has room for. Each takes it for ten "
         "minutes; a quarter is for those of one member. 0: this node neither sends nor reports "
         "any."),
    KNOB(NUMBER, "max_facts", max_facts,
         "Hard facts of the authority, such as revocations, that this node has room for."),
    KNOB(DURATION, "probe_period", probe_period_ns, "One member is probed per period."),
    KNOB(NUMBER, "probe_tries", probe_tries, "PINGs of one probe."),
    KNOB(DURATION, "probe_try_interval", probe_try_interval_ns,
         "Between the PINGs of one probe; need not cover a round trip."),
    KNOB(NUMBER, "probe_helpers", probe_helpers, "Helpers asked in one go."),
    KNOB(NUMBER, "probe_helper_rounds", probe_helper_rounds, "How often fresh helpers are asked."),
    KNOB(DURATION, "probe_helper_wait", probe_helper_wait_ns,
         "Time given to one round of helpers."),
    KNOB(DURATION, "max_pause", max_pause_ns,
         "A healthy member may pause this long without being declared dead."),
    KNOB(DURATION, "spread", spread_ns, "Time in which an update reaches nearly all members."),
    KNOB(DURATION, "suspicion_min", suspicion_min_ns,
         "Suspicion time once enough accusers agree; unless set, max_pause + spread."),
    KNOB(DURATION, "suspicion_max", suspicion_max_ns,
         "Suspicion time of a lone accuser; unless set, follows from max_pause and spread."),
    KNOB(NUMBER, "suspicion_confirmations", suspicion_confirmations,
         "Further accusers that bring the suspicion time down to its minimum."),
    KNOB(DURATION, "zone_patience", zone_patience_ns,
         "Members of an unreachable zone count as dead after this; unless set, five minutes and a "
         "margin."),
    CHOICE_KNOB("gossip_mode", gossip_mode, "push|pull|push-pull",
                "A round sends news (push), asks for news (pull), or asks only if it has none "
                "(push-pull)."),
    KNOB(DURATION, "gossip_interval", gossip_interval_ns,
         "Between gossip rounds when there is something to say."),
    KNOB(DURATION, "gossip_idle_interval", gossip_idle_interval_ns,
         "Between gossip rounds when there is not."),
    KNOB(NUMBER, "gossip_fanout", gossip_fanout, "Peers per gossip round."),
    KNOB(NUMBER, "gossip_near_percent", gossip_near_percent,
         "Percent of gossip picks that stay in the own zone; the others go anywhere."),
    KNOB(NUMBER, "transmit_multiplier", transmit_multiplier,
         "A node sends an update this many times ceil(log10(members + 1))."),
    KNOB(SIZE, "byte_cap", byte_cap,
         "Sent and received in any second, but for rare peaks of 6 %; from half of it on gossip "
         "waits. News of soft state and "
         "events gets a quarter of it."),
    KNOB(SIZE, "byte_cap_joining", byte_cap_joining,
         "The same until joined and during join_grace."),
    KNOB(SIZE, "byte_cap_seed", byte_cap_seed,
         "The same of a node whose own address is among its seeds."),
    KNOB(DURATION, "join_grace", join_grace_ns, "Counts from the start of the node."),
    KNOB(DURATION, "join_retry_min", join_retry_min_ns,
         "First wait between tries to reach a seed; doubles up to join_retry_max."),
    KNOB(DURATION, "join_retry_max", join_retry_max_ns, "Longest wait between these tries."),
    KNOB(DURATION, "dead_retention", dead_retention_ns,
         "The dead are remembered this long; must be longer than any partition that is to heal."),
    KNOB(DURATION, "left_retention", left_retention_ns,
         "The same for members that left or were removed; for both at least zone_patience + "
         "suspicion_max."),
    KNOB(DURATION, "reconnect_interval", reconnect_interval_ns,
         "A node tries this often to reach a dead member or a seed, so that a healed split "
         "rejoins."),
    KNOB(DURATION, "repair_patience", repair_patience_ns,
         "A view may differ this long before it is repaired; at least spread."),
};

const uint32_t sl_option_count = sizeof(sl_option_table) / sizeof(sl_option_table[0]);
_Static_assert(sizeof(sl_option_table) / sizeof(sl_option_table[0]) <= SL_OPTIONS_KEYS,
               "raise SL_OPTIONS_KEYS");

int sl_option_find(const char *section, const char *key)
{
    for (uint32_t i = 0; i < sl_option_count; i++) {
        if (strcmp(sl_option_table[i].section, section) == 0 &&
            strcmp(sl_option_table[i].key, key) == 0)
            return (int)i;
    }
    return -1;
}
