/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How the engine (gossip/node/budget.c) and the workers (fastpath/) divide the bandwidth limit.
 *
 * The limit includes received traffic, which a node cannot control. When thousands of members
 * gossip at once, some receive over three times the mean (with Poisson arrivals at 15 frames/s, 49
 * frames arrive once in 10^11 seconds). Half of the limit is therefore headroom for probes,
 * replies, and such peaks.
 */
#include <stdint.h>

/* Amounts are per second, in sixteenths of the bandwidth limit. A field that is 0 is not used. */
struct sl_traffic_rule {
    uint8_t share;    /* maximum for this kind */
    uint8_t load;     /* stop while total RX and TX traffic exceeds this */
    uint8_t reserved; /* amount that may be sent regardless of load */
    uint8_t rounds;   /* burst size, in gossip rounds */
    bool preempts_kv; /* kv traffic, up to its share, does not count toward `load` */
};

/* clang-format off */
#define SL_TRAFFIC_RULES(X)                                                                       \
    /* The engine: share, load, reserved, rounds, preempts_kv */                                  \
    X(RUMORS,             4,  8, 2, 1, true)  /* membership updates, also on PINGs */             \
    X(MEMBERS,            0,  8, 0, 0, true)  /* membership sync requests */                      \
    X(STATE,              0,  8, 0, 0, false) /* kv and event sync requests */                    \
    X(KV,                 4,  9, 0, 2, false) /* gossip of kv items and user events */            \
    X(KV_REQUESTED,       0,  9, 0, 0, false) /* items that this node requests */                 \
    X(KV_PRIORITY,        5, 10, 0, 2, false) /* first sends, item replies, rare events */        \
    X(POLICY,             2, 12, 0, 2, false) /* policy gossip and sync requests */               \
    X(MESSAGES,           3,  7, 0, 0, false) /* probes of message recipients */                  \
    X(ACCUSERS,           0, 11, 0, 0, false) /* requested signed accusations */                  \
    X(PINGS,              4, 12, 2, 0, false) /* direct probes */                                 \
    X(HELPERS,            0, 12, 0, 0, false) /* indirect probe requests */                       \
    X(REPLIES,            0, 13, 3, 0, false) /* to validated members, per traffic class */       \
    /* The workers */                                                                             \
    X(LOW_LOAD,           0,  4, 0, 0, false) /* frames that skip the sender lookup */            \
    X(PIGGYBACK,          1,  8, 0, 0, false) /* rumors on replies */                             \
    X(ACKS,               0,  0, 3, 0, false) /* to validated members */                          \
    X(UNVALIDATED_ACKS,   2,  0, 0, 0, false) /* applies only above LOW_LOAD */                   \
    X(RELAYS,             0, 10, 0, 0, false) /* indirect probes for other members */             \
    X(SYNC_REPLIES,       0,  6, 0, 0, false) /* membership, to validated members */              \
    X(UNVALIDATED_SYNCS,  3,  5, 0, 0, false) /* membership, to other senders */                  \
    X(STATE_REPLIES,      0,  6, 0, 0, false) /* kv and event sync replies */                     \
    X(POLICY_REPLIES,     0, 12, 0, 0, false) /* policy sync replies */                           \
    X(SENDER_LOAD,        3,  0, 0, 0, false) /* counted against others, per member */            \
    X(ONE_SENDER,        12,  0, 0, 0, false) /* received from one member, except probes */
/* clang-format on */

