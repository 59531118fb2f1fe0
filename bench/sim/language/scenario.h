/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A scenario as read from its file; README.md describes the language. A run does not change it. */
#include <stdbool.h>
#include <stdint.h>

#include "bench/sim/language/pick.h"
#include "bench/sim/network/sealing.h"
#include "dataplane/config/options.h"
#include "lib/api/word.h"
#include "lib/modules/lease/ownership.h"

__BEGIN_DECLS

#define SIM_ZONES_MAX     16
#define SIM_NODES_MAX     16384
#define SIM_ACTIONS_MAX   4096
#define SIM_EXPECTS_MAX   256
#define SIM_SETTINGS_MAX  64
#define SIM_PATHS_MAX     256   /* round trips and delays of the topology */
#define SIM_SHARED_MAX    16    /* most names that two nodes share */
#define SIM_FASTPROBE_MAX 8     /* lines that choose fast neighbors */
#define SIM_BFD_MAX       8     /* lines that make BFD sessions */
#define SIM_LISTS_MAX     16    /* lists of witnesses */
#define SIM_SESSIONS_MAX  16384 /* sessions that one line makes */
#define SIM_TEXT_MAX      160   /* bytes of one line */
#define SIM_RING_MAX      1024  /* packets that wait for a node at most */
#define SIM_MILLION       1000000u
#define SIM_ERRBUF_SIZE   512
#define SIM_TEXT_BYTES    64 /* bytes of an action's text, with the terminator */

struct sim_zone {
    char name[SL_ZONE_BYTES_MAX + 1];
    uint32_t first, count; /* nodes */
};

/* The order counts: actions from CUT on are on the network (timeline.c), and those from FORGE on
 * need no running node (picking.c). */
enum sim_verb {
    SIM_CRASH,
    SIM_RESTART,
    SIM_PAUSE,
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
    SIM_FORGERY,
    SIM_SET,
    SIM_DELETE,
    SIM_EVENT,
    SIM_ASK,
    SIM_REVOKE,
    SIM_ALLOW,
    SIM_OUTAGE,
    SIM_FREEZE,
    SIM_UNFIT,
    SIM_FIT,
    SIM_HAND,
    SIM_RELIST,
    SIM_EDIT,
    SIM_READ,
    SIM_FORGE,
    SIM_REMOVE,
    SIM_RESTORE,
    SIM_PICK,
    SIM_CUT,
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
};

#define SIM_FROM_STRANGER UINT32_MAX
#define SIM_SAME_ZONE     UINT32_MAX
#define SIM_ALL_ZONES     UINT32_MAX

/* The values that an action sets: bytes, or numbers that are drawn from a distribution. */
enum sim_values { SIM_VALUES_BYTES, SIM_VALUES_UNIFORM, SIM_VALUES_SKEWED };

/* A liar's behavior besides accusing running members. */
enum sim_forgery_mode {
    SIM_ACCUSING,
    SIM_FORGING,   /* claims in others' names, too */
    SIM_INVENTING, /* accuses in the names of members that it invents */
    SIM_NAMING,    /* accuses in the names of running members */
    /* The topics of a liar that sends any frame (adversary.h). */
    SIM_ABOUT_MEMBERS,
    SIM_ABOUT_NOTES,
    SIM_ABOUT_STATE,
    SIM_ABOUT_COUNTERS,
    SIM_ABOUT_ANSWERS,
};

