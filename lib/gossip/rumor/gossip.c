/* SPDX-License-Identifier: BSD-3-Clause */
/* Dissemination: gossip rounds to random peers while there are rumors (Demers et al. 1987; SWIM,
 * section 4.1). */
#include <string.h>

#include "lib/gossip/rumor/gossip_state.h"

/* ---- packing rumors into frames, the most urgent first ---- */

/* Stop adding records of a traffic class to a frame after this many have failed to fit. */
#define SKIPPED_RECORDS_MAX 8

/*
 * Weights for each class's guaranteed part of a frame, which prevent starvation. Unused space goes
 * to the classes in priority order. The membership weights add up to MEMBERSHIP_SHARES; the others
 * count only while their class has rumors.
 */
#define MEMBERSHIP_SHARES 8
static const uint32_t shares[SL_CLASS_COUNT] = {[SL_CLASS_REFUTATION] = 3,
                                                [SL_CLASS_SUSPICION] = 3,
                                                [SL_CLASS_MEMBERSHIP] = 2,
                                                [SL_CLASS_POLICY] = 1,
                                                [SL_CLASS_STATE] = 1};

static uint32_t sum_class_weights(const struct sl_rumors *rumors)
{
    uint32_t sum = MEMBERSHIP_SHARES;
    for (int c = SL_CLASS_MEMBERSHIP + 1; c < SL_CLASS_COUNT; c++)
        sum += rumors->used_lists[c] != 0 ? shares[c] : 0;
    return sum;
}

/* A frame being filled with rumors. */
struct packer {
    uint8_t *frame;
    uint32_t length_bytes;
    uint32_t limit_bytes;
    struct sl_payload *payload;
    uint32_t first;           /* the local node's rumor, which is packed first */
    uint32_t transitives_max; /* byte quota for transitive records */
};

/* Return false if the rumor was not written, usually because it does not fit. */
static bool pack_rumor(struct sl_engine *e, struct packer *packer, uint32_t entry)
{
    const struct sl_rumors *rumors = &e->gossip->rumors;
    const struct sl_rumor *rumor = &rumors->all[entry];
    uint32_t item = sl_rumor_item(rumors, entry);
    uint32_t bytes = sl_item_writers[item >> SL_ITEM_KIND_SHIFT](
        e, packer->frame + packer->length_bytes, packer->limit_bytes - packer->length_bytes,
        sl_item_number(item), rumor->record_type, rumor->accuser_id);
    if (bytes == 0)
        return false;
    packer->length_bytes += bytes;
    packer->payload->entries[packer->payload->count++] = entry;
    packer->payload->transitive_bytes += rumor->traffic > SL_CLASS_MEMBERSHIP ? bytes : 0;
    return true;
}

static bool is_transitive_quota_used(const struct packer *packer, uint32_t traffic)
{
    return traffic > SL_CLASS_MEMBERSHIP &&
           packer->payload->transitive_bytes >= packer->transitives_max;
}

static struct packer init_packer(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                                 uint32_t limit_bytes, struct sl_payload *payload)
{
    uint32_t max = (limit_bytes - length_bytes) / SL_TRANSITIVE_SHARE;
    uint32_t affordable = sl_transitives_budget(e);
    return (struct packer){frame,   length_bytes,  limit_bytes,
                           payload, SL_ENTRY_NONE, SL_MIN(max, affordable)};
}

/*
 * Pack the rumors of one class that follow `entry`, until the frame reaches until_bytes. Return the
 * last entry visited.
 */
static uint32_t pack_traffic_class(struct sl_engine *e, struct packer *packer,
                                   enum sl_class traffic, uint32_t entry, uint32_t until_bytes)
{
    uint32_t skipped_count = 0;
    while (packer->payload->count < SL_STEP_RECORDS_MAX && skipped_count < SKIPPED_RECORDS_MAX) {
        uint32_t next = sl_rumors_next_in_class(&e->gossip->rumors, traffic, entry);
        if (next == SL_ENTRY_NONE || packer->length_bytes >= until_bytes ||
            is_transitive_quota_used(packer, traffic))
            break;
        entry = next;
        if (next != packer->first)
            skipped_count += !pack_rumor(e, packer, next);
    }
    return entry;
}

/*
 * Return true if each frame should carry one accusation ahead of the refutations. With signing
 * enforced, a DEAD needs several accusers to get through, while one adversary can flood gossip with
 * refutations. A mass failure is the exception, because accusations are then the flood.
 */
static bool should_prioritize_accusations(const struct sl_engine *e)
{
    return e->evidence.is_signed && !sl_health_is_mass_failure(&e->health);
}

