/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the fast path. Each frame arrives once from a member's address and once from an unknown
 * one.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/frame.h"
#include "lib/wire/record.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/merlin.h"

#define BUFFER_BYTES 1500

static void check_sent(const struct merlin *node, const struct sl_frame_io *io)
{
    struct sl_header header;
    SL_ASSERT(sl_header_read(io->bytes, io->length_bytes, &header) == SL_WIRE_OK);
    SL_ASSERT(header.sender_id == node->fast.self_id);
    SL_ASSERT(header.cluster_id == node->fast.cluster_id);
    struct sl_record_cursor cursor = {io->bytes + sl_frame_records_offset(header.type),
                                      io->bytes + io->length_bytes};
    struct sl_record record;
    enum sl_wire_error error;
    while (sl_record_next(&cursor, &record, &error))
        ;
    SL_ASSERT(error == SL_WIRE_OK);
}

static void check_handed_over(const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_record record;
    enum sl_wire_error error;
    uint32_t count = 0, zone_reports = 0;
    uint64_t zone_id;
    while (sl_record_next_zone_report(&cursor, &zone_id))
        zone_reports++;
    while (sl_record_next(&cursor, &record, &error))
        count++;
    /* sl_record_next() skips state records, so the count may be lower. */
    if (input->header.type != SL_FRAME_LOG) /* only the engine parses those */
        SL_ASSERT(error == SL_WIRE_OK && count <= input->record_count &&
                  zone_reports <= SL_ZONE_REPORTS_MAX);
    SL_ASSERT(input->record_count <= SL_STEP_RECORDS_MAX &&
              input->records_bytes <= SL_MERLIN_FRAME_BYTES);
}

static void run(struct merlin *node, uint8_t from, const uint8_t *data, uint32_t size)
{
    /* The blocks have exact sizes, so that AddressSanitizer sees every byte past an end. */
    uint32_t capacity = size > BUFFER_BYTES ? size : BUFFER_BYTES;
    struct sl_input *input = malloc(sl_input_bytes(SL_MERLIN_FRAME_BYTES));
    struct sl_frame_io io;
    memset(&io, 0, sizeof(io));
    io.bytes = malloc(capacity);
    io.length_bytes = size;
    io.capacity_bytes = capacity;
    io.from = merlin_address_of(from);
    SL_ASSERT(io.bytes != NULL && input != NULL);
    memcpy(io.bytes, data, size);

    merlin_reset(node);
    enum sl_verdict verdict = sl_fast_process_frame(&node->fast, &node->lane, 1, &io, input);
    if (verdict == SL_VERDICT_REPLY || verdict == SL_VERDICT_RELAY)
        check_sent(node, &io);
    SL_ASSERT(verdict != SL_VERDICT_REPLY || from != UNKNOWN_SENDER || io.length_bytes <= size);
    SL_ASSERT(verdict != SL_VERDICT_RELAY || io.length_bytes <= size);
    SL_ASSERT(verdict != SL_VERDICT_DROP || !io.to_engine);
    if (io.to_engine)
        check_handed_over(input);
    free(io.bytes);
    free(input);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct merlin *node;
    if (node == NULL)
        node = merlin_create();
    if (size == 0 || size > SL_FRAME_BYTES_MAX)
        return 0;
    run(node, KESTREL, data, (uint32_t)size);
    run(node, UNKNOWN_SENDER, data, (uint32_t)size);
    return 0;
}
