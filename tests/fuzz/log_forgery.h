/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The adversary of log_fuzz.c, which forges records with the numbers that their receiver expects.
 * With signing, it has the cluster key, the keys of one member, and the entries that it overheard.
 */
#include "lib/gossip/log/entries.h"
#include "lib/gossip/log/transmit.h"
#include "tests/fuzz/log_cluster.h"

enum {
    RECORD_BYTES_MAX = SL_FRAME_BYTES - SL_HEADER_BYTES,
};

/* An entry, and the memory that it points to. */
struct forged_entry {
    struct sl_state_record record;
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
    uint8_t tail[SL_STATE_TAIL_BYTES];
};

/* ---- entries ---- */

/* Returns one of the versions at which the receiver's behavior changes, or a neighbor. */
static uint64_t consume_version(const struct sl_engine *e, const struct sl_log *log)
{
    const uint64_t choice = consume(1), now_us = sl_engine_wall_us(e);
    const uint64_t versions[] = {log->head.newest,
                                 0,
                                 log->position,
                                 log->verified,
                                 sl_version_from_us(now_us),
                                 sl_version_from_us(now_us + SL_ITEM_AHEAD_US / 2),
                                 SL_ITEM_VERSION_MAX - UINT8_MAX,
                                 log->head.newest - KEYS / 2};
    return versions[choice % 8] + (choice & 128 ? choice / 8 % 16 - 8 : 0);
}

/*
 * The stamp matches the sum that the receiver will have, which head->digest tracks, plus `error`.
 */
static void stamp_and_sign(const struct sl_engine *e, struct sl_log_head *head,
                           struct forged_entry *forged, uint32_t error)
{
    struct sl_state_record *entry = &forged->record;
    entry->originator_id = head->writer_id;
    entry->run = head->run;
    entry->text = forged->text;
    entry->id = sl_item_id(&e->cluster, head->writer_id, entry->text, entry->key_bytes);
    const uint32_t slot = sl_store_find(&e->logs->items->store, entry->id, NULL);
    if (slot != SL_SLOT_NONE && sl_entry_place(e->logs, slot) == SL_ENTRY_CURRENT)
        head->digest -= (uint32_t)sl_items_slot_cold(e->logs->items, slot)->hash;
    head->digest += (uint32_t)sl_log_entry_hash(&e->cluster, entry);
    entry->digest = head->digest + error;
    if (!(run.mode & SIGNED))
        return;
    uint8_t record[SL_STATE_BYTES_MAX];
    struct sl_message message;
    sl_be32_store(forged->tail, entry->left_ms);
    entry->tail = forged->tail;
    const uint32_t bytes = sl_state_record_write(record, sizeof(record), SL_RECORD_STATE, entry);
    sl_signing_input_from_record(&message, &e->cluster, record, bytes);
    on_sign(&run.nodes[HOSTILE], message.text, message.bytes, forged->tail + sizeof(uint32_t));
}

static uint8_t consume_key(char *out)
{
    static const char *const reserved[] = {"starling/service", "starling/heartbeat",
                                           "starling/want/k5", "starling/want/", "starling/"};
    const uint64_t choice = consume(1), index = UINT8_MAX - choice;
    return index < SL_COUNT_OF(reserved) ? (uint8_t)sprintf(out, "%s", reserved[index])
                                         : write_key(out, choice);
}

static void invent_entry(const struct sl_engine *e, struct sl_log_head *head, uint64_t version,
                         struct forged_entry *forged)
{
    const uint64_t choice = consume(1);
    struct sl_state_record *entry = &forged->record;
    memset(forged, 0, sizeof(*forged));
    entry->word = version << SL_ITEM_STATUS_BITS | (choice & SL_ITEM_DELETED);
    entry->key_bytes = consume_key(forged->text);
    entry->has_ttl = choice & 1;
    if (!(choice & SL_ITEM_DELETED)) {
        entry->value_bytes = (uint16_t)(choice >= 240 ? 900 + choice % 16 : choice / 8);
        entry->left_ms = entry->has_ttl ? (uint32_t)choice / 8 * 100 : 0;
        strcpy(forged->text + entry->key_bytes, choice & 16 ? "maintenance" : "draining");
    }
    stamp_and_sign(e, head, forged, choice & 4);
}

