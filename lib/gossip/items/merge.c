/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/merge.h"

#include "lib/api/macros.h"
#include "lib/crypto/sign/check.h"
#include "lib/gossip/items/owned_state.h"

/* ---- the limits of an owner and of the store ---- */

/* An owner's floor makes room, so it must not be refused. A true one has a part for 22 keys or
 * more; further parts get no more room than keys do. */
#define KEYS_PER_PART 16

static bool is_urgent(const struct sl_owned *o, const struct sl_owner *owner,
                      const struct sl_state_record *r)
{
    if (sl_state_record_is_manifest(r))
        return sl_manifest_part_index(r) * KEYS_PER_PART <= owner->item_count;
    return o->config.is_urgent != NULL && o->config.is_urgent(r->text, r->key_bytes);
}

/* Deleted items get as much room again, because the owner raises its floor once there are more of
 * them than live ones. The floor itself needs room, too. Kinds whose items are forgotten after
 * kept_ms get no extra room. */
static uint32_t deleted_most(const struct sl_owned *o)
{
    return o->config.kept_ms == 0
               ? o->config.max_items_each + SL_MANIFEST_GONE_MIN + o->floor.parts_most
               : 0;
}

static bool owner_has_room(const struct sl_owned *o, const struct sl_owner *owner,
                           const struct sl_state_record *r, uint64_t held, uint32_t before_bytes)
{
    uint32_t after_bytes = (uint32_t)r->key_bytes + r->value_bytes;
    uint32_t most = o->config.max_items_each;
    bool grows = after_bytes > before_bytes,
         revives = sl_owned_is_kept(r->word) && !sl_owned_is_kept(held);
    if (sl_state_record_is_manifest(r))
        return sl_manifest_part_index(r) < o->floor.parts_most;
    if (is_urgent(o, owner, r))
        most += o->config.urgent_items;
    else if (grows && owner->bytes - before_bytes + after_bytes > o->config.bytes_each)
        return false;
    return (!revives || owner->live_count < most) &&
           (held != 0 || owner->item_count < most + deleted_most(o));
}

/* A few members, perhaps invented ones, can fill a store. So there is extra room for members that
 * have very little in it. */
static bool has_little(const struct sl_owned *o, const struct sl_owner *owner,
                       const struct sl_state_record *r, uint64_t held, uint32_t before_bytes)
{
    const uint32_t bytes = owner->bytes - before_bytes + r->key_bytes + r->value_bytes;
    return o->config.sole_owner_id == 0 && !sl_state_record_is_manifest(r) &&
           bytes <= SL_OWNED_LITTLE_BYTES &&
           owner->live_count + !sl_owned_is_kept(held) <= SL_OWNED_LITTLE_ITEMS;
}

/* The rest of the store's room is for urgent items, and for what is replaced. */
static bool store_has_room(const struct sl_owned *o, const struct sl_state_record *r, uint64_t held,
                           uint32_t before_bytes, bool is_of_little)
{
    const uint64_t more = is_of_little ? SL_OWNED_LITTLE_SHARE : UINT64_MAX;
    uint64_t items = o->store.totals.item_count + (held == 0);
    uint64_t text_bytes = o->text_bytes - before_bytes + r->key_bytes + r->value_bytes;
    bool grows = held == 0 || (uint32_t)r->key_bytes + r->value_bytes > before_bytes;
    return !grows || (items <= o->config.max_items + o->config.max_items / more &&
                      text_bytes + items * sizeof(struct sl_owned_cold) <=
                          o->config.bytes + o->config.bytes / more);
}

enum sl_owned_result sl_owned_put(struct sl_engine *e, struct sl_owned *o,
                                  struct sl_owned_place *at, const struct sl_state_record *r)
{
    SL_ASSERT((r->word | SL_ITEM_HIDDEN) >= at->held);
    const struct sl_owned_cold *before =
        at->slot == SL_SLOT_NONE ? NULL : sl_owned_cold(o, at->slot, r->id, at->held);
    if (before != NULL && before->owner_id != r->owner_id)
        return SL_OWNED_FOREIGN;
    uint32_t before_bytes = sl_owned_text_bytes(before, at->held);
    const struct sl_owner *owner = &o->owners[at->owner_slot];
    if (!owner_has_room(o, owner, r, at->held, before_bytes))
        return SL_OWNED_OWNER_FULL;
    /* The slot may be listed for a later time: that of the last version, or of a forgotten item. */
    const bool is_renewed = r->has_ttl && sl_owned_is_kept(at->held) && before->has_ttl &&
                            sl_owned_left_ms(before, e->now_ns) <= r->left_ms;
    enum sl_owned_result result = SL_OWNED_FULL;
    /* A full store must not keep a new member's tags out, because it is not up without them. */
    const bool is_pending =
        o->config.kind == SL_STORE_SOFT && e->pending.states[at->owner_slot] != SL_PENDING_NOT;
    if (is_urgent(o, owner, r) ||
        store_has_room(o, r, at->held, before_bytes,
                       is_pending || has_little(o, owner, r, at->held, before_bytes)))
        result = sl_owned_write(e, o, at, r, before);
    if (result != SL_OWNED_TAKEN) {
        sl_eviction_begin(e, o);
        return sl_owners_are_due(o) ? SL_OWNED_NO_ROOM : result;
    }
    if (r->has_ttl && !is_renewed)
        sl_expiry_remove(o, at->slot);
    if (r->has_ttl)
        sl_expiry_add(e, o, at->slot, r->left_ms);
    return SL_OWNED_TAKEN;
}

