/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A scenario as read from its file; README.md describes the language. A run does not change it. */
#include <stdint.h>

#include "bench/sim/language/selector.h"
#include "bench/sim/network/sealing.h"
#include "dataplane/config/options.h"
#include "lib/host/ownership.h"
#include "lib/host/word.h"

__BEGIN_DECLS

#define SIM_ZONES_MAX     16
#define SIM_NODES_MAX     16384
#define SIM_ACTIONS_MAX   4096
#define SIM_EXPECTS_MAX   256
#define SIM_SETTINGS_MAX  64
#define SIM_PATHS_MAX     256   /* maximum initial `rtt` and `delay` statements */
#define SIM_SHARED_MAX    16    /* maximum `name` statements */
#define SIM_FASTPROBE_MAX 8     /* maximum `fastprobe` statements */
#define SIM_BFD_MAX       8     /* maximum `bfd` statements */
#define SIM_LISTS_MAX     16    /* maximum voter lists */
#define SIM_FILES_MAX     4     /* maximum `candidates` statements per group */
#define SIM_SESSIONS_MAX  16384 /* maximum sessions per `bfd` statement */
#define SIM_TEXT_MAX      160   /* maximum bytes in one line */
#define SIM_RING_MAX      1024  /* RX ring size, in packets */
#define SIM_MILLION       1000000u
#define SIM_ERRBUF_SIZE   640
#define SIM_TEXT_BYTES    64 /* bytes of an action's text, with the terminator */

struct sim_zone {
    char name[SL_ZONE_BYTES_MAX + 1];
    uint32_t first, count; /* index of the zone's first node, and number of nodes */
};

/*
 * The types of scenario actions. Order matters: verbs from SIM_PARTITION on act on the network
 * (timeline.c), and verbs from SIM_FORGE on do not need a running node (picking.c).
 */
enum sim_verb {
    SIM_CRASH,
    SIM_KILL,
    SIM_RESTART,
    SIM_PAUSE,
    SIM_STALL,
    SIM_LEAVE,
    SIM_JOIN,
    SIM_CLOCK,
    SIM_DRIFT,
    SIM_UPDATE,
    SIM_FAIL_CHECK,
    SIM_MOVE,
    SIM_MISADVERTISE,
    SIM_DRAIN,
    SIM_MAINTAIN,
    SIM_CLOG,
    SIM_STARVE,
    SIM_RING,
    SIM_KEY,
    SIM_REWIND,
    SIM_ATTACK,
    SIM_SET,
    SIM_DELETE,
    SIM_EVENT,
    SIM_REVOKE,
    SIM_ALLOW,
    SIM_OUTAGE,
    SIM_FREEZE,
    SIM_UNHEALTHY,
    SIM_HEALTHY,
    SIM_DISCONNECT,
    SIM_LOSE_GATEWAY,
    SIM_STOP_SERVICE,
    SIM_FIREWALL,
    SIM_DROP_IP,
    SIM_HANDOVER,
    SIM_STOP,
    SIM_TRY_DRAIN,
    SIM_PROPOSE_VOTERS,
    SIM_EDIT,
    SIM_DEPLOY,
    SIM_STAGE,
    SIM_FORGE,
    SIM_REMOVE,
    SIM_RESTORE,
    SIM_PICK,
    SIM_PARTITION,
    SIM_HEAL,
    SIM_LOSS,
    SIM_DUPLICATE,
    SIM_REORDER,
    SIM_REPLAY,
    SIM_CORRUPT,
    SIM_BURST,
    SIM_MTU,
    SIM_RTT,
    SIM_DELAY,
    SIM_BLOCK,
    SIM_UNBLOCK,
    SIM_UNPLUG,
    SIM_PLUG,
    SIM_FLOWS,
    SIM_LINK,
};

/* Return true if the action stops a node abruptly, with or without its host. */
static inline bool sim_is_crash(enum sim_verb verb)
{
    return verb == SIM_CRASH || verb == SIM_KILL;
}

#define SIM_FROM_OUTSIDER UINT32_MAX
#define SIM_SAME_ZONE     UINT32_MAX

/* The kind of value that a `set` action writes: random bytes, or a number from a distribution. */
enum sim_values { SIM_VALUES_BYTES, SIM_VALUES_UNIFORM, SIM_VALUES_SKEWED };

/* What an adversary forges. */
enum sim_forgery_mode {
    SIM_ACCUSING,
    SIM_FORGING,   /* also forges other members' ALIVE and LEFT records */
    SIM_INVENTING, /* uses invented members as accusers */
    SIM_NAMING,    /* uses running members as accusers */
    /* Attack topics for an adversary that sends arbitrary frames (adversary.h). */
    SIM_ABOUT_MEMBERS,
    SIM_ABOUT_SKIPPABLE,
    SIM_ABOUT_STATE,
    SIM_ABOUT_COUNTERS,
    SIM_ABOUT_REPLIES,
};