/* Find a genuine entry of the writer after a version. Return false if there is none. */
static bool replay_entry(const struct sl_engine *e, struct sl_log_head *head, uint64_t after,
                         struct sl_state_record *entry)
{
    const uint64_t choice = consume(1);
    uint64_t skipped = choice < 128 ? choice % 2 : choice % 64;
    for (uint32_t i = 0; i < run.history_count; i++) {
        struct sl_range range;
        SL_ASSERT(sl_log_record_read_entries(history[i], sl_be16_load(history[i] + 2), &range));
        while (range.head.writer_id == head->writer_id && sl_range_next_entry(&range, entry)) {
            if (sl_item_version(entry->word) <= after || skipped-- > 0)
                continue;
            entry->id = sl_item_id(&e->cluster, head->writer_id, entry->text, entry->key_bytes);
            entry->left_ms = choice & 2 ? 0 : entry->left_ms; /* which is not signed */
            head->run = entry->run;
            head->digest = entry->digest;
            return true;
        }
    }
    return false;
}

/* Produce an entry after a version. One that the adversary cannot sign is usually a replay. */
static bool consume_entry(const struct sl_engine *e, const struct sl_log *log,
                          struct sl_log_head *head, uint64_t after, struct forged_entry *forged)
{
    if (run.mode & SIGNED && head->writer_id != id_of(HOSTILE) && consume(1) < 224)
        return replay_entry(e, head, after, &forged->record);
    const uint64_t version = consume_version(e, log);
    invent_entry(e, head, SL_MAX(version, after + 1), forged);
    return true;
}

/* ---- records ---- */

/* Forges a RELAY if there is a route, and a RANGE otherwise. */
static uint32_t forge_range(const struct sl_engine *e, const struct sl_log *log,
                            const struct sl_route *route, uint8_t *out)
{
    const uint64_t choice = consume(1);
    struct sl_range range = {
        .head = log->head, .flags = choice % 16, .after = consume_version(e, log)};
    uint32_t length = route != NULL ? sl_relay_head_bytes(route) : SL_RANGE_HEAD_BYTES;
    struct forged_entry forged;
    range.through = range.after;
    for (uint64_t count = choice / 16 % 8; count > 0; count--) {
        if (!consume_entry(e, log, &range.head, range.through, &forged) ||
            length + sl_log_entry_bytes(&forged.record) > RECORD_BYTES_MAX - SL_STREAM_BYTES)
            break;
        range.through = sl_item_version(forged.record.word);
        length += sl_log_entry_write(out + length, &forged.record);
    }
    range.head.newest = range.verified = SL_MAX(range.through, range.head.newest);
    if (choice & 128) {
        range.through = consume_version(e, log);
        range.head.newest = consume_version(e, log);
        range.verified = consume_version(e, log);
    }
    if (route != NULL)
        sl_relay_write_head(out, length, &range, route);
    else
        sl_range_write_head(out, length, &range);
    return length;
}

static uint32_t forge_stream(const struct sl_engine *e, const struct sl_log *log, uint8_t *out)
{
    const uint64_t choice = consume(1), ids = consume(1);
    const struct sl_route route = {
        .subtree = {id_of(ids) + ids / 64, e->overlay.zone_id + ids / 128},
        .root_id = id_of(ids / 4) + ids / 32 % 2,
        .flags = choice % 16,
        .hops = (uint8_t)(choice & 128)};
    const uint32_t length = sl_stream_write(out, choice / 16 % 8, SL_STREAM_BYTES);
    return length + forge_range(e, log, &route, out + length);
}