/* ---- taking one received record ---- */

/* Records that are looked up at once; a frame has a dozen with short values. */
#define AHEAD 16

/* Values reach most members within this many times spread_ns. */
#define NEWS_SPREADS 4

static enum sl_store_kind kind_of(uint8_t type)
{
    switch (type) {
#define KIND(number, name, kind) \
    case number:                 \
        return kind;
        SL_STATE_RECORDS(KIND)
#undef KIND
    default:
        return SL_STORE_MEMBERS;
    }
}

/* Would an honest owner have written this record? An item's id is the hash of its owner and key. */
static bool is_valid(const struct sl_engine *e, const struct sl_owned *o,
                     const struct sl_state_record *r)
{
    if (sl_state_record_is_manifest(r))
        return o->floor.parts_most != 0 &&
               r->id == sl_manifest_part_id(&e->cluster, r->owner_id, sl_manifest_part_index(r));
    return r->id == sl_item_id(&e->cluster, r->owner_id, r->text, r->key_bytes) &&
           sl_owned_fits_frame(e, r, r->tail != NULL) &&
           (o->config.keeps_limits == NULL || o->config.keeps_limits(r));
}

static enum sl_drop drop_of(enum sl_owned_result result)
{
    return result == SL_OWNED_FOREIGN ? SL_DROP_RECORD_MALFORMED : SL_DROP_STATE_FULL;
}

/* Values from the future reveal clocks that disagree. Hops measure the distance without any
 * clock. */
static void note_age(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *r)
{
    uint64_t now_us = sl_engine_wall_us(e), written_us = sl_item_version(r->word);
    if (o->age_ns == NULL)
        return;
    SL_STAT(e, state_updates_received);
    sl_count(&e->stats.state_hops, r->hops);
    if (written_us <= now_us)
        sl_histogram_record(o->age_ns, (now_us - written_us) * 1000);
    else
        SL_STAT(e, state_future_timestamps);
}

/* Changes from before this node's start say nothing about how fast changes spread. */
static void note_delay(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *r)
{
    const uint64_t now_us = sl_engine_wall_us(e), written_us = sl_item_version(r->word);
    if (o->config.kind == SL_STORE_SOFT && e->phase == SL_PHASE_MEMBER &&
        written_us >= e->wall_us + e->started_ns / 1000)
        sl_delays_note(&o->delays, e->now_ns, written_us < now_us ? now_us - written_us : 0);
}

/* What a repair or an answer brings is known to most members, unless it was written just now and
 * there is little news. A fact has no time of writing, so only facts that arrive while this node
 * joins count as old. */
static bool is_old(const struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *r)
{
    uint64_t news_us = NEWS_SPREADS * e->config.spread_ns / 1000;
    if (sl_owned_is_policy(o))
        return e->now_ns - e->started_ns < e->config.join_grace_ns;
    return sl_owned_is_busy(e, o) || sl_item_version(r->word) + news_us < sl_engine_wall_us(e);
}

/* Error in a TTL that is accepted like network delay. It matches the resolution of expiry. */
#define TTL_TOLERANCE_NS SL_SECOND_NS

/* How a record came to this node. */
enum way { BY_ROUND, BY_ANSWER, BY_REPAIR };

/* A repair also finds changes that wait for their owner's turn. They would take the room that the
 * wait is to save, so they are not passed on. */
