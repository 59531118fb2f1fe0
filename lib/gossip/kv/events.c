/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/events.h"

#include <errno.h>

#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/member/admission.h"

/* An event's key is its Lamport time and the low bytes of its version, because a member that starts
 * anew may use a Lamport time again. Its value is the length of its name (1 byte), name and
 * payload. */
#define TIME_BYTES    8
#define VERSION_BYTES 4
#define KEY_BYTES     (TIME_BYTES + VERSION_BYTES)

/* Room per event for a name and a short payload. */
#define BYTES_MEAN 128

/* Room for events that expire within a grace period. */
#define SPARE_BYTES (1u << 17)

#define KEPT_MS         (SL_USER_EVENT_KEPT_NS / 1000000)
#define CLOCKS_DIFFER_S 600

/* One member may own at most 1/MEMBER_SHARE of all events. */
#define MEMBER_SHARE 4

/* A node sends only while it uses at most 1/SENDER_SHARE of each limit. Receivers need the rest for
 * events that other members send at the same time, and for those that they forget a little later.
 */
#define SENDER_SHARE 2

static void report(struct sl_engine *e, const struct sl_owned_cold *cold)
{
    const uint8_t *value = (const uint8_t *)cold->text + cold->key_bytes;
    uint32_t slot = sl_view_find(e->view, cold->owner_id, NULL);
    const struct sl_event event = {
        .type = SL_EVENT_USER,
        .id = cold->owner_id,
        .word = sl_view_slot_word(e->view, slot),
        .cold = sl_view_cold(e->view, slot),
        .user = {.event_id = cold->id,
                 .lamport_time = sl_be64_load((const uint8_t *)cold->text),
                 .name = (const char *)value + 1,
                 .payload = value + 1 + value[0],
                 .name_bytes = value[0],
                 .payload_bytes = (uint16_t)(cold->value_bytes - 1 - value[0])},
    };
    e->host.event(e->host.context, &event);
}

static bool is_valid(const char *name, uint32_t name_bytes, uint32_t payload_bytes)
{
    return payload_bytes <= SL_USER_EVENT_BYTES_MAX && sl_name_is_valid(name, name_bytes);
}

/* Events have no floors, so only its time to live ever takes one back. */
static bool keeps_limits(const struct sl_state_record *r)
{
    if (r->key_bytes != KEY_BYTES || r->value_bytes == 0 || !r->has_ttl || r->left_ms > KEPT_MS)
        return false;
    const uint32_t name_bytes = (uint8_t)r->text[KEY_BYTES];
    return name_bytes < r->value_bytes &&
           is_valid(r->text + KEY_BYTES + 1, name_bytes, r->value_bytes - 1u - name_bytes);
}

/* Events from before this life are not reported. Their age is what their holders subtracted from
 * their time to live, because clocks of members may differ by any amount. */
static bool is_of_this_life(const struct sl_engine *e, const struct sl_owned_cold *cold)
{
    const uint64_t left_ns = sl_owned_left_ms(cold, e->now_ns) * 1000000ull;
    return left_ns + (e->now_ns - e->started_ns) >= SL_USER_EVENT_KEPT_NS;
}

/* The greatest Lamport time that an event could have `less_s` seconds ago. It grows faster than any
 * cluster sends events, and nodes learn only what was possible some minutes ago. So a member that
 * claims the greatest time still leaves room above it, also for members whose clocks are behind. */
static uint64_t time_most(const struct sl_engine *e, uint64_t less_s)
{
    return (sl_word_generation(e->fast.word_most) - less_s) << 20;
}

/* The sl_owned_changed_fn of events. */
static void changed(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_change *change)
{
    if (!change->is_new)
        return;
    uint64_t time = sl_be64_load((const uint8_t *)change->cold->text);
    if (time > time_most(e, 0))
        return;
    if (time > time_most(e, CLOCKS_DIFFER_S))
        time = time_most(e, CLOCKS_DIFFER_S);
    if (time > o->lamport_time)
        o->lamport_time = time;
    if (is_of_this_life(e, change->cold))
        report(e, change->cold);
}

void sl_events_ask_for_sender(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_state_record r;
    uint32_t length;
    if (input->header.type != SL_FRAME_STATE && input->header.type != SL_FRAME_STATE_REQUEST)
        return;
    while ((length = sl_record_next_transitive(&cursor)) != 0) {
        const uint8_t *record = cursor.at - length;
        if (*record == SL_RECORD_EVENT && sl_state_record_read(record, length, &r) &&
            sl_view_word(e->view, r.owner_id) == 0)
            sl_admission_ask(e, input, r.owner_id);
    }
}

