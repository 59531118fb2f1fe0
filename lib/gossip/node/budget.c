/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/api/macros.h"
#include "lib/gossip/node/core.h"

enum traffic {
    RUMORS,     /* news of members, in rounds and behind PINGs */
    MEMBERS,    /* requests that make views of the members equal */
    STATE,      /* requests that make all other state equal */
    SOFT,       /* rounds of soft state and users' events */
    SOFT_ASKED, /* items of SOFT that this node asks for */
    SOFT_FIRST, /* first copies of a change, answers with items, and events while they are few */
    POLICY,     /* rounds of hard facts, and requests that make them equal */
    SAMPLES,    /* samples for aggregates, which can wait */
    MESSAGES,   /* probes that validate the recipients of messages */
    PINGS,
    HELPERS, /* requests to probe a member from elsewhere */
    ANSWERS, /* the engine's answers to validated members, for each class of traffic */
};

/*
 * What a node may send on its own in any second, in sixteenths of the byte cap. It cannot refuse
 * received frames, and their number varies: when all members gossip at once, one of thousands
 * receives more than three times the mean within a second (Poisson: with a mean of 15 frames, 49
 * come once in 10^11 seconds). So half of the cap is for probes, their answers and such peaks.
 * Soft state may borrow a part of that half, see lent().
 */
static const struct rule {
    uint8_t share;       /* most that this kind sends; 0: only `load` limits it */
    uint8_t load;        /* it stops while all traffic, sent and received, is above this */
    uint8_t always;      /* part of its share that it sends under any load */
    bool displaces_soft; /* soft state's share does not count towards `load` */
    uint8_t rounds;      /* one gossip round may send the share of this many rounds */
    uint8_t borrows;     /* added to `load` while soft state borrows (`lent`) */
} rules[] = {
    /* News and repairs of members must not wait for soft state. A refutation must not wait for any
     * traffic of others, or they would declare its member dead. */
    [RUMORS] =
        {.share = 4, .load = 8, .always = 2, .displaces_soft = true, .rounds = 1, .borrows = 2},
    [MEMBERS] = {.load = 8, .displaces_soft = true, .borrows = 2},
    /* Repairs borrow too, or they would wait until the writes end. They borrow less than new
     * changes, which they would otherwise delay while the cap is full. */
    [STATE] = {.load = 8, .borrows = 2},
    /* Changes of state come in bursts, and the latest go first: a change that finds no room in its
     * round may wait a long time. */
    [SOFT] = {.share = 4, .load = 9, .rounds = 2, .borrows = 3},
    [SOFT_ASKED] = {.load = 9, .borrows = 3},
    [SOFT_FIRST] = {.share = 5, .load = 10, .rounds = 2, .borrows = 3},
    /* Hard facts are few, and are sent also while soft state has used all that it may. */
    [POLICY] = {.share = 2, .load = 12, .rounds = 2, .borrows = 2},
    [SAMPLES] = {.load = 12, .borrows = 3},
    /* These probes stop first, so they never take the room of the protocol's own frames. */
    [MESSAGES] = {.share = 3, .load = 7},
    /* A node that was cut off probes many members a second; once it is reachable again, each may
       answer with ten times as many bytes. The share also limits a node that lost a third of its
       cluster and probes all of these members a last time at once. */
    [PINGS] = {.share = 4, .load = 12, .always = 2, .borrows = 2},
    [HELPERS] = {.load = 12, .borrows = 3},
    /* A flood that causes answers of one class must not take those of another. */
    [ANSWERS] = {.load = 13, .always = 3},
};

static uint64_t sixteenths(uint64_t cap, uint8_t count)
{
    return cap * count / 16;
}

/* A node that found its cluster late still has to get a whole view. It begins to save a second
 * before the grace ends, because answers to its last requests are still on their way. */
static bool is_young(const struct sl_engine *e)
{
    return e->phase == SL_PHASE_JOINING ||
           e->now_ns - e->started_ns + SL_SECOND_NS < e->config.join_grace_ns;
}

/* More than any machine carries, and small enough to be multiplied by shares and lanes. */
#define UNREACHABLE_BYTES (1ull << 48)

static uint64_t usual_cap(const struct sl_engine *e)
{
    return e->config.bandwidth_limit == SL_BANDWIDTH_UNLIMITED ? UNREACHABLE_BYTES
                                                               : e->config.bandwidth_limit;
}

uint64_t sl_budget_cap(const struct sl_engine *e)
{
    if (e->config.bandwidth_limit == SL_BANDWIDTH_UNLIMITED)
        return UNREACHABLE_BYTES;
    uint32_t cap = is_young(e) ? e->config.join_bandwidth_limit : e->config.bandwidth_limit;
    return e->is_seed && e->config.seed_bandwidth_limit > cap ? e->config.seed_bandwidth_limit
                                                              : cap;
}

/* Lanes answer repairs of members only under a low load, and much soft state is a high load for as
 * long as it lasts. This much of it does not count; the rest of the cap is for peaks. */
#define SOFT_SIXTEENTHS_MAX 7