static uint32_t forge_record(const struct sl_engine *e, struct sl_log log, uint8_t type,
                             uint8_t *out)
{
    if (type == SL_RECORD_RANGE && log.pull.state != SL_PULL_IDLE)
        return forge_range(e, &log, NULL, out);
    if (type == SL_RECORD_RANGE || type == SL_RECORD_STREAM)
        return forge_stream(e, &log, out);
    const uint64_t version = consume_version(e, &log), choice = consume(1);
    if (type == SL_RECORD_STATE) {
        struct forged_entry forged;
        if (!consume_entry(e, &log, &log.head, choice & 1 ? 0 : version - 1, &forged))
            return 0;
        return sl_state_record_write(out, RECORD_BYTES_MAX, type, &forged.record);
    }
    if (type == SL_RECORD_AUDIT) {
        log.head.newest = version;
        log.head.digest += choice & 1;
        return sl_audit_write(
            out, &(struct sl_audit){.head = log.head, .through = choice & 2 ? version : 0});
    }
    if (type == SL_RECORD_STREAM_ACK)
        return sl_stream_ack_write(out,
                                   &(struct sl_stream_ack){choice & 1 ? UINT64_MAX : choice / 4,
                                                           (uint32_t)version, choice & 2});
    const struct sl_position position = {log.head.writer_id, log.head.run, version,
                                         (uint16_t)choice, (uint16_t)(choice * 8)};
    return sl_position_write(out, &position);
}

/* ---- frames ---- */

/*
 * Copy the node's state of a log, perhaps with another run. Return false if it has no such writer.
 */
static bool read_log(struct sl_engine *e, uint64_t writer_id, bool is_new_run, struct sl_log *out)
{
    const uint32_t slot = sl_view_find(e->view, writer_id, NULL);
    if (slot == SL_SLOT_NONE)
        return false;
    struct sl_log *open = sl_log_open(e, slot);
    *out = *open;
    sl_log_close_if_idle(e, open);
    if (is_new_run || out->head.run == 0) {
        out->head.run += 1 + (uint32_t)consume(1);
        out->head.digest = 0;
    }
    return true;
}

static uint32_t expected_number(const struct frame *f, uint8_t type)
{
    const struct node *node = &run.nodes[f->to];
    const uint32_t peer_slot = sl_view_find(node->engine->view, id_of(f->from), NULL);
    if (type == SL_RECORD_STREAM_ACK)
        return node->stream_probes[f->from] - (uint32_t)consume(1) % 4;
    if (type == SL_RECORD_STREAM || peer_slot == SL_SLOT_NONE)
        return (uint32_t)consume(1);
    return sl_log_tx_request(node->engine, peer_slot).number;
}

/* Begin a frame whose first record will have this type. */
static struct frame begin_frame(uint32_t from, uint32_t to, uint8_t type)
{
    struct frame f = {
        .length_bytes = SL_HEADER_BYTES, .from = from, .to = to, .has_pair_key = from == HOSTILE};
    const struct sl_header header = {.type =
                                         type == SL_RECORD_STATE ? SL_FRAME_GOSSIP : SL_FRAME_LOG,
                                     .cluster_id = run.nodes[to].engine->cluster.id,
                                     .sender_id = id_of(from),
                                     .probe = expected_number(&f, type)};
    sl_header_write(f.bytes, &header);
    return f;
}

/* Append a record about any writer's log, if it fits. Most are about the sender's. */
static void append_record(struct frame *f, uint8_t type)
{
    struct sl_engine *e = run.nodes[f->to].engine;
    const uint64_t choice = consume(1);
    uint8_t record[RECORD_BYTES_MAX];
    struct sl_log log;
    if (!read_log(e, id_of(f->from + (choice & 4 ? choice : 0)), choice >= 208, &log))
        return;
    const uint32_t bytes = forge_record(e, log, type, record);
    if (f->length_bytes + bytes > SL_FRAME_BYTES)
        return;
    memcpy(f->bytes + f->length_bytes, record, bytes);
    f->length_bytes += bytes;
}

