/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/rounds.h"

#include "lib/gossip/items/owned_state.h"

/* Peers of a round while there is much news: a random one and the next member (ring.h). */
#define BUSY_PEERS 2

/* First copies go to many peers. So their frame is short, and after FIRST_BURST such frames an
 * owner sends only one in FIRST_ROUNDS rounds. */
#define FIRST_BYTES  256
#define FIRST_BURST  3
#define FIRST_ROUNDS 4

/* While the cap is full, a change that has left its owner takes this many times spread_ns. */
#define BUSY_SPREADS 2

static uint32_t write_summary(struct sl_engine *e, struct sl_owned *o, uint8_t *out)
{
    const struct sl_summary summary = {
        .kind = (uint8_t)o->config.kind,
        .unsettled = (uint32_t)sl_meter_sum(&o->changes, e->now_ns),
        .hash = o->store.totals.hash,
    };
    return sl_summary_write(out, &summary);
}

static bool begin(struct sl_engine *e, struct sl_owned *o, struct sl_buffer *buffer,
                  struct sl_load *load)
{
    if (!sl_engine_begin(e, SL_FRAME_GOSSIP, 0, buffer, &load->length_bytes))
        return false;
    load->frame = buffer->bytes;
    load->length_bytes += write_summary(e, o, buffer->bytes + load->length_bytes);
    load->records.count = load->named_count = 0;
    return true;
}

/* An owner sends its changes to many members at once. None of these copies is needless, and they
 * save the first hops. What does not fit goes with the round. */
static void send_first_copies(struct sl_engine *e, struct sl_owned *o)
{
    const uint32_t count = sl_news_first_peers(e, o);
    const uint64_t each_ns = FIRST_ROUNDS * e->config.gossip_interval_ns;
    uint8_t records[FIRST_BYTES - SL_HEADER_BYTES - SL_SUMMARY_BYTES];
    struct sl_load own = {.frame = records}, head;
    struct sl_gossip_peers peers;
    struct sl_buffer buffer;
    if (count == 0 || o->first_copies_ns > e->now_ns + (FIRST_BURST - 1) * each_ns)
        return;
    sl_load_own(e, o, &own, sizeof(records));
    if (own.length_bytes == 0 || sl_budget_soft_first(e) == 0)
        return;
    sl_gossip_pick(e, count, &peers);
    if (peers.count == 0 || !begin(e, o, &buffer, &head))
        return;
    memcpy(buffer.bytes + head.length_bytes, records, own.length_bytes);
    const uint32_t length = head.length_bytes + own.length_bytes;
    sl_owned_charge(e, o, (uint64_t)length * peers.count);
    sl_engine_send(e, &buffer, length, sl_owned_class(o), peers.to, peers.count);
    sl_load_charge(e, o, &own, peers.count);
    o->first_copies_ns =
        (o->first_copies_ns > e->now_ns ? o->first_copies_ns : e->now_ns) + each_ns;
}

static bool has_rider(const struct sl_engine *e, const struct sl_owned *o)
{
    return o->config.kind == SL_STORE_SOFT && sl_soft_rider.is_due(e);
}

/* Returns the bytes written behind length_bytes. */
static uint32_t write_rider(struct sl_engine *e, const struct sl_owned *o, uint8_t *frame,
                            uint32_t length_bytes, const struct sl_gossip_peers *peers)
{
    if (o->config.kind != SL_STORE_SOFT)
        return 0;
    return sl_soft_rider.write(e, frame, length_bytes, peers->path_bytes, peers->count) -
           length_bytes;
}

/* Sends one frame to each of these peers. A busy node's round counts as a whole one of three. */
static void send(struct sl_engine *e, struct sl_owned *o, const struct sl_gossip_peers *peers,
                 uint32_t budget_bytes, bool with_rider)
{
    struct sl_buffer buffer;
    struct sl_load load;
    if (!begin(e, o, &buffer, &load))
        return;
    uint32_t ridden = with_rider ? write_rider(e, o, buffer.bytes, load.length_bytes, peers) : 0;
    load.length_bytes += ridden;
    uint32_t limit = budget_bytes / peers->count + ridden;
    if (limit > peers->path_bytes)
        limit = peers->path_bytes;
    if (limit > load.length_bytes)
        sl_load_news(e, o, &load, limit, limit == peers->path_bytes);
    sl_owned_charge(e, o, (uint64_t)(load.length_bytes - ridden) * peers->count);
    sl_engine_send(e, &buffer, load.length_bytes, sl_owned_class(o), peers->to, peers->count);
    sl_load_charge(e, o, &load, sl_owned_is_busy(e, o) ? SL_SENDS_WHOLE : peers->count);
}

