/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/wants.h"

#include "lib/gossip/items/owned_state.h"
#include "lib/store/diff/lacking.h"

/* After this many tries a comparison has to find the item. */
#define TRIES_MAX 8

/* Most members that are asked again in one round. */
#define REPEATS_MAX 4

/* One frame's fate changes the share of unanswered ones by 1/SMOOTHING. */
#define SMOOTHING 32

#define WORDS (SL_WANTS_MAX / 64)

/* An item's WANT lies in one of this many places. */
#define PLACES 8
#define NONE   UINT32_MAX

static bool is_open(const struct sl_wants *wants, uint32_t place)
{
    return (wants->open[place / 64] >> place % 64 & 1) != 0;
}

static void shut(struct sl_wants *wants, uint32_t place)
{
    wants->open[place / 64] &= ~(1ull << place % 64);
}

static uint32_t first_place(uint32_t id_high)
{
    return id_high % (SL_WANTS_MAX / PLACES) * PLACES;
}

/* Returns the place of the open WANT for an item, or NONE. */
static uint32_t find(const struct sl_wants *wants, uint32_t id_high)
{
    const uint32_t first = first_place(id_high);
    for (uint32_t place = first; place < first + PLACES; place++) {
        if (is_open(wants, place) && wants->all[place].id_high == id_high)
            return place;
    }
    return NONE;
}

/* A member that leaves all repetitions unanswered is down, or names items that do not exist. Until
 * it answers, it gets one WANT for each of its HAVEs, and displaces no other member. */
static bool is_silent(const struct sl_wants *wants, uint32_t member_slot)
{
    return wants->silences[member_slot % SL_WANTS_SILENCES] >= TRIES_MAX - 1;
}

/* Returns the first free one of an item's places, or else the last one. */
static uint32_t new_place(const struct sl_wants *wants, uint32_t id_high)
{
    uint32_t place = first_place(id_high);
    while (place % PLACES != PLACES - 1 && is_open(wants, place))
        place++;
    return place;
}

static bool would_displace(const struct sl_wants *wants, uint32_t id_high)
{
    return find(wants, id_high) != NONE || is_open(wants, new_place(wants, id_high));
}

/* If all of an item's places are in use, it takes one. A comparison finds what is lost that way. */
static struct sl_want *open_want(struct sl_wants *wants, struct sl_have have)
{
    uint32_t place = find(wants, have.id_high);
    if (place != NONE && wants->all[place].time == have.time)
        return &wants->all[place];
    if (place == NONE)
        place = new_place(wants, have.id_high);
    wants->all[place] = (struct sl_want){.id_high = have.id_high, .time = have.time};
    wants->open[place / 64] |= 1ull << place % 64;
    return &wants->all[place];
}

static void note_fate(struct sl_wants *wants, struct sl_want *q, bool is_answered)
{
    if (!q->is_sample)
        return;
    q->is_sample = false;
    wants->unanswered -= wants->unanswered / SMOOTHING;
    wants->unanswered += is_answered ? 0 : SL_WANTS_ALL / SMOOTHING;
}

bool sl_wants_close(struct sl_wants *wants, const struct sl_state_record *record)
{
    const struct sl_have have = sl_have_of(record->id, record->word);
    const uint32_t place = find(wants, have.id_high);
    if (place == NONE)
        return false;
    struct sl_want *q = &wants->all[place];
    if (q->member_slot != SL_SLOT_NONE && (int16_t)(q->time - have.time) > 0)
        return false;
    note_fate(wants, q, true);
    shut(wants, place);
    if (q->tries > 0 && wants->awaited > 0)
        wants->awaited--;
    if (q->tries > 0)
        wants->silences[q->member_slot % SL_WANTS_SILENCES] = 0;
    return q->tries > 0;
}

/* ---- sending ---- */

static uint32_t now_us(const struct sl_engine *e)
{
    return (uint32_t)(e->now_ns / 1000);
}

/* The wait for an answer is a little shorter than a round, unless paths are slower. */
static bool is_due(const struct sl_engine *e, const struct sl_want *q)
{
    const uint64_t round_ns = e->config.gossip_interval_ns * 3 / 4;
    const uint64_t path_ns = e->stats.path_rtt_ns * 5 / 4;
    return q->tries == 0 ||
           (now_us(e) - q->sent_us) * 1000ull >= (round_ns > path_ns ? round_ns : path_ns);
}

