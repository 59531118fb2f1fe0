/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Handles members that can send but cannot be reached, such as a node behind NAT or a stateful
 * firewall, or one that advertises the wrong address. Runs on the engine thread unless noted.
 *
 * In plain SWIM such a member refutes every accusation, so it flaps and is up most of the time.
 * Only the member can tell this from packet loss: its own probes succeed, no probe arrives, and it
 * is accused. It then adds SL_FIELD_UNREACHABLE to its ALIVE record until probes arrive again.
 *
 * Other nodes report it as down, so that it gets no application traffic, and keep probing it at the
 * normal rate. They do not accuse it as long as it renews that record, which replaces the ACK as
 * proof of liveness.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_reachability {
    /*
     * Bitmap of the slots whose member reports itself unreachable. Other threads use relaxed loads.
     */
    uint64_t *unreachable;

    /* This node's counters when it was last known to be reachable. */
    uint64_t pings, acks, refutations;
    uint64_t silent_since_ns; /* start of the period with ACKs but no incoming PINGs, or 0 */
    uint64_t claimed_ns;      /* when SL_FIELD_UNREACHABLE was last added, renewed, or removed */
    uint64_t polled_acks;     /* the ACK counter at the previous poll */
    uint64_t pings_at_join;   /* the PING counter at the last poll before the join completed */
    uint64_t refusals;        /* see count_refusals(); at the previous poll */
    uint64_t first_refusal_ns, last_refusal_ns;
    uint32_t polls_without_ack;
    uint32_t pings_needed;     /* incoming PINGs required to count as reachable again */
    bool is_joiner;            /* this node has seeds, and is not one of them */
    bool has_established_peer; /* a frame has come from a node that is not joining */
    bool has_signing_peers;    /* see sl_engine_is_unsigned_among_signers(); loaded relaxed */
};

/*
 * Update SL_FIELD_UNREACHABLE in this node's ALIVE record, and the unreachable gauge. Call this
 * once per probe period.
 */
void sl_reachability_poll(struct sl_engine *e);

/* Member observer that tracks SL_FIELD_UNREACHABLE in other members' ALIVE records. */
void sl_reachability_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

/* Return true if peers appear to hold another signing key for this node's name. */
bool sl_reachability_is_key_rejected(const struct sl_engine *e);

/* Return true if the member reported recently that it is unreachable, and must not be accused. */
bool sl_reachability_is_exempt(const struct sl_engine *e, uint32_t slot);

/* Return true if the member reports itself unreachable. Any thread may call this. */
static inline bool sl_reachability_reports_unreachable(const struct sl_reachability *state,
                                                       uint32_t slot)
{
    return (__atomic_load_n(&state->unreachable[slot / 64], __ATOMIC_RELAXED) >> slot % 64 & 1) !=
           0;
}

__END_DECLS
