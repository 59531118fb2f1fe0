/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/feed/feed.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/base/macros.h"
#include "lib/host/message.h"
#include "lib/store/view/cold.h"
#include "lib/wire/placeholder.h"

/* Ring encoding of an event. Only the used part of `text` is stored. */
struct packed {
    uint64_t sequence;
    uint64_t previous_event; /* the feed's `last_event` before this entry */
    uint64_t time_ns, id, word, previous_word, accuser_id, lasted_ns, lamport_time;
    struct sl_endpoint endpoint;
    uint16_t type, payload_bytes;
    uint8_t name_bytes, accuser_bytes, user_bytes;
    bool is_pair_key_required;
    char text[3 * SL_NAME_BYTES_MAX +
              SL_USER_EVENT_BYTES_MAX]; /* the names of member and accuser; for a user event, its
                                           name and payload */
};

static_assert(SL_MESSAGE_BYTES_MAX <= SL_USER_EVENT_BYTES_MAX, "an event holds a message");
/* The documented minimum history is 4,096 events. */
static_assert((8 + sizeof(struct packed)) * 4096 <= 8ull << SL_FEED_BITS, "raise SL_FEED_BITS");
static_assert(sizeof(struct packed) <= SL_BROADCAST_MESSAGE_BYTES_MAX,
              "an event must fit in the ring");

size_t sl_feed_bytes(unsigned event_bits, unsigned message_bits)
{
    return sizeof(struct sl_feed) + sl_broadcast_bytes(event_bits) +
           sl_broadcast_bytes(message_bits);
}

struct sl_feed *sl_feed_init(void *memory, unsigned event_bits, unsigned message_bits,
                             struct sl_wake *wake)
{
    struct sl_feed *feed = memory;
    char *events = (char *)(feed + 1), *messages = events + sl_broadcast_bytes(event_bits);
    *feed = (struct sl_feed){
        .events = sl_broadcast_init(events, event_bits, NULL),
        .messages = sl_broadcast_init(messages, message_bits, NULL),
        .wake = wake,
    };
    return feed;
}

uint64_t sl_feed_sequence(const struct sl_feed *feed)
{
    return __atomic_load_n(&feed->sequence, __ATOMIC_ACQUIRE);
}

void sl_feed_count_unread(struct sl_feed *feed, uint64_t messages)
{
    __atomic_fetch_add(&feed->unread, messages, __ATOMIC_RELAXED);
}

uint64_t sl_feed_unread(const struct sl_feed *feed)
{
    return __atomic_load_n(&feed->unread, __ATOMIC_RELAXED);
}

/* ---- Flow control for messages ---- */

/* A consumer that reads nothing for this long no longer holds the senders back. */
#define CONSUMER_TIMEOUT_NS (2 * SL_SECOND_NS)

static_assert(2 * sizeof(uint64_t) + offsetof(struct packed, text) + SL_NAME_BYTES_MAX <=
                  SL_MESSAGE_OVERHEAD_BYTES,
              "credit covers an entry with its header and padding");

static struct sl_feed_consumer *find_consumer(struct sl_feed *feed, const void *owner)
{
    for (uint32_t i = 0; i < SL_FEED_CONSUMERS_MAX; i++) {
        if (__atomic_load_n(&feed->consumers[i].owner, __ATOMIC_RELAXED) == owner)
            return &feed->consumers[i];
    }
    return NULL;
}

void sl_feed_report_progress(struct sl_feed *feed, const void *owner, uint64_t position)
{
    struct sl_feed_consumer *consumer = find_consumer(feed, owner);
    if (consumer == NULL) {
        const void *none = NULL;
        consumer = find_consumer(feed, NULL);
        if (consumer == NULL || !__atomic_compare_exchange_n(&consumer->owner, &none, owner, false,
                                                             __ATOMIC_ACQUIRE, __ATOMIC_RELAXED))
            return;
    }
    __atomic_store_n(&consumer->position, position, __ATOMIC_RELAXED);
    if (position == UINT64_MAX)
        __atomic_store_n(&consumer->owner, NULL, __ATOMIC_RELEASE);
}