static uint32_t mean_record_bytes(const struct sl_owned *o)
{
    const uint64_t mean_bytes = o->text_bytes / (o->store.totals.item_count + 1);
    return sl_state_record_bytes(0, (uint32_t)mean_bytes, o->keeps_signatures);
}

/* A peer replies to each WANT_ITEMS record with one frame, and the items that do not fit wait for a
 * retry. Under a high bandwidth limit, that wait would limit throughput, so requests are split. */
static uint32_t items_per_request(const struct sl_engine *e, const struct sl_owned *o)
{
    if (!sl_rounds_allow_extra(e, o))
        return SL_HAVES_MAX;
    const uint32_t count = (e->config.frame_bytes - SL_HEADER_BYTES) / (mean_record_bytes(o) + 1);
    return count > 0 ? count : 1;
}

static uint32_t request_frame_bytes(const struct sl_engine *e, const struct sl_owned *o,
                                    uint32_t count)
{
    const uint32_t each = items_per_request(e, o);
    return SL_HEADER_BYTES + (count + each - 1) / each * SL_HAVES_HEAD + count * SL_HAVE_BYTES;
}

/* Returns the new length of the frame. */
static uint32_t append_requests(const struct sl_engine *e, const struct sl_owned *o, uint8_t *frame,
                                uint32_t length, const struct sl_haves *wanted)
{
    const uint32_t each = items_per_request(e, o);
    for (uint32_t i = 0; i < wanted->count;) {
        struct sl_haves request = {.type = SL_RECORD_WANT_ITEMS, .kind = wanted->kind};
        while (i < wanted->count && request.count < each)
            request.all[request.count++] = wanted->all[i++];
        length += sl_haves_write(frame + length, e->config.frame_bytes - length, &request);
    }
    return length;
}

/* Answers cannot be refused, so a node asks only for as many items as it has room for, beside
 * those that are on their way. */
static uint32_t affordable_items(struct sl_engine *e, struct sl_owned *o)
{
    const uint32_t each = mean_record_bytes(o);
    const uint32_t items = (sl_owned_asked_bytes(e, o) + each - 1) / each;
    return items > o->wants.awaited ? items - o->wants.awaited : 0;
}

/* Writes a frame with the open WANTs of these HAVEs, as far as *affordable allows, and lowers
 * that. Returns the frame's length; 0: there is none. */
static uint32_t write_wants(struct sl_engine *e, struct sl_owned *o, struct sl_buffer *buffer,
                            struct sl_haves *haves, uint32_t *affordable)
{
    uint32_t length;
    if (haves->count > *affordable) {
        haves->count = (uint8_t)*affordable;
        o->pace.lacked_room = true;
    }
    if (haves->count == 0 || !sl_engine_begin(e, SL_FRAME_GOSSIP, 0, buffer, &length))
        return 0;
    *affordable -= haves->count;
    o->wants.awaited += haves->count;
    for (uint32_t i = 0; i < haves->count; i++) {
        const uint32_t place = find(&o->wants, haves->all[i].id_high);
        if (place == NONE) /* a later HAVE has taken its place */
            continue;
        struct sl_want *q = &o->wants.all[place];
        note_fate(&o->wants, q, false);
        /* An answer may lack room for the later HAVEs. A silent member says nothing about loss. */
        q->is_sample = i == 0 && q->tries == 0 && q->member_slot != SL_SLOT_NONE &&
                       !is_silent(&o->wants, q->member_slot);
        q->sent_us = now_us(e);
        if (++q->tries == TRIES_MAX)
            shut(&o->wants, place);
    }
    return append_requests(e, o, buffer->bytes, length, haves);
}

void sl_wants_ask(struct sl_engine *e, struct sl_owned *o, uint32_t member_slot,
                  const struct sl_input *input, struct sl_haves *named)
{
    struct sl_buffer buffer;
    uint32_t affordable = affordable_items(e, o);
    uint8_t due = 0;
    sl_lacking_filter(&o->store, named);
    if (named->count == 0)
        return;
    const bool is_doubted = is_silent(&o->wants, member_slot);
    for (uint32_t i = 0; i < named->count; i++) {
        if (is_doubted && would_displace(&o->wants, named->all[i].id_high))
            continue;
        struct sl_want *q = open_want(&o->wants, named->all[i]);
        q->member_slot = member_slot;
        if (is_due(e, q))
            named->all[due++] = named->all[i];
    }
    const uint32_t bytes = request_frame_bytes(e, o, due);
    named->count = bytes <= sl_engine_answer_bytes(e, input, sl_owned_class(o)) ? due : 0;
    const uint32_t length = write_wants(e, o, &buffer, named, &affordable);
    if (length > 0)
        sl_engine_answer(e, input, &buffer, length, sl_owned_class(o), 0);
    sl_news_hasten(e, o);
}

