/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The zone rule: a zone that is out of reach is handled as a whole, without a suspicion per member.
 * If no member of a zone answers a node, the zone is silent for this node, which then accuses none
 * of its members. If two others report the same, the zone is unreachable. The first answer ends
 * both; after zone_timeout its members are declared dead. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

#define SL_ZONE_RULE_MEMBERS_MIN 8 /* in smaller zones, all members may have crashed */
#define SL_ZONE_REPORTS_WANTED   2 /* reports by other nodes that make a zone unreachable */
/* A report counts for this many idle intervals. If two thirds of a cluster are cut off, a node gets
 * one idle frame per interval: it then has two reports within eight intervals in 99.7 % of the
 * cases. */
#define SL_ZONE_REPORT_INTERVALS 8
#define SL_ZONE_HELD_MAX         4 /* failed probes that wait for one check: a node starts 1 or 2 */
/* Helpers that probe a silent zone for this node: one in a third zone, and another in case the
 * first is lost. */
#define SL_CANARY_HELPERS        2

enum sl_zone_state {
    SL_ZONE_OPEN,        /* the usual state */
    SL_ZONE_SILENT,      /* no member answers this node, which accuses none of them */
    SL_ZONE_UNREACHABLE, /* others report the same; users get an event */
};

struct sl_zone_report {
    uint64_t from_id;
    uint64_t heard_ns;
};

/* A failed probe that waits for the zone's check. */
struct sl_zone_held {
    uint32_t slot;
    uint64_t word;
    bool final; /* it was the last probe before DEAD */
};

struct sl_zone_watch {
    uint64_t zone_id;       /* the zone that is watched; 0 = none yet */
    uint64_t answered_ns;   /* last round trip between this node and a member; 0 = none yet */
    uint64_t checked_ns;    /* start of the latest check */
    uint64_t silent_ns;     /* unless OPEN: since when */
    uint64_t next_probe_ns; /* earliest next probe, or check if OPEN */
    uint64_t turn_ns;       /* until then, reports cause no check */
    uint64_t repaired_ns;   /* after UNREACHABLE: its members get traffic by then at the latest */
    enum sl_zone_state state;
    uint32_t probing; /* canaries whose answers are awaited */
    uint32_t held_count;
    struct sl_zone_held held[SL_ZONE_HELD_MAX];
    struct sl_zone_report reports[SL_ZONE_REPORTS_WANTED]; /* the latest of each reporter */
};

/* No member of the zone has answered a check. */
void sl_zone_mark_silent(struct sl_engine *e, uint32_t zone);
/* A member of the zone answers again, or the zone has no live members any more. */
void sl_zone_reopen(struct sl_engine *e, uint32_t zone);
/* Compares the view hash of a frame from a zone that has just come back. */
void sl_zone_note_hash(struct sl_engine *e, const struct sl_input *input);
void sl_zone_rule_fire(struct sl_engine *e);
void sl_zone_rule_postpone_all(struct sl_engine *e, uint64_t by_ns);

/* ---- does a zone answer? ---- */

struct sl_zone_watch *sl_zone_watch_of(struct sl_engine *e, uint32_t zone);
/* How many other nodes have reported lately that the zone is silent; SL_ZONE_REPORTS_WANTED at
 * most. */
uint32_t sl_zone_reports(const struct sl_engine *e, const struct sl_zone_watch *watch);
/* Probes one member to find out whether its zone answers. */
bool sl_zone_probe(struct sl_engine *e, uint32_t zone, uint32_t slot);
/* Begins a check, which probes a few members except `except`, unless one is under way or was
 * recent. */
void sl_zone_check(struct sl_engine *e, uint32_t zone, uint32_t except);
/* Pause before this node probes the zone again, if each time causes this many PINGs. */
uint64_t sl_zone_pause_ns(const struct sl_engine *e, uint32_t zone, uint32_t pings);
/* The direct tries of a probe that began at `began_ns` got no answer. Checks the target's zone
 * while helpers probe the target, so that the verdict need not wait for the check. SL_SLOT_NONE: no
 * effect. */
void sl_zone_rule_unanswered(struct sl_engine *e, uint32_t slot, uint64_t began_ns);
/* May a failed probe that began at `began_ns` accuse its target? false: not now. If the zone
 * answers a check, the rule accuses the target itself; else the target is probed again in its
 * turn. */
bool sl_zone_rule_lets_accuse(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t began_ns,
                              bool final);
/* A round trip between this node and a member has succeeded. */
void sl_zone_rule_answered(struct sl_engine *e, uint32_t slot);
/* A probe of a canary of this zone has ended. An answer was handled before. */
void sl_zone_rule_probe_ended(struct sl_engine *e, uint32_t zone);

/* ---- which zones are silent for this node ---- */

void sl_zone_reports_heard(struct sl_engine *e, const struct sl_input *input);
/* Writes this node's reports into a frame that has no records yet. Returns its new length. */
uint32_t sl_zone_reports_write(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes);
/* Is there a report so new that it is worth gossip rounds of its own? */
bool sl_zone_reports_are_news(const struct sl_engine *e);

__END_DECLS
