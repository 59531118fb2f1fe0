/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Internals of the lease module (README.md). All times are on the host's lease clock (read_clock),
 * not the engine's.
 */
#include "lib/base/macros.h"
#include "lib/failover/lease/address_probe.h"
#include "lib/failover/lease/handover.h"
#include "lib/failover/lease/retire.h"
#include "lib/gossip/node/core.h"
#include "lib/host/group_change.h"
#include "lib/wire/lease_record.h"

__BEGIN_DECLS

#define SL_LEASE_NEVER UINT64_MAX
#define SL_LEASE_ASKS  64 /* replies are accepted for this many recent vote requests (ASKs) */
/*
 * Times that each vote release, HANDOVER, or acquisition request is sent, to survive packet loss.
 */
#define SL_LEASE_SENDS 3
#define SL_LEASE_NO_CANDIDATE SL_GROUP_CANDIDATES_MAX
/* Returned by sl_group_find_blocker() if nothing prevents this node from owning the group. */
#define SL_LEASE_ELIGIBLE     SL_GROUP_REASON_MAJORITY
/* Time after which all votes from a previous instance or voter list have expired. */
#define SL_LEASE_WAIT_NS      SL_FAILOVER_LEASE_NS_MAX

/* ---- Voter state ---- */

/* A voter's record of one running instance of a candidate. */
struct sl_requester {
    uint64_t id; /* 0 if the entry is free */
    uint64_t instance_id;
    uint64_t until_ns; /* expiry of all votes granted to this requester */
    uint32_t number;   /* sequence number of its newest ASK */
    bool needs_vote;   /* from its newest ASK */
    uint16_t list_number;
    uint32_t active_count;    /* it takes part in the groups of this many IDs, which come first */
    uint64_t active_until_ns; /* unless it sends another ASK */
    uint32_t count;
    uint16_t vote_indexes[SL_GROUPS_MAX]; /* vote table index for each of its groups */
};

/*
 * This node's vote for one group ID. Overlapping entries are never granted to different requesters
 * at the same time.
 */
struct sl_vote {
    struct sl_group_id group_id;
    bool has_overlap; /* another entry may overlap, so lookups must scan the table */
    bool is_configured;
    /* Index + 1 of the requester that holds this vote, or 0 if the vote is not granted. */
    uint16_t holder;
    uint16_t users;       /* reference count (requesters and configured groups); 0 if free */
    uint64_t instance_id; /* of the last candidate that had this vote or an overlapping one */
    uint64_t term;        /* the highest that any such candidate has proposed */
    uint64_t prior_term;  /* the highest that the candidates before the last have proposed */
};

struct sl_granted_votes {
    uint64_t ready_ns; /* no votes are granted before this time */
    /*
     * The voter list under which this node votes. After a reload, it changes only once candidates
     * have stopped using the old list, so nodes can reload in any order.
     */
    uint16_t version;
    uint64_t voters_hash;
    uint64_t in_use_ns;  /* candidates count as using that voter list until this time */
    uint64_t freed_term; /* the highest term of a freed entry, with which new ones begin */
    uint32_t count;      /* number of entries of `all` that have ever been used */
    /* The last stands for this node's configuration, and keeps the entries of its IDs. */
    struct sl_requester requesters[SL_OWNER_REQUESTERS_MAX + 1];
    struct sl_vote all[SL_OWNER_VOTES_MAX];
};

/* ---- Candidate state ---- */

/* The state of a candidate in one group. README.md lists the transitions. */
enum sl_group_state {
    SL_GROUP_INELIGIBLE,
    SL_GROUP_STANDBY,   /* it makes no attempt to acquire the group before due_ns */
    SL_GROUP_SCHEDULED, /* the group seems free, and this node's attempt begins at due_ns */
    SL_GROUP_ACQUIRING, /* it requests votes, and gives up at due_ns */
    SL_GROUP_OWNER,     /* it serves until until_ns, and repeats no announcement before due_ns */
};

/* What this node knows of another candidate (contenders.c). */
struct sl_contender {
    uint64_t id, instance_id;
    struct sl_endpoint endpoint; /* last known address; kept if the member is reaped */
    bool lacks_groups;
    bool has_old_list;      /* it has not been sent the current list of group IDs */
    uint64_t restart_ns;    /* when an ASK last said that it will restart, or 0 */
    uint64_t stopping_word; /* its state word if that ASK said that it is stopping, or else 0 */
    /*
     * Time from which this contender is trusted to use our voter list, or 0 if its list is
     * different or unknown.
     */
    uint64_t same_list_ns;
    uint64_t silent_ns;   /* send time of the first ASK since its last reply, or 0 */
    uint64_t ask_rx_ns;   /* arrival time of its latest ASK, or 0 */
    uint64_t ask_sent_ns; /* send time of the ASK that returned `standings`, or 0 */
    uint32_t number;      /* sequence number of the ASK that returned `standings` */
    uint32_t timestamp_s; /* the contender's clock when it replied to that ASK */
    uint64_t round_trip_ns;
    struct sl_standing standings[SL_GROUPS_MAX]; /* by group */
};

/* The first signing key that this node saw for a configured name (name_keys.c). */
struct sl_name_key {
    bool is_set;
    uint8_t bytes[SL_PUBLIC_KEY_BYTES];
};

/* A candidate's view of one voter. */
struct sl_voter {
    uint64_t id;
    struct sl_name_key name_key;
    struct sl_contender as_contender;
    bool refuses_list;
    uint64_t last_reply_ns; /* time of its latest reply of any kind */
    struct sl_grant grant;  /* the voter's latest reply that reported its votes */
    uint64_t ask_sent_ns;   /* send time of the ASK that returned `grant`, or 0 */
    uint64_t proposed_term; /* in that ASK */
    uint64_t grant_rx_ns;   /* arrival time of `grant` */
    uint64_t round_trip_ns;
    /*
     * When the voter first reported that it has this node's voter list version or a later one, or
     * 0.
     */
    uint64_t has_list_ns;
    uint16_t version;
    /*
     * For each group, who has this voter's vote: an index in grant.holders plus 1, or 0 if the vote
     * is free or granted to this node.
     */
    uint8_t holders[SL_GROUPS_MAX];
    /* For each group, the time until which this node may rely on this voter's vote. */
    uint64_t valid_ns[SL_GROUPS_MAX];
};

/* The planes on which a group depends (planes.c). */
struct sl_group_planes {
    uint32_t set;
    bool awaits_reply;      /* written by the engine and read by any thread */
    uint64_t down_until_ns; /* a standby treats a recovered plane as down until then */
    uint64_t up_until_ns;   /* the owner treats a failed plane as up until then */
};