struct sim_action {
    uint64_t at_ns, every_ns, until_ns; /* every_ns is 0 for a one-time action */
    enum sim_verb verb;
    struct sim_selector selector;
    /* The two sides of a network action. For `forge`, `a` selects the receivers. */
    struct sim_selector a, b;
    /*
     * How long the action lasts. For `clock` and `restore` it is the offset, for `set` the TTL (0
     * for none), for `rtt` and `delay` the one-way delay, and for `link` the length of the queue.
     */
    uint64_t duration_ns;
    uint64_t jitter_ns; /* used by `rtt` and `delay` */
    /*
     * Argument that depends on the verb:
     * - ring, mtu: the size in packets or bytes
     * - link: the rate in bytes per second
     * - set: the value length, or the maximum numeric value
     * - pick, key: the index of the name or key
     * - block, unblock, plug, unplug: the plane
     * - deploy, stage: the index of the file
     * - rewind: the number of frames
     * - forge: the incarnation increment
     * - move: the zone, or SIM_SAME_ZONE
     */
    uint32_t number;
    enum sim_key_change change;
    enum sim_values values;
    uint32_t from; /* node that performs the action, or SIM_FROM_OUTSIDER */
    enum sl_status status;
    enum sim_forgery_mode forgery_mode;
    bool back;            /* `clock` steps backward, or `drift` slows the clock */
    uint64_t interval_ns; /* time between an adversary's frames */
    uint32_t millionths;
    bool one_way;              /* affect only traffic from side `a` to side `b` */
    char text[SIM_TEXT_BYTES]; /* key or event name */
    /* Number of keys to cycle through, or 0 to use the single key `text`. */
    uint32_t keys;
    uint32_t times; /* keys written per repetition */
    uint32_t line;
};

enum sim_expect_kind {
    SIM_EXPECT_DEAD,         /* time to detect a crash */
    SIM_EXPECT_REMOVED,      /* time to disseminate a removal */
    SIM_EXPECT_REVOKED,      /* time to enforce a revocation */
    SIM_EXPECT_DISSEMINATED, /* time to disseminate an update */
    SIM_EXPECT_UNREACHABLE,  /* time to report a zone as unreachable */
    SIM_EXPECT_REACHABLE,    /* time to report a zone as reachable again */
    SIM_EXPECT_JOINED,       /* time to join */
    SIM_EXPECT_STATE,        /* time to disseminate a kv write */
    SIM_EXPECT_STATES,       /* convergence time of kv state */
    SIM_EXPECT_POLICIES,     /* convergence time of policy records */
    SIM_EXPECT_EQUAL,        /* convergence time of membership views */
    SIM_EXPECT_METRIC,
    SIM_EXPECT_COUNT,   /* DEAD events that selected nodes report for selected members */
    SIM_EXPECT_FLAPS,   /* maximum recoveries that one node reports for one member */
    SIM_EXPECT_CHANGES, /* maximum events that one node reports for one member */
    SIM_EXPECT_REVIVED, /* time for which a running member is considered dead */
};

enum sim_compare { SIM_LESS_EQUAL, SIM_LESS, SIM_EQUAL, SIM_GREATER_EQUAL };

struct sim_expect {
    enum sim_expect_kind kind;
    struct sim_selector selector; /* selected members, or the zone index for zone expectations */
    struct sim_selector viewers;  /* nodes whose observations are counted */
    bool has_sample_time;         /* evaluate at at_ns, not at the end of the run */
    bool after_first;             /* measure from the first detection instead of the crash */
    uint64_t at_ns;
    uint32_t millionths; /* required share of the observing nodes */
    uint32_t percentile; /* latency percentile, from 1 to 100 */
    uint64_t within_ns;
    uint64_t within_rounds; /* deadline in gossip intervals; if nonzero, it sets within_ns */
    uint32_t metric;        /* enum sim_metric */
    enum sim_compare compare;
    uint64_t value;
    uint32_t line;
    char text[SIM_TEXT_MAX];
};

/* A `set KEY VALUE [for RANGE]` statement, which overrides a configuration option. */
struct sim_setting {
    struct sim_selector selector; /* SIM_PICK_ALL or SIM_PICK_RANGES */
    uint32_t option;              /* index of the option, for option_at() in settings.c */
    uint32_t line;
    char value[32];
};

/* A `name NODE as NODE` statement, which gives two nodes the same name. */
struct sim_shared_name {
    uint32_t node, first; /* `node` has the name of `first` */
    uint32_t line;
};

/* A `fastprobe` statement, which configures fast neighbors on the selected nodes. */
struct sim_fastprobe {
    struct sim_selector selector;
    struct sl_fastprobe_config config;
    uint32_t line;
};

/* A `bfd` statement, which creates a session for each pair of nodes from two sets. */
struct sim_bfd {
    struct sim_selector selector, peers;
    uint64_t interval_ns; /* TX interval */
    uint32_t multiplier;
};