/* Half of the ring is kept for the credit that senders already have. */
static uint64_t max_backlog_words(const struct sl_feed *feed)
{
    return (feed->messages->mask + 1) / 2;
}

/* Return how far the slowest consumer is behind. */
static uint64_t measure_backlog_words(struct sl_feed *feed, uint64_t now_ns)
{
    const uint64_t end = feed->messages->next, max_words = max_backlog_words(feed);
    uint64_t backlog_words = 0;
    for (uint32_t i = 0; i < SL_FEED_CONSUMERS_MAX; i++) {
        struct sl_feed_consumer *consumer = &feed->consumers[i];
        const uint64_t position = __atomic_load_n(&consumer->position, __ATOMIC_RELAXED);
        if (__atomic_load_n(&consumer->owner, __ATOMIC_RELAXED) == NULL || position > end)
            continue;
        if (position != consumer->seen_position || end - position < max_words / 2) {
            consumer->seen_position = position;
            consumer->seen_ns = now_ns;
        }
        if (now_ns - consumer->seen_ns < CONSUMER_TIMEOUT_NS)
            backlog_words = SL_MAX(backlog_words, end - position);
    }
    return backlog_words;
}

static uint64_t sender_words(const struct sl_feed_sender *sender)
{
    return sender->older.words + sender->newer.words;
}

/* Return the sender's entry. A sender without one takes over that of the lightest sender. */
static struct sl_feed_sender *get_sender(struct sl_feed *feed, uint64_t id)
{
    struct sl_feed_sender *lightest = feed->senders;
    for (uint32_t i = 0; i < SL_FEED_SENDERS_MAX; i++) {
        if (feed->senders[i].id == id)
            return &feed->senders[i];
        if (sender_words(&feed->senders[i]) < sender_words(lightest))
            lightest = &feed->senders[i];
    }
    *lightest = (struct sl_feed_sender){.id = id};
    return lightest;
}

/* Discount the batches that have been read. Return the sender's part of the backlog. */
static uint64_t update_senders(struct sl_feed *feed, uint64_t id, uint64_t backlog_words)
{
    const uint64_t read_end = feed->messages->next - backlog_words;
    for (uint32_t i = 0; i < SL_FEED_SENDERS_MAX; i++) {
        struct sl_feed_sender *sender = &feed->senders[i];
        if (sender->older.end > read_end)
            continue;
        if (sender->newer.end <= read_end)
            sender->newer.words = 0;
        sender->older = sender->newer;
        sender->newer.words = 0;
    }
    const uint64_t words = sender_words(get_sender(feed, id));
    return SL_MIN(words, backlog_words);
}

/*
 * A sender may queue only as much as is still free, so it stops at half of the backlog limit
 * (dynamic queue length thresholds; Choudhury and Hahne, 1998).
 */
uint64_t sl_feed_message_space(struct sl_feed *feed, uint64_t sender_id, uint64_t now_ns)
{
    const uint64_t backlog_words = measure_backlog_words(feed, now_ns);
    const uint64_t used_words = backlog_words + update_senders(feed, sender_id, backlog_words);
    const uint64_t max_words = max_backlog_words(feed);
    return (max_words - SL_MIN(used_words, max_words)) * sizeof(uint64_t);
}

/* The limit is that half, plus a margin for the credit that a sender starts with. */
bool sl_feed_admit(struct sl_feed *feed, const struct sl_event *event, uint64_t now_ns)
{
    const uint64_t max_words = max_backlog_words(feed) * 5 / 8;
    if (event->type != SL_EVENT_MESSAGE || sender_words(get_sender(feed, event->id)) < max_words ||
        update_senders(feed, event->id, measure_backlog_words(feed, now_ns)) < max_words)
        return true;
    sl_feed_count_unread(feed, 1);
    return false;
}

