/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Samples of one key's values: see WIRE.md, "Samples". Pure functions, any thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_SAMPLES_HEAD_BYTES 12
#define SL_SAMPLE_BYTES_MAX   14
#define SL_SAMPLE_AGE_MS_MAX  (255 * 32)

#define SL_WIRE_SKETCH_PARTS 7

/* The sender's estimate over all members, as numbers that WIRE.md explains. */
struct sl_wire_sketch {
    int64_t parts[SL_WIRE_SKETCH_PARTS];
};

struct sl_wire_sample {
    uint32_t member; /* upper half of its id */
    uint32_t age_ms; /* rounded to 32 ms */
    int64_t value;   /* meaningless unless has_value */
    bool has_value;  /* false: the member does not have the key */
};

/* What comes before the samples. */
struct sl_samples_head {
    uint32_t key_hash;
    uint8_t extreme_count; /* samples at the start that are sent for their extreme values */
    uint8_t left_s;        /* seconds for which members still ask for the key */
    uint8_t key_bytes;     /* 0: the key is not named */
    uint8_t sketch_bytes;  /* 0: there is none */
    const char *key;       /* in the record */
};

struct sl_samples_cursor {
    const uint8_t *sketch, *at, *end;
    struct sl_samples_head head;
};

/* The length of the record at `at` if it is one of samples; else 0. */
uint32_t sl_samples_bytes(const uint8_t *at, const uint8_t *end);
/* Begins to read a record of this length. false: malformed. */
bool sl_samples_begin(struct sl_samples_cursor *cursor, const uint8_t *record,
                      uint32_t length_bytes);
/* false: there is no outline, or a malformed one. */
bool sl_samples_read_sketch(const struct sl_samples_cursor *cursor, struct sl_wire_sketch *out);
/* false: no further sample, or a malformed one. */
bool sl_samples_next(struct sl_samples_cursor *cursor, struct sl_wire_sample *out);

/* A record is written in this order: room for its head, the key, an outline, samples, the head. The
 * first two return the bytes written; 0: no room. */
uint32_t sl_sketch_write(uint8_t *out, uint32_t room_bytes, const struct sl_wire_sketch *sketch);
uint32_t sl_sample_write(uint8_t *out, uint32_t room_bytes, const struct sl_wire_sample *sample);
/* length_bytes: of the whole record. */
void sl_samples_write_head(uint8_t *record, uint32_t length_bytes,
                           const struct sl_samples_head *head);

__END_DECLS