/* The latest loss of a group's tracked address (tracking.c). */
struct sl_tracking {
    uint64_t delay_ns; /* see sl_ownership_set_tracking_delay(); 0 for the default */
    uint64_t lost_ns;  /* when SL_GROUP_BLOCKER_NO_GATEWAY was last set, or 0 */
    bool was_alone;    /* the contenders were lost first, and no rival has been found since */
};

enum sl_address_probe_state {
    SL_ADDRESS_PROBE_OFF,
    SL_ADDRESS_PROBE_SENT, /* the answer is collected at collect_ns */
    SL_ADDRESS_PROBE_COLLECTED,
};

enum sl_address_probe_goal {
    SL_GOAL_WATCH_OWNER, /* a standby checks that the owner answers, in case gossip fails later */
    SL_GOAL_TAKE_OVER,   /* a standby has lost the owner */
    SL_GOAL_FIND_RIVAL,  /* this node is the owner */
};

struct sl_probe_tally {
    uint32_t hits;   /* successful probes since the last long series of misses */
    uint32_t misses; /* consecutive unsuccessful probes, up to the length of such a series */
};

/* The probes for a group's addresses (address_probe.c). */
struct sl_address_probe {
    struct sl_address_prober prober; /* all zeros if there is nothing to probe */
    enum sl_address_probe_state state;
    enum sl_address_probe_goal goal;
    uint64_t sent_ns, collect_ns;
    struct sl_address_answer answer; /* to the latest probe that was collected */
    struct sl_probe_tally claims;    /* another host answered ARP or ND for any address */
    struct sl_probe_tally replies;   /* every address answered a ping */
    uint64_t free_until_ns;          /* no other host is assumed to have the addresses until then */
    uint64_t silent_since_ns;        /* when an owner last had a sign that it can receive */
    uint64_t next_announcement_ns;   /* the earliest time for one in response to a rival */
    bool may_have_unseen_owner;      /* a contender could serve without lease records showing it */
    uint32_t rival_claims;           /* probes that heard one since this node last announced */
    bool has_repeated_event;         /* in response to a rival, since the contender was lost */
    bool is_unanswered;              /* see sl_ownership_is_unanswered(); read by any thread */
};

/* What this node knows about the copies of a group's table (copies.c). */
struct sl_copies {
    struct sl_table *table;
    struct sl_copy_report reports[SL_GROUP_CANDIDATES_MAX]; /* by candidate */
    bool is_new; /* a change has just added the table, and no other node is known to have used it */
    /*
     * Times on the engine's clock, or 0: since when it has waited for a copy or seen another owner.
     */
    uint64_t waiting_ns, rivalry_ns;
    uint64_t fetching_ns;   /* the latest update, if that waited for a transfer, or else 0 */
    uint64_t fetch_time_ns; /* the sum of such waits since there was an owner */
    uint64_t frozen_sets[SL_GROUP_CANDIDATES_MAX]; /* the table's at rivalry_ns */
    bool is_ready; /* see sl_ownership_has_copy(); read by any thread */
};

/* What a candidate needs before it may serve from its copy. */
enum sl_copy_wait {
    SL_COPY_WAIT_NONE,
    SL_COPY_WAIT_REPORT,      /* the position of a candidate that probably runs */
    SL_COPY_WAIT_SUBSCRIBERS, /* the last writes of the former owner's, or its own to catch up */
    SL_COPY_WAIT_FETCH,       /* a better copy, or the takeover of a candidate that has one */
};

/* The move that this node's host has last requested. */
struct sl_move {
    uint32_t to;        /* the target until it serves, then SL_LEASE_NO_CANDIDATE */
    uint64_t hidden_id; /* its ID, or 0 if there is none or it is this node; read by any thread */
    uint64_t started_ns;
    uint64_t invite_ns; /* when to invite the target again */
    uint64_t changes;   /* of the group's report, at the start */
};

/* The IDs of a group: its own, those of its further addresses, and that of its table (id_list.c).
 */
struct sl_group_identity {
    uint32_t count; /* 0 for a vacancy */
    bool has_table;
    struct sl_group_id all[1 + SL_GROUP_ALIASES_MAX + 1];
};

/* The IDs of all groups, beginning with those in which this node takes part. */
struct sl_id_list {
    uint16_t number;
    uint32_t first_ask; /* the sequence number of the first ASK that refers to this list */
    uint32_t active_count;
    struct sl_group_ids ids;
};

struct sl_group {
    const struct sl_group_config *config;
    struct sl_group_identity ids;
    uint32_t position;  /* of its first ID in the list */
    uint32_t vote;      /* the index of that ID in the vote table */
    uint64_t listed_ns; /* replies to earlier ASKs say nothing about it */
    enum sl_part part;
    struct sl_retirement retirement;
    uint64_t candidates[SL_GROUP_CANDIDATES_MAX]; /* ids, in the configuration's order */
    struct sl_name_key name_keys[SL_GROUP_CANDIDATES_MAX];
    uint32_t
        self; /* this node's index in `candidates` while it takes part, or SL_LEASE_NO_CANDIDATE */
    uint32_t blockers;                                        /* bitmask of enum sl_group_blocker */
    struct sl_contender *contenders[SL_GROUP_CANDIDATES_MAX]; /* by candidate; NULL for this node */

    /*
     * By candidate: the send time of the first ASK since it last reported a role other than
     * SL_ROLE_STARTING, or 0.
     */
    uint64_t unreported_ns[SL_GROUP_CANDIDATES_MAX];
    uint64_t listen_ns; /* silence proves nothing until then, after a start or a link outage */

    enum sl_group_state state;
    uint64_t due_ns; /* the timer of the current state */
    /* Sequence number of the first ASK that requested the group. Earlier votes do not count. */
    uint32_t first_number;
    /* Sequence number of the last ASK before the current attempt to acquire the group. */
    uint32_t wanted_number;
    uint64_t wanted_ns; /* when the current attempt to acquire the group began */
    bool was_elected;   /* this node has had a majority at some point since it began to serve */
    uint64_t until_ns;  /* serve until this time, or 0 if not serving; read by any thread */
    uint64_t term;      /* the number of its term, or 0 if not serving; read by any thread */
    uint64_t last_term; /* of its current or latest term */
    uint64_t last_owner_id;
    /*
     * By candidate: the term that it lists for the owner tag, or 0. The last is for no candidate.
     */
    uint64_t listed_terms[SL_GROUP_CANDIDATES_MAX + 1];
    uint32_t stale_listings; /* bitmask of those that must be read again */

