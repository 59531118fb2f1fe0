/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/events.h"

#include <errno.h>

#include "lib/gossip/items/items_state.h"
#include "lib/gossip/member/admission.h"

/*
 * An event's key is its Lamport time plus the low bytes of its version, because a restarted member
 * may reuse a Lamport time. The value is a one-byte name length, the name, and the payload.
 */
#define TIME_BYTES    8
#define VERSION_BYTES 4
#define KEY_BYTES     (TIME_BYTES + VERSION_BYTES)

/* Average bytes budgeted per event: a name and a short payload. */
#define BYTES_MEAN 128

/* Extra bytes for expired records that await an RCU grace period. */
#define SPARE_BYTES (1u << 17)

#define KEPT_MS      (SL_USER_EVENT_RETENTION_NS / SL_MILLISECOND_NS)
#define CLOCK_SKEW_S 600

/* One member may originate at most 1/MEMBER_SHARE of the stored events. */
#define MEMBER_SHARE 4

/*
 * Senders stop at 1/SENDER_SHARE of each limit. Receivers need the rest for concurrent events from
 * other members, and because they expire events slightly later.
 */
#define SENDER_SHARE 2

static void deliver_event(struct sl_engine *e, const struct sl_items_cold *cold)
{
    const uint8_t *value = (const uint8_t *)cold->text + cold->key_bytes;
    uint32_t slot = sl_view_find(e->view, cold->originator_id, NULL);
    const struct sl_event event = {
        .type = SL_EVENT_USER,
        .id = cold->originator_id,
        .word = sl_view_slot_word(e->view, slot),
        .cold = sl_view_cold_record(e->view, slot),
        .user = {.event_id = cold->id,
                 .lamport_time = sl_be64_load((const uint8_t *)cold->text),
                 .name = (const char *)value + 1,
                 .payload = value + 1 + value[0],
                 .name_bytes = value[0],
                 .payload_bytes = (uint16_t)(cold->value_bytes - 1 - value[0])},
    };
    e->host.event(e->host.context, &event);
}

static bool is_valid_event(const char *name, uint32_t name_bytes, uint32_t payload_bytes)
{
    return payload_bytes <= SL_USER_EVENT_BYTES_MAX && sl_name_is_valid(name, name_bytes);
}

/* Every event needs a bounded TTL, because its originator never deletes it. */
static bool is_within_limits(const struct sl_state_record *record)
{
    if (record->key_bytes != KEY_BYTES || record->value_bytes == 0 || !record->has_ttl ||
        record->left_ms > KEPT_MS)
        return false;
    const uint32_t name_bytes = (uint8_t)record->text[KEY_BYTES];
    return name_bytes < record->value_bytes &&
           is_valid_event(record->text + KEY_BYTES + 1, name_bytes,
                          record->value_bytes - 1u - name_bytes);
}

/*
 * Events from before this node started are not delivered. Their age is derived from the remaining
 * TTL, so it does not depend on clock synchronization.
 */
static bool was_sent_after_startup(const struct sl_engine *e, const struct sl_items_cold *cold)
{
    const uint64_t left_ns = sl_items_ttl_left_ms(cold, e->now_ns) * SL_MILLISECOND_NS;
    return left_ns + (e->now_ns - e->started_ns) >= SL_USER_EVENT_RETENTION_NS;
}

/*
 * Return the highest Lamport time that was valid ago_s seconds ago. The bound grows faster than any
 * real event rate, and the local Lamport clock stays minutes below it. A forged maximum time
 * therefore cannot block later events, even on nodes whose clocks are behind.
 */
static uint64_t max_lamport_time(const struct sl_engine *e, uint64_t ago_s)
{
    return (sl_word_generation(e->fast.word_max) - ago_s) << 20;
}

/* Advance the Lamport clock and deliver a new event. */
static void handle_item_change(struct sl_engine *e, struct sl_items *items,
                               const struct sl_items_change *change)
{
    if (!change->is_new)
        return;
    uint64_t time = sl_be64_load((const uint8_t *)change->cold->text);
    if (time > max_lamport_time(e, 0))
        return;
    time = SL_MIN(time, max_lamport_time(e, CLOCK_SKEW_S));
    if (time > items->lamport_time)
        items->lamport_time = time;
    if (was_sent_after_startup(e, change->cold))
        deliver_event(e, change->cold);
}

void sl_events_request_unknown_originator(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_state_record item;
    uint32_t length;
    if (input->header.type != SL_FRAME_STATE && input->header.type != SL_FRAME_STATE_REQUEST)
        return;
    while ((length = sl_record_next_transitive(&cursor)) != 0) {
        const uint8_t *record = cursor.at - length;
        if (*record == SL_RECORD_EVENT && sl_state_record_read(record, length, &item) &&
            sl_view_word(e->view, item.originator_id) == 0)
            sl_admission_request_claim(e, input, item.originator_id);
    }
}