/* Appends rumors to a frame of length_bytes, up to limit_bytes. Returns the new length. */
static uint32_t pack_rumors(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                            uint32_t limit_bytes, struct sl_payload *payload)
{
    uint32_t reached[SL_CLASS_COUNT];
    const struct sl_rumors *rumors = &e->gossip->rumors;
    struct packer packer = init_packer(e, frame, length_bytes, limit_bytes, payload);
    /* This node's own record goes first, because no other node can originate it. */
    packer.first = sl_slot_map_find(&rumors->map, e->gossip->own_item);
    if (sl_rumors_item_traffic_class(rumors, e->gossip->own_item) != SL_CLASS_COUNT)
        pack_rumor(e, &packer, packer.first);
    uint32_t free_bytes = packer.limit_bytes - packer.length_bytes, sum = sum_class_weights(rumors);
    for (int c = 0; c < SL_CLASS_COUNT; c++)
        reached[c] = SL_ENTRY_NONE;
    if (should_prioritize_accusations(e))
        reached[SL_CLASS_SUSPICION] = pack_traffic_class(e, &packer, SL_CLASS_SUSPICION,
                                                         SL_ENTRY_NONE, packer.length_bytes + 1);
    for (int c = 0; c < SL_CLASS_COUNT; c++) {
        uint32_t until = packer.length_bytes + free_bytes * shares[c] / sum;
        reached[c] = pack_traffic_class(e, &packer, (enum sl_class)c, reached[c], until);
    }
    for (int c = 0; c < SL_CLASS_COUNT; c++) {
        /* Fill the remaining space in priority order. */
        if (shares[c] != 0)
            pack_traffic_class(e, &packer, (enum sl_class)c, reached[c], packer.limit_bytes);
    }
    return packer.length_bytes;
}

/*
 * Append the rumors that are no longer pushed but are still included in replies. Call this after
 * pack_rumors(), because pushed rumors have priority.
 */
static uint32_t pack_pull_only_rumors(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                                      uint32_t limit_bytes, struct sl_payload *payload)
{
    const struct sl_rumors *rumors = &e->gossip->rumors;
    struct packer packer = init_packer(e, frame, length_bytes, limit_bytes, payload);
    uint32_t skipped_count = 0;
    uint32_t entry = sl_rumors_next_pull_only(rumors, SL_ENTRY_NONE);
    while (entry != SL_ENTRY_NONE && payload->count < SL_STEP_RECORDS_MAX &&
           skipped_count < SKIPPED_RECORDS_MAX &&
           rumors->all[entry].pull_only_until_ns > e->now_ns) {
        if (!is_transitive_quota_used(&packer, rumors->all[entry].traffic))
            skipped_count += !pack_rumor(e, &packer, entry);
        entry = sl_rumors_next_pull_only(rumors, entry);
    }
    return packer.length_bytes;
}

/* ---- Rumor blocks ---- */

static void retire_rumor_block(struct sl_engine *e)
{
    if (e->gossip->published_block == SL_RUMOR_BLOCKS)
        return;
    struct sl_block_slot *old = &e->gossip->blocks[e->gossip->published_block];
    e->gossip->published_block = SL_RUMOR_BLOCKS;
    old->ticket.pending = 1;
    e->host.retire(e->host.context, &old->ticket);
}

static uint32_t find_free_rumor_block(const struct sl_engine *e)
{
    uint32_t i = 0;
    while (i < SL_RUMOR_BLOCKS &&
           (i == e->gossip->published_block || sl_retire_is_pending(&e->gossip->blocks[i].ticket)))
        i++;
    return i;
}

void sl_gossip_publish_block(struct sl_engine *e)
{
    if (e->gossip->block_version == e->gossip->rumors.version)
        return;
    uint32_t index = find_free_rumor_block(e);
    if (index == SL_RUMOR_BLOCKS)
        return;
    struct sl_rumor_block *block = &e->gossip->blocks[index].block;
    struct sl_payload payload = {.count = 0};
    uint32_t bytes = pack_rumors(e, block->records, 0, SL_RUMOR_BLOCK_BYTES, &payload);
    bytes = pack_pull_only_rumors(e, block->records, bytes, SL_RUMOR_BLOCK_BYTES, &payload);
    block->bytes = (uint16_t)bytes;
    block->record_count = (uint16_t)payload.count;
    block->number = ++e->gossip->block_number;
    e->gossip->block_version = e->gossip->rumors.version;
    const struct sl_rumor_block *published = block->bytes > 0 ? block : NULL;
    __atomic_store_n(&e->fast.block, published, __ATOMIC_RELEASE);
    retire_rumor_block(e);
    if (published != NULL)
        e->gossip->published_block = index;
}

