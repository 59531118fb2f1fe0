/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Parsed starlingd options. Command-line flags override the configuration file. option_table.c
 * defines each option's syntax, default, and help text. Used on the control thread; does not depend
 * on DPDK.
 */
#include <limits.h>
#include <stdint.h>
#include <stdio.h>

#include "dataplane/modules/bfd/bfd_options.h"
#include "dataplane/modules/checks/check_options.h"
#include "lib/host/config.h"
#include "lib/host/ownership.h"
#include "lib/host/tags.h"
#include "lib/modules/authority/node_authority.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "ports/os/dns/seed.h"
#include "ports/packet_io/device/spec.h"

__BEGIN_DECLS

#define SL_OPTIONS_FILE        "/etc/starling/starlingd.conf" /* read if --config is not given */
#define SL_OPTIONS_KEYS        112                            /* upper bound on sl_option_count() */
#define SL_OPTIONS_ERRBUF_SIZE 512 /* size of an error message buffer, in bytes */

enum sl_huge {
    SL_HUGE_AUTO, /* use hugepages if enough are free */
    SL_HUGE_YES,
    SL_HUGE_NO,
};

#define SL_NODE_KEY_FILE "/var/lib/starling/node.key" /* the default signing key file */

enum sl_security {
    SL_SECURITY_ENCRYPTED,
    SL_SECURITY_OFF, /* frames are not encrypted */
};

enum sl_signing_mode {
    SL_SIGNING_MODE_OFF,
    SL_SIGNING_MODE_ON,         /* members sign their own membership records */
    SL_SIGNING_MODE_PERMISSIVE, /* also accept unsigned records, for a rolling migration */
};

enum sl_hook_events {
    SL_HOOK_MEMBERS, /* all events except user events */
    SL_HOOK_USER,
    SL_HOOK_ALL,
    SL_HOOK_UP_SET, /* only changes to the set of up members or their tags */
    SL_HOOK_NONE,
    SL_HOOK_QUERIES, /* not a choice of hook.events, but the role of a second follower */
};

enum sl_on_revoked {
    SL_REVOKED_DRAIN,
    SL_REVOKED_EXIT,
};

enum sl_idle {
    SL_IDLE_ADAPTIVE,
    SL_IDLE_BUSY,
};

/* A port's settings for one address family, in network byte order. IPv4 uses the first 4 bytes. */
struct sl_options_family {
    uint8_t address[16];
    uint8_t gateway[16];
    uint8_t prefix_bits;
    bool set;
    bool has_gateway;
    bool is_auto; /* only the other family is configured, so an address may be selected */
};

/* Options of [port.b]. sl_options_for_plane_b() copies them over those of [port]. */
struct sl_options_plane_b {
    struct sl_port_spec port; /* port.text is empty if there is no plane b */
    struct sl_options_family v4, v6;
    struct sl_endpoint advertise_v4, advertise_v6;
    uint32_t mtu, vlan;
};

#define SL_GROUP_KEYS    18 /* number of options in a [group NAME] section */
#define SL_GROUP_UPLINKS 4

struct sl_options_uplinks {
    uint32_t count;
    char names[SL_GROUP_UPLINKS][16];
};

#define SL_GROUP_VIPS  16            /* maximum addresses per group */
#define SL_FAMILY_VIPS SL_GROUPS_MAX /* maximum VIPs of one address family in all groups */

struct sl_options_vip {
    uint8_t address[16]; /* IPv4 uses the first 4 bytes */
    uint8_t prefix_bits;
    bool is_v6;
    char interface[16]; /* from `dev`; validation fills in the group's interface otherwise */
};

struct sl_options_vips {
    uint32_t count;
    struct sl_options_vip all[SL_GROUP_VIPS];
};

struct sl_options_retiring {
    uint32_t count;
    char names[SL_GROUP_CANDIDATES_MAX][SL_NAME_BYTES_MAX + 1];
};

/* Host-side options of a [group NAME] section. The lease options are in struct sl_group_config. */
struct sl_options_group {
    struct sl_options_vips vips;
    struct sl_options_family track_v4, track_v6; /* only the gateways are used */
    char interface[16]; /* empty if the VIPs are served on the node's own port */
    struct sl_options_uplinks uplinks;
    uint32_t assign; /* 0 if another program adds the VIPs to the interface */
    char file[108];  /* optional state file */
    struct sl_check_list checks;
    struct sl_options_retiring retiring; /* validation appends them to the candidates */
    uint64_t track_interval_ns;
    uint32_t plane;  /* index into auto, a, b, both, none */
    uint32_t planes; /* the set of planes that this node tracks for the group; derived */
    uint32_t lines[SL_GROUP_KEYS]; /* line number of each option, or 0 if unset */
};

static inline bool sl_group_has_address(const struct sl_options_group *g)
{
    return g->vips.count > 0;
}

/* Return the family's address, or NULL if it has none. */
static inline const uint8_t *sl_family_address(const struct sl_options_family *family)
{
    return family->set ? family->address : NULL;
}

/* Return the group's VIP with this address, or its first of the family if `address` is NULL. */
static inline const struct sl_options_vip *sl_group_find_vip(const struct sl_options_group *g,
                                                             bool is_v6, const uint8_t *address)
{
    for (const struct sl_options_vip *vip = g->vips.all; vip < g->vips.all + g->vips.count; vip++) {
        if (vip->is_v6 == is_v6 &&
            (address == NULL || sl_ip_bytes_equal(vip->address, address, is_v6)))
            return vip;
    }
    return NULL;
}