bool sl_events_create(struct sl_engine *e, struct sl_arena *arena,
                      const struct sl_owned_shared *shared)
{
    const struct sl_config *c = &e->config;
    const struct sl_owned_config config = {
        .kind = SL_STORE_EVENTS,
        .record_type = SL_RECORD_EVENT,
        .max_items = c->max_events,
        .max_items_each = c->max_events / MEMBER_SHARE,
        .bytes = c->max_events * BYTES_MEAN,
        .bytes_each = c->max_events / MEMBER_SHARE * BYTES_MEAN,
        .max_rumors = c->max_rumors,
        .spare_bytes = SPARE_BYTES,
        .kept_ms = KEPT_MS,
        .changed = changed,
        .keeps_limits = keeps_limits,
        .shared = shared,
    };
    return sl_owned_create(e, arena, &config);
}

int sl_user_event_check(const struct sl_user_event *event, uint32_t bytes)
{
    const uint32_t head = offsetof(struct sl_user_event, bytes);
    if (bytes < head || bytes < head + event->name_bytes + (uint32_t)event->payload_bytes ||
        !is_valid(event->bytes, event->name_bytes, event->payload_bytes))
        return -EINVAL;
    return 0;
}

/* Returns 0 or -errno. */
static int check(const struct sl_engine *e, const struct sl_user_event *event, uint32_t bytes)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (sl_owned_of(e, SL_STORE_EVENTS) == NULL)
        return -EOPNOTSUPP;
    return sl_user_event_check(event, bytes);
}

/* Returns 0 if this node may send an event whose key and value have `bytes` bytes; else -errno. */
static int check_room(const struct sl_engine *e, const struct sl_owned *o, uint32_t bytes)
{
    const struct sl_owned_config *c = &o->config;
    const uint32_t own_items = o->owners[e->self_slot].item_count + 1;
    const uint32_t own_bytes = o->owners[e->self_slot].bytes + bytes;
    const uint64_t all_items = o->store.totals.item_count + 1;
    const uint64_t all_bytes = o->text_bytes + bytes + all_items * sizeof(struct sl_owned_cold);
    if (own_items > c->max_items_each / SENDER_SHARE || own_bytes > c->bytes_each / SENDER_SHARE)
        return -EDQUOT;
    /* A few busy members must not silence all others. Receivers have extra room for these, too. */
    const bool has_little =
        own_items <= SL_OWNED_LITTLE_ITEMS && own_bytes <= SL_OWNED_LITTLE_BYTES;
    const uint32_t more = has_little ? SL_OWNED_LITTLE_SHARE : UINT32_MAX;
    if (all_items > c->max_items / SENDER_SHARE + c->max_items / more ||
        all_bytes > c->bytes / SENDER_SHARE + c->bytes / more)
        return -ENOSPC;
    return 0;
}

int sl_user_event_send(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_user_event *event = arguments;
    struct sl_owned *o = sl_owned_of(e, SL_STORE_EVENTS);
    uint8_t text[KEY_BYTES + 1 + SL_NAME_BYTES_MAX + SL_USER_EVENT_BYTES_MAX];
    int error = check(e, event, bytes);
    if (error)
        return error;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    uint64_t version = sl_own_version(e, o);
    sl_be64_store(text, o->lamport_time + 1);
    sl_be32_store(text + TIME_BYTES, (uint32_t)version);
    text[KEY_BYTES] = event->name_bytes;
    memcpy(text + KEY_BYTES + 1, event->bytes, (size_t)event->name_bytes + event->payload_bytes);
    struct sl_state_record r = {
        .id = sl_item_id(&e->cluster, e->self_id, (const char *)text, KEY_BYTES),
        .word = version << SL_ITEM_STATUS_BITS,
        .owner_id = e->self_id,
        .left_ms = KEPT_MS,
        .key_bytes = KEY_BYTES,
        .value_bytes = (uint16_t)(1 + event->name_bytes + event->payload_bytes),
        .has_ttl = true,
        .text = (const char *)text,
    };
    error = check_room(e, o, (uint32_t)r.key_bytes + r.value_bytes);
    return error ? error : sl_own_set(e, o, &r);
}