    bool could_take_over; /* if it were eligible, and the owner released the group now */
    bool is_successor;    /* see struct sl_standing */
    bool is_resuming;     /* it requests a group that it has served until a rename */
    bool is_electable;    /* see sl_ownership_is_electable(); read by any thread */
    bool is_served;       /* see sl_ownership_is_served(); read by any thread */
    uint64_t outsider_id; /* see sl_ownership_outsider(); read by any thread */
    uint32_t willing;     /* see struct sl_votes */
    enum sl_fitness fitness;
    uint64_t hold_down_ns; /* when the hold-down ends */
    uint64_t fresh_ns;     /* only a reply to an ASK sent from this time on starts a handover */
    uint64_t stranger_ns; /* YIELDED from a member that it does not list counts from this time on */
    bool needs_successor; /* this node could own the group when the pending drain began */
    enum sl_fitness successor_fitness; /* the worst that the pending drain accepts */
    struct sl_group_handover handover;
    struct sl_move move;

    /* Type (enum sl_handover_step) and remaining transmissions of the queued HANDOVER. */
    uint8_t handover_step, handover_sends;
    uint8_t handover_to; /* recipients, as a bitmask of candidate indexes */

    struct sl_copies *copies; /* NULL if this node has no table for the group; read by any thread */
    struct sl_group_planes planes;
    struct sl_tracking tracking;
    struct sl_address_probe probe;
    struct sl_group_report report;
};

enum sl_drain_phase {
    SL_DRAIN_IDLE,
    /* This node keeps its groups while it checks that each has a standby or another owner. */
    SL_DRAIN_CHECKING,
    /* This node has released its groups and waits until other candidates serve them. */
    SL_DRAIN_RELEASED,
    /* The drain failed, so this node may own groups again. The caller has not been told yet. */
    SL_DRAIN_REFUSED,
};

enum sl_drain_goal {
    SL_DRAIN_GOAL_DRAIN,
    SL_DRAIN_GOAL_MAINTENANCE, /* a stop may follow, so its vote and its copies count too */
    SL_DRAIN_GOAL_STOP,        /* stop.c decides when each phase ends */
};

/* How close the other candidates are to serving a group, from worst to best. */
enum sl_coverage {
    SL_COVERAGE_NONE,
    SL_COVERAGE_UNKNOWN,
    SL_COVERAGE_STANDBY,
    SL_COVERAGE_LEASED,
    SL_COVERAGE_SERVED,
};

/* State of a drain that waits until other candidates serve this node's groups (drain.c). */
struct sl_drain {
    enum sl_drain_phase phase;
    enum sl_drain_goal goal;
    /* Sequence number of the last ASK before this phase. Only replies to later ASKs count. */
    uint32_t last_stale_number;
    uint64_t deadline_ns;  /* when the current phase times out */
    uint64_t started_ns;   /* when the drain was first requested */
    uint64_t requested_ns; /* when the request was last repeated */
    bool is_check_only;    /* see SL_GUARD_ONLY; the drain stays in SL_DRAIN_CHECKING */
    bool withdraws_vote;   /* a voter may stop, so the others must form a quorum */
    uint32_t staying; /* bit i is set if voter i has replied that it can vote and is not away */
    int refusal;      /* the result in SL_DRAIN_REFUSED */
    /* The group that the drain last waited for. Written by the engine and read by any thread. */
    const struct sl_group *blocker;
};

enum sl_stop_state {
    SL_STOP_NONE,
    SL_STOP_GUARDED,
    SL_STOP_FORCED, /* it has given up on the guard, and only delivers its last changes */
};

enum sl_stop_wait {
    SL_STOP_WAIT_NONE,
    SL_STOP_WAIT_COPY,
    SL_STOP_WAIT_SUCCESSOR,
    SL_STOP_WAIT_VOTERS,
};

/* The times are on the engine's clock (stop.c). */
struct sl_stop {
    enum sl_stop_state state;
    enum sl_intent intent;
    uint64_t started_ns, state_ns;
    uint64_t probed_ns;     /* when it last looked for members that are starting */
    uint32_t staying_count; /* of the voters and contenders, at the last poll */
    enum sl_stop_wait wait; /* read by any thread */
    bool owes_copy;         /* see sl_ownership_owes_copy(); read by any thread */
};

/* A check that a majority of a proposed voter list is able to vote (voter.c). */
struct sl_proposal {
    uint64_t voters_hash;
    uint64_t expires_ns; /* 0 if there is no proposal */
    uint64_t next_ask_ns;
    /* Sequence number of the last ASK before the proposal. Only replies to later ASKs count. */
    uint32_t last_stale_number;
    uint32_t count;
    uint64_t ids[SL_FAILOVER_VOTERS_MAX];
    uint32_t replied; /* bit i is set if voter ids[i] replied that it can vote */
};

struct sl_lease {
    const struct sl_failover_config *config; /* points to `current` */
    struct sl_failover_config current;       /* any thread may load its group_count */
    uint64_t config_sequence;                /* a seqlock for `configs` */
    struct sl_group_config configs[SL_GROUPS_MAX];
    struct sl_table_memory *initial_memory; /* by group, between creation and start */
    /* optional check that the host has set up an acquired group */
    sl_owner_confirm_fn is_confirmed;
    struct sl_timer timer, listing_timer;
    uint32_t stale_pages; /* bitmask of the keys that listings.c must write */
    uint64_t now_ns, started_ns, duration_ns, instance_id;

    uint16_t version; /* version of the voter list */
    uint64_t voters_hash;
    uint64_t list_ns; /* when the voter list was installed */
    uint32_t voter_count;
    struct sl_voter voters[SL_FAILOVER_VOTERS_MAX];
    struct sl_contender newcomer; /* the voter that `proposal` adds, if any */
    struct sl_proposal proposal;
    uint32_t report_count; /* number of entries in `reports`; read by any thread */
    struct sl_owner_voter_report reports[SL_FAILOVER_VOTERS_MAX];

    struct sl_group groups[SL_GROUPS_MAX];
    struct sl_copies copies[SL_TABLE_SLOTS];
    struct sl_id_list list;
    bool is_candidate, is_voter;

    uint32_t number;                    /* sequence number of the latest ASK */
    uint64_t sent_ns[SL_LEASE_ASKS];    /* send times of recent ASKs, by sequence number, or 0 */
    uint64_t sent_terms[SL_LEASE_ASKS]; /* the terms that they proposed */
    uint64_t highest_term; /* that this node has proposed or learned of; each ASK has it */
    uint64_t renew_ns;     /* when an owner sends the next ASK */
    /*
     * Base delay for retransmissions and for staggering the candidates' attempts: 1.5 times the
     * slowest voter's RTT, clamped between 5 ms and a quarter of the lease duration.
     */
    uint64_t step_ns;
    uint64_t quorum_rtt_ns;  /* the RTT of the nearest majority, or 0 if none is reachable */
    uint64_t quorum_lost_ns; /* when a majority stopped replying, or 0 while it replies */
    uint32_t retries;        /* backoff exponent for unsuccessful ASKs */
    uint32_t repeats;        /* ASKs still to be sent in quick succession, after a release */
    bool must_send_ask;
    uint64_t handover_ns; /* when to send queued HANDOVERs, or 0 */