/* Send a frame with one or more records, on request with a damaged byte. */
static void send_forgery(uint32_t to, uint64_t choice)
{
    static const uint8_t types[] = {SL_RECORD_RANGE, SL_RECORD_RANGE,         SL_RECORD_STREAM,
                                    SL_RECORD_STATE, SL_RECORD_RANGE_REQUEST, SL_RECORD_STREAM_ACK,
                                    SL_RECORD_AUDIT, SL_RECORD_STREAM};
    const uint32_t from = choice & 1 ? HOSTILE : (uint32_t)consume(1) % NODES;
    const uint8_t first = types[choice / 2 % 8];
    if (from == to)
        return;
    struct frame f = begin_frame(from, to, first);
    append_record(&f, first);
    for (uint64_t count = choice & 16 ? consume(1) % 8 : 0; count > 0; count--)
        append_record(&f, first == SL_RECORD_STATE ? first : types[consume(1) % 8]);
    /* Byte 0 is the first record's type. Other types have their own fuzzers. */
    if (choice >= 224 && f.length_bytes > SL_HEADER_BYTES) {
        const uint64_t at = 1 + consume(2) % (f.length_bytes - SL_HEADER_BYTES - 1);
        f.bytes[SL_HEADER_BYTES + at] ^= (uint8_t)consume(1);
    }
    deliver(f);
}

static void relay_entry(uint32_t writer, uint32_t to, const struct sl_range *range,
                        const struct sl_state_record *entry)
{
    const struct sl_route route = {.subtree = {.end_id = id_of(to)}};
    struct frame f = begin_frame(writer, to, SL_RECORD_RELAY);
    f.length_bytes += sl_stream_write(f.bytes + f.length_bytes, 0, SL_STREAM_BYTES);
    uint8_t *record = f.bytes + f.length_bytes;
    uint32_t bytes = sl_relay_head_bytes(&route);
    bytes += sl_log_entry_write(record + bytes, entry);
    sl_relay_write_head(record, bytes, range, &route);
    f.length_bytes += bytes;
    deliver(f);
}

/* Extend a log with many valid keys of one class and size, whatever the quotas say. */
static void flood_store(uint32_t to, uint64_t choice)
{
    static const char *const prefixes[] = {"f", "tag/f", "starling/f", "starling/want/f"};
    static const uint16_t sizes[] = {0, 40, 300, 900};
    const uint32_t writer = run.mode & SIGNED ? HOSTILE : (uint32_t)choice / 64;
    const uint64_t status = choice / 16 % 4 == 3 ? SL_ITEM_DELETED : 0, first = consume(1);
    struct sl_engine *e = run.nodes[to].engine;
    struct sl_log log;
    if (writer == to || !read_log(e, id_of(writer), false, &log))
        return;
    struct sl_range range = {.head = log.head, .after = log.highest};
    for (uint64_t key = first, end = first + consume(1); key < end; key++) {
        const uint64_t version = SL_MAX(range.after + 1, sl_version_from_us(sl_engine_wall_us(e)));
        struct forged_entry forged = {.record = {.word = version << SL_ITEM_STATUS_BITS | status}};
        forged.record.key_bytes =
            (uint8_t)sprintf(forged.text, "%s%u", prefixes[choice % 4], (unsigned)key);
        forged.record.value_bytes = status == 0 ? sizes[choice / 4 % 4] : 0;
        stamp_and_sign(e, &range.head, &forged, 0);
        relay_entry(writer, to, &range, &forged.record);
        range.after = version;
        run.now_ns += 2 * SL_MILLISECOND_NS; /* which stays within the budget for signatures */
    }
}
