/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/wants.h"

#include "lib/gossip/items/schedule.h"
#include "lib/gossip/node/core.h"
#include "lib/store/diff/have_filter.h"

/* Maximum requests for an item before it is left to anti-entropy. */
#define TRIES_MAX 8

/* Maximum members to which retries are sent per round. */
#define RETRY_PEERS_MAX 4

/* Each sample has a weight of 1/SMOOTHING in the loss rate. */
#define SMOOTHING 32

#define WORDS (SL_WANTS_MAX / 64)

/* The table is set-associative, with this many entries per set. */
#define SET_SIZE 8
#define NONE     UINT32_MAX

static bool is_want_outstanding(const struct sl_wants *wants, uint32_t index)
{
    return (wants->open[index / 64] >> index % 64 & 1) != 0;
}

static void free_want_entry(struct sl_wants *wants, uint32_t index)
{
    wants->open[index / 64] &= ~(1ull << index % 64);
}

static uint32_t hash_set_first_index(uint32_t id_high)
{
    return id_high % (SL_WANTS_MAX / SET_SIZE) * SET_SIZE;
}

/* Return the index of the item's outstanding WANT, or NONE. */
static uint32_t find_want(const struct sl_wants *wants, uint32_t id_high)
{
    const uint32_t first = hash_set_first_index(id_high);
    for (uint32_t index = first; index < first + SET_SIZE; index++) {
        if (is_want_outstanding(wants, index) && wants->all[index].id_high == id_high)
            return index;
    }
    return NONE;
}

/*
 * A member that ignores all retries is down or announces fake items. Until it replies, requests for
 * the items that it announces are not retried and cannot displace other requests.
 */
static bool is_unresponsive(const struct sl_wants *wants, uint32_t member_slot)
{
    return wants->retries[member_slot % SL_WANTS_RETRY_COUNTERS] >= TRIES_MAX - 1;
}

/* Return the first free entry in the item's set, or else the last entry. */
static uint32_t pick_entry(const struct sl_wants *wants, uint32_t id_high)
{
    uint32_t index = hash_set_first_index(id_high);
    while (index % SET_SIZE != SET_SIZE - 1 && is_want_outstanding(wants, index))
        index++;
    return index;
}

static bool would_displace_entry(const struct sl_wants *wants, uint32_t id_high)
{
    return find_want(wants, id_high) != NONE ||
           is_want_outstanding(wants, pick_entry(wants, id_high));
}

/*
 * Find or create the WANT for an announced item. If its hash set is full, overwrite an entry;
 * anti-entropy recovers the displaced item.
 */
static struct sl_want *find_or_add_want(struct sl_wants *wants, struct sl_have have)
{
    uint32_t index = find_want(wants, have.id_high);
    if (index != NONE && wants->all[index].time == have.time)
        return &wants->all[index];
    if (index == NONE)
        index = pick_entry(wants, have.id_high);
    wants->all[index] = (struct sl_want){.id_high = have.id_high, .time = have.time};
    wants->open[index / 64] |= 1ull << index % 64;
    return &wants->all[index];
}

static void update_loss_rate(struct sl_wants *wants, struct sl_want *want, bool has_reply)
{
    if (!want->is_sample)
        return;
    want->is_sample = false;
    wants->loss_rate -= wants->loss_rate / SMOOTHING;
    wants->loss_rate += has_reply ? 0 : SL_WANTS_Q16_ONE / SMOOTHING;
}

bool sl_wants_complete(struct sl_wants *wants, bool is_policy, const struct sl_state_record *record)
{
    const struct sl_have have = sl_have_from_item(is_policy, record->id, record->word);
    const uint32_t index = find_want(wants, have.id_high);
    if (index == NONE)
        return false;
    struct sl_want *want = &wants->all[index];
    if (want->member_slot != SL_SLOT_NONE && (int16_t)(want->time - have.time) > 0)
        return false;
    update_loss_rate(wants, want, true);
    free_want_entry(wants, index);
    if (want->tries == 0)
        return false;
    if (wants->in_flight > 0)
        wants->in_flight--;
    wants->retries[want->member_slot % SL_WANTS_RETRY_COUNTERS] = 0;
    return true;
}

/* ---- sending ---- */

static uint32_t now_us(const struct sl_engine *e)
{
    return (uint32_t)(e->now_ns / 1000);
}

/*
 * Return true if the item request (WANT) is unsent or has timed out. The timeout is 3/4 of a gossip
 * interval or 5/4 of the highest RTT, whichever is longer.
 */