static void add_message(struct sl_feed *feed, const struct packed *entry, uint32_t bytes)
{
    struct sl_feed_sender *sender = get_sender(feed, entry->id);
    const uint64_t start = feed->messages->next;
    sl_broadcast_add(feed->messages, entry, bytes);
    sender->newer.end = feed->messages->next;
    sender->newer.words += sender->newer.end - start;
}

/* ---- Writing and reading ---- */

static void put_name(struct packed *entry, const char *name, size_t bytes)
{
    entry->name_bytes = (uint8_t)bytes;
    sl_copy_short(entry->text, name, bytes);
}

static void pack_name(struct packed *entry, const struct sl_event *event)
{
    const struct sl_cold *cold = event->cold;
    if (cold != NULL && sl_event_has_zone_subject(event->type))
        put_name(entry, cold->text + cold->name_bytes, cold->zone_bytes);
    else if (cold != NULL)
        put_name(entry, cold->text, cold->name_bytes);
    else if (event->text != NULL)
        put_name(entry, event->text, strnlen(event->text, SL_NAME_BYTES_MAX));
}

/* Return the event's address, which defaults to that of its member. */
static struct sl_endpoint event_endpoint(const struct sl_event *event)
{
    bool is_member_event = event->cold != NULL && !sl_event_has_zone_subject(event->type);
    if (sl_endpoint_is_set(&event->endpoint) || !is_member_event)
        return event->endpoint;
    const struct sl_endpoint first = sl_cold_endpoint(event->cold, true, true);
    return sl_is_placeholder_address(&first, event->cold->id) ? sl_cold_second_endpoint(event->cold)
                                                              : first;
}

/* Append the name and payload of a user event or message, and return their combined length. */
static size_t pack_user_data(struct packed *entry, const struct sl_event_user_data *user)
{
    char *text = entry->text + entry->name_bytes + entry->accuser_bytes;
    SL_ASSERT(user->name_bytes <= SL_NAME_BYTES_MAX &&
              user->payload_bytes <= SL_USER_EVENT_BYTES_MAX);
    entry->lamport_time = user->lamport_time;
    entry->is_pair_key_required = user->is_pair_key_required;
    entry->user_bytes = user->name_bytes;
    entry->payload_bytes = user->payload_bytes;
    sl_copy_short(text, user->name, user->name_bytes);
    sl_copy_short(text + user->name_bytes, user->payload, user->payload_bytes);
    return (size_t)user->name_bytes + user->payload_bytes;
}

void sl_feed_add(struct sl_feed *feed, const struct sl_event *event, uint64_t time_ns)
{
    struct packed entry; /* not zeroed as a whole: most of its text is not used */
    entry.sequence = feed->sequence + 1;
    entry.previous_event = feed->last_event;
    entry.time_ns = time_ns;
    entry.id = event->id;
    entry.word = event->word;
    entry.previous_word = event->previous_word;
    entry.accuser_id = event->accuser_id;
    entry.lasted_ns = event->lasted_ns;
    entry.endpoint = event_endpoint(event);
    entry.type = (uint16_t)event->type;
    entry.name_bytes = entry.accuser_bytes = 0;
    pack_name(&entry, event);
    if (event->accuser != NULL) {
        entry.accuser_bytes = event->accuser->name_bytes;
        sl_copy_short(entry.text + entry.name_bytes, event->accuser->text, entry.accuser_bytes);
    }
    size_t bytes = offsetof(struct packed, text) + entry.name_bytes + entry.accuser_bytes;
    bytes += pack_user_data(&entry, &event->user);

    if (event->type == SL_EVENT_MESSAGE) {
        add_message(feed, &entry, (uint32_t)bytes);
    } else {
        sl_broadcast_add(feed->events, &entry, (uint32_t)bytes);
        feed->last_event = entry.sequence;
    }
    __atomic_store_n(&feed->sequence, entry.sequence, __ATOMIC_RELEASE);
    sl_wake_signal(feed->wake);
}