static inline bool sl_groups_share_address(const struct sl_options_group *a,
                                           const struct sl_options_group *b)
{
    bool is_shared = false;
    for (const struct sl_options_vip *vip = a->vips.all; vip < a->vips.all + a->vips.count; vip++)
        is_shared |= sl_group_find_vip(b, vip->is_v6, vip->address) != NULL;
    return is_shared;
}

static inline bool sl_group_has_tracked_ip(const struct sl_options_group *g)
{
    return g->track_v4.has_gateway || g->track_v6.has_gateway;
}

/* A group's links are its interface, its uplinks, and then the interface of each VIP. */
static inline uint32_t sl_group_link_count(const struct sl_options_group *g)
{
    return g->interface[0] != '\0' ? 1 + g->uplinks.count + g->vips.count : 0;
}

static inline const char *sl_group_link_name(const struct sl_options_group *g, uint32_t link)
{
    if (link > g->uplinks.count)
        return g->vips.all[link - 1 - g->uplinks.count].interface;
    return link == 0 ? g->interface : g->uplinks.names[link - 1];
}

/*
 * Return true if the group's VIPs are on a kernel interface. They then need the fence, a packet
 * filter that blocks them when the lease expires.
 */
static inline bool sl_group_is_fenced(const struct sl_options_group *g)
{
    return sl_group_has_address(g) && g->interface[0] != '\0';
}

static inline struct sl_endpoint sl_options_make_endpoint(const uint8_t *address, bool is_v6)
{
    return is_v6 ? sl_endpoint_v6(address, 0) : sl_endpoint_v4(address, 0);
}

struct sl_options {
    struct sl_config config; /* validated engine configuration, including the endpoints */
    char profile[8];
    char tags[SL_TAGS_BYTES_MAX + 1]; /* initial tags; see tags.h */
    struct sl_port_spec port;
    struct sl_options_family v4, v6; /* at least one is set, unless lacks_address is true */
    /*
     * Endpoints to advertise behind NAT, or all zeros if unset. The UDP port is 0 if it was
     * omitted.
     */
    struct sl_endpoint advertise_v4, advertise_v6;
    uint32_t mtu;      /* 0 selects the device's MTU */
    uint32_t vlan;     /* 0 = untagged */
    uint32_t udp_port; /* first UDP port of the node's range; see struct sl_net */
    uint32_t ecmp_ports;
    uint32_t rx_descriptors, tx_descriptors;
    struct sl_options_plane_b second;
    uint32_t plane; /* plane to which the [port] fields above apply */
    uint32_t seed_count;
    char seeds[SL_SEEDS_MAX][SL_SEED_BYTES_MAX + 1]; /* each has passed sl_seed_parse() */
    uint32_t security;                               /* enum sl_security */
    uint64_t permissive_for_ns; /* how long permissive signing mode accepts unsigned records */
    char key_file[256];         /* a path, or the name of a systemd credential */
    char user[64];
    char control_socket[108];
    char control_group[64]; /* empty selects the process's group */
    uint32_t control_mode;
    char control_admin_group[64]; /* empty selects the socket's group */
    char hook_program[256];       /* path of the event hook, or empty */
    uint32_t hook_events;         /* enum sl_hook_events */
    char hook_queries[256];       /* comma-separated names */
    uint32_t huge;                /* enum sl_huge */
    uint32_t memory_mb;
    char eal_args[512]; /* see eal_args.h */
    uint32_t workers;   /* packet cores, including worker 0, which runs the engine */
    uint32_t cpu_count; /* entries in `cpus`: one per worker, or 0 if threads are not pinned */
    uint16_t cpus[SL_WORKERS_MAX];
    uint32_t idle;                        /* enum sl_idle */
    struct sl_fastprobe_config fastprobe; /* used by `config` if fast probing is enabled */
    uint32_t log_level;                   /* enum sl_log_level */
    uint32_t log_form;                    /* enum sl_log_form */
    uint32_t telemetry;                   /* 1 if DPDK telemetry is enabled */
    uint32_t sandbox;                     /* 1 if the daemon enters its sandbox after startup */
    uint32_t signing_mode;                /* enum sl_signing_mode */
    char node_key[256], authority[256], certificate[256]; /* paths of the credential files */
    /*
     * Location and credentials of the policy store. The strings come from [authority], and the
     * daemon sets the other fields.
     */
    struct sl_authority_store store;
    char policies_file[256]; /* path of the policy record cache, or empty */
    uint32_t on_revoked;     /* enum sl_on_revoked */
    struct sl_options_bfd bfd;
    struct sl_check_options checks;
    struct sl_failover_config failover; /* used by `config` if failover.voters is set */
    struct sl_group_config
        leases[SL_GROUPS_MAX]; /* a reload can leave vacancies, which are zeroed */
    struct sl_options_group groups[SL_GROUPS_MAX]; /* in the order of `leases` */
    bool lacks_name;             /* node.name is unset and the hostname is still a placeholder */
    bool auto_address;           /* no address is configured, so one of the host's is selected */
    bool starts_without_address; /* the ports open once the host has their addresses */
    bool lacks_address;          /* the node's address is currently missing from the host */
    bool had_route;              /* a route lookup has produced a source address at least once */
    char address_reason[160];    /* reason for the selected address, logged after "because" */

    /* Source of each option's value, for error messages. */
    char file[PATH_MAX];
    uint32_t origin[SL_OPTIONS_KEYS]; /* 0 = default, SL_ORIGIN_FLAG, else the file's line */
};

#define SL_ORIGIN_FLAG UINT32_MAX

static inline bool sl_options_has_plane_b(const struct sl_options *options)
{
    return options->second.port.text[0] != '\0';
}

/* Error message suffix for an unknown option with no close match. */
#define SL_OPTIONS_FIND_KEY "; see `starlingd --list-options`"

__END_DECLS