static bool is_want_due(const struct sl_engine *e, const struct sl_want *want)
{
    const uint64_t round_ns = e->config.gossip_interval_ns * 3 / 4;
    const uint64_t path_ns = e->stats.path_rtt_ns * 5 / 4;
    return want->tries == 0 ||
           (now_us(e) - want->sent_us) * SL_MICROSECOND_NS >= SL_MAX(round_ns, path_ns);
}

static uint32_t mean_record_bytes(const struct sl_items *items)
{
    const uint64_t mean_bytes = items->text_bytes / (items->store.totals.item_count + 1);
    return sl_items_record_bytes(items, (uint32_t)mean_bytes);
}

/* A peer replies to each WANT_ITEMS record with one frame, and the items that do not fit wait for a
 * retry. Under a high bandwidth limit, that wait would limit throughput, so requests are split. */
static uint32_t items_per_request(const struct sl_engine *e, const struct sl_items *items)
{
    if (!sl_rounds_may_run_extra(e, items))
        return SL_HAVES_MAX;
    const uint32_t count =
        (e->config.frame_bytes - SL_HEADER_BYTES) / (mean_record_bytes(items) + 1);
    return count > 0 ? count : 1;
}

static uint32_t request_frame_bytes(const struct sl_engine *e, const struct sl_items *items,
                                    uint32_t count)
{
    const uint32_t each = items_per_request(e, items);
    return SL_HEADER_BYTES + (count + each - 1) / each * SL_HAVES_HEAD + count * SL_HAVE_BYTES;
}

/* Append WANT_ITEMS records for the `wanted` items, and return the new length of the frame. */
static uint32_t append_requests(const struct sl_engine *e, const struct sl_items *items,
                                uint8_t *frame, uint32_t length, const struct sl_haves *wanted)
{
    const uint32_t each = items_per_request(e, items);
    for (uint32_t i = 0; i < wanted->count;) {
        struct sl_haves request = {.type = SL_RECORD_WANT_ITEMS, .kind = wanted->kind};
        while (i < wanted->count && request.count < each)
            request.all[request.count++] = wanted->all[i++];
        length += sl_haves_write(frame + length, e->config.frame_bytes - length, &request);
    }
    return length;
}

/*
 * Replies count against the bandwidth limit, so request only what the budget can absorb on top of
 * the items in flight.
 */
static uint32_t max_items_within_budget(struct sl_engine *e, struct sl_items *item_store)
{
    const uint32_t each = mean_record_bytes(item_store);
    const uint32_t items = (sl_items_request_budget(e, item_store) + each - 1) / each;
    return items > item_store->wants.in_flight ? items - item_store->wants.in_flight : 0;
}

/*
 * Build a frame that requests up to *affordable of these items, and decrement that. Return the
 * frame's length, or 0 if there is nothing to send.
 */
static uint32_t write_wants(struct sl_engine *e, struct sl_items *items, struct sl_buffer *buffer,
                            struct sl_haves *haves, uint32_t *affordable)
{
    uint32_t length;
    haves->count = (uint8_t)SL_MIN(haves->count, *affordable);
    if (haves->count == 0 || !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, buffer, &length))
        return 0;
    *affordable -= haves->count;
    items->wants.in_flight += haves->count;
    for (uint32_t i = 0; i < haves->count; i++) {
        const uint32_t index = find_want(&items->wants, haves->all[i].id_high);
        if (index == NONE) /* a later HAVE has overwritten this item's entry */
            continue;
        struct sl_want *want = &items->wants.all[index];
        update_loss_rate(&items->wants, want, false);
        /*
         * Measure loss only on the first requested item, because later ones may be missing just for
         * lack of space in the reply.
         */
        want->is_sample = i == 0 && want->tries == 0 && want->member_slot != SL_SLOT_NONE &&
                          !is_unresponsive(&items->wants, want->member_slot);
        want->sent_us = now_us(e);
        if (++want->tries == TRIES_MAX)
            free_want_entry(&items->wants, index);
    }
    return append_requests(e, items, buffer->bytes, length, haves);
}

