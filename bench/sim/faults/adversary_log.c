/* SPDX-License-Identifier: BSD-3-Clause */
/* Generates the records of the adversary's LOG frames. */
#include "bench/sim/faults/adversary_frame.h"
#include "lib/gossip/log/log.h"

#define ENTRIES_MAX 12

static uint64_t fuzz_version(struct sim_forgery *forgery, uint64_t usual)
{
    return sim_forgery_fuzz_value(
        forgery, usual, sim_forgery_chance(forgery, 50) ? SL_ITEM_VERSION_MAX : UINT64_MAX);
}

static struct sl_log_head fuzz_head(struct sim_forgery *forgery, uint32_t writer)
{
    struct sl_log_head head = sim_forgery_log_head(forgery, writer);
    head.run = (uint32_t)sim_forgery_fuzz_value(forgery, head.run, UINT32_MAX);
    head.digest = (uint32_t)sim_forgery_fuzz_value(forgery, head.digest, UINT32_MAX);
    head.newest = fuzz_version(forgery, head.newest);
    return head;
}

/* Skip an entry that would make the range malformed. */
static void append_entry(struct sim_forgery *forgery, struct sl_range *range,
                         const struct sl_state_record *entry)
{
    if (entry->originator_id != range->head.writer_id ||
        sl_item_version(entry->word) <= range->through ||
        sl_log_entry_bytes(entry) > sim_forgery_tailroom(forgery))
        return;
    forgery->length_bytes += sl_log_entry_write(sim_forgery_tail(forgery), entry);
    range->through = sl_item_version(entry->word);
}

static void append_state_record(struct sim_forgery *forgery, struct sl_range *range,
                                const uint8_t *record, uint32_t length)
{
    struct sl_state_record entry;
    if (length != 0 && *record == SL_RECORD_STATE && sl_state_record_read(record, length, &entry))
        append_entry(forgery, range, &entry);
}

/* Relay the next entry of the adversary's own copy of the log, or omit it. */
static void append_stored_entry(struct sim_forgery *forgery, struct sl_range *range)
{
    const struct sl_engine *e = forgery->world->nodes[forgery->attack->node].engine;
    const uint32_t writer_slot = sl_view_find(e->view, range->head.writer_id, NULL);
    if (e->logs == NULL || writer_slot == SL_SLOT_NONE)
        return;
    const uint32_t slot =
        sl_order_seek(&e->logs->order, &e->logs->writers[writer_slot].entries, range->through);
    if (slot == SL_SLOT_NONE)
        return;
    const struct sl_state_record entry = sl_items_slot_record(e, e->logs->items, slot);
    if (sim_forgery_chance(forgery, 70))
        append_entry(forgery, range, &entry);
    range->through = sl_item_version(entry.word);
}

static void append_captured_entry(struct sim_forgery *forgery, struct sl_range *range)
{
    const struct sim_recorded *recorded =
        &forgery->world->adversaries.recorded[SIM_ABOUT_STATE - SIM_ABOUT_MEMBERS]
                                             [sim_forgery_rand_below(forgery, SIM_RECORDED_EACH)];
    append_state_record(forgery, range, recorded->bytes, recorded->length_bytes);
}

static void append_forged_entry(struct sim_forgery *forgery, struct sl_range *range)
{
    uint8_t record[SL_FRAME_BYTES_MAX];
    struct sim_forgery scratch = *forgery;
    scratch.frame = record;
    scratch.length_bytes = 0;
    sim_forgery_add_state_record(&scratch);
    append_state_record(forgery, range, record, scratch.length_bytes);
}

static void append_entries(struct sim_forgery *forgery, struct sl_range *range, uint64_t after)
{
    static void (*const kinds[])(struct sim_forgery *forgery, struct sl_range *range) = {
        append_stored_entry, append_captured_entry, append_forged_entry};
    range->after = range->through = fuzz_version(forgery, after);
    for (uint32_t left = sim_forgery_rand_below(forgery, ENTRIES_MAX); left > 0; left--)
        kinds[sim_forgery_rand_below(forgery, SL_COUNT_OF(kinds))](forgery, range);
}