    struct sl_drain drain;
    struct sl_stop stop;
    struct sl_granted_votes vote_table;
    struct sl_cpu_budget peer_budget;      /* for configured voters and candidates */
    struct sl_cpu_budget bystander_budget; /* for all other members */
    uint32_t contender_count;
    struct sl_contender contenders[SL_GROUPS_MAX * (SL_GROUP_CANDIDATES_MAX - 1)];
};

/* Summary of the roles that the other candidates (contenders) report for one group. */
struct sl_contention {
    /* Another node that reports serving the group, and when that report expires. Both 0 if none. */
    uint64_t owner_id, owner_ns;
    bool may_begin, must_stop;
    enum sl_copy_wait copy_wait;
    bool is_contested;       /* other candidates must consent before this node serves */
    bool has_lost_contact;   /* some contender has not replied for half a lease duration */
    bool has_deaf_contender; /* the ASKs of such a contender still arrive */
    bool is_silent;          /* a contender whose consent is needed is unresponsive */
    bool awaits_consent;     /* such a contender would delay a takeover from the owner */
    uint64_t round_trip_ns;  /* longest RTT of the contenders whose consent is needed */
    uint32_t standbys;
    uint32_t best_standby; /* index of the most preferred standby, if there is any */
    /* Bit i is set if candidate i has recently reported a role other than SL_ROLE_NONE. */
    uint32_t responsive;
};

/* Tally of the voters for one group. */
struct sl_votes {
    uint32_t own;      /* valid votes for this node */
    uint64_t own_ns;   /* when this node stops holding a majority of the votes */
    uint32_t willing;  /* bitmap of the voters that were recently willing to vote for this node */
    bool is_refused;   /* a voter rejects this node's voter list or candidacy */
    uint32_t replies;  /* responsive voters; only they count in the fields below */
    uint32_t free;     /* voters whose vote is free or granted to this node */
    uint32_t starting; /* voters that withhold their vote because they have just started */
    /* When a majority of the votes will be free, or SL_LEASE_NEVER if too few voters respond. */
    uint64_t free_ns;
    uint64_t contender_id; /* the other member with the most votes, or 0 */
    uint32_t contender_votes;
    uint64_t outsider_id;  /* a member that has a vote but is not a candidate, or 0 */
    uint64_t contender_ns; /* estimated expiry of the votes for contender_id */
};

static inline uint32_t sl_lease_majority(const struct sl_lease *lease)
{
    return lease->voter_count / 2 + 1;
}

/*
 * Return how long a candidate may rely on a vote, measured from sending the ASK: 80% of the lease
 * duration. This ends before the vote does even if the candidate's clock is 10% slow and the
 * voter's is 10% fast (0.8 < 0.9 / 1.1).
 */
static inline uint64_t sl_lease_validity_ns(const struct sl_lease *lease)
{
    return lease->duration_ns / 5 * 4;
}

static inline uint64_t sl_lease_last_vote_request_ns(const struct sl_lease *lease)
{
    return lease->sent_ns[lease->number % SL_LEASE_ASKS];
}

#define SL_FOR_EACH_GROUP(g, lease)                                                             \
    for (auto g = (lease)->groups + 0; g < (lease)->groups + (lease)->config->group_count; g++) \
        if (g->ids.count > 0)
#define SL_FOR_EACH_VOTER(v, lease) \
    for (auto v = (lease)->voters + 0; v < (lease)->voters + (lease)->voter_count; v++)

/* Return true if this node serves the group, or is trying to acquire it. */
static inline bool sl_group_is_wanted(const struct sl_group *group)
{
    return group->state >= SL_GROUP_ACQUIRING;
}

static inline void sl_group_enter(struct sl_group *group, enum sl_group_state state,
                                  uint64_t due_ns)
{
    group->state = state;
    group->due_ns = due_ns;
}

/* Add a value to `count` ascending ones. */
static inline void sl_insert_sorted(uint64_t *values, uint32_t count, uint64_t value)
{
    for (; count > 0 && values[count - 1] > value; count--)
        values[count] = values[count - 1];
    values[count] = value;
}

/* Compare ASK sequence numbers modulo 2^32. */
static inline bool sl_lease_is_number_newer(uint32_t number, uint32_t than)
{
    return (int32_t)(number - than) > 0;
}

/* Return true if this node has been without replies from a majority for at least `for_ns`. */
static inline bool sl_lease_lacks_quorum_for_duration(const struct sl_lease *lease, uint64_t for_ns)
{
    return lease->quorum_lost_ns != 0 && lease->now_ns - lease->quorum_lost_ns >= for_ns;
}

/* Return true if the quorum has been missing for longer than packet loss would explain. */
static inline bool sl_lease_is_isolated(const struct sl_lease *lease)
{
    return sl_lease_lacks_quorum_for_duration(lease, lease->duration_ns / 2);
}

static inline uint32_t sl_lease_group_index(const struct sl_lease *lease,
                                            const struct sl_group *group)
{
    return (uint32_t)(group - lease->groups);
}

/* Return true if this node would have no majority in the group without that voter. */
static inline bool sl_group_needs_vote_of(const struct sl_lease *lease,
                                          const struct sl_group *group, uint64_t id)
{
    bool is_willing = false;
    SL_FOR_EACH_VOTER (voter, lease)
        is_willing |= voter->id == id && (group->willing >> (voter - lease->voters) & 1);
    return is_willing && group->config->quorum == SL_QUORUM_REQUIRED &&
           (uint32_t)__builtin_popcount(group->willing) == sl_lease_majority(lease);
}

static inline bool sl_drain_is_pending(const struct sl_lease *lease)
{
    return lease->drain.phase == SL_DRAIN_CHECKING || lease->drain.phase == SL_DRAIN_RELEASED;
}

static inline bool sl_lease_is_stopping(const struct sl_lease *lease)
{
    return lease->stop.state != SL_STOP_NONE;
}

/* A node that is about to give up its groups would refuse one that it has asked for. */
static inline bool sl_handover_may_request(const struct sl_lease *lease,
                                           const struct sl_group *group)
{
    return group->could_take_over && !sl_drain_is_pending(lease) && !sl_lease_is_stopping(lease);
}

static inline bool sl_handover_has_successor(const struct sl_group *group)
{
    return group->handover.successor != SL_LEASE_NO_CANDIDATE;
}