/* ---- Queueing and retransmit limits ---- */

/* Sends per rumor: multiplier * ceil(log10(n + 1)), memberlist's retransmit limit, but at least
 * two rounds, because in a small cluster one round may miss its only peers. */
static uint32_t retransmit_limit(const struct sl_engine *e)
{
    uint32_t digits = 0;
    for (uint32_t n = e->peers.count + 1; n > 0; n /= 10)
        digits++;
    uint32_t limit = e->config.transmit_multiplier * digits;
    uint32_t min = 2 * e->config.gossip_fanout;
    limit = SL_MAX(limit, min);
    return SL_MIN(limit, SL_SENDS_MAX);
}

/*
 * SUSPECT rumors get only one round, because a few accusers are enough and probes inform the
 * suspect. Normally they start with a high send count, which queues them behind DEAD rumors. In a
 * mass failure they start at 0 with a lower limit instead, because an early SUSPECT starts the
 * period that the receiver must wait before it applies the DEAD that follows.
 */
static uint32_t rumor_send_limit(const struct sl_engine *e, uint32_t entry)
{
    bool once = e->gossip->rumors.all[entry].record_type == SL_RECORD_SUSPECT &&
                sl_health_is_mass_failure(&e->health);
    return once ? e->config.gossip_fanout : retransmit_limit(e);
}

void sl_gossip_disseminate(struct sl_engine *e, uint32_t item, uint8_t record_type,
                           enum sl_class traffic, uint64_t accuser_id)
{
    struct sl_rumors *rumors = &e->gossip->rumors;
    bool behind = record_type == SL_RECORD_SUSPECT && !sl_health_is_mass_failure(&e->health);
    uint32_t sends = behind ? retransmit_limit(e) - e->config.gossip_fanout : 0;
    if (!sl_rumors_add(rumors, item, record_type, traffic, accuser_id, sends)) {
        sl_engine_count_drop(e, SL_DROP_RUMOR_QUEUE_FULL);
        return;
    }
    /* A leaving node pushes even in pull mode, because it cannot wait for others to pull. */
    if (e->config.gossip_mode == SL_GOSSIP_PULL && e->phase < SL_PHASE_LEAVING)
        sl_rumors_make_pull_only(rumors, item, e->now_ns + e->config.repair_delay_ns);
    __atomic_store_n(&e->stats.rumors_queued, sl_rumors_count(rumors), __ATOMIC_RELAXED);
    sl_gossip_expedite(e);
}

void sl_gossip_expedite(struct sl_engine *e)
{
    struct sl_gossip_state *gossip = e->gossip;
    uint64_t next_ns = gossip->last_round_ns + e->config.gossip_interval_ns;
    next_ns = SL_MAX(next_ns, e->now_ns);
    if (next_ns < gossip->gossip_timer.deadline_ns)
        sl_timer_set(&e->timers, &gossip->gossip_timer, next_ns);
}

/* ---- piggybacks ---- */

static uint32_t write_piggybacks(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes)
{
    for (const struct sl_piggyback *hook = sl_piggybacks; hook->write != NULL; hook++)
        length_bytes = hook->write(e, frame, length_bytes);
    return length_bytes;
}

static bool has_piggyback_updates(const struct sl_engine *e)
{
    for (const struct sl_piggyback *hook = sl_piggybacks; hook->write != NULL; hook++) {
        if (hook->has_updates(e))
            return true;
    }
    return false;
}

static uint32_t round_budget(struct sl_engine *e)
{
    const uint64_t *used = e->gossip->rumors.used_lists;
    return sl_budget_rumor_bytes(
        e, used[SL_CLASS_REFUTATION] != 0 ||
               (used[SL_CLASS_SUSPICION] != 0 && should_prioritize_accusations(e)));
}

uint32_t sl_gossip_append_rumors(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                                 uint32_t limit_bytes, struct sl_payload *payload)
{
    length_bytes = write_piggybacks(e, frame, length_bytes);
    if (sl_rumors_count(&e->gossip->rumors) == 0)
        return length_bytes;
    /* Use at most one peer's share of a round's budget. */
    uint32_t limit = length_bytes + round_budget(e) / e->config.gossip_fanout;
    limit = SL_MIN(limit, limit_bytes);
    uint32_t loaded_bytes = pack_rumors(e, frame, length_bytes, limit, payload);
    sl_meter_add(&e->rumor_meter, e->now_ns, loaded_bytes - length_bytes);
    return loaded_bytes;
}

