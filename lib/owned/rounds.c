/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/owned/rounds.h"

#include "lib/owned/owned_state.h"

/* If each node sends an item SENDS_WHOLE times, a share of e^-sends of all members misses it: 5 %.
 * Later sends only name the item (notes.h), and reduce that share to 0.2 %; a comparison finds
 * these. So neither number grows with the cluster. */
#define SENDS_WHOLE 3
#define SENDS_NAMED 3

/* A frame is full after this many records that did not fit. */
#define MISFITS_MAX 4

/* An owner's first BUSY_CHANGES changes in a second go before those of busier owners. */
#define BUSY_CHANGES 32

/* Busy owners get 1/BUSY_SHARE of a frame, even if others could fill it. */
#define BUSY_SHARE 4

/* An owner that changes thousands of values a second must not delay the one value of another.
 * Starling's own keys go first. */
static enum sl_class urgency(const struct sl_engine *e, const struct sl_owned *o,
                             const struct sl_owned_place *place)
{
    struct sl_owner *owner = &o->owners[place->owner_slot];
    uint64_t id = sl_store_slot_id(&o->store, place->slot);
    uint64_t word = sl_store_slot_word(&o->store, place->slot);
    const struct sl_owned_cold *cold = sl_owned_cold(o, place->slot, id, word);
    if (sl_owned_is_hard(o) ||
        (o->config.is_urgent != NULL && o->config.is_urgent(cold->text, cold->key_bytes)))
        return SL_CLASS_HARD;
    uint16_t second = (uint16_t)(e->now_ns / 1000000000ull);
    if (owner->second != second) {
        owner->second = second;
        owner->changes = 0;
    }
    owner->changes = (uint16_t)(owner->changes + (owner->changes < UINT16_MAX));
    return owner->changes > BUSY_CHANGES ? SL_CLASS_BULK : SL_CLASS_SOFT;
}

void sl_rounds_spread(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place,
                      bool is_old)
{
    uint32_t sends = is_old ? SENDS_WHOLE : 0;
    enum sl_class traffic = urgency(e, o, place);
    if (!sl_rumours_add(&o->rumours, place->slot, o->config.record_type, traffic, 0, sends))
        sl_engine_drop(e, SL_DROP_RUMOURS_FULL);
    uint64_t next_ns = o->last_round_ns + e->config.gossip_interval_ns;
    if (next_ns < e->now_ns)
        next_ns = e->now_ns;
    if (!sl_timer_is_set(&o->round_timer) || next_ns < o->round_timer.deadline_ns)
        sl_timer_set(&e->timers, &o->round_timer, next_ns);
}

static uint32_t write_summary(struct sl_engine *e, struct sl_owned *o, uint8_t *out)
{
    const struct sl_summary summary = {
        .kind = (uint8_t)o->config.kind,
        .unsettled = (uint32_t)sl_meter_sum(&o->changes, e->now_ns),
        .hash = o->store.totals.hash,
    };
    return sl_summary_write(out, &summary);
}

/* A frame being filled with rumours. */
struct load {
    uint8_t *frame;
    uint32_t length_bytes;
    uint32_t first; /* the entry that began the frame out of turn */
    struct sl_payload payload;
    struct sl_notes notes;
};

static bool load_entry(struct sl_engine *e, struct sl_owned *o, struct load *load, uint32_t entry,
                       uint32_t limit_bytes)
{
    uint32_t bytes =
        sl_owned_write_slot(e, o, sl_rumour_item(&o->rumours, entry),
                            load->frame + load->length_bytes, limit_bytes - load->length_bytes);
    if (bytes != 0)
        load->payload.entries[load->payload.count++] = entry;
    load->length_bytes += bytes;
    return bytes != 0;
}

/* Long items would find each frame already filled by shorter ones that are newer. So the first that
 * did not fit begins the next frame. false: the budget is still too small for that item, so the
 * budget is saved up. */
static bool load_misfit(struct sl_engine *e, struct sl_owned *o, struct load *load,
                        uint32_t limit_bytes, bool is_whole_frame)
{
    uint32_t entry =
        o->misfit == 0 ? SL_ENTRY_NONE : sl_slot_map_find(&o->rumours.map, o->misfit - 1);
    if (entry == SL_ENTRY_NONE || !o->rumours.all[entry].pushed ||
        o->rumours.all[entry].sends >= SENDS_WHOLE ||
        o->rumours.all[entry].traffic == SL_CLASS_HARD) {
        o->misfit = 0;
        return true;
    }
    if (!load_entry(e, o, load, entry, limit_bytes) && !is_whole_frame)
        return false;
    load->first = entry;
    o->misfit = 0;
    return true;
}

/* Appends items of a class from behind `entry` on, the least sent first and of these the latest, up
 * to those that are only named. Returns the last entry that was looked at. */
static uint32_t load_items(struct sl_engine *e, struct sl_owned *o, struct load *load,
                           enum sl_class traffic, uint32_t entry, uint32_t limit_bytes)
{
    uint32_t misfits = 0;
    while (load->payload.count < SL_STEP_RECORDS_MAX && misfits < MISFITS_MAX) {
        uint32_t next = sl_rumours_walk(&o->rumours, traffic, entry);
        if (next == SL_ENTRY_NONE || o->rumours.all[next].sends >= SENDS_WHOLE)
            break;
        entry = next;
        if (entry == load->first || load_entry(e, o, load, entry, limit_bytes))
            continue;
        misfits++;
        if (o->misfit == 0)
            o->misfit = sl_rumour_item(&o->rumours, entry) + 1;
    }
    return entry;
}

