/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Zone failure detection, which handles a partitioned zone as a whole instead of suspecting each
 * member.
 *
 * A zone is silent if none of its probed members reply; this node then accuses none of them. The
 * zone is unreachable once two other nodes report the same, or all reachable peers if there are
 * fewer. Any reply makes it reachable again. If it is still unreachable after zone_timeout, its
 * members are declared dead. Engine thread only.
 */
#include <stdint.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/*
 * Minimum number of live members for zone failure detection. If a smaller zone stops replying, its
 * members may simply all have crashed.
 */
#define SL_ZONE_RULE_MEMBERS_MIN 8
#define SL_ZONE_REPORTS_WANTED   2 /* reports by other nodes that make a zone unreachable */
/*
 * Lifetime of another node's report that a zone is silent, in idle gossip intervals. With two
 * thirds of the cluster unreachable, a node receives one frame per interval, so it has two valid
 * reports 99.7% of the time.
 */
#define SL_ZONE_REPORT_INTERVALS 8
#define SL_ZONE_DEFERRED_MAX     4 /* deferred accusations per zone; 1 or 2 is typical */
/*
 * Helpers per canary probe, which tests whether a zone is reachable: one in a third zone, plus one
 * for redundancy.
 */
#define SL_CANARY_HELPERS        2

enum sl_zone_state {
    SL_ZONE_OPEN,        /* reachable */
    SL_ZONE_SILENT,      /* no replies to this node; accusations are suppressed */
    SL_ZONE_UNREACHABLE, /* confirmed by other nodes and reported as an event */
};

struct sl_zone_report {
    uint64_t from_id;
    uint64_t received_ns;
};

/* An accusation that is deferred until probes show that the member's zone is reachable. */
struct sl_zone_deferred {
    uint64_t id; /* not a slot, which another member may reuse before the check ends */
    uint64_t word;
    bool final; /* the accusation came from a final probe */
};

struct sl_zone_watch {
    uint64_t zone_id;          /* 0 if the entry is unused */
    uint64_t last_reply_ns;    /* time of the last reply from the zone, or 0 */
    uint64_t checked_ns;       /* when the latest probe of the zone's reachability started */
    uint64_t silent_ns;        /* when the zone became silent */
    uint64_t next_probe_ns;    /* earliest time to probe the zone's reachability again */
    uint64_t holdoff_until_ns; /* earliest time at which a single report triggers a check */
    uint64_t repaired_ns;      /* deadline for reporting a recovered zone as reachable */
    enum sl_zone_state state;
    uint32_t probing; /* number of active SL_PROBE_CANARY probes of this zone */
    uint32_t deferred_count;
    struct sl_zone_deferred deferred[SL_ZONE_DEFERRED_MAX];
    /* The latest reports, from distinct nodes, that this zone does not reply. */
    struct sl_zone_report reports[SL_ZONE_REPORTS_WANTED];
};

/* Mark a zone as silent because none of the members probed in a zone check replied. */
void sl_zone_mark_silent(struct sl_engine *e, uint32_t zone);
/* Mark a zone as reachable again, because a member has replied or no live members remain. */
void sl_zone_mark_reachable(struct sl_engine *e, uint32_t zone);
/*
 * Resume traffic to the sender's zone after a partition, if the zone replies again and the frame's
 * view hash matches the local one.
 */
void sl_zone_check_convergence(struct sl_engine *e, const struct sl_input *input);
void sl_zone_handle_timer(struct sl_engine *e);
void sl_zone_postpone_timeouts(struct sl_engine *e, uint64_t delay_ns);

/* ---- Zone checks ---- */

struct sl_zone_watch *sl_zone_get_detector_state(struct sl_engine *e, uint32_t zone);
/* Count other nodes' recent reports that the zone is silent, up to SL_ZONE_REPORTS_WANTED. */
uint32_t sl_zone_count_reports(const struct sl_engine *e, const struct sl_zone_watch *watch);
/*
 * Probe one member to test whether its zone is reachable (a canary probe). Return false if the
 * probe could not be started.
 */
bool sl_zone_probe(struct sl_engine *e, uint32_t zone, uint32_t slot);
/*
 * Check whether the zone is reachable by probing a few of its members other than `except`. Do
 * nothing if such a check is active or was recent.
 */
void sl_zone_probe_canaries(struct sl_engine *e, uint32_t zone, uint32_t except);
/* Return the interval at which every node can send this many PINGs without overloading the zone. */
uint64_t sl_zone_probe_interval_ns(const struct sl_engine *e, uint32_t zone, uint32_t pings);
/*
 * Call this when a probe's direct PINGs have timed out. It checks the target's zone in parallel
 * with the indirect phase, so that the check does not delay detection.
 */
void sl_zone_handle_ping_timeout(struct sl_engine *e, uint32_t slot, uint64_t probe_start_ns);
/*
 * Return true if a failed probe may accuse its target now. Otherwise the accusation is either
 * deferred until the zone passes a check, or dropped.
 */
bool sl_zone_admit_accusation(struct sl_engine *e, uint32_t slot, uint64_t word,
                              uint64_t probe_start_ns, bool final);
/* Record a reply from a member: mark its zone as reachable and apply deferred accusations. */
void sl_zone_handle_reply(struct sl_engine *e, uint32_t slot);
/*
 * Record the end of a probe that sl_zone_probe() started. If it succeeded, call
 * sl_zone_handle_reply() first.
 */
void sl_zone_handle_probe_end(struct sl_engine *e, uint32_t zone);

/* ---- Zone reports ---- */

void sl_zone_handle_reports(struct sl_engine *e, const struct sl_input *input);
/*
 * Write this node's reports of silent zones into a frame that has no records yet. Return the
 * frame's new length.
 */
uint32_t sl_zone_reports_write(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes);
/* Return true if a zone became silent recently enough to justify extra gossip rounds. */
bool sl_zone_has_new_reports(const struct sl_engine *e);

__END_DECLS