struct sim_action {
    uint64_t at_ns, every_ns, until_ns; /* every_ns 0: once */
    enum sim_verb verb;
    struct sim_pick who;
    struct sim_pick a, b; /* from CUT on: the ways between a and b; ALL: b others, or everywhere;
                             forge: a receives it */
    uint64_t duration_ns; /* pause, join, clog, starve, lie, outage, burst, reorder, replay; clock,
                             restore: how far;    set: time to live, 0 = endless;    rtt, delay: one
                             way */
    uint64_t jitter_ns;   /* rtt, delay */
    uint32_t number;      /* ring: packets; set: bytes of the value, or the greatest number; mtu:
                             bytes; pick: of the name; forge: incarnations up; move: the zone, or
                             SIM_SAME_ZONE; read: the zone, or SIM_ALL_ZONES; key: its number; block,
                             unplug: the plane */
    enum sim_key_change change; /* key */
    enum sim_values values;     /* set */
    uint32_t from;              /* forge, remove, hand: the sending node, or SIM_FROM_STRANGER */
    enum sl_status status;      /* forge */
    enum sim_forgery_mode forgery_mode; /* lie */
    bool back;                          /* clock: into the past; drift: slower */
    uint64_t interval_ns;               /* lie about: between two frames */
    uint32_t millionths;
    bool one_way;              /* from a to b */
    char text[SIM_TEXT_BYTES]; /* set, delete, ask, read: the key; event: its name */
    /* set, delete: number of keys that take turns; 0: one key, whose name is `text` */
    uint32_t keys;
    uint32_t times; /* set, delete: keys each time */
    uint32_t line;
};

enum sim_expect_kind {
    SIM_EXPECT_DEAD,        /* every named crash is seen */
    SIM_EXPECT_REMOVED,     /* every named member's removal is held */
    SIM_EXPECT_REVOKED,     /* every revocation of a named member is enforced */
    SIM_EXPECT_SPREAD,      /* every named node's update is held */
    SIM_EXPECT_UNREACHABLE, /* every loss of the whole zone is reported outside it */
    SIM_EXPECT_REACHABLE,   /* the end of every such loss is reported */
    SIM_EXPECT_JOINED,      /* every named start has its view */
    SIM_EXPECT_STATE,       /* every write of the named owners is held */
    SIM_EXPECT_STATES,      /* soft states agree after the last action */
    SIM_EXPECT_POLICIES,    /* nodes hold all facts after the last action */
    SIM_EXPECT_EQUAL,       /* views agree with the truth after the last action */
    SIM_EXPECT_METRIC,
    SIM_EXPECT_COUNT,   /* deaths of named members that named viewers saw */
    SIM_EXPECT_FLAPS,   /* how often one of these members came back for one of these viewers */
    SIM_EXPECT_CHANGES, /* how often one of these viewers reported one of these members */
    SIM_EXPECT_REVIVED, /* how long each member took to come back */
};

enum sim_compare { SIM_LESS_EQUAL, SIM_LESS, SIM_EQUAL, SIM_GREATER_EQUAL };

struct sim_expect {
    enum sim_expect_kind kind;
    struct sim_pick who; /* UNREACHABLE, REACHABLE: the zone's number */
    struct sim_pick by;  /* COUNT, FLAPS: viewers */
    bool has_moment;     /* EQUAL, METRIC: at_ns */
    bool after_first;    /* DEAD: measured from the first viewer's sight on */
    uint64_t at_ns;
    uint32_t millionths; /* share of the viewers */
    uint32_t percentile; /* of the latencies: 1..100, 100 = the worst */
    uint64_t within_ns;
    uint64_t within_rounds; /* if not 0: within_ns is this number of gossip intervals */
    uint32_t metric;        /* enum sim_metric */
    enum sim_compare compare;
    uint64_t value;
    uint32_t line;
    char text[SIM_TEXT_MAX];
};

/* set KEY VALUE [for RANGE] */
struct sim_setting {
    struct sim_pick who; /* ALL, or RANGES */
    uint32_t option;     /* see option_at() in settings.c */
    uint32_t line;
    char value[32];
};

/* name NODE as NODE */
struct sim_shared_name {
    uint32_t node, first; /* `node` has the name of `first` */
    uint32_t line;
};

/* fastprobe WHO MEMBERS every TIME xN: fast neighbors (lib/modules/fastprobe/fast_neighbors.h) of
 * these nodes */
struct sim_fastprobe {
    struct sim_pick who;
    struct sl_fastprobe_config config;
    uint32_t line;
};

