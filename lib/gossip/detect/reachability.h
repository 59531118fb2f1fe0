/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Handles members that can send but cannot be reached, such as a node behind NAT or a stateful
 * firewall, or one that advertises the wrong address. Runs on the engine thread unless noted.
 *
 * In plain SWIM such a member refutes every accusation, so it flaps and is up most of the time.
 * Only the member can tell this from packet loss: its own probes succeed, no probe arrives, and it
 * is accused. It then adds SL_FIELD_UNREACHABLE to its claim until probes arrive again.
 *
 * Other nodes send it no traffic and keep probing it at the normal rate. They do not accuse it as
 * long as it renews that claim, which replaces the ACK as its sign of life.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_reachability {
    /* One bit per slot for the members whose claim has the field. Other threads load relaxed. */
    uint64_t *unreachable;

    /* This node's counters when it was last known to be reachable. */
    uint64_t pings, acks, refutations;
    uint64_t silent_since_ns; /* the last poll before the first ACK since then */
    uint64_t claimed_ns;      /* when the field was last added, renewed, or removed */
    uint64_t polled_acks;     /* the ACK counter at the previous poll */
    uint64_t pings_at_join;   /* the PING counter at the last poll before the join completed */
    uint64_t auth_failures;   /* packets that failed authentication, at the previous poll */
    uint64_t auth_failed_ns;  /* when that count last grew */
    uint32_t polls_without_ack;
    uint32_t pings_needed;  /* to count as reachable again */
    bool is_joiner;         /* this node has seeds, and is not one of them */
    bool has_signing_peers; /* see sl_engine_is_unsigned_among_signers(); loaded relaxed */
};

/* Update this node's claim and the unreachable gauge. Call it once per probe period. */
void sl_reachability_poll(struct sl_engine *e);

/* Track the field in other members' claims. This is a member observer. */
void sl_reachability_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/* Return true if the member reported recently that it is unreachable, and must not be accused. */
bool sl_reachability_is_exempt(const struct sl_engine *e, uint32_t slot);

/* Return true if the member's claim says that it is unreachable. Any thread may call this. */
static inline bool sl_reachability_is_lost(const struct sl_reachability *r, uint32_t slot)
{
    return (__atomic_load_n(&r->unreachable[slot / 64], __ATOMIC_RELAXED) >> slot % 64 & 1) != 0;
}

__END_DECLS