void sl_wants_ask_once(struct sl_engine *e, struct sl_owned *o, const struct sl_endpoint *to,
                       struct sl_haves *wanted)
{
    struct sl_buffer buffer;
    uint32_t affordable = affordable_items(e, o);
    for (uint32_t i = 0; i < wanted->count; i++)
        open_want(&o->wants, wanted->all[i])->member_slot = SL_SLOT_NONE;
    const uint32_t length = write_wants(e, o, &buffer, wanted, &affordable);
    if (length > 0)
        sl_engine_send(e, &buffer, length, sl_owned_class(o), to, 1);
    sl_news_hasten(e, o);
}

/* ---- repeating ---- */

struct repeat {
    uint32_t member_slot;
    struct sl_haves haves;
};

struct repeats {
    struct repeat all[REPEATS_MAX];
    uint32_t count;
};

static void add_repeat(const struct sl_owned *o, struct repeats *repeats, const struct sl_want *q)
{
    uint32_t i = 0;
    while (i < repeats->count && repeats->all[i].member_slot != q->member_slot)
        i++;
    if (i == REPEATS_MAX)
        return;
    if (i == repeats->count)
        repeats->all[repeats->count++] =
            (struct repeat){q->member_slot, {.kind = (uint8_t)o->config.kind}};
    struct sl_haves *haves = &repeats->all[i].haves;
    if (haves->count < SL_HAVES_MAX)
        haves->all[haves->count++] = (struct sl_have){q->id_high, q->time};
}

/* An unvalidated member gets one WANT for each of its HAVEs, and no repetition. */
static bool may_repeat(const struct sl_engine *e, const struct sl_want *q)
{
    return q->member_slot != SL_SLOT_NONE &&
           sl_word_is_live(sl_view_slot_word(e->view, q->member_slot)) &&
           sl_view_is_validated(e->view, q->member_slot);
}

/* Returns whether any WANT is open. */
static bool list_due(const struct sl_engine *e, struct sl_owned *o, struct repeats *repeats)
{
    struct sl_wants *wants = &o->wants;
    uint64_t any = 0;
    wants->awaited = 0;
    wants->next_word = (wants->next_word + 1) % WORDS;
    for (uint32_t i = 0; i < WORDS; i++) {
        const uint32_t word = (wants->next_word + i) % WORDS;
        any |= wants->open[word];
        for (uint64_t bits = wants->open[word]; bits != 0; bits &= bits - 1) {
            const uint32_t place = word * 64 + (uint32_t)__builtin_ctzll(bits);
            const struct sl_want *q = &wants->all[place];
            if (!is_due(e, q))
                wants->awaited++;
            else if (may_repeat(e, q) && !is_silent(wants, q->member_slot))
                add_repeat(o, repeats, q);
            else
                shut(wants, place);
        }
    }
    return any != 0;
}

bool sl_wants_repeat(struct sl_engine *e, struct sl_owned *o)
{
    struct repeats repeats;
    repeats.count = 0;
    if (!list_due(e, o, &repeats))
        return false;
    uint32_t affordable = affordable_items(e, o);
    for (uint32_t i = 0; i < repeats.count; i++) {
        struct repeat *repeat = &repeats.all[i];
        const struct sl_endpoint to = sl_engine_endpoint(e, repeat->member_slot);
        uint8_t *silences = &o->wants.silences[repeat->member_slot % SL_WANTS_SILENCES];
        struct sl_buffer buffer;
        const uint32_t length = write_wants(e, o, &buffer, &repeat->haves, &affordable);
        if (length > 0)
            sl_engine_send(e, &buffer, length, sl_owned_class(o), &to, 1);
        *silences = (uint8_t)(*silences + (repeat->haves.count > 0));
    }
    return true;
}
