/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The operator's options of starlingd: a configuration file, and flags that win over it. Every key
 * is a row of option_table.c; the example file, --help and the checks come from there. Control
 * thread, before the node starts; no DPDK.
 */
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "dataplane/modules/bfd/prefixes.h"
#include "dataplane/modules/checks/check_options.h"
#include "lib/api/config.h"
#include "lib/api/tags.h"
#include "lib/modules/authority/node_authority.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "lib/modules/lease/ownership.h"
#include "ports/device/spec.h"
#include "ports/dns/seed.h"

__BEGIN_DECLS

#define SL_OPTIONS_FILE "/etc/starling/starlingd.conf" /* read if --config is not given */
#define SL_OPTIONS_KEYS 104                            /* at least the rows of the table */
#define SL_OPTIONS_WHY  512                            /* bytes for the longest sentence */

enum sl_huge {
    SL_HUGE_AUTO, /* huge pages if there are free ones */
    SL_HUGE_YES,
    SL_HUGE_NO,
};

/* Default paths. */
#define SL_NODE_KEY_FILE "/var/lib/starling/node.key"
#define SL_POLICIES_FILE "/var/lib/starling/facts.saved"

enum sl_security {
    SL_SECURITY_ENCRYPTED,
    SL_SECURITY_OFF, /* frames are in the clear */
};

enum sl_signing_mode {
    SL_SIGNING_MODE_OFF,
    SL_SIGNING_MODE_ON,         /* members sign their claims */
    SL_SIGNING_MODE_PERMISSIVE, /* changes from off to signed, node by node */
};

enum sl_hook_events {
    SL_HOOK_MEMBERS, /* all events except users' events */
    SL_HOOK_USER,
    SL_HOOK_ALL,
    SL_HOOK_UP_SET, /* only when traffic may go to other members than before */
};

enum sl_on_revoked {
    SL_REVOKED_DRAIN,
    SL_REVOKED_EXIT,
};

enum sl_idle {
    SL_IDLE_ADAPTIVE,
    SL_IDLE_BUSY,
};

/* An address of the port; IPv4 in the first 4 bytes, network order. */
struct sl_options_family {
    uint8_t address[16];
    uint8_t gateway[16];
    uint8_t prefix_bits;
    bool set;
    bool has_gateway;
};

/* [port.b] as written. sl_options_of_second() puts each field where that of [port] is. */
struct sl_options_second {
    struct sl_port_spec port; /* its text is empty if there is no plane b */
    struct sl_options_family v4, v6;
    struct sl_endpoint advertise_v4, advertise_v6;
    uint32_t mtu, vlan;
};

#define SL_GROUP_KEYS    14 /* keys of a group */
#define SL_GROUP_UPLINKS 4

struct sl_options_uplinks {
    uint32_t count;
    char names[SL_GROUP_UPLINKS][16];
};

/* What this machine does for a group, [vip NAME]. The engine's part is a struct
 * sl_owner_group. */
struct sl_options_group {
    struct sl_options_family v4, v6; /* the addresses; neither need be set */
    char interface[16];              /* empty: addresses are on the node's own port */
    struct sl_options_uplinks uplinks;
    uint32_t assign; /* 0: another program puts the addresses on the interface */
    char file[108];  /* empty: none */
    struct sl_check_list checks;
    uint64_t track_interval_ns;
    uint32_t track_fall;
    uint32_t lines[SL_GROUP_KEYS]; /* where the file sets each key; 0: nowhere */
};

static inline bool sl_group_has_address(const struct sl_options_group *g)
{
    return g->v4.set || g->v6.set;
}

/* Whether the group's addresses are the kernel's, behind the fence. */
static inline bool sl_group_is_fenced(const struct sl_options_group *g)
{
    return sl_group_has_address(g) && g->interface[0] != '\0';
}

static inline struct sl_endpoint sl_options_endpoint(const uint8_t *address, bool is_v6)
{
    return is_v6 ? sl_endpoint_v6(address, 0) : sl_endpoint_v4(address, 0);
}