/* bfd WHO WHOM every TIME xN, or by gossip: BFD sessions between each two of these nodes */
struct sim_bfd {
    struct sim_pick who, whom;
    uint64_t interval_ns; /* between packets; 0: gossip decides */
    uint32_t multiplier;
};

/* The lines `voters` and `group`. Nodes are there by name and by number. */
struct sim_owners {
    uint64_t promise_ns;
    uint32_t list_count, group_count;
    struct sl_owner_voters lists[SIM_LISTS_MAX];
    uint32_t witnesses[SIM_LISTS_MAX][SL_OWNER_VOTERS_MAX];
    struct sl_owner_group groups[SL_OWNER_GROUPS_MAX];
    uint32_t candidates[SL_OWNER_GROUPS_MAX][SL_OWNER_CANDIDATES_MAX];
    bool is_changing[SL_OWNER_GROUPS_MAX]; /* nodes differ in its name and addresses */
};

/* pick NAME WHO */
struct sim_name {
    char text[SIM_NAME_BYTES];
    uint64_t from_ns; /* before that time it names no nodes */
};

struct sim_scenario {
    char path[PATH_MAX];
    char profile[8];
    uint32_t setting_count, name_count;
    struct sim_name names[SIM_NAMES_MAX];
    struct sim_setting settings[SIM_SETTINGS_MAX];
    struct sl_options options; /* config: profile and knobs; identity is each node's */
    uint32_t node_count, zone_count;
    struct sim_zone zones[SIM_ZONES_MAX];
    uint32_t path_count;
    struct sim_action paths[SIM_PATHS_MAX]; /* RTT and DELAY, in this order, from the start on */
    uint32_t shared_count;
    struct sim_shared_name shared[SIM_SHARED_MAX];
    uint32_t fastprobe_count;
    struct sim_fastprobe fastprobe[SIM_FASTPROBE_MAX];
    uint32_t bfd_count;
    struct sim_bfd bfd[SIM_BFD_MAX];
    struct sim_owners owners;
    struct sim_pick formed;  /* RANGES */
    struct sim_pick planes;  /* RANGES: nodes that have two planes */
    uint32_t tag_count;      /* tags of each node that starts */
    bool has_ecmp_ports;     /* later tries of a probe also leave from another UDP port */
    bool is_sealed;          /* frames are sealed */
    bool is_formed;          /* else no node runs at first */
    bool changes_identities; /* addresses, zones or names: views keep cold records of their
                                own */
    bool signs_claims;       /* [security] signing = on */
    bool has_authority;      /* an authority certified the members' keys */
    bool decides_policies;   /* an authority decides hard facts */
    bool has_adversary;      /* a line `lie ... about`: nodes may hold what nobody wrote */
    struct sim_pick seeds;   /* RANGES */

    bool has_saved_state;      /* members and maintenance survive a restart */
    bool has_private_records;  /* each node stores its own copy of a key, with its own expiry */
    uint64_t merge_timeout_ns; /* deadline for connected nodes to merge, or 0 for no check */
    uint64_t run_ns;
    uint64_t seed;
    uint32_t action_count, expect_count;
    struct sim_action actions[SIM_ACTIONS_MAX];
    struct sim_expect expects[SIM_EXPECTS_MAX];
};

/* Whether the verb applies to its nodes one after the other, over the action's duration. */
bool sim_verb_takes_turns(enum sim_verb verb);
/* NULL: no such verb. */
const char *sim_verb_name(uint32_t verb);

/* The groups with the list of witnesses that has this index, and without functions. */
struct sl_ownership_config sim_scenario_ownership(const struct sim_scenario *scenario,
                                                  uint32_t list);

/* 0, or -errno and in `errbuf` one line: "file:line: what, expected ...". */
int sim_scenario_read(struct sim_scenario *scenario, const char *path, char *errbuf,
                      size_t why_bytes);

/* Like sim_scenario_read(), but from `text`; `path` is used only as its name. */
int sim_scenario_parse(struct sim_scenario *scenario, const char *path, const char *text,
                       char *errbuf, size_t why_bytes);

__END_DECLS