/*
 * Reasons for the engine's values:
 * - RUMORS: Refutations have a reserve, because delaying one could get a live member declared dead.
 * - KV: Bursts are allowed, because the newest updates are sent first, so one that misses its round
 *   may wait for a long time.
 * - POLICY: Policy records are rare, and must get through when the kv budget is exhausted.
 * - MESSAGES: These probes stop before the engine's protocol traffic does.
 * - ACCUSERS: Signatures outrank rumors, because a DEAD rumor has no effect without them.
 * - PINGS: An isolated node probes many members per second, and after it reconnects each reply may
 *   be ten times the size of the PING. The share also bounds the final probes after a mass failure.
 * - REPLIES: The per-class reserve keeps a flood in one class from starving the others.
 *
 * Reasons for the workers' values:
 * - LOW_LOAD: Below it, traffic is charged regardless of its sender, which avoids a lookup per
 *   frame. Above it, only validated members are charged, so that others cannot exhaust the rest.
 * - ACKS: The reserve keeps a loaded node from being declared dead. Beyond it, each prober gets one
 *   ACK per second, unless it already considers this node dead: the refutation will reach it.
 * - RELAYS: A member that can reach both sides of a partition receives everyone's requests.
 * - SYNC_REPLIES: Under heavier load, gossip may still deliver the changes, and the requester can
 *   try another peer. The remainder is for the unavoidable traffic after a partition heals.
 * - UNVALIDATED_ACKS, UNVALIDATED_SYNCS: The shares are separate so that a PING flood cannot starve
 *   joining nodes, and small because the requests use as much bandwidth again. The load is low
 *   because thousands of joining nodes may send padded requests to a few members. When 1,000 nodes
 *   join a cluster of 1,000, they overshoot by up to 35 KB before backing off.
 * - STATE_REPLIES: All nodes request state at once after a partition, and the key list in one reply
 *   can trigger six frames of records.
 * - POLICY_REPLIES: Revocations must propagate even while an adversary floods other sync requests.
 * - SENDER_LOAD: It is below every load threshold, so that one member cannot stop any kind of
 *   traffic. The excess counts in full only against the senders that have one.
 */

#define SL_TRAFFIC_NAME(name, ...) SL_TRAFFIC_##name,
#define SL_TRAFFIC_ROW(name, ...)  {__VA_ARGS__},
enum sl_traffic { SL_TRAFFIC_RULES(SL_TRAFFIC_NAME) };
static const struct sl_traffic_rule sl_traffic_rules[] = {SL_TRAFFIC_RULES(SL_TRAFFIC_ROW)};

/* A row of the table. The compiler reduces its fields to constants. */
#define SL_TRAFFIC(name) (sl_traffic_rules[SL_TRAFFIC_##name])

/*
 * Traffic with senders whose address is not validated counts against the bandwidth limit only up to
 * 1/8 of that limit. The engine's replies to such senders are also capped at 1/8.
 */
#define SL_SERVED_SHARE 8

/*
 * The engine's replies to one validated member have their normal priority up to 1/16 of the limit.
 * This is that share in percent, times SL_CPU_SENDER_PARTS. The excess counts like the excess over
 * SENDER_LOAD, and gets no reserve, so it uses only what other traffic leaves.
 */
#define SL_REPLY_BUDGET_PERCENT 25

/*
 * The last sixteenth of UNVALIDATED_SYNCS is kept for addresses that have requested at most 1/N of
 * the limit, so that one host cannot block joins.
 */
#define SL_LIGHT_JOINER_DIVISOR 32

/*
 * While ACKs use at most 1/N of the bandwidth limit, acknowledge an indirect probe through every
 * helper instead of only two. Two helpers are too few under packet loss, and
 * key-value traffic could otherwise keep that restriction in effect indefinitely.
 */
#define SL_LOW_ACK_RATE_DIVISOR 32

/*
 * A sender's PINGs rank as SL_PING_LOW_RATE while they use at most 1/N of the bandwidth limit. With
 * N = 32, three compromised members can use only half of the ACK budget for such PINGs.
 */
#define SL_LOW_PING_RATE_DIVISOR 32u

/*
 * Maximum kv traffic, in sixteenths of the limit, that workers exclude from the load when they
 * decide whether to serve a membership sync. Sustained kv traffic would otherwise block syncs.
 */
#define SL_KV_SIXTEENTHS_MAX 7
#define SL_KV_SIXTEENTHS_MIN 2 /* nothing is excluded while this node sends less */

/*
 * If the change logs share the limit, they use what the other traffic leaves of SL_LOG_LOAD
 * sixteenths. They give way to it, so they count toward its load only beyond SL_LOG_YIELD_LOAD.
 */
#define SL_LOG_LOAD       11
#define SL_LOG_YIELD_LOAD 13

/*
 * While the change logs use more than SL_LOG_BUSY_LOAD sixteenths, the requests of kv anti-entropy
 * get only 1/N of the limit.
 */
#define SL_LOG_BUSY_LOAD       4
#define SL_BUSY_REPAIR_DIVISOR 256