static void spread(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_place *place,
                   const struct sl_state_record *r, enum way way)
{
    if (way == BY_REPAIR && o->pace.gap_ns != 0)
        return;
    /* This copy's TTL may be too long by the stall, so leave gossip to nodes that kept running. */
    if (r->has_ttl && sl_engine_max_queue_delay_ns(e) > TTL_TOLERANCE_NS)
        return;
    /* Otherwise each joiner would offer the whole store to members that have it. */
    if (way == BY_REPAIR && e->phase == SL_PHASE_JOINING && !sl_owned_is_policy(o) &&
        is_old(e, o, r))
        return;
    if (way != BY_REPAIR)
        sl_pace_count(e, &o->pace,
                      sl_state_record_bytes(r->key_bytes, r->value_bytes, r->tail != NULL));
    /* Members that hold a version of the same 65 ms would not ask for this one. */
    const bool is_nameable = sl_owned_is_policy(o) || place->held == 0 ||
                             sl_have_ahead(sl_have_of(r->id, r->word), place->held) != 0;
    if (way != BY_ROUND && is_nameable && is_old(e, o, r))
        sl_news_name(e, o, place);
    else
        sl_news_pass_on(e, o, place, r->hops, is_nameable);
}

static bool lacks_valid_certificate(const struct sl_engine *e, const struct sl_owned *o,
                                    const struct sl_state_record *r)
{
    return sl_engine_id_is_expired(e, r->owner_id) &&
           (o->config.ignores_cert_expiry == NULL ||
            !o->config.ignores_cert_expiry(r->text, r->key_bytes));
}

static void put(struct sl_engine *e, struct sl_owned *o, struct sl_owned_place *place,
                const struct sl_state_record *r, enum way way)
{
    if (lacks_valid_certificate(e, o, r)) {
        sl_engine_drop(e, SL_DROP_CERT_EXPIRED);
        e->refused[o->config.kind]++; /* anti-entropy backs off */
        return;
    }
    enum sl_owned_result result = sl_owned_put(e, o, place, r);
    if (result != SL_OWNED_TAKEN) {
        sl_engine_drop(e, drop_of(result));
        e->refused[o->config.kind]++;
        sl_owners_refuse(o, place->owner_slot);
        return;
    }
    e->learned[o->config.kind] += way == BY_REPAIR;
    if (way != BY_REPAIR)
        note_age(e, o, r);
    note_delay(e, o, r);
    if (sl_state_record_is_manifest(r))
        sl_owners_note(e, o, place->owner_slot);
    /* Receivers drop a rumor whose word they already have, unless its originator is gone. */
    if (r->word > place->held || (place->held & SL_ITEM_HIDDEN) != 0)
        spread(e, o, place, r, way);
}

/* A record on its way into a store. */
struct incoming {
    struct sl_owned *o;
    struct sl_state_record record;
    uint32_t owner_slot, slot; /* SL_SLOT_NONE: not known */
};

/* Of two live records with the same version, the greater content hash wins. The originator also
 * acts on a conflicting record that loses, because a new version spreads faster than a repair. */
static bool is_update(const struct sl_engine *e, const struct sl_owned *o,
                      const struct sl_owned_place *place, const struct sl_state_record *r)
{
    if (r->word != (place->held & ~(uint64_t)SL_ITEM_HIDDEN) || r->word & SL_ITEM_DELETED)
        return r->word > place->held;
    const int order =
        sl_store_compare_content(&o->store, place->slot, sl_state_content_hash(&e->cluster, r));
    const bool can_overwrite = r->owner_id == e->self_id && o->config.kept_ms == 0;
    return can_overwrite ? order != 0 : order > 0;
}

static void take(struct sl_engine *e, const struct incoming *in, bool is_repair)
{
    const struct sl_state_record *r = &in->record;
    const bool is_answer = sl_wants_close(&in->o->wants, r);
    const enum way way = is_repair ? BY_REPAIR : is_answer ? BY_ANSWER : BY_ROUND;
    if (in->owner_slot == SL_SLOT_NONE) {
        sl_engine_drop(e, SL_DROP_MEMBER_UNKNOWN);
        return;
    }
    struct sl_owned_place place = sl_owned_find(in->o, r->id, in->owner_slot, in->slot);
    const bool is_new = place.held == 0;
    if (is_new && r->has_ttl && r->left_ms == 0) /* expired, but not yet swept by the sender */
        return;
    /* A held item is not void, unless the sweep after a new floor is still due. */
    const bool may_be_void = is_new || sl_owners_is_due(in->o, in->owner_slot);
    if (!is_update(e, in->o, &place, r) || (may_be_void && sl_manifest_voids(in->o, r)))
        return;
    /* An expired record does not show whose id it has, so it cannot add an item: a member could
     * take the id of another one's key that way. Events expire by each node's own clock. */
    const bool is_expired = r->key_bytes == 0 && !sl_state_record_is_manifest(r);
    if (!is_expired && !is_valid(e, in->o, r))
        sl_engine_drop(e, SL_DROP_RECORD_MALFORMED);
    else if (r->owner_id == e->self_id && in->o->config.kept_ms == 0)
        sl_manifest_heard(e, in->o, r);
    else if (is_expired && is_new)
        sl_engine_drop(e, SL_DROP_MEMBER_UNKNOWN);
    else if (!is_expired || in->o->config.kept_ms == 0)
        put(e, in->o, &place, r, way);
}

