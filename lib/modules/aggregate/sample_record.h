/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Encoding of SAMPLES records (lib/wire/WIRE.md). Stateless and thread-safe. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_SAMPLES_HEAD_BYTES 12
#define SL_SAMPLE_BYTES_MAX   14
#define SL_SAMPLE_AGE_MS_MAX  (255 * 32)

#define SL_WIRE_SKETCH_PARTS 7

/* The sender's cluster-wide estimate, in fixed point. */
struct sl_wire_sketch {
    int64_t parts[SL_WIRE_SKETCH_PARTS];
};

struct sl_wire_sample {
    uint32_t member; /* upper 32 bits of the member ID */
    uint32_t age_ms; /* rounded to 32 ms */
    int64_t value;   /* meaningless unless has_value */
    bool has_value;  /* false if the member has not set the key */
};

/* The record header. */
struct sl_samples_head {
    uint32_t key_hash;
    uint8_t extreme_count; /* number of leading samples that are minima or maxima */
    uint8_t left_s;        /* remaining TTL of the request */
    uint8_t key_bytes;     /* 0 if the key name is omitted */
    uint8_t sketch_bytes;  /* 0 if the sketch is omitted */
    const char *key;       /* points into the record */
};

struct sl_samples_cursor {
    const uint8_t *sketch, *at, *end;
    struct sl_samples_head head;
};

/* Return the length of the record at `at`, or 0 if it is not a SAMPLES record. */
uint32_t sl_samples_bytes(const uint8_t *at, const uint8_t *end);
/* Parse the header and initialize the cursor. Return false if the record is malformed. */
bool sl_samples_cursor_init(struct sl_samples_cursor *cursor, const uint8_t *record,
                            uint32_t length_bytes);
/* Return false if the sketch is absent or malformed. */
bool sl_samples_read_sketch(const struct sl_samples_cursor *cursor, struct sl_wire_sketch *out);
/* Read the next sample. Return false at the end or if it is malformed. */
bool sl_samples_next(struct sl_samples_cursor *cursor, struct sl_wire_sample *out);

/*
 * To build a record, skip the header, write the key, sketch, and samples, and then fill in the
 * header. These two functions return the bytes written, or 0 if the data does not fit.
 */
uint32_t sl_sketch_write(uint8_t *out, uint32_t capacity, const struct sl_wire_sketch *sketch);
uint32_t sl_sample_write(uint8_t *out, uint32_t capacity, const struct sl_wire_sample *sample);
/* `length_bytes` is the length of the whole record. */
void sl_samples_write_head(uint8_t *record, uint32_t length_bytes,
                           const struct sl_samples_head *head);

__END_DECLS