/* Return true if the owner has just released the group. */
static inline bool sl_handover_is_expected(const struct sl_lease *lease,
                                           const struct sl_group *group)
{
    return lease->now_ns < group->handover.expected_until_ns;
}

static inline bool sl_contender_is_silent_for(const struct sl_lease *lease,
                                              const struct sl_contender *contender,
                                              uint64_t duration_ns)
{
    return contender->silent_ns != 0 && lease->now_ns - contender->silent_ns >= duration_ns;
}

/* Return true if the contender's last reply is still valid. It may be NULL. */
static inline bool sl_contender_has_replied(const struct sl_lease *lease,
                                            const struct sl_contender *contender)
{
    return contender != NULL && contender->ask_sent_ns != 0 &&
           lease->now_ns < contender->ask_sent_ns + sl_lease_validity_ns(lease);
}

static inline void sl_contender_record_intent(const struct sl_engine *e,
                                              struct sl_contender *contender, enum sl_intent intent)
{
    contender->stopping_word = intent != SL_INTENT_STAY ? sl_view_word(e->view, contender->id) : 0;
    contender->restart_ns = intent == SL_INTENT_RESTART ? e->now_ns : 0;
}

/* A voter sends no ASK after its restart, so the mark is for one generation. */
static inline bool sl_contender_is_stopping(const struct sl_engine *e,
                                            const struct sl_contender *contender)
{
    return contender->stopping_word != 0 &&
           sl_word_generation(contender->stopping_word) ==
               sl_word_generation(sl_view_word(e->view, contender->id));
}

/* Gossip alone tells this about a candidate that does not list this node, and so sends it no ASK.
 */
static inline bool sl_contender_has_left(const struct sl_engine *e,
                                         const struct sl_contender *contender)
{
    return contender != NULL && sl_word_status(sl_view_word(e->view, contender->id)) == SL_LEFT;
}

/*
 * Return true if it has finished a stop, so that none of its replies holds any longer. The first
 * ASK of its next run ends that. It may be NULL.
 */
static inline bool sl_contender_has_departed(const struct sl_engine *e,
                                             const struct sl_contender *contender)
{
    return sl_contender_has_left(e, contender) && sl_contender_is_stopping(e, contender);
}

/* Return true if it has replied to an ASK that was sent since this node last began an attempt. */
static inline bool sl_contender_has_replied_to_attempt(const struct sl_contender *contender,
                                                       const struct sl_group *group)
{
    return contender->ask_sent_ns != 0 && contender->ask_sent_ns >= group->wanted_ns &&
           sl_lease_is_number_newer(contender->number, group->wanted_number);
}

/* Index of the member among the candidates, or SL_LEASE_NO_CANDIDATE. */
static inline uint32_t sl_group_candidate_index(const struct sl_group *group, uint64_t id)
{
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (group->candidates[i] == id)
            return i;
    }
    return SL_LEASE_NO_CANDIDATE;
}

/* update.c */
/* Reevaluate all groups, send any frames that are due, and rearm the timer. */
void sl_lease_update(struct sl_engine *e);

/* group.c */
uint64_t sl_lease_duration_ns(const struct sl_config *config);
void sl_lease_read_clock(struct sl_lease *lease);
/* Update the clocks at the start of a command. Return false if failover is not configured. */
bool sl_lease_begin_command(struct sl_engine *e, uint64_t now_ns);

/* Compare two candidates by priority, and then by name. */
bool sl_group_candidate_outranks(const struct sl_group *group, uint32_t candidate, uint32_t than);
/* Return a candidate's fitness, as far as this node knows. */
enum sl_fitness sl_group_fitness(const struct sl_lease *lease, const struct sl_group *group,
                                 uint32_t i);
/* The order of preference: return true if candidate `a` is fitter than `b`, or as fit and outranks
 * it. */
bool sl_group_prefers(const struct sl_lease *lease, const struct sl_group *group, uint32_t a,
                      uint32_t b);
/*
 * Return true if a member is gone, or has been suspect for long enough to be dead without
 * stalled_process_timeout. Failover must not wait for the extra time that a stalled process gets.
 */
bool sl_lease_has_member_failed(const struct sl_engine *e, uint64_t id);
/*
 * Schedule an attempt, after one step_ns per preferred candidate that is up, except the last owner.
 */
void sl_group_schedule_attempt(struct sl_engine *e, struct sl_group *group);
/* Return what prevents this node from owning the group, or SL_LEASE_ELIGIBLE. */
uint32_t sl_group_find_blocker(const struct sl_engine *e, const struct sl_group *group);
void sl_group_start_acquire(struct sl_lease *lease, struct sl_group *group);
/* Tell the host until when it may serve the group. */
void sl_group_set_deadline(struct sl_lease *lease, struct sl_group *group, uint64_t until_ns);
/* Let the host continue until `until_ns`. An existing deadline is never shortened. */
void sl_group_extend_fence(struct sl_lease *lease, struct sl_group *group, uint64_t until_ns,
                           enum sl_group_reason reason);
/* Make the host announce a group that it serves again. */
void sl_group_announce(struct sl_engine *e, struct sl_group *group);
/* If the host serves the group, make it announce the group again, and repeat GROUP_ACQUIRED. */
void sl_group_reemit_acquired(struct sl_engine *e, struct sl_group *group);
/* Return true if another voter that enters maintenance must not count on this node's vote. */
bool sl_drain_is_voter_away(const struct sl_engine *e);

/* serving.c */
/* Begin a term, let the host serve the group until `until_ns`, and emit GROUP_ACQUIRED. */
void sl_group_open_fence(struct sl_engine *e, struct sl_group *group, uint64_t term,
                         uint64_t until_ns, enum sl_group_reason reason);
/*
 * If the host serves the group, make it stop, and emit GROUP_RELEASED. The caller sets the state.
 * The table is closed too, unless a handover waits for its last writes.
 */
void sl_group_close_fence(struct sl_engine *e, struct sl_group *group, enum sl_group_reason reason);
/* Become a standby, and schedule the ASKs that release its votes. */
void sl_group_release(struct sl_engine *e, struct sl_group *group, enum sl_group_reason reason);

/* fitness.c */
void sl_group_hold_down(const struct sl_lease *lease, struct sl_group *group);
/* Call this before changing the state, so that the hold-down counts from the end of a fault. */
void sl_group_update_fitness(struct sl_engine *e, struct sl_group *group);
/* Return the fault that impairs this eligible node, or `otherwise` if it has none. */
enum sl_group_reason sl_group_impairment_or(const struct sl_group *group, uint32_t otherwise);
bool sl_group_should_preempt(const struct sl_group *group, uint32_t owner);