/* Names items that were sent often enough, the least sent first. */
static void note_items(struct sl_owned *o, struct load *load, enum sl_class traffic)
{
    uint32_t entry = sl_rumours_walk_from(&o->rumours, traffic, SENDS_WHOLE);
    while (entry != SL_ENTRY_NONE && load->notes.count < SL_NOTES_MAX &&
           load->payload.count < SL_STEP_RECORDS_MAX) {
        uint32_t slot = sl_rumour_item(&o->rumours, entry);
        load->notes.all[load->notes.count++] =
            sl_note_of(sl_store_slot_id(&o->store, slot), sl_store_slot_word(&o->store, slot));
        load->payload.entries[load->payload.count++] = entry;
        entry = sl_rumours_walk(&o->rumours, traffic, entry);
    }
}

static void write_notes(struct sl_owned *o, struct load *load, uint32_t limit_bytes)
{
    load->notes.type = SL_RECORD_HAVE;
    load->notes.kind = (uint8_t)o->config.kind;
    note_items(o, load, SL_CLASS_HARD);
    note_items(o, load, SL_CLASS_SOFT);
    note_items(o, load, SL_CLASS_BULK);
    load->length_bytes += sl_notes_write(load->frame + load->length_bytes,
                                         limit_bytes - load->length_bytes, &load->notes);
}

static void pack(struct sl_engine *e, struct sl_owned *o, struct load *load, uint32_t limit_bytes,
                 bool is_whole_frame)
{
    if (o->misfit == 0) /* otherwise that item needs the whole frame */
        write_notes(o, load, limit_bytes);
    load->first = SL_ENTRY_NONE;
    load_items(e, o, load, SL_CLASS_HARD, SL_ENTRY_NONE, limit_bytes);
    if (!load_misfit(e, o, load, limit_bytes, is_whole_frame))
        return;
    bool are_busy = o->rumours.used_lists[SL_CLASS_BULK] != 0;
    uint32_t kept = are_busy ? (limit_bytes - load->length_bytes) / BUSY_SHARE : 0;
    uint32_t reached = load_items(e, o, load, SL_CLASS_SOFT, SL_ENTRY_NONE, limit_bytes - kept);
    load_items(e, o, load, SL_CLASS_BULK, SL_ENTRY_NONE, limit_bytes);
    if (kept > 0)
        load_items(e, o, load, SL_CLASS_SOFT, reached, limit_bytes);
}

static void charge(struct sl_engine *e, struct sl_owned *o, const struct sl_payload *payload,
                   uint32_t sends)
{
    for (uint32_t i = 0; i < payload->count; i++)
        sl_rumours_charge(&o->rumours, payload->entries[i], sends, SENDS_WHOLE + SENDS_NAMED,
                          e->now_ns);
    sl_rumours_expire(&o->rumours, e->now_ns, SL_STEP_RECORDS_MAX);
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

void sl_rounds_charge(struct sl_engine *e, const struct sl_owned *o, uint64_t bytes)
{
    if (sl_owned_is_hard(o))
        sl_budget_hard_sent(e, bytes);
    else
        sl_budget_soft_sent(e, bytes);
}

/* Sends one frame to each of these peers. */
static void send(struct sl_engine *e, struct sl_owned *o, const struct sl_gossip_peers *peers,
                 uint32_t budget_bytes)
{
    struct sl_buffer buffer;
    struct load load = {.payload.count = 0, .notes.count = 0};
    if (!sl_engine_begin(e, SL_FRAME_GOSSIP, 0, &buffer, &load.length_bytes))
        return;
    load.frame = buffer.bytes;
    load.length_bytes += write_summary(e, o, buffer.bytes + load.length_bytes);
    uint32_t ridden = write_rider(e, o, buffer.bytes, load.length_bytes, peers);
    load.length_bytes += ridden;
    uint32_t limit = budget_bytes / peers->count + ridden;
    if (limit > peers->path_bytes)
        limit = peers->path_bytes;
    if (limit > load.length_bytes)
        pack(e, o, &load, limit, limit == peers->path_bytes);
    uint64_t bytes = (uint64_t)(load.length_bytes - ridden) * peers->count;
    sl_rounds_charge(e, o, bytes);
    sl_engine_send(e, &buffer, load.length_bytes, sl_owned_class(o), peers->to, peers->count);
    charge(e, o, &load.payload, peers->count);
}

void sl_rounds_fire(struct sl_engine *e, struct sl_owned *o)
{
    bool is_news = sl_rumours_count(&o->rumours) > 0;
    uint32_t budget = sl_owned_is_hard(o) ? sl_budget_hard(e) : sl_budget_soft(e);
    struct sl_gossip_peers peers;
    o->last_round_ns = e->now_ns;
    __atomic_store_n(&o->clock_ns, e->now_ns, __ATOMIC_RELAXED);
    if (o->config.kind == SL_STORE_SOFT) {
        __atomic_store_n(&e->stats.state_keys, o->store.totals.live_count, __ATOMIC_RELAXED);
        __atomic_store_n(&e->stats.state_bytes, o->text_bytes, __ATOMIC_RELAXED);
    }
    if (e->phase >= SL_PHASE_LEFT || (o->store.totals.item_count == 0 && !is_news))
        return;
    sl_gossip_pick(e, is_news ? e->config.gossip_fanout : 1, &peers);
    bool is_asked = has_rider(e, o);
    if (peers.count > 0 && (budget > 0 || is_asked))
        send(e, o, &peers, budget);
    uint64_t wait_ns = is_news ? e->config.gossip_interval_ns : e->config.gossip_idle_interval_ns;
    if (is_asked && wait_ns > SL_RIDER_INTERVAL_NS)
        wait_ns = SL_RIDER_INTERVAL_NS;
    sl_timer_set(&e->timers, &o->round_timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}
