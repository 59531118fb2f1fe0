/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The state of lease/, and the functions that its files share. All times are of the leases' clock.
 */
#include "lib/gossip/node/core.h"
#include "lib/modules/lease/frames.h"
#include "lib/modules/lease/lease_record.h"
#include "lib/modules/lease/ownership.h"

__BEGIN_DECLS

#define SL_LEASE_MS       1000000ull
#define SL_LEASE_NEVER    UINT64_MAX
#define SL_LEASE_ASKS     64 /* the latest ASKs, whose answers count */
#define SL_LEASE_SENDS    3  /* copies of what hands a group over, and ASKs of one try */
#define SL_LEASE_NOBODY   SL_OWNER_CANDIDATES_MAX
#define SL_LEASE_ELIGIBLE SL_OWNER_MAJORITY /* in the place of an obstacle: there is none */
/* No promise of an earlier life or list lasts longer. */
#define SL_LEASE_WAIT_NS  SL_OWNER_LEASE_NS_MAX

/* ---- this node as a witness ---- */

/* One life of a candidate. */
struct sl_asker {
    uint64_t id; /* 0: the entry is free */
    uint64_t life;
    uint64_t until_ns; /* end of all promises to it */
    uint32_t number;   /* of its newest ASK */
    uint32_t count;
    uint16_t promises[SL_OWNER_GROUPS_MAX]; /* by place in its list of groups */
};

/* One group. The first entries are those of the configured groups, in their order. Entries whose
 * ids overlap are never promised to different askers at once. */
struct sl_vote {
    struct sl_group_id group_id;
    bool has_overlap; /* false: no other entry's id overlaps, so no search is needed */
    uint16_t holder;  /* 1 + index of the asker; 0: none */
    uint16_t users;   /* askers that list it, and the configuration; 0: the entry is free */
};

struct sl_granted_votes {
    uint64_t ready_ns; /* end of the silence after a start */
    /* The list by which this node votes. It follows the node's own once no candidate has asked by
     * the one before, so that no order of reloads takes an owner's votes. */
    uint16_t version;
    uint64_t voters_hash;
    uint64_t in_use_ns; /* until then, a candidate that has that list may ask again */
    uint32_t count;     /* later entries of `all` have never been used */
    struct sl_asker askers[SL_OWNER_ASKERS_MAX];
    struct sl_vote all[SL_OWNER_VOTES_MAX];
};

/* ---- this node as a candidate ---- */

/* What this node knows of another candidate (contenders.c). */
struct sl_contender {
    uint64_t id, life;
    struct sl_endpoint endpoint; /* stays when the view forgets the member */
    bool lacks_groups;
    uint64_t
        same_list_ns; /* from then on it has only this node's witnesses; 0: others, or not known */
    uint64_t silent_ns; /* when the first ASK after its last answer was sent; 0: none was */
    uint64_t asked_ns;  /* when the ASK that brought `roles` was sent; 0: there is no answer */
    uint32_t number;    /* of that ASK */
    uint64_t round_trip_ns;
    uint8_t roles[SL_OWNER_GROUPS_MAX];         /* enum sl_role, by group */
    struct sl_group_bits unconfirmed, impaired; /* as in struct sl_grant */
};

/* What this node knows of one witness. */
struct sl_voter {
    uint64_t id;
    struct sl_contender as_contender;
    bool refuses_list;
    bool has_agreed;       /* it has had this node's list, or the list came by a checked step */
    uint64_t heard_ns;     /* when its newest answer came, also one with flags */
    struct sl_grant grant; /* its newest answer without flags */
    uint64_t asked_ns;     /* when the ASK of `grant` was sent; 0: there is no answer */
    uint64_t answered_ns;  /* when `grant` came */
    uint64_t round_trip_ns;
    uint64_t has_list_ns; /* since when it is known to have this node's list; 0: it is not */
    uint16_t version;
    uint8_t holders[SL_OWNER_GROUPS_MAX];   /* by group: 1 + index in `grant`; 0: it is free */
    uint64_t valid_ns[SL_OWNER_GROUPS_MAX]; /* how long its promise of each group counts */
};

struct sl_group {
    const struct sl_owner_group *config;
    struct sl_group_id id;
    uint64_t candidates[SL_OWNER_CANDIDATES_MAX]; /* ids, in the configuration's order */
    uint32_t self;                                /* this node's index there, or SL_LEASE_NOBODY */
    uint32_t obstacles;                           /* the host's */
    struct sl_contender *contenders[SL_OWNER_CANDIDATES_MAX]; /* by candidate; NULL for this node */