/* reports.c */
void sl_group_emit_event(struct sl_engine *e, const struct sl_group *group, enum sl_event_type type,
                         uint64_t id, enum sl_group_reason reason);
void sl_lease_publish_owner(struct sl_engine *e, struct sl_group *group, uint64_t owner_id,
                            uint32_t votes, uint64_t until_ns);
void sl_lease_publish_owner_reason(struct sl_group *group, enum sl_group_reason reason);
void sl_lease_publish_voters(struct sl_lease *lease);

/* frames.c */
/*
 * Handle an input with one lease record, or drop it if failover is not configured. Return true if
 * it was an ASK for this node that passed the sender and CPU budget checks.
 */
bool sl_lease_handle_input(struct sl_engine *e, const struct sl_input *input);

/* send.c */
void sl_lease_send_once(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                        const struct sl_endpoint *to);
/*
 * Send a record to member `id` on both planes, if there are two. A lease could otherwise expire
 * before probing detects a failed path.
 */
void sl_lease_send(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                   const struct sl_endpoint *to);
/* Refresh *endpoint from the view if the member is known. Return true if *endpoint is usable. */
bool sl_lease_find_endpoint(const struct sl_engine *e, uint64_t id, struct sl_endpoint *endpoint);

/*
 * Queue a HANDOVER, to be sent SL_LEASE_SENDS times. `to` is a candidate index, or
 * SL_LEASE_NO_CANDIDATE for all other candidates.
 */
void sl_handover_queue(struct sl_lease *lease, struct sl_group *group, enum sl_handover_step step,
                       uint32_t to);
void sl_handover_send(struct sl_engine *e);

/* voter.c */
/* Keep an entry for each ID of the list. sl_voter_has_space() must have returned true. */
void sl_voter_configure(struct sl_lease *lease);
bool sl_voter_has_space(struct sl_lease *lease);
/* Return NULL if the instance is unknown, or has another list of IDs than the ASK refers to. */
const struct sl_requester *sl_voter_find_requester(struct sl_lease *lease, uint64_t id,
                                                   const struct sl_ask *ask);
/* Return true if the member's recent ASKs say that it takes part in a group with one of the IDs. */
bool sl_voter_knows_as_active(const struct sl_engine *e, uint64_t id,
                              const struct sl_group_identity *ids);
/* Return true if the member is a voter, or a candidate of any group. */
bool sl_lease_is_peer(struct sl_lease *lease, uint64_t id);
/*
 * Process a vote request (ASK) and fill in the reply (GRANT). Return false if no reply should be
 * sent.
 */
bool sl_voter_handle_vote_request(struct sl_engine *e, uint64_t id, const struct sl_ask *ask,
                                  struct sl_grant *grant);
/** Return an upper bound on the group ID comparisons needed to handle this vote request. */
uint32_t sl_voter_max_group_comparisons(struct sl_lease *lease, uint64_t id,
                                        const struct sl_ask *ask);
/*
 * Shorten a GRANT by merging its list of vote holders into one entry, with member ID 0 and the
 * earliest expiry. A single holder is left unchanged.
 */
void sl_voter_merge_holders(struct sl_grant *grant);
/*
 * Return a requester other than `except` that holds this vote or an overlapping one, or NULL.
 * `vote` is an index in the vote table.
 */
const struct sl_requester *sl_voter_find_vote_holder(const struct sl_lease *lease, uint32_t vote,
                                                     const struct sl_requester *except);

uint64_t sl_voters_id_at(const struct sl_engine *e, const struct sl_failover_voters *list,
                         uint32_t i);
void sl_voters_set(struct sl_engine *e, const struct sl_failover_voters *list);
/* Return NULL if the member is not a voter. */
struct sl_voter *sl_voters_find(struct sl_lease *lease, uint64_t id);
/* If the sender is in the proposed voter list and is able to vote, record that it replied. */
void sl_proposal_handle_grant(struct sl_lease *lease, uint64_t id, const struct sl_grant *grant);
void sl_voters_handle_member_change(struct sl_engine *e, uint64_t id);
/* Record whether the sender, if it is a voter, is stopping. */
void sl_voters_handle_vote_request(struct sl_engine *e, uint64_t id, const struct sl_ask *ask);
/* Update step_ns and quorum_lost_ns from the voters' replies. */
void sl_voters_update_reachability(struct sl_engine *e);
struct sl_votes sl_voters_tally(const struct sl_engine *e, uint32_t group);

/* terms.c */
/* Return a term that another node has sent, or 0 if no honest node could have reached it. */
uint64_t sl_term_if_plausible(const struct sl_engine *e, uint64_t term);
/*
 * If this node is acquiring a group, advance highest_term to a number that its votes would issue.
 */
void sl_terms_propose_next(struct sl_engine *e);
/* Return a number that a majority has issued for this node's next term of the group, or 0. */
uint64_t sl_terms_find_issued(const struct sl_lease *lease, const struct sl_group *group);

/* contenders.c */
/* Keep a contender for each other candidate of the groups that name this node, and no others. */
void sl_contenders_relink(struct sl_engine *e);
/* Return NULL if the member is not a candidate for any of this node's groups. */
struct sl_contender *sl_contenders_find(struct sl_lease *lease, uint64_t id);
void sl_contenders_write_roles(const struct sl_engine *e, const struct sl_requester *requester,
                               struct sl_grant *grant);
void sl_contenders_handle_vote_request(struct sl_engine *e, uint64_t id, const struct sl_ask *ask);
/* Start to wait for the replies to the ASK that is being sent. */
void sl_contenders_await_replies(struct sl_lease *lease);
/* Call it after a contender's reply, and when it has departed. */
void sl_contenders_handle_roles(struct sl_engine *e, const struct sl_contender *contender);
void sl_contender_handle_grant(const struct sl_lease *lease, struct sl_contender *contender,
                               const struct sl_grant *grant);
struct sl_contention sl_contenders_evaluate(const struct sl_engine *e,
                                            const struct sl_group *group);
/* Return the bitmap for sl_group_report::ineligible. */
uint32_t sl_contenders_find_ineligible(const struct sl_engine *e, const struct sl_group *group);

/* Return true if the group's owner is a candidate, and not known to lack an address or to be deaf.
 */
bool sl_contenders_is_served(const struct sl_engine *e, const struct sl_group *group);

/* check.c */
/* `extras` has an element for each group, or is NULL. Return 0, or -EINVAL with a message. */
int sl_lease_check_config(const struct sl_config *config, const struct sl_group_extras *extras,
                          char *errbuf, size_t errbuf_size);

/* change.c */
/* Install the groups that the node starts with. `memory` has an element for each. */
void sl_groups_start(struct sl_engine *e, const struct sl_failover_config *config,
                     struct sl_table_memory *memory);