/* A node receives about as much soft state as it sends. */
static uint32_t soft_sixteenths(struct sl_engine *e)
{
    const uint64_t sent = sl_meter_sum(&e->soft_meter, e->now_ns);
    if (sent < sixteenths(e->config.bandwidth_limit, 2))
        return 0;
    const uint64_t share = 2 * sent * 16 / sl_budget_cap(e);
    return share < SOFT_SIXTEENTHS_MAX ? (uint32_t)share : SOFT_SIXTEENTHS_MAX;
}

void sl_budget_publish(struct sl_engine *e)
{
    __atomic_store_n(&e->fast.soft_sixteenths, soft_sixteenths(e), __ATOMIC_RELAXED);
    __atomic_store_n(&e->fast.bandwidth_limit, sl_budget_cap(e), __ATOMIC_RELAXED);
}

/* More young changes of the view than this may be the beginning of a storm. */
#define FEW_CHANGES 8

/* While there is much soft state, it borrows the room that is kept for storms of news of members.
 * It gives that back at the first sign of one. */
static uint8_t lent(struct sl_engine *e, enum traffic kind)
{
    const bool is_storm = sl_view_summary(e->view)->unsettled > FEW_CHANGES ||
                          sl_meter_sum(&e->rumor_meter, e->now_ns) >= e->config.bandwidth_limit / 8;
    return is_storm ? 0 : rules[kind].borrows;
}

/* The other kinds borrow as well, so that they keep their room above that of soft state. A young
 * node does not borrow, because it sends only to the few members that have answered it, and so do
 * all that joined with it. */
static uint8_t borrowed(struct sl_engine *e, enum traffic kind)
{
    const bool is_much = sl_meter_sum(&e->soft_meter, e->now_ns) >= e->config.bandwidth_limit / 16;
    return is_much && !is_young(e) ? lent(e, kind) : 0;
}

/* Bytes that this kind may take before all traffic reaches its load. Unvalidated senders' traffic
 * counts only up to their share, so a flood of it cannot use up the cap. All members send soft
 * state alike, so about as many bytes come in as go out. */
static uint64_t room_under(struct sl_engine *e, enum traffic kind, uint64_t cap)
{
    uint64_t limit = sixteenths(cap, rules[kind].load) + sixteenths(cap, borrowed(e, kind));
    uint64_t most = sl_budget_cap(e) / SL_SERVED_SHARE;
    uint64_t served = sl_meter_sum(&e->served_meter, e->now_ns);
    uint64_t sum = sl_meter_sum(&e->meter, e->now_ns) + (served < most ? served : most);
    if (rules[kind].displaces_soft) {
        uint64_t sent = sl_meter_sum(&e->soft_meter, e->now_ns);
        uint64_t soft = 2 * (sent + sl_meter_sum(&e->repair_meter, e->now_ns));
        most = sixteenths(e->config.bandwidth_limit, rules[SOFT].share);
        limit += soft < most ? soft : most;
    }
    return sum < limit ? limit - sum : 0;
}

static uint64_t room_for(struct sl_engine *e, enum traffic kind)
{
    return room_under(e, kind, sl_budget_cap(e));
}

bool sl_engine_has_room(struct sl_engine *e, uint64_t bytes)
{
    return bytes <= room_for(e, MEMBERS);
}

/* A joiner pulls state for as long as its cap is higher, but not in the last seconds of that time,
 * because the usual cap then holds for the same bytes. */
#define LAST_NS (2 * SL_SECOND_NS)

bool sl_budget_state(struct sl_engine *e, uint64_t bytes, bool is_policy)
{
    uint64_t cap = sl_budget_cap(e), age_ns = e->now_ns - e->started_ns;
    if (cap > usual_cap(e) && !e->is_seed && age_ns + LAST_NS >= e->config.join_grace_ns)
        cap = usual_cap(e);
    return bytes <= room_under(e, is_policy ? POLICY : STATE, cap);
}

void sl_budget_answered(struct sl_engine *e, const struct sl_input *input)
{
    sl_meter_add(&e->meter, e->now_ns, input->uncharged_bytes);
}

/* Bytes that a gossip round of this kind may take, in all copies together; `used`: by earlier
 * rounds in the last second. Shares are of the usual cap, even for a joiner, because the receivers
 * have the usual cap. A round always has room for any claim, and for least_bytes. */
static uint32_t round_of(struct sl_engine *e, enum traffic kind, uint64_t used,
                         uint64_t least_bytes)
{
    uint64_t share = sixteenths(e->config.bandwidth_limit, rules[kind].share),
             room = room_for(e, kind);
    if (kind == SOFT || kind == SOFT_FIRST)
        share += sixteenths(e->config.bandwidth_limit, borrowed(e, kind));
    uint64_t left = used < share ? share - used : 0;
    uint64_t round = share * e->config.gossip_interval_ns / SL_SECOND_NS;
    round = rules[kind].rounds * (round > SL_FRAME_BYTES_MIN ? round : SL_FRAME_BYTES_MIN);
    round = round > least_bytes ? round : least_bytes;
    left = left < room ? left : room;
    return (uint32_t)(left < round ? left : round);
}