    bool is_wanted;         /* ASKs ask for it */
    uint32_t first_number;  /* answers to earlier ASKs do not count */
    uint32_t wanted_number; /* the last ASK before the present try */
    uint64_t wanted_ns;     /* when that try began */
    bool was_elected;       /* it has had a majority since it began to serve */
    uint64_t until_ns;      /* the host's deadline; 0: not served. Any thread loads it */
    uint64_t try_ns;        /* while it is not wanted: when to ask for it; 0: not planned */
    uint64_t try_end_ns;    /* while it is wanted and not served: when to give the votes back */
    uint64_t rest_ns;       /* no try is planned for an earlier time */
    uint64_t take_back_ns;  /* when to request it from a worse owner */
    uint32_t take_backs;    /* in a row after which this node did not keep the group for long */
    bool is_taking_back;    /* the last REQUEST was a take-back */
    uint64_t taken_back_ns; /* when the last of these take-backs got the group */
    uint64_t offer_ns;      /* when an owner that is impaired invites the others again */
    uint64_t last_owner_id;
    bool needs_successor; /* this node was eligible when the pending drain began */
    bool was_impaired;    /* at that time */

    /* The HANDOVER that is being sent. */
    uint8_t note_step, note_sends;
    uint8_t note_to; /* a bit for each candidate */

    struct sl_owner_report report;
};

enum sl_drain_phase {
    SL_DRAIN_IDLE,
    SL_DRAIN_CHECKING, /* still eligible; waiting for a standby or another owner of each group */
    SL_DRAIN_RELEASED, /* not eligible; waiting until others serve each group */
    SL_DRAIN_REFUSED,  /* eligible again; the caller has not collected the result yet */
};

/* A guarded drain (drain.c). */
struct sl_drain {
    enum sl_drain_phase phase;
    uint32_t last_stale_number;           /* the last ASK before this phase */
    uint64_t deadline_ns;                 /* of this phase */
    uint64_t started_ns;                  /* the caller's first call */
    uint64_t requested_ns;                /* the caller's latest call */
    const struct sl_owner_group *blocker; /* written by the engine, read by any thread */
};

/* The check that a majority of a proposed list of witnesses is able to vote (voter.c). */
struct sl_proposal {
    uint64_t voters_hash;
    uint64_t expires_ns; /* 0 if there is no proposal */
    uint64_t next_ask_ns;
    uint32_t last_stale_number; /* the last ASK before the proposal */
    uint32_t count;
    uint64_t ids[SL_OWNER_VOTERS_MAX];
    uint32_t replied; /* bit mask over `ids` */
};

struct sl_lease {
    const struct sl_ownership_config *config;
    sl_owner_confirm_fn is_confirmed; /* NULL if the lease alone makes the host serve */
    struct sl_timer timer;
    uint64_t now_ns, started_ns, promise_ns, life;

    uint16_t version; /* of the list of witnesses */
    uint64_t voters_hash;
    uint64_t list_ns; /* since when this node has the list */
    uint32_t voter_count;
    struct sl_voter voters[SL_OWNER_VOTERS_MAX];
    struct sl_contender newcomer; /* the witness that `proposal` adds, if any */
    struct sl_proposal proposal;
    uint32_t report_count; /* any thread loads it */
    struct sl_owner_voter_report reports[SL_OWNER_VOTERS_MAX];

    struct sl_group groups[SL_OWNER_GROUPS_MAX];
    bool is_candidate, is_voter;

    uint32_t number;                 /* of the latest ASK */
    uint64_t sent_ns[SL_LEASE_ASKS]; /* by number; 0: not sent */
    uint64_t renew_ns;               /* when an owner sends the next ASK */
    uint64_t step_ns;                /* longer than a round trip to any witness that answers */
    uint64_t short_ns; /* since when too few witnesses answer; 0: a majority answers */
    uint32_t retries;  /* waits in a row after which the ASK was not enough */
    uint32_t repeats;  /* ASKs still to be sent because a group was given up */
    bool must_ask;
    uint64_t notes_ns; /* when to send HANDOVERs; 0: there are none */