/* change_guard.c */
/* Return 0 if the change can be applied, or else like sl_ownership_set_groups(). */
int sl_change_check(struct sl_engine *e, struct sl_group_change *change);
/* Return what the change has at any index. A vacancy is all zeros. */
const struct sl_group_config *sl_change_config(const struct sl_group_change *change,
                                               uint32_t index);
enum sl_part sl_change_next_part(const struct sl_engine *e, const struct sl_group *group,
                                 const struct sl_group_config *next);
bool sl_change_keeps_table(const struct sl_engine *e, const struct sl_group *group,
                           const struct sl_group_config *next);

/* copies.c; the functions do nothing for a group without a table */
int sl_copies_check_config(const struct sl_config *config, char *errbuf, size_t errbuf_size);
/* Allocate the slots, and the tables that the node starts with. */
bool sl_copies_create(struct sl_engine *e, struct sl_arena *arena);
/* Create the group's table, or apply a change to it. `is_new` says that the group did not have it.
 */
void sl_copies_configure(struct sl_engine *e, struct sl_group *group, bool is_new,
                         struct sl_table_memory *memory);
void sl_copies_detach(struct sl_engine *e, struct sl_group *group);
bool sl_copies_has_keys(const struct sl_group *group);
void sl_copies_write_reports(const struct sl_engine *e, const struct sl_requester *requester,
                             struct sl_grant *grant);
void sl_copies_handle_grant(struct sl_lease *lease, uint64_t id, const struct sl_grant *grant);

/* Disregard the position that a candidate has reported, so that an attempt waits for its next. */
void sl_copies_expire_report(struct sl_group *group, uint32_t candidate);
/* Return what to wait for before serving. `owner_id` is another node that reports serving, or 0. */
enum sl_copy_wait sl_copies_update(struct sl_engine *e, struct sl_group *group, uint64_t owner_id);
void sl_copies_begin_term(struct sl_engine *e, struct sl_group *group);
/* The table takes the last writes of the term until sl_copies_close(). */
void sl_copies_end_term(struct sl_engine *e, struct sl_group *group);
void sl_copies_close(struct sl_engine *e, struct sl_group *group);
/* Return true if the candidate has reported no table, as it may during a rolling change. */
bool sl_copies_lacks_table(const struct sl_group *group, uint32_t candidate);
/* Return false if this node knows that the candidate would have to fetch the table first. */
bool sl_copies_is_current(const struct sl_group *group, uint32_t candidate);
/* Return true if the candidate is no owner, and has a subscription that has never been read. */
bool sl_copies_is_unread(const struct sl_group *group, uint32_t candidate);
/* Return true if the candidate's copy is current, and not unread. */
bool sl_copies_is_usable(const struct sl_group *group, uint32_t candidate);
/* Return true if the group has a table, and only this node has a current copy that will stay. */
bool sl_copies_has_only_copy(const struct sl_engine *e, const struct sl_group *group);

/* Return true if a successor's copy has become worse than behind, as it does in a restart. */
bool sl_copies_is_lost(const struct sl_group *group, uint32_t candidate);
enum sl_precedence { SL_PRECEDENCE_OWN, SL_PRECEDENCE_EQUAL, SL_PRECEDENCE_RIVAL };
/* Decide between two owners by which has had more to do with clients. */
enum sl_precedence sl_copies_compare_rival(const struct sl_engine *e, const struct sl_group *group,
                                           uint64_t rival_id);
/* Call this when the process has been restored from a snapshot. */
void sl_copies_renew_runs(struct sl_engine *e);

/* address_probe.c */
/* Forget the answers so far. Call it when this node begins or ceases to serve. */
void sl_address_probe_reset(struct sl_group *group);
/* Treat the addresses as free for a moment, unless a probe is answered. */
void sl_address_probe_assume_free(const struct sl_lease *lease, struct sl_group *group);
/* Process the answer to the latest probe, if it is due. */
void sl_address_probe_collect(struct sl_engine *e, struct sl_group *group,
                              const struct sl_contention *contention);
/* Send a probe if one is due. Return when the group must be updated again. */
uint64_t sl_address_probe_send(const struct sl_lease *lease, struct sl_group *group,
                               const struct sl_votes *votes,
                               const struct sl_contention *contention);
/* Return true if some address of the group answers no pings, or there is nothing to probe. */
bool sl_address_probe_is_free(const struct sl_lease *lease, const struct sl_group *group);
/* Return true if an owner without a majority must leave the addresses to another host. */
bool sl_address_probe_must_stop(const struct sl_lease *lease, const struct sl_group *group);

/* vote_requests.c */
void sl_candidate_send_vote_request(struct sl_engine *e);
/*
 * Send a vote request (ASK) to the voter that a proposed voter list adds, to check that it
 * responds. Its votes do not count until the list is installed.
 */
void sl_candidate_query_new_voter(struct sl_engine *e);
void sl_candidate_handle_grant(struct sl_engine *e, uint64_t id, struct sl_grant *grant);
/* Return when the next vote request (ASK) is due, ignoring per-group deadlines. */
uint64_t sl_candidate_next_vote_request_ns(const struct sl_lease *lease);
/* Return when the owner of `group` repeats its renewal. */
uint64_t sl_candidate_repeat_renewal_ns(const struct sl_lease *lease, const struct sl_group *group);
/*
 * Return the end of a lease that the latest vote request renews. Even a lease without votes ends
 * then, so the host stops serving if this node hangs.
 */
uint64_t sl_candidate_renewed_expiry_ns(const struct sl_lease *lease);
/*
 * Return true if a majority replied to the latest vote request (ASK) or to one of the `missed`
 * before it. On a long path, the next ASK is sent before the replies arrive.
 */
bool sl_candidate_has_majority_replied(const struct sl_lease *lease, uint32_t missed);

/* candidate.c */
struct sl_lease_due {
    uint64_t ask_ns, update_ns;
};
/*
 * Run one group's state machine, and move the deadlines in `due` earlier if the group needs that.
 */
void sl_candidate_update_group(struct sl_engine *e, struct sl_group *group,
                               struct sl_lease_due *due);

/* handover.c */
/* If this node is the owner, ask its standbys to confirm all changes so far. */
void sl_handover_prepare(struct sl_engine *e, struct sl_group *group);
/* Return false if the owner should keep serving, although that candidate is a standby. */
bool sl_handover_may_release_to(const struct sl_engine *e, const struct sl_group *group,
                                uint32_t candidate);
/* Return to SL_HANDOVER_IDLE, without waiting for the last writes. */
void sl_handover_cancel(struct sl_engine *e, struct sl_group *group);
/* Give up the group or the attempt to acquire it, because this node has become ineligible. */
void sl_handover_withdraw(struct sl_engine *e, struct sl_group *group,
                          enum sl_group_reason blocker);