void sl_gossip_count_sends(struct sl_engine *e, const struct sl_payload *payload, uint32_t sends)
{
    struct sl_gossip_state *gossip = e->gossip;
    /* After the last push, replies carry the rumor until anti-entropy takes over. */
    uint64_t pull_only_until_ns = e->now_ns + e->config.repair_delay_ns;
    for (uint32_t i = 0; i < payload->count; i++) {
        if (e->phase == SL_PHASE_LEAVING &&
            sl_rumor_item(&gossip->rumors, payload->entries[i]) == gossip->own_item)
            gossip->leave_sends += sends;
        uint32_t limit = rumor_send_limit(e, payload->entries[i]);
        sl_rumors_add_sends(&gossip->rumors, payload->entries[i], sends, limit, pull_only_until_ns);
    }
    sl_meter_add(&gossip->transitives.meter, e->now_ns,
                 payload->transitive_bytes * (uint64_t)sends);
    sl_counter_add(&e->stats.rumors_sent, (uint64_t)payload->count * sends);
    __atomic_store_n(&e->stats.rumors_queued, sl_rumors_count(&gossip->rumors), __ATOMIC_RELAXED);
}

/* ---- rounds ---- */

/*
 * Replace unvalidated members, whose addresses may be a third party's, with recent responders.
 * Return the number of distinct peers left.
 */
static uint32_t replace_unfit_peers(struct sl_engine *e, enum sl_store_kind kind, uint32_t *slots,
                                    uint32_t count)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = slots[i];
        if (!sl_view_is_validated(e->view, slot))
            slot = sl_select_responder(e);
        if (kind == SL_STORE_KV)
            slot = sl_overlay_substitute_replica(e, slot);
        bool is_new = slot != SL_SLOT_NONE;
        for (uint32_t k = 0; k < kept; k++)
            is_new &= slots[k] != slot;
        if (is_new)
            slots[kept++] = slot;
    }
    return kept;
}

static uint32_t pick_peer_slots(struct sl_engine *e, enum sl_store_kind kind, uint32_t *slots,
                                uint32_t fanout)
{
    /*
     * Pick no peers until the join has fetched the view, because simultaneous joiners know the same
     * few members and would flood them. Sync sessions carry the joiner's updates instead.
     */
    if (sl_join_awaits_view(e->join_state))
        return 0;
    return replace_unfit_peers(e, kind, slots, sl_select_gossip_peers(e, slots, fanout));
}

void sl_gossip_pick_peers(struct sl_engine *e, enum sl_store_kind kind, uint32_t fanout,
                          struct sl_gossip_peers *out)
{
    uint32_t slots[SL_FANOUT_MAX];
    const uint32_t picked = pick_peer_slots(e, kind, slots, fanout);
    out->pmtu_bytes = e->config.frame_bytes;
    out->count = 0;
    for (uint32_t i = 0; i < picked; i++) {
        uint32_t bytes = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, slots[i]));
        out->to[out->count] = sl_engine_member_endpoint(e, slots[i]);
        if (!sl_endpoint_is_set(&out->to[out->count]))
            continue;
        out->pmtu_bytes = SL_MIN(bytes, out->pmtu_bytes);
        out->count++;
    }
}

struct round {
    uint32_t budget;
    uint32_t waiting;    /* rumors not yet packed in this round */
    uint32_t pmtu_bytes; /* smallest path MTU among the peers */
};

/*
 * Fill a frame for `count` peers, dividing the budget equally but allowing for at least one ALIVE
 * record. Return the number of copies that the budget covers, which may be less than `count`.
 */
static uint32_t fill_frame(struct sl_engine *e, const struct round *round, uint8_t *frame,
                           uint32_t *length_bytes, uint32_t count, struct sl_payload *payload)
{
    uint32_t budget = round->budget;
    uint32_t limit = SL_MAX(budget / count, SL_FRAME_BYTES_MIN);
    limit = SL_MIN(limit, budget);
    limit = SL_MIN(limit, round->pmtu_bytes);
    uint32_t length = write_piggybacks(e, frame, *length_bytes);
    length = pack_rumors(e, frame, length, SL_MAX(limit, length), payload);
    *length_bytes = length;
    uint32_t affordable = budget > length ? budget / length : 1;
    count = SL_MIN(affordable, count);
    sl_meter_add(&e->rumor_meter, e->now_ns, (uint64_t)length * count);
    return count;
}