    struct sl_drain drain;
    struct sl_granted_votes promises;
    struct sl_cpu_budget peer_budget;      /* for configured witnesses and candidates */
    struct sl_cpu_budget bystander_budget; /* for all other members */
    uint32_t contender_count;
    struct sl_contender contenders[SL_OWNER_GROUPS_MAX * (SL_OWNER_CANDIDATES_MAX - 1)];
};

/* What the rivals that answer say of one group. */
struct sl_rivalry {
    uint64_t owner_id, owner_ns; /* one that serves, and until when its answer counts; 0: none */
    bool may_begin, must_stop;
    bool is_contested;      /* this node needs the consent of some rivals */
    bool is_silent;         /* one of these does not answer */
    uint64_t round_trip_ns; /* the longest to one of these */
    uint32_t standbys;
    uint32_t answering; /* a bit for each candidate that has a role */
};

/* What the witnesses that answer say of one group. */
struct sl_votes {
    uint32_t answers;
    uint32_t free;         /* witnesses at which the group is free, or this node's */
    uint64_t free_ns;      /* when a majority will be free; SL_LEASE_NEVER: too few answers */
    uint64_t contender_id; /* the other member with the most votes; 0: there is none */
    uint32_t contender_votes;
    uint64_t contender_ns; /* when the last of these votes ends */
};

static inline uint64_t sl_lease_least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t sl_lease_most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline uint32_t sl_lease_majority(const struct sl_lease *l)
{
    return l->voter_count / 2 + 1;
}

/* How long a promise counts, from the sending of its ASK. One clock may run at 0.9 and the other at
 * 1.1 of true time, and 0.8 is less than 0.9 / 1.1. */
static inline uint64_t sl_lease_length_ns(const struct sl_lease *l)
{
    return l->promise_ns / 5 * 4;
}

static inline uint64_t sl_lease_asked_ns(const struct sl_lease *l)
{
    return l->sent_ns[l->number % SL_LEASE_ASKS];
}

/* These obstacles may hit all candidates alike, and an owner that has them is better than none. */
#define SL_LEASE_IMPAIRMENTS \
    (1u << SL_OWNER_NO_GATEWAY | 1u << SL_OWNER_NO_PLANE | 1u << SL_OWNER_UNREACHABLE)

static inline bool sl_group_is_impaired(const struct sl_group *g)
{
    return (g->obstacles & SL_LEASE_IMPAIRMENTS) != 0;
}

/* Numbers of ASKs wrap around. */
static inline bool sl_lease_is_newer(uint32_t number, uint32_t than)
{
    return (int32_t)(number - than) > 0;
}

/* Have too few witnesses answered for this time? */
static inline bool sl_lease_has_been_short(const struct sl_lease *l, uint64_t for_ns)
{
    return l->short_ns != 0 && l->now_ns - l->short_ns >= for_ns;
}

/* Answers are missing for longer than a loss of frames explains. */
static inline bool sl_lease_is_isolated(const struct sl_lease *l)
{
    return sl_lease_has_been_short(l, l->promise_ns / 2);
}

static inline uint32_t sl_lease_index(const struct sl_lease *l, const struct sl_group *g)
{
    return (uint32_t)(g - l->groups);
}

static inline bool sl_drain_is_pending(const struct sl_lease *l)
{
    return l->drain.phase == SL_DRAIN_CHECKING || l->drain.phase == SL_DRAIN_RELEASED;
}

/* lease.c */
/* Does all that is due or follows from a change of this node, and sets the timer. */
void sl_lease_turn(struct sl_engine *e);
void sl_lease_read_clock(struct sl_lease *l);
/* Begins a command. false: this node has no `ownership`. */
bool sl_lease_enter(struct sl_engine *e, uint64_t now_ns);

/* Index of the member among the candidates, or SL_LEASE_NOBODY. */
uint32_t sl_group_candidate(const struct sl_group *g, uint64_t id);
bool sl_group_is_better(const struct sl_group *g, uint32_t candidate, uint32_t than);
/* Plans a try for this node's turn: each better candidate that is up asks one step earlier. */
void sl_group_plan_try(struct sl_engine *e, struct sl_group *g);
/* Why this node is not eligible; SL_LEASE_ELIGIBLE: it is. */
enum sl_owner_reason sl_group_blocker(const struct sl_engine *e, const struct sl_group *g);
void sl_group_want(struct sl_lease *l, struct sl_group *g);
/* Opens the host's fence until until_ns, unless it is open for longer. */
void sl_group_serve(struct sl_engine *e, struct sl_group *g, uint64_t until_ns,
                    enum sl_owner_reason why);
