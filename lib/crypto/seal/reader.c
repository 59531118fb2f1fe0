/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/reader.h"

#include <string.h>

#include "lib/crypto/seal/envelope.h"
#include "lib/host/limits.h"

uint32_t sl_seal_reader_bytes(void)
{
    return SL_AEAD_PREPARED_BYTES_MAX + (SL_SUITE_COUNT - 1) * sl_aead_memory_bytes();
}

void sl_seal_reader_init(struct sl_seal_reader *reader, void *memory)
{
    uint8_t *at = (uint8_t *)memory + SL_AEAD_PREPARED_BYTES_MAX;
    memset(reader, 0, sizeof(*reader));
    reader->memory = memory;
    reader->key = memory;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        if (sl_aead_init(&reader->aeads[suite], (enum sl_suite)suite, at) != 0)
            reader->aeads[suite].library = NULL;
        at += sl_aead_memory_bytes();
    }
}

void sl_seal_reader_close(struct sl_seal_reader *reader)
{
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        if (reader->aeads[suite].library != NULL)
            sl_aead_close(&reader->aeads[suite]);
    }
    explicit_bzero(reader->memory, sl_seal_reader_bytes());
    explicit_bzero(reader, sizeof(*reader));
}

bool sl_seal_reader_is_sealed(const uint8_t *frame, uint32_t length_bytes)
{
    struct sl_header header;
    return length_bytes <= SL_FRAME_BYTES_MAX &&
           sl_header_parse(frame, length_bytes, &header) == SL_WIRE_OK && header.suite != 0;
}

bool sl_seal_reader_open(struct sl_seal_reader *reader, uint8_t *frame, uint32_t length_bytes)
{
    uint8_t copy[SL_FRAME_BYTES_MAX]; /* decrypt a copy, because a failure destroys the input */
    struct sl_aead_op text;
    const struct sl_cluster_key *cluster_key =
        sl_key_ring_find(&reader->ring, sl_be16_load(frame + SL_HEADER_KEY_AT));
    if (cluster_key == NULL || reader->aeads[cluster_key->suite].library == NULL ||
        frame[AT_SUITE] != cluster_key->suite)
        return false;
    uint64_t counter = sl_be64_load(frame + SL_HEADER_LANE_AT) & SL_COUNTER_MAX;
    sl_envelope_prepare_key(reader->aeads, cluster_key, NULL, frame,
                            sl_key_number_from_counter(counter), reader->key);
    memcpy(copy, frame, length_bytes);
    sl_envelope_init_op(&text, reader->key, copy, length_bytes);
    sl_aead_open_burst(&reader->aeads[cluster_key->suite], &text, 1);
    if (!text.is_authentic)
        return false;
    memcpy(frame, copy, length_bytes);
    memset(frame + AT_TAG, 0, SL_AEAD_TAG_BYTES);
    return true;
}