static bool read_ring(const struct sl_broadcast *ring, struct sl_event_cursor *cursor,
                      struct packed *entry)
{
    return sl_broadcast_read(ring, cursor, entry) > 0;
}

static void unpack_event(const struct packed *entry, struct sl_feed_event *out)
{
    memset(out, 0, sizeof(*out));
    out->sequence = entry->sequence;
    out->time_ns = entry->time_ns;
    out->type = entry->type;
    out->id = entry->id;
    out->word = entry->word;
    out->previous_word = entry->previous_word;
    out->accuser_id = entry->accuser_id;
    out->lasted_ns = entry->lasted_ns;
    out->endpoint = entry->endpoint;
    memcpy(out->name, entry->text, entry->name_bytes);
    memcpy(out->accuser, entry->text + entry->name_bytes, entry->accuser_bytes);
    const char *user = entry->text + entry->name_bytes + entry->accuser_bytes;
    out->lamport_time = entry->lamport_time;
    out->is_pair_key_required = entry->is_pair_key_required;
    out->payload_bytes = entry->payload_bytes;
    memcpy(out->detail, user, entry->user_bytes);
    memcpy(out->payload, user + entry->user_bytes, entry->payload_bytes);
}

/* Advance *position to the ring's first entry with a sequence number above `after`, and copy it.
 * Return that number, or UINT64_MAX if there is no such entry. */
static uint64_t peek_ring(const struct sl_broadcast *ring, uint64_t *position, uint64_t after,
                          struct packed *entry)
{
    struct sl_event_cursor cursor = {.position = *position};
    for (; read_ring(ring, &cursor, entry); *position = cursor.position) {
        if (entry->sequence > after)
            return entry->sequence;
    }
    return UINT64_MAX;
}

bool sl_feed_next(const struct sl_feed *feed, struct sl_event_cursor *cursor,
                  struct sl_feed_event *out)
{
    struct packed event, message;
    uint64_t newest, next_event, next_message, sequence;
    /*
     * Retry if an entry was added between the two peeks, because its predecessor in the other ring
     * may have been missed.
     */
    do {
        newest = sl_feed_sequence(feed);
        if (newest <= cursor->sequence)
            return false;
        next_event = peek_ring(feed->events, &cursor->position, cursor->sequence, &event);
        next_message =
            peek_ring(feed->messages, &cursor->message_position, cursor->sequence, &message);
        sequence = SL_MIN(next_event, next_message);
    } while (sequence > newest && newest != sl_feed_sequence(feed));
    if (sequence == UINT64_MAX)
        return false;

    const struct packed *entry = sequence == next_event ? &event : &message;
    cursor->lost = entry->previous_event > cursor->sequence ? sequence - cursor->sequence - 1 : 0;
    cursor->sequence = sequence;
    unpack_event(entry, out);
    return true;
}

bool sl_feed_read_ring(const struct sl_broadcast *ring, struct sl_event_cursor *cursor,
                       struct sl_feed_event *out)
{
    struct packed entry;
    if (!read_ring(ring, cursor, &entry))
        return false;
    unpack_event(&entry, out);
    return true;
}

static bool read_message(struct sl_feed *feed, struct sl_event_cursor *cursor,
                         struct sl_feed_event *out)
{
    const bool is_found = sl_feed_read_ring(feed->messages, cursor, out);
    sl_feed_report_progress(feed, cursor, cursor->position);
    if (!is_found)
        return false;
    if (cursor->lost > 0)
        sl_feed_count_unread(feed, cursor->lost);
    return true;
}

bool sl_feed_read(struct sl_feed *feed, struct sl_feed_reader *reader, struct sl_feed_event *out)
{
    if (!sl_feed_read_ring(feed->events, &reader->events, out) &&
        !read_message(feed, &reader->messages, out))
        return false;
    out->sequence = reader->events.sequence + reader->messages.sequence;
    return true;
}