/* Closes the host's fence. */
void sl_group_close(struct sl_engine *e, struct sl_group *g, enum sl_owner_reason why);
/* Closes the fence, and then gives the witnesses' promises back. */
void sl_group_give(struct sl_engine *e, struct sl_group *g, enum sl_owner_reason why);

void sl_report_owner(struct sl_engine *e, struct sl_group *g, uint64_t owner_id, uint32_t votes,
                     uint64_t until_ns);
void sl_report_why(struct sl_group *g, enum sl_owner_reason why);
void sl_report_voters(struct sl_lease *l);

/* voter.c */
void sl_voter_start(struct sl_lease *l);
/* The GRANT may name up to SL_HOLDERS_MAX holders. false: the ASK gets no answer. */
bool sl_voter_answer(struct sl_engine *e, uint64_t id, const struct sl_ask *ask,
                     struct sl_grant *grant);
/** Return an upper bound on the group IDs that sl_voter_answer() compares for this ASK. */
uint32_t sl_voter_max_comparisons(struct sl_lease *l, uint64_t id, const struct sl_ask *ask);
/* Shortens a GRANT to one holder: several become the holder 0, until the first promise ends. */
void sl_voter_sum_up(struct sl_grant *grant);
/* The asker to which a group, or one that overlaps with it, is promised now; NULL: none but
 * `except`. */
const struct sl_asker *sl_voter_holder(const struct sl_lease *l, uint32_t group,
                                       const struct sl_asker *except);

void sl_voters_set(struct sl_engine *e, const struct sl_owner_voters *list);
/* NULL: the member is no witness. */
struct sl_voter *sl_voters_find(struct sl_lease *l, uint64_t id);
/* Count a reply toward the proposed list of witnesses. */
void sl_proposal_handle_grant(struct sl_lease *l, uint64_t id, const struct sl_grant *grant);
/* Updates step_ns and short_ns. */
void sl_voters_review(struct sl_engine *e);
struct sl_votes sl_voters_count(const struct sl_engine *e, uint32_t group);
/* Does a witness give reason to fear that another majority, of another list, promises the group? */
bool sl_voters_object(const struct sl_lease *l, uint32_t group);
/* When the promises of a majority end. *votes: the promises that count now. */
uint64_t sl_voters_voted_until_ns(const struct sl_lease *l, uint32_t group, uint32_t *votes);

/* contenders.c */
void sl_contenders_add(struct sl_lease *l, struct sl_group *g);
/* NULL: the member is no candidate of this node's groups. */
struct sl_contender *sl_contenders_find(struct sl_lease *l, uint64_t id);
void sl_contenders_write_roles(const struct sl_engine *e, const struct sl_asker *asker,
                               struct sl_grant *grant);
void sl_contenders_note_ask(struct sl_lease *l, uint64_t id, const struct sl_ask *ask);
void sl_contender_take(const struct sl_lease *l, struct sl_contender *r,
                       const struct sl_grant *grant);
struct sl_rivalry sl_contenders_count(const struct sl_engine *e, const struct sl_group *g);

/* candidate.c */
void sl_asking_send(struct sl_engine *e);
/* Sends `newcomer` the latest ASK by the next list, which adds it. No promise of it counts yet. */
void sl_asking_try_newcomer(struct sl_engine *e);
void sl_asking_take(struct sl_engine *e, uint64_t id, const struct sl_grant *grant);
/* When the next ASK is due, apart from the needs of single groups. */
uint64_t sl_asking_due_ns(const struct sl_lease *l);

struct sl_lease_due {
    uint64_t ask_ns, turn_ns;
};
/* Decides about one group, and lowers the times in `due` to the group's needs. */
void sl_candidate_decide(struct sl_engine *e, struct sl_group *g, struct sl_lease_due *due);

void sl_handover_send(struct sl_engine *e);
void sl_handover_take(struct sl_engine *e, uint64_t id, const struct sl_handover *handover);

/* drain.c */
/* Advance a pending drain, and lower `due` to its next ASK. Call it before deciding on groups. */
void sl_drain_advance(struct sl_engine *e, struct sl_lease_due *due);
/* The module's `prepare_service` hook. */
int sl_drain_prepare_service(struct sl_engine *e, uint64_t now_ns,
                             const struct sl_service_command *command);

__END_DECLS