void sl_handover_update(struct sl_engine *e, struct sl_group *group,
                        const struct sl_contention *contention, struct sl_lease_due *due);
/* Return contention->copy_wait or, once that has ended, the wait for this node's subscribers. */
enum sl_copy_wait sl_handover_extend_wait(struct sl_engine *e, struct sl_group *group,
                                          const struct sl_contention *contention);
/* Request the group from its owner. */
void sl_handover_accept_invitation(struct sl_lease *lease, struct sl_group *group);
/* Start a handover with a candidate, at most once for each of its replies. */
void sl_handover_propose(struct sl_lease *lease, struct sl_group *group, enum sl_handover_step step,
                         uint32_t to);
void sl_lease_handle_handover(struct sl_engine *e, uint64_t id, const struct sl_handover *handover);

/* retire.c */
/* A node that ceases to take part must not want the group. It frees the table. */
void sl_group_set_part(struct sl_engine *e, struct sl_group *group, enum sl_part part);
/* Return true if the candidate runs, and takes part as far as this node knows. */
bool sl_group_has_active_candidate(const struct sl_engine *e, const struct sl_group *group,
                                   uint32_t candidate);
/* Advance this node's retirement, and publish which retiring candidates still take part. */
void sl_retirement_update(struct sl_engine *e, struct sl_group *group, struct sl_lease_due *due);

/* move.c */
void sl_move_set_target(struct sl_group *group, uint32_t to);
void sl_move_continue(struct sl_engine *e, struct sl_group *group,
                      const struct sl_contention *contention, struct sl_lease_due *due);
void sl_move_publish_ineligible(const struct sl_engine *e, struct sl_group *group);

/* name_keys.c */
/* Remember the key of a live member in each list that has its name. */
void sl_name_keys_record(struct sl_engine *e, uint64_t id);
/* The module's rejects_claim and forget_name hooks. */
bool sl_name_keys_reject_claim(const struct sl_engine *e, const struct sl_record *claim);
bool sl_name_keys_forget(struct sl_engine *e, uint64_t id);

/* listings.c */
/* Schedule sl_listings_update(), because this node's term or a member's state has changed. */
void sl_listings_mark_candidacies(struct sl_engine *e);
void sl_listings_mark_own(struct sl_engine *e, const struct sl_group *group);
void sl_listings_mark_member(struct sl_engine *e, uint64_t id);
/* The module's key_changed hook. */
void sl_listings_handle_key_change(struct sl_engine *e, const struct sl_items_change *change);
/* Write and read what is stale. Return true if another candidate lists a different term. */
bool sl_listings_update(struct sl_engine *e);
/* Return the ID of the candidate that has the owner tag, or 0. */
uint64_t sl_listings_find_owner(const struct sl_engine *e, const struct sl_group *group);

/* planes.c */
/* Update the group's SL_GROUP_BLOCKER_NO_PLANE blocker. Call it before updating the group. */
void sl_group_track_planes(struct sl_engine *e, struct sl_group *group, struct sl_lease_due *due);

/* tracking.c */
/* Call it when SL_GROUP_BLOCKER_NO_GATEWAY is set. */
void sl_tracking_record_loss(const struct sl_engine *e, struct sl_group *group);
/*
 * Return true if the group needs no quorum, and this node reaches neither a majority, nor a
 * contender, nor its tracked address. It may then be unable to receive.
 */
bool sl_tracking_hears_nobody(const struct sl_lease *lease, const struct sl_group *group);
/* Return true if it also lost them together, so that it must not serve. */
bool sl_tracking_is_deaf(const struct sl_lease *lease, const struct sl_group *group);

/*
 * Return true if this node's ASKs request votes for the group. An owner that hears nobody does
 * without them, or a contender that returns would vote for it instead of taking over.
 */
static inline bool sl_group_requests_votes(const struct sl_lease *lease,
                                           const struct sl_group *group)
{
    return group->state == SL_GROUP_OWNER ? !sl_tracking_hears_nobody(lease, group)
                                          : sl_group_is_wanted(group);
}

/* drain.c */
/* Set whether the drain needs another candidate for the group. It does not if this one is blocked.
 */
void sl_drain_require_successor(const struct sl_engine *e, struct sl_group *group,
                                bool is_required);
/* Enter SL_DRAIN_CHECKING, or SL_DRAIN_RELEASED. */
void sl_drain_begin(struct sl_engine *e, enum sl_drain_goal goal);
void sl_drain_release(struct sl_lease *lease);
/* Return the worst coverage of any group. Unless it is served, publish that group as the blocker.
 */
enum sl_coverage sl_drain_find_coverage(struct sl_engine *e);
/* Return true if the other voters, a successor, or an owner cannot do without this node's vote. */
bool sl_drain_is_vote_needed(const struct sl_engine *e);
/* Return true if no successor has acquired a released group by the deadline, or none can. */
bool sl_drain_has_lost_successor(struct sl_engine *e);
/*
 * Advance a pending drain, and move `due` earlier if the drain needs to query the other candidates
 * sooner. Call it before updating the groups.
 */
void sl_drain_advance(struct sl_engine *e, struct sl_lease_due *due);
/*
 * Start or continue a drain or a check. Return -EINPROGRESS if it is running, 0 if none is needed,
 * or -EAGAIN if a check must wait for a drain.
 */
int sl_drain_request(struct sl_engine *e, const struct sl_service_command *command);
/* Return -EINPROGRESS, 0 once the drain is complete, or the error of the guard (service.h). */
int sl_drain_get_result(struct sl_engine *e);

/* id_list.c */
/* `extras` may be NULL. */
struct sl_group_identity sl_identity_from_config(const struct sl_cluster *cluster,
                                                 const struct sl_group_config *config,
                                                 const struct sl_group_extras *extras);
/* Return true if `id` shares the group's name, any of its addresses, or its table. */
bool sl_identity_overlaps(const struct sl_group_identity *ids, const struct sl_group_id *id);
bool sl_identities_overlap(const struct sl_group_identity *a, const struct sl_group_identity *b);
/* Return true if the group has every address of `id`. */
bool sl_identity_covers(const struct sl_group_identity *ids, const struct sl_group_id *id);
/* Call it when the groups have changed, or this node's part in one has begun or ended. */
void sl_id_list_rebuild(struct sl_lease *lease);
void sl_id_list_add_to_ask(const struct sl_lease *lease, struct sl_ask *ask);
/* Make a GRANT refer to the indexes of groups instead of positions in the list. */
void sl_id_list_translate_grant(const struct sl_lease *lease, struct sl_grant *grant);

__END_DECLS