/* Send one frame to up to `fanout` peers. Return true if it made progress and rumors remain. */
static bool send_frame(struct sl_engine *e, struct round *round, enum sl_frame_type type,
                       uint32_t fanout)
{
    struct sl_gossip_peers peers;
    struct sl_buffer buffer;
    uint32_t length;
    sl_gossip_pick_peers(e, SL_STORE_MEMBERS, fanout, &peers);
    round->pmtu_bytes = peers.pmtu_bytes;
    uint32_t count = peers.count;
    if (round->budget < SL_HEADER_BYTES + SL_RECORD_ACCUSATION_BYTES) {
        sl_engine_count_drop(e, SL_DROP_BANDWIDTH_LIMIT);
        return false;
    }
    if (count == 0 || !sl_engine_alloc_frame(e, type, 0, &buffer, &length))
        return false;
    struct sl_payload payload = {.count = 0};
    count = fill_frame(e, round, buffer.bytes, &length, count, &payload);
    round->budget -= SL_MIN(length * count, round->budget);
    round->waiting -= SL_MIN(payload.count, round->waiting);
    sl_engine_send(e, &buffer, length, SL_CLASS_MEMBERSHIP, peers.to, count);
    sl_gossip_count_sends(e, &payload, count);
    SL_STAT(e, gossip_rounds);
    return payload.count > 0 && round->waiting > 0;
}

/* Maximum distinct frames per gossip round, which bounds the round's CPU time. */
#define ROUND_FRAMES_MAX 16

/* Keep sending frames to new random peers while rumors remain and the budget covers full frames. */
static void send_round(struct sl_engine *e, enum sl_frame_type type, uint32_t fanout)
{
    struct round round = {.budget = round_budget(e),
                          .waiting = sl_rumors_count(&e->gossip->rumors)};
    for (uint32_t i = 0; i < ROUND_FRAMES_MAX; i++) {
        if (!send_frame(e, &round, type, fanout) || round.budget < fanout * e->config.frame_bytes)
            break;
    }
}

/*
 * Gossip frames use the cluster key, which does not prove who sent a piggyback. If pair keys are in
 * use, repeat the piggybacks under those. The frames carry no rumors, because a peer that has not
 * derived the key yet drops them.
 */
static void send_authenticated_piggybacks(struct sl_engine *e, uint32_t fanout)
{
    uint8_t frame[SL_FRAME_BYTES_MIN];
    uint32_t slots[SL_FANOUT_MAX];
    if (!e->evidence.keeps_signatures)
        return;
    const uint32_t length = write_piggybacks(e, frame, SL_HEADER_BYTES);
    if (length == SL_HEADER_BYTES)
        return;
    const uint32_t count = pick_peer_slots(e, SL_STORE_MEMBERS, slots, fanout);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_endpoint to = sl_engine_member_endpoint(e, slots[i]);
        struct sl_buffer buffer;
        uint32_t at;
        if (!sl_endpoint_is_set(&to) || round_budget(e) < length ||
            !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &at))
            continue;
        memcpy(buffer.bytes + at, frame + at, length - at);
        sl_meter_add(&e->rumor_meter, e->now_ns, length);
        sl_engine_send_to_member(e, &buffer, length, SL_CLASS_MEMBERSHIP, &to,
                                 sl_view_slot_id(e->view, slots[i]));
    }
}

void sl_gossip_run_round(struct sl_engine *e)
{
    if (e->phase == SL_PHASE_LEFT)
        return;
    e->gossip->last_round_ns = e->now_ns;
    sl_budget_publish(e);
    sl_rumors_expire(&e->gossip->rumors, e->now_ns, SL_STEP_RECORDS_MAX);
    sl_transitives_expire(e);
    sl_gossip_publish_block(e);
    bool pushing = sl_rumors_count(&e->gossip->rumors) > 0;
    /*
     * In pull mode, never slow down to the idle interval, because a node cannot know when there is
     * something to pull.
     */
    bool busy = pushing || e->config.gossip_mode == SL_GOSSIP_PULL;
    bool should_pull = e->config.gossip_mode != SL_GOSSIP_PUSH && !pushing;
    /* An idle round still sends the view hash to one peer, so that divergence is detected. */
    bool is_active = busy || has_piggyback_updates(e);
    const uint32_t fanout = is_active ? e->config.gossip_fanout : 1;
    send_authenticated_piggybacks(e, fanout);
    send_round(e, should_pull ? SL_FRAME_PULL : SL_FRAME_GOSSIP, fanout);
    uint64_t wait_ns = is_active && e->peers.count > 0 ? e->config.gossip_interval_ns
                                                       : e->config.gossip_idle_interval_ns;
    sl_timer_set(&e->timers, &e->gossip->gossip_timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}