struct sl_options {
    struct sl_config config; /* complete and checked, endpoints included */
    char profile[8];
    char tags[SL_TAGS_BYTES_MAX + 1]; /* those that the node gives itself at start: tags.h */
    uint32_t start_drained;
    struct sl_port_spec port;
    struct sl_options_family v4, v6; /* at least one is set */
    /* The endpoints to claim instead, with port 0 if none was written; all zero: none. They end up
     * in config. */
    struct sl_endpoint advertise_v4, advertise_v6;
    uint32_t mtu;  /* 0 = the device's */
    uint32_t vlan; /* 0 = untagged */
    uint32_t dscp;
    uint32_t udp_port; /* first of the node's ports: see struct sl_net */
    uint32_t ecmp_ports;
    uint32_t rx_descriptors, tx_descriptors;
    struct sl_options_second second;
    uint32_t plane; /* the one that `port` and the fields up to `vlan` describe */
    uint32_t seed_count;
    char seeds[SL_SEEDS_MAX][SL_SEED_BYTES_MAX + 1]; /* each has passed sl_seed_parse() */
    uint32_t security;                               /* enum sl_security */
    uint64_t
        permissive_for_ns; /* SL_SIGNING_MODE_PERMISSIVE: how long unsigned claims are accepted */
    char key_file[256];    /* an absolute path */
    char user[64];
    char control_socket[108];
    char control_group[64]; /* empty: the group of the process */
    uint32_t control_mode;
    char control_admin_group[64]; /* empty: the socket's group */
    char hook_program[256];       /* empty: none */
    uint32_t hook_events;         /* enum sl_hook_events */
    uint32_t huge;                /* enum sl_huge */
    uint32_t memory_mb;
    uint32_t workers;   /* 0 = one core for engine and packets */
    uint32_t cpu_count; /* 0 = not set; else one for the engine and one per worker */
    uint16_t cpus[SL_WORKERS_MAX + 1];
    uint32_t idle;                        /* enum sl_idle */
    struct sl_fastprobe_config fastprobe; /* config points to it if there are fast neighbors */
    uint32_t log_level;                   /* enum sl_log_level */
    uint32_t log_form;                    /* enum sl_log_form */
    uint32_t telemetry;                   /* 0 or 1 */
    uint32_t sandbox;                     /* 0 or 1 */
    uint32_t signing_mode;                /* enum sl_signing_mode */
    char node_key[256], authority[256], certificate[256]; /* paths */
    struct sl_authority_store store; /* the strings of [authority]; the daemon sets the rest */
    char policies_file[256];         /* empty: none */
    uint32_t on_revoked;             /* enum sl_on_revoked */
    struct sl_options_bfd bfd;
    struct sl_check_options checks;
    struct sl_ownership_config ownership; /* config points to it if there are witnesses */
    struct sl_owner_group leases[SL_OWNER_GROUPS_MAX];
    struct sl_options_group groups[SL_OWNER_GROUPS_MAX]; /* in the order of `leases` */
    bool lacks_name;          /* node.name is empty, and the machine has no name of its own yet */
    bool finds_address;       /* no address is configured: the machine's is the node's */
    bool lacks_address;       /* the machine lacks the node's address now */
    bool had_route;           /* a route has shown the machine's address */
    char address_reason[160]; /* why the node has taken that address; follows "because" */

    /* The place where each key was set, for messages about errors that show up only later. */
    char file[PATH_MAX];
    uint32_t origin[SL_OPTIONS_KEYS]; /* 0 = default, SL_ORIGIN_FLAG, else the file's line */
};

#define SL_ORIGIN_FLAG UINT32_MAX

static inline bool sl_options_has_planes(const struct sl_options *options)
{
    return options->second.port.text[0] != '\0';
}

/* Ends the error about a key that resembles no other one. */
#define SL_OPTIONS_FIND_KEY                                                                  \
    "; see `starlingd --list-options`, or /usr/share/doc/starling/changelog.gz for options " \
    "that were removed"

__END_DECLS