/* ---- the records of a frame, which are read ahead ---- */

/* After a stall, queued records cannot be told from fresh ones, so a TTL is never reduced. A record
 * that may have expired in the queue is dropped; anti-entropy fetches it again if it is live. */
static bool may_have_expired(const struct sl_engine *e, const struct sl_state_record *r)
{
    return r->has_ttl && r->left_ms * 1000000ull < sl_engine_max_queue_delay_ns(e);
}

/* The greatest version that is accepted now. A node without a clock would refuse what all others
 * write, and its own earlier versions, which it must exceed. So it counts from the epoch, as it
 * does for generations. */
static uint64_t version_most(const struct sl_engine *e)
{
    const uint64_t epoch_us = SL_GENERATION_EPOCH_S * 1000000, now_us = sl_engine_wall_us(e);
    return (now_us > epoch_us ? now_us : epoch_us) + SL_ITEM_AHEAD_US;
}

/* false: the record is no news here, whatever its contents. */
static bool read(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes, bool is_checked,
                 struct incoming *in)
{
    in->o = sl_owned_of(e, kind_of(*record));
    /* The host checks signatures, and passes the record in again. */
    if (in->o == NULL || (!is_checked && sl_sign_must_check(record, e->evidence.keeps_signatures)))
        return false;
    const bool is_well_formed = sl_state_record_read(record, length_bytes, &in->record);
    if (e->evidence.is_signed && !sl_record_is_signed(record)) {
        if (!is_well_formed || !sl_expiry_confirm(e, in->o, &in->record))
            sl_engine_drop(e, SL_DROP_CLAIM_UNSIGNED);
        return false;
    }
    if (!is_well_formed) {
        sl_engine_drop(e, SL_DROP_RECORD_MALFORMED);
        return false;
    }
    if (!in->o->keeps_signatures)
        in->record.tail = NULL;
    if (sl_item_version(in->record.word) > version_most(e)) {
        sl_engine_drop(e, SL_DROP_FUTURE_GENERATION);
        return false;
    }
    in->record.hops = (uint8_t)(in->record.hops + (in->record.hops < UINT8_MAX));
    return !may_have_expired(e, &in->record);
}

/* Prefetches for all records at once. Each concerns another place in memory, so look-ups in
 * sequence would wait once for each. */
static void look_ahead(const struct sl_engine *e, struct incoming *in, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        sl_store_prefetch_item(&in[i].o->store, in[i].record.id);
        sl_store_prefetch_item(sl_view_store(e->view), in[i].record.owner_id);
    }
    for (uint32_t i = 0; i < count; i++) {
        in[i].owner_slot = sl_owned_owner(in[i].o, in[i].record.owner_id);
        in[i].slot = sl_store_find(&in[i].o->store, in[i].record.id, NULL);
        if (in[i].owner_slot != SL_SLOT_NONE)
            __builtin_prefetch(&in[i].o->owners[in[i].owner_slot]);
        if (in[i].slot != SL_SLOT_NONE)
            sl_store_prefetch_slot(&in[i].o->store, in[i].slot);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (in[i].slot != SL_SLOT_NONE)
            sl_store_prefetch_cold(&in[i].o->store, in[i].slot);
    }
}

void sl_owned_merge(struct sl_engine *e, const uint8_t *records, uint32_t bytes,
                    struct sl_merge_source source)
{
    struct incoming in[AHEAD];
    struct sl_record_cursor cursor = {records, records + bytes};
    uint32_t length;
    do {
        uint32_t count = 0;
        while (count < AHEAD && (length = sl_record_next_transitive(&cursor)) != 0) {
            const uint8_t *record = cursor.at - length;
            count += sl_record_is_state(*record) &&
                     read(e, record, length, source.is_checked, &in[count]);
        }
        look_ahead(e, in, count);
        for (uint32_t i = 0; i < count; i++)
            take(e, &in[i], source.is_repair);
    } while (length != 0);
}