static uint64_t pick_member_id(struct sim_forgery *forgery)
{
    const uint64_t id = sim_forgery_log_head(forgery, sim_forgery_pick_member(forgery)).writer_id;
    return sim_forgery_fuzz_value(forgery, id, UINT64_MAX);
}

/* Begin a stream's frame, and ask its receiver to pass a range on to arbitrary members. */
static void add_relay(struct sim_forgery *forgery, uint32_t writer, uint64_t after, uint32_t random)
{
    const struct sl_route route = {{pick_member_id(forgery), pick_member_id(forgery)},
                                   pick_member_id(forgery),
                                   (uint8_t)random &
                                       (SL_ROUTE_ZONES | SL_ROUTE_VIA | SL_ROUTE_DIRECT),
                                   (uint8_t)sim_forgery_fuzz_value(forgery, 0, UINT8_MAX)};
    struct sl_range range = {.head = fuzz_head(forgery, writer)};
    forgery->length_bytes += sl_stream_write(sim_forgery_tail(forgery),
                                             (random >> 8) & SL_STREAM_WANTS_ACK, SL_STREAM_BYTES);
    uint8_t *record = sim_forgery_tail(forgery);
    forgery->length_bytes += sl_relay_head_bytes(&route);
    append_entries(forgery, &range, after);
    sl_relay_write_head(record, (uint32_t)(sim_forgery_tail(forgery) - record), &range, &route);
}

void sim_forgery_add_range(struct sim_forgery *forgery, uint32_t writer, uint64_t after,
                           uint8_t flags)
{
    struct sl_range range = {.head = fuzz_head(forgery, writer), .flags = flags};
    uint8_t *record = sim_forgery_tail(forgery);
    if (sim_forgery_tailroom(forgery) < SL_RANGE_HEAD_BYTES)
        return;
    forgery->length_bytes += SL_RANGE_HEAD_BYTES;
    append_entries(forgery, &range, after);
    range.head.newest = SL_MAX(range.head.newest, range.through);
    range.through =
        fuzz_version(forgery, sim_forgery_chance(forgery, 50) ? range.through : range.head.newest);
    range.verified = fuzz_version(forgery, range.head.newest);
    sl_range_write_head(record, (uint32_t)(sim_forgery_tail(forgery) - record), &range);
}

void sim_forgery_add_log_record(struct sim_forgery *forgery, uint32_t writer, uint8_t type)
{
    const struct sl_log_head head = fuzz_head(forgery, writer);
    const uint64_t version = sim_forgery_chance(forgery, 50) ? head.newest : 0;
    const uint32_t random = sim_forgery_rand_below(forgery, UINT32_MAX);
    uint8_t *out = sim_forgery_tail(forgery);
    if (sim_forgery_tailroom(forgery) < SL_AUDIT_BYTES)
        return;
    if (type == SL_RECORD_STREAM) {
        add_relay(forgery, writer, version, random);
    } else if (type == SL_RECORD_STREAM_ACK) {
        const struct sl_stream_ack ack = {random & 1 ? UINT64_MAX : random,
                                          (uint32_t)sim_forgery_fuzz_value(forgery, 0, UINT32_MAX),
                                          random % 8 == 7};
        forgery->length_bytes += sl_stream_ack_write(out, &ack);
    } else if (type == SL_RECORD_AUDIT) {
        forgery->length_bytes +=
            sl_audit_write(out, &(struct sl_audit){head, random, 0, 0, version});
    } else {
        const struct sl_position position = {head.writer_id, head.run, version,
                                             (uint8_t)(random >> 8), (uint16_t)(random >> 16)};
        forgery->length_bytes += sl_position_write(out, &position);
    }
}