/* Events that are larger than the mean count as several. */
static void publish_usage(struct sl_engine *e, const struct sl_items *items)
{
    const struct sl_account *own = &items->originators[e->self_slot].account;
    const uint64_t count = items->store.totals.item_count;
    const uint64_t bytes = items->text_bytes + count * SL_ITEM_OVERHEAD_BYTES;
    sl_limit_publish_usage(e->limits, SL_LIMIT_MEMBER_EVENTS,
                           SL_MAX(own->items, own->bytes / BYTES_MEAN),
                           items->config.max_items_per_originator / SENDER_SHARE);
    sl_limit_publish_usage(e->limits, SL_LIMIT_STORE_EVENTS, SL_MAX(count, bytes / BYTES_MEAN),
                           items->config.max_items / SENDER_SHARE);
}

bool sl_events_create(struct sl_engine *e, struct sl_arena *arena,
                      const struct sl_items_shared *shared)
{
    const struct sl_config *node_config = &e->config;
    const struct sl_items_config config = {
        .kind = SL_STORE_EVENTS,
        .record_type = SL_RECORD_EVENT,
        .max_items = node_config->max_events,
        .max_items_per_originator = node_config->max_events / MEMBER_SHARE,
        .bytes = node_config->max_events * BYTES_MEAN,
        .bytes_per_originator = node_config->max_events / MEMBER_SHARE * BYTES_MEAN,
        .max_rumors = node_config->max_rumors,
        .spare_bytes = SPARE_BYTES,
        .kept_ms = KEPT_MS,
        .changed = handle_item_change,
        .publish_usage = publish_usage,
        .is_within_limits = is_within_limits,
        .shared = shared,
    };
    return sl_items_create(e, arena, &config);
}

int sl_user_event_check(const struct sl_user_event *event, uint32_t bytes)
{
    const uint32_t head = offsetof(struct sl_user_event, bytes);
    if (bytes < head || bytes < head + event->name_bytes + (uint32_t)event->payload_bytes ||
        !is_valid_event(event->bytes, event->name_bytes, event->payload_bytes))
        return -EINVAL;
    return 0;
}

static int validate_command(const struct sl_engine *e, const struct sl_user_event *event,
                            uint32_t bytes)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (sl_items_get_store(e, SL_STORE_EVENTS) == NULL)
        return -EOPNOTSUPP;
    return sl_user_event_check(event, bytes);
}

/* Return 0 if an event of this size is within the sender's limits, or -EDQUOT or -ENOSPC. */
static int check_quota(const struct sl_engine *e, const struct sl_items *items, uint32_t bytes)
{
    const struct sl_items_config *c = &items->config;
    const uint32_t own_items = items->originators[e->self_slot].account.items + 1;
    const uint32_t own_bytes = items->originators[e->self_slot].account.bytes + bytes;
    const uint64_t all_items = items->store.totals.item_count + 1;
    const uint64_t all_bytes = items->text_bytes + bytes + all_items * SL_ITEM_OVERHEAD_BYTES;
    if (own_items > c->max_items_per_originator / SENDER_SHARE ||
        own_bytes > c->bytes_per_originator / SENDER_SHARE)
        return -EDQUOT;
    /* A node with few stored events may use a reserve, so that busy members cannot lock it out. */
    const bool is_light_user = own_items <= SL_LIGHT_USER_ITEMS && own_bytes <= SL_LIGHT_USER_BYTES;
    const uint32_t more = is_light_user ? SL_LIGHT_USER_SHARE : UINT32_MAX;
    if (all_items > c->max_items / SENDER_SHARE + c->max_items / more ||
        all_bytes > c->bytes / SENDER_SHARE + c->bytes / more)
        return -ENOSPC;
    return 0;
}

int sl_user_event_send(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_user_event *event = arguments;
    struct sl_items *items = sl_items_get_store(e, SL_STORE_EVENTS);
    uint8_t text[KEY_BYTES + 1 + SL_NAME_BYTES_MAX + SL_USER_EVENT_BYTES_MAX];
    int error = validate_command(e, event, bytes);
    if (error)
        return error;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    uint64_t version = sl_items_next_version(e, items);
    sl_be64_store(text, items->lamport_time + 1);
    sl_be32_store(text + TIME_BYTES, (uint32_t)version);
    text[KEY_BYTES] = event->name_bytes;
    memcpy(text + KEY_BYTES + 1, event->bytes, (size_t)event->name_bytes + event->payload_bytes);
    struct sl_state_record record = {
        .id = sl_item_id(&e->cluster, e->self_id, (const char *)text, KEY_BYTES),
        .word = version << SL_ITEM_STATUS_BITS,
        .originator_id = e->self_id,
        .left_ms = KEPT_MS,
        .key_bytes = KEY_BYTES,
        .value_bytes = (uint16_t)(1 + event->name_bytes + event->payload_bytes),
        .has_ttl = true,
        .text = (const char *)text,
    };
    error = check_quota(e, items, (uint32_t)record.key_bytes + record.value_bytes);
    if (error == 0)
        error = sl_items_set_local(e, items, &record);
    if (error != -EDQUOT && error != -ENOSPC)
        return sl_items_count_refusal(e, items, sl_items_own_usage(e, items), error);
    sl_limit_count_refusal(e->limits,
                           error == -EDQUOT ? SL_LIMIT_MEMBER_EVENTS : SL_LIMIT_STORE_EVENTS);
    return error;
}