/* What the owner of a group writes to its table. */
struct sim_workload {
    uint32_t rate; /* writes per second */
    uint32_t value_bytes;
    uint64_t ttl_ns;
    /* How often its subscription is read, or 0 if it has none, and how long after a start. */
    uint64_t read_interval_ns, load_ns;
    bool joins_handovers;
};

/* A `candidates` statement. The bitmap and the array use the indexes of the `group` statement. */
struct sim_candidate_list {
    uint8_t members, priorities[SL_GROUP_CANDIDATES_MAX];
    uint8_t renames, doublings; /* of the group and its quota, since the first list */
};

struct sim_group_files {
    uint32_t count;
    bool is_sparse; /* a node has the group only from the first file that names it */
    struct sim_candidate_list lists[SIM_FILES_MAX];
};

/* The `voters` and `group` statements. Nodes are stored both by name and by index. */
struct sim_owners {
    uint64_t lease_duration_ns;
    uint32_t list_count, group_count;
    struct sl_failover_voters lists[SIM_LISTS_MAX];
    uint32_t voters[SIM_LISTS_MAX][SL_FAILOVER_VOTERS_MAX];
    struct sl_group_config groups[SL_GROUPS_MAX];
    uint32_t candidates[SL_GROUPS_MAX][SL_GROUP_CANDIDATES_MAX];
    struct sim_workload workloads[SL_GROUPS_MAX];
    bool is_changing[SL_GROUPS_MAX]; /* the group's name and VIPs vary between nodes */
    uint32_t planes[SL_GROUPS_MAX];  /* the set of planes on which the group depends */
    struct sim_group_files files[SL_GROUPS_MAX];
    uint32_t file_count; /* the most of any group */
};

/* The name that a `pick NAME WHO` action gives to a set of nodes. */
struct sim_name {
    char text[SIM_NAME_BYTES];
    uint64_t from_ns; /* time at which the `pick` action defines the name */
};

struct sim_scenario {
    char path[PATH_MAX];
    char profile[8];
    uint32_t setting_count, name_count;
    struct sim_name names[SIM_NAMES_MAX];
    struct sim_setting settings[SIM_SETTINGS_MAX];
    struct sl_options options; /* profile and settings common to all nodes */
    uint32_t node_count, zone_count;
    struct sim_zone zones[SIM_ZONES_MAX];
    uint32_t path_count;
    struct sim_action paths[SIM_PATHS_MAX]; /* initial `rtt` and `delay` statements */
    uint32_t shared_count;
    struct sim_shared_name shared[SIM_SHARED_MAX];
    uint32_t fastprobe_count;
    struct sim_fastprobe fastprobe[SIM_FASTPROBE_MAX];
    uint32_t bfd_count;
    struct sim_bfd bfd[SIM_BFD_MAX];
    struct sim_owners owners;
    struct sim_selector formed;
    struct sim_selector planes; /* nodes that have two planes */
    uint32_t tag_count;         /* number of tags that each node sets at startup */
    bool has_ecmp_ports;        /* probe retries also use alternate UDP source ports */
    bool is_sealed;
    bool is_formed; /* the `formed` nodes start as members of one cluster */
    /*
     * Member identities can change or differ, so nodes cannot share one copy of the identity
     * records.
     */
    bool changes_identities;
    bool signs_claims;     /* members sign their records ([security] signing = on) */
    bool has_authority;    /* an authority certified the members' keys */
    bool has_policy_store; /* an authority issues policy records */
    bool has_adversary;    /* `attack ... about` is used, so nodes may store forged data */
    struct sim_selector seeds;

    bool has_crash_notices;    /* a companion process reports each `kill` */
    bool has_saved_state;      /* member addresses and maintenance mode survive a restart */
    bool has_private_records;  /* each node stores its own copy of a key, with its own expiry */
    uint64_t merge_timeout_ns; /* deadline for connected nodes to merge, or 0 for no check */
    uint64_t run_ns;
    uint64_t seed;
    uint32_t action_count, expect_count;
    struct sim_action actions[SIM_ACTIONS_MAX];
    struct sim_expect expects[SIM_EXPECTS_MAX];
};

/* Return true if the verb can be staggered across its nodes with `over TIME`. */
bool sim_action_can_be_staggered(enum sim_verb verb);
/* Return the keyword of a verb, or NULL if the value is out of range. */
const char *sim_action_keyword(uint32_t verb);

/* Build a failover configuration, without callbacks, that uses the given voter list. */
struct sl_failover_config sim_scenario_ownership_config(const struct sim_scenario *scenario,
                                                        uint32_t list);

/* Load a scenario file. Return 0, or a negative errno value with a message in `errbuf`. */
int sim_scenario_read(struct sim_scenario *scenario, const char *path, char *errbuf,
                      size_t errbuf_size);

/* Like sim_scenario_read(), but from `text`; `path` is used only as its name. */
int sim_scenario_parse(struct sim_scenario *scenario, const char *path, const char *text,
                       char *errbuf, size_t errbuf_size);

__END_DECLS
