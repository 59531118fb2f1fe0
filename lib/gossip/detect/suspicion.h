/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Suspicions: from a failed probe to DEAD. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "lib/base/timers.h"
#include "lib/gossip/member/merge.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* An accuser of a member. */
struct sl_accuser {
    uint64_t id;
    const uint8_t *signature; /* checked; NULL: there is none to pass on */
    bool is_authentic; /* the accuser has said so itself; always true where members do not sign */
};

struct sl_suspicion {
    struct sl_timer timer;
    uint64_t word; /* with status SUSPECT */
    uint64_t raised_ns;
    uint64_t started_ns;                /* moved later if this node stood still meanwhile */
    uint64_t accusers[SL_ACCUSERS_MAX]; /* distinct; the first is the originator */
    uint32_t accuser_count;
    uint64_t death_accuser_id;         /* accuser of a DEAD that is held back here; 0: none */
    uint64_t death_accuser_word;       /* that accuser's word at that time */
    bool death_passed_on;              /* members that accepted the death have sent it, too */
    uint64_t removed_word, remover_id; /* a REMOVED that is held back; 0: none */
    bool is_gone_elsewhere; /* this node probed the member because another view holds it gone */
    bool mine;              /* this node's own probe failed: it may turn the suspicion into DEAD */
};

/* The suspicion of a member; NULL: there is none. */
struct sl_suspicion *sl_suspicion_of(const struct sl_engine *e, uint32_t slot);
/* This node has suspected this life of the member for twice the longest suspicion time. Once is not
 * enough, because some refutations take longer if there are many false accusations. */
bool sl_suspicion_is_long(const struct sl_engine *e, uint32_t slot, uint64_t word);
/* The member is suspected, but at most one node accuses it, and no other view holds it gone. */
bool sl_suspicion_is_lone(const struct sl_engine *e, uint32_t slot);

/* This node's own probe of the member failed. asked: the word that the probe was about; LEFT if the
 * member is removed in another view. */
void sl_suspicion_raise_own(struct sl_engine *e, uint32_t slot, uint64_t asked);
void sl_suspicion_heard(struct sl_engine *e, uint32_t slot, uint64_t word,
                        struct sl_accuser accuser);
/* A record declares a live member dead. first_hand: the accuser sent it. true: the death is held
 * back as a suspicion, and takes effect later unless the member refutes it; *news: the member was
 * not suspected here. false: it was held back for long enough, or there is no room for that. */
bool sl_suspicion_holds_death(struct sl_engine *e, uint32_t slot, uint64_t word,
                              struct sl_accuser accuser, bool first_hand, bool *news);
/* A record says that a live member is removed. That does not show that it is dead, so it becomes a
 * suspicion, and the member is removed once it is declared dead. true: it was not suspected
 * here. */
bool sl_suspicion_holds_removal(struct sl_engine *e, uint32_t slot, uint64_t word,
                                uint64_t remover_id);
/* Merges DEAD or LEFT, which is greater than the member's current word. It becomes a removal if one
 * was held back. */
void sl_merge_gone(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t accuser_id,
                   enum sl_merge_rumor rumor);
/* A member observer: a change of a member's word ends its suspicion. */
void sl_suspicion_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
void sl_suspicion_fire(struct sl_engine *e, uint32_t entry);
/* The final probe, which began at `began_ns`, is over. A failure does not count if this node has
 * received nothing from any member since then. */
void sl_suspicion_final(struct sl_engine *e, uint32_t slot, uint64_t began_ns, bool answered);
/* The final probe got an answer that a liar could have sent: a helper's, or one under the group
 * key. This node declares no death then, but the other accusers still count. */
void sl_suspicion_withdraw(struct sl_engine *e, uint32_t slot);
/* Gives more time to the members that this node accuses, and to those whose deaths are held back,
 * unless they have been suspected for `patience_ns`. */
void sl_suspicion_postpone_all(struct sl_engine *e, uint64_t by_ns, uint64_t patience_ns);
/* Restarts the suspicions of a zone's members, or of all (SL_ZONES_MAX), because the zone, or this
 * node, was out of reach. */
void sl_suspicion_restart(struct sl_engine *e, uint32_t zone);

/* ---- how long a suspicion lasts ---- */

/* Suspicion time after `confirmations` of `wanted` (Lifeguard, section IV.B), in ns. */
uint64_t sl_suspicion_timeout(uint64_t min_ns, uint64_t max_ns, uint32_t confirmations,
                              uint32_t wanted);
/* Number of further accusers that shorten a suspicion to its minimum. 0 in a small cluster, which
 * has too few members to confirm (memberlist, state.go), and in a mass death, where confirmations
 * would fill all rounds. */
uint32_t sl_suspicion_confirmations(const struct sl_engine *e);
/* When the final probe begins: early enough to fail at the end of the suspicion time. */
uint64_t sl_suspicion_probe_ns(struct sl_engine *e, const struct sl_suspicion *s, uint32_t slot);

__END_DECLS