uint32_t sl_budget_rumors(struct sl_engine *e, bool is_urgent)
{
    const uint64_t used = sl_meter_sum(&e->rumor_meter, e->now_ns);
    const uint64_t always = sixteenths(e->config.bandwidth_limit, rules[RUMORS].always);
    const uint32_t usual = round_of(e, RUMORS, used, 0);
    const uint64_t kept = is_urgent && used < always ? always - used : 0;
    if (usual >= SL_FRAME_BYTES_MIN || kept <= usual)
        return usual;
    return kept < SL_FRAME_BYTES_MIN ? (uint32_t)kept : SL_FRAME_BYTES_MIN;
}

uint32_t sl_budget_soft(struct sl_engine *e)
{
    return round_of(e, SOFT, sl_meter_sum(&e->soft_meter, e->now_ns), 0);
}

/* The longest fact needs a whole frame to each peer, and must not wait for a comparison. */
uint32_t sl_budget_policy(struct sl_engine *e)
{
    uint64_t frames_bytes = (uint64_t)e->config.gossip_fanout * e->config.frame_bytes;
    return round_of(e, POLICY, sl_meter_sum(&e->policy_meter, e->now_ns), frames_bytes);
}

uint32_t sl_budget_soft_first(struct sl_engine *e)
{
    return round_of(e, SOFT_FIRST, sl_meter_sum(&e->soft_meter, e->now_ns), 0);
}

uint32_t sl_budget_soft_asked(struct sl_engine *e)
{
    const uint64_t room = room_for(e, SOFT_ASKED);
    return room < SL_BANDWIDTH_UNLIMITED ? (uint32_t)room : SL_BANDWIDTH_UNLIMITED;
}

bool sl_budget_soft_answer(struct sl_engine *e)
{
    return room_for(e, SOFT_FIRST) > 0;
}

/* A node receives as much soft state as it sends, and a sixth of its room is for chance. Each byte
 * of own PINGs and rumors stands for three, with answers and the frames of others. A young node
 * counts like the others, or it alone would leave a gap between its changes (gossip/items/pace.h).
 */
uint32_t sl_budget_soft_carried(struct sl_engine *e)
{
    const uint64_t cap = e->config.bandwidth_limit, least = sixteenths(cap, 1);
    const uint64_t limit = sixteenths(cap, rules[SOFT].load + lent(e, SOFT));
    const uint64_t others =
        3 * (sl_meter_sum(&e->rumor_meter, e->now_ns) + sl_meter_sum(&e->ping_meter, e->now_ns));
    const uint64_t carried = others < limit ? (limit - others) * 5 / 12 : 0;
    return (uint32_t)(carried > least ? carried : least);
}

void sl_budget_repair_sent(struct sl_engine *e, uint64_t bytes)
{
    sl_meter_add(&e->repair_meter, e->now_ns, bytes);
}

void sl_budget_soft_sent(struct sl_engine *e, uint64_t bytes)
{
    sl_meter_add(&e->soft_meter, e->now_ns, bytes);
}

void sl_budget_policy_sent(struct sl_engine *e, uint64_t bytes)
{
    sl_meter_add(&e->policy_meter, e->now_ns, bytes);
}

bool sl_budget_samples(struct sl_engine *e, uint64_t bytes)
{
    return bytes <= room_for(e, SAMPLES);
}

bool sl_budget_message_probe(struct sl_engine *e, uint64_t bytes)
{
    const uint64_t sent = sl_meter_sum(&e->message_meter, e->now_ns);
    return sent + bytes <= sixteenths(usual_cap(e), rules[MESSAGES].share) &&
           bytes <= room_for(e, MESSAGES);
}

bool sl_budget_ping(struct sl_engine *e)
{
    uint64_t cap = sl_budget_cap(e);
    uint64_t asked = sl_meter_sum(&e->ping_meter, e->now_ns) + SL_SMALL_FRAME_BYTES;
    return asked <= sixteenths(cap, rules[PINGS].always) ||
           (asked <= sixteenths(cap, rules[PINGS].share) && room_for(e, PINGS) > 0);
}

bool sl_budget_answer(struct sl_engine *e, enum sl_class traffic)
{
    const uint64_t sent = sl_meter_sum(&e->answer_meters[traffic], e->now_ns);
    return sent < sixteenths(sl_budget_cap(e), rules[ANSWERS].always) || room_for(e, ANSWERS) > 0;
}

uint32_t sl_budget_unvalidated(struct sl_engine *e, uint32_t wanted_bytes)
{
    const uint64_t sent = sl_meter_sum(&e->unvalidated_meter, e->now_ns);
    return sent + wanted_bytes <= sl_budget_cap(e) / SL_SERVED_SHARE ? wanted_bytes : 0;
}

/* Cost of one helper: the request, its receipt, the answer. */
#define HELPER_BYTES (3 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

uint32_t sl_budget_helpers(struct sl_engine *e, uint32_t wanted)
{
    uint64_t affordable = room_for(e, HELPERS) / HELPER_BYTES;
    if (affordable >= wanted)
        return wanted;
    return affordable > 0 ? (uint32_t)affordable : 1;
}