/* The rider needs random peers, and half of a busy node's frames go to the same one. So it gets a
 * frame of its own, in the first round of each of its intervals. */
static void send_rider_alone(struct sl_engine *e, struct sl_owned *o)
{
    struct sl_gossip_peers peers;
    if (e->now_ns < o->rider_ns)
        return;
    o->rider_ns = e->now_ns + SL_RIDER_INTERVAL_NS * 3 / 4;
    sl_gossip_pick(e, e->config.gossip_fanout, &peers);
    if (peers.count > 0)
        send(e, o, &peers, 0, true);
}

static void send_round(struct sl_engine *e, struct sl_owned *o, bool is_news)
{
    const bool is_busy = sl_owned_is_busy(e, o);
    const bool rides_alone = is_busy && has_rider(e, o);
    if (rides_alone)
        send_rider_alone(e, o);
    const uint32_t budget = sl_owned_round_bytes(e, o);
    uint32_t fanout = is_news ? e->config.gossip_fanout : 1;
    struct sl_gossip_peers peers;
    if (is_busy && fanout > BUSY_PEERS && !sl_owned_has_urgent(o))
        fanout = BUSY_PEERS;
    sl_gossip_pick(e, fanout, &peers);
    sl_ring_add_next(e, &o->ring, fanout, &peers);
    o->pace.lacked_room |= is_news && budget < SL_FRAME_BYTES_MIN;
    if (peers.count > 0 && (budget > 0 || (!rides_alone && has_rider(e, o))))
        send(e, o, &peers, budget, !rides_alone);
    if (is_busy)
        sl_news_name_rest(o);
}

/* The usual change waits for half of the gap. The slowest of the measured ones have waited for all
 * of it, unless later values have replaced them. */
static uint64_t estimate_spread_ns(const struct sl_engine *e, const struct sl_owned *o)
{
    const uint64_t measured_ns = sl_delays_p99_ns(&o->delays);
    const uint64_t wait_ns = o->pace.gap_ns / 2;
    const uint64_t least_ns = wait_ns == 0 ? 0 : wait_ns + BUSY_SPREADS * e->config.spread_ns;
    return measured_ns > least_ns + wait_ns ? measured_ns - wait_ns : least_ns;
}

static void publish(struct sl_engine *e, const struct sl_owned *o)
{
    __atomic_store_n(&e->stats.state_keys, o->store.totals.live_count, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.state_bytes, o->text_bytes, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.state_spread_ns, estimate_spread_ns(e, o), __ATOMIC_RELAXED);
}

void sl_rounds_fire(struct sl_engine *e, struct sl_owned *o)
{
    const bool is_news = sl_rumours_count(&o->rumours) > 0;
    o->last_round_ns = e->now_ns;
    __atomic_store_n(&o->clock_ns, e->now_ns, __ATOMIC_RELAXED);
    if (o->config.kind == SL_STORE_SOFT) {
        const uint32_t count = o->store.totals.item_count;
        const uint64_t head_bytes = sl_state_record_bytes(0, 0, o->keeps_signatures);
        sl_pace_drain(e, &o->pace, count, count * head_bytes + o->text_bytes);
        publish(e, o);
    }
    if (e->phase >= SL_PHASE_LEFT)
        return;
    sl_owners_recall_gone(e, o);
    sl_news_release(e, o);
    if (o->has_own_news)
        send_first_copies(e, o);
    o->has_own_news = false;
    const bool is_asking = sl_questions_repeat(e, o);
    if (o->store.totals.item_count > 0)
        send_round(e, o, is_news);
    else if (!is_asking && o->pace.gap_ns == 0)
        return;
    uint64_t wait_ns =
        is_news || is_asking ? e->config.gossip_interval_ns : e->config.gossip_idle_interval_ns;
    if (has_rider(e, o) && wait_ns > SL_RIDER_INTERVAL_NS)
        wait_ns = SL_RIDER_INTERVAL_NS;
    sl_timer_set(&e->timers, &o->round_timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}