void sl_wants_request_missing(struct sl_engine *e, struct sl_items *items, uint32_t member_slot,
                              const struct sl_input *input, struct sl_haves *announced)
{
    struct sl_buffer buffer;
    uint32_t affordable = max_items_within_budget(e, items);
    uint8_t due = 0;
    sl_haves_filter_missing(&items->store, announced);
    if (announced->count == 0)
        return;
    const bool is_distrusted = is_unresponsive(&items->wants, member_slot);
    for (uint32_t i = 0; i < announced->count; i++) {
        if (is_distrusted && would_displace_entry(&items->wants, announced->all[i].id_high))
            continue;
        struct sl_want *want = find_or_add_want(&items->wants, announced->all[i]);
        want->member_slot = member_slot;
        if (is_want_due(e, want))
            announced->all[due++] = announced->all[i];
    }
    const uint32_t bytes = request_frame_bytes(e, items, due);
    announced->count =
        bytes <= sl_engine_max_reply_bytes(e, input, sl_items_traffic_class(items)) ? due : 0;
    const uint32_t length = write_wants(e, items, &buffer, announced, &affordable);
    if (length > 0)
        sl_engine_send_reply(e, input, &buffer, length, sl_items_traffic_class(items), 0);
    sl_rounds_expedite(e, items);
}

void sl_wants_request_once(struct sl_engine *e, struct sl_items *items,
                           const struct sl_endpoint *to, struct sl_haves *wanted)
{
    struct sl_buffer buffer;
    uint32_t affordable = max_items_within_budget(e, items);
    for (uint32_t i = 0; i < wanted->count; i++)
        find_or_add_want(&items->wants, wanted->all[i])->member_slot = SL_SLOT_NONE;
    const uint32_t length = write_wants(e, items, &buffer, wanted, &affordable);
    if (length > 0)
        sl_engine_send(e, &buffer, length, sl_items_traffic_class(items), to, 1);
    sl_rounds_expedite(e, items);
}

/* ---- Retries ---- */

struct retry {
    uint32_t member_slot;
    struct sl_haves haves;
};

struct retries {
    struct retry all[RETRY_PEERS_MAX];
    uint32_t count;
};

static void add_retry(const struct sl_items *items, struct retries *retries,
                      const struct sl_want *want)
{
    uint32_t i = 0;
    while (i < retries->count && retries->all[i].member_slot != want->member_slot)
        i++;
    if (i == RETRY_PEERS_MAX)
        return;
    if (i == retries->count)
        retries->all[retries->count++] =
            (struct retry){want->member_slot, {.kind = (uint8_t)items->config.kind}};
    struct sl_haves *haves = &retries->all[i].haves;
    if (haves->count < SL_HAVES_MAX)
        haves->all[haves->count++] = (struct sl_have){want->id_high, want->time};
}

/* Retries go only to live, validated members. */
static bool may_retry(const struct sl_engine *e, const struct sl_want *want)
{
    return want->member_slot != SL_SLOT_NONE &&
           sl_word_is_live(sl_view_slot_word(e->view, want->member_slot)) &&
           sl_view_is_validated(e->view, want->member_slot);
}

/*
 * Collect the WANTs that are due for a retry, and drop those that have no live, responsive member
 * to ask. Return true if any WANTs were outstanding.
 */
static bool collect_retries(const struct sl_engine *e, struct sl_items *items,
                            struct retries *retries)
{
    struct sl_wants *wants = &items->wants;
    uint64_t any = 0;
    wants->in_flight = 0;
    wants->next_word = (wants->next_word + 1) % WORDS;
    for (uint32_t i = 0; i < WORDS; i++) {
        const uint32_t word = (wants->next_word + i) % WORDS;
        any |= wants->open[word];
        for (uint64_t bits = wants->open[word]; bits != 0; bits &= bits - 1) {
            const uint32_t index = word * 64 + (uint32_t)__builtin_ctzll(bits);
            const struct sl_want *want = &wants->all[index];
            if (!is_want_due(e, want))
                wants->in_flight++;
            else if (may_retry(e, want) && !is_unresponsive(wants, want->member_slot))
                add_retry(items, retries, want);
            else
                free_want_entry(wants, index);
        }
    }
    return any != 0;
}

bool sl_wants_retry(struct sl_engine *e, struct sl_items *items)
{
    struct retries retries;
    retries.count = 0;
    if (!collect_retries(e, items, &retries))
        return false;
    uint32_t affordable = max_items_within_budget(e, items);
    for (uint32_t i = 0; i < retries.count; i++) {
        struct retry *retry = &retries.all[i];
        const struct sl_endpoint to = sl_engine_member_endpoint(e, retry->member_slot);
        uint8_t *retry_count = &items->wants.retries[retry->member_slot % SL_WANTS_RETRY_COUNTERS];
        struct sl_buffer buffer;
        const uint32_t length = write_wants(e, items, &buffer, &retry->haves, &affordable);
        if (length > 0)
            sl_engine_send(e, &buffer, length, sl_items_traffic_class(items), &to, 1);
        *retry_count = (uint8_t)(*retry_count + (retry->haves.count > 0));
    }
    return true;
}
