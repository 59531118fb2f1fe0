/* SPDX-License-Identifier: BSD-3-Clause */
/* HdrHistogram file writer. */
#include "ports/programs/cli/hdr_file.h"

#include <errno.h>
#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "lib/base/bytes.h"
#include "ports/os/clocks.h"

/* ---- Percentile distribution (.hgrm) ---- */

#define US 1e3

static void write_summary(FILE *out, const struct sl_histogram *h, uint64_t total)
{
    const double mean = total == 0 ? 0 : (double)sl_histogram_sum(h) / (double)total;
    double variance = 0;
    for (uint32_t slot = 0; total > 0 && slot < h->slots; slot++) {
        const uint64_t middle =
            (sl_histogram_slot_low(h, slot) + sl_histogram_slot_high(h, slot) + 1) / 2;
        variance +=
            pow((double)middle - mean, 2) * (double)sl_histogram_count(h, slot) / (double)total;
    }
    fprintf(out,
            "#[Mean    = %12.3f, StdDeviation   = %12.3f]\n"
            "#[Max     = %12.3f, Total count    = %12llu]\n"
            "#[Buckets = %12u, SubBuckets     = %12u]\n",
            mean / US, sqrt(variance) / US, (double)sl_histogram_max(h) / US,
            (unsigned long long)total, (h->slots >> h->half_shift) - 1, 2u << h->half_shift);
}

/* Write one line per nonempty histogram slot. */
static void write_percentiles(FILE *out, const struct sl_histogram *h)
{
    const uint64_t total = sl_histogram_total(h);
    fprintf(out, "%12s %14s %10s %14s\n\n", "Value", "Percentile", "TotalCount",
            "1/(1-Percentile)");
    for (uint64_t slot = 0, sum = 0; sum < total; slot++) {
        if (h->counts[slot] == 0)
            continue;
        sum += h->counts[slot];
        fprintf(out, "%12.3f %2.12f %10llu", (double)sl_histogram_slot_high(h, (uint32_t)slot) / US,
                (double)sum / (double)total, (unsigned long long)sum);
        if (sum < total)
            fprintf(out, " %14.2f", (double)total / (double)(total - sum));
        fputc('\n', out);
    }
    write_summary(out, h, total);
}

/* ---- Interval log (.hlog) ---- */

/* HdrHistogram V2 encoding: a header and the counts, zlib-compressed behind an outer header. */
#define COOKIE            0x1c849313
#define COOKIE_COMPRESSED 0x1c849314
#define HEADER_BYTES      40
#define NUMBER_BYTES_MAX  9

/* Append a ZigZag LEB128 varint. In this variant, the ninth byte carries eight data bits. */
static uint8_t *append_varint(uint8_t *at, int64_t number)
{
    uint64_t bits = (uint64_t)number << 1 ^ (uint64_t)(number >> 63);
    for (int i = 1; i < NUMBER_BYTES_MAX && bits > 0x7f; i++, bits >>= 7)
        *at++ = (uint8_t)(bits | 0x80);
    *at++ = (uint8_t)bits;
    return at;
}

/* Encode a histogram and return its length. A run of N empty slots is encoded as -N. */
static size_t encode_histogram(const struct sl_histogram *h, uint8_t *out)
{
    uint8_t *at = out + HEADER_BYTES;
    int64_t empty = 0;
    for (uint32_t slot = 0; slot < h->slots; slot++) {
        if (h->counts[slot] == 0) {
            empty++;
            continue;
        }
        if (empty > 0)
            at = append_varint(at, -empty);
        at = append_varint(at, (int64_t)h->counts[slot]);
        empty = 0;
    }
    sl_be32_store(out, COOKIE);
    sl_be32_store(out + 4, (uint32_t)(at - out - HEADER_BYTES));
    sl_be32_store(out + 8, 0); /* normalizing index offset */
    sl_be32_store(out + 12, h->config.decimal_digits);
    sl_be64_store(out + 16, h->config.lowest);
    sl_be64_store(out + 24, h->config.highest);
    sl_be64_store(out + 32, 0x3ff0000000000000); /* value conversion ratio: 1.0 as a double */
    return (size_t)(at - out);
}

static int write_interval(FILE *out, const struct sl_hdr_entry *entry, double seconds)
{
    const size_t capacity =
        8 + compressBound(HEADER_BYTES + NUMBER_BYTES_MAX * entry->histogram->slots);
    uint8_t *plain = malloc(4 * capacity); /* also holds the compressed and base64 forms */
    if (plain == NULL)
        return -ENOMEM;
    uint8_t *packed = plain + capacity;
    uLongf bytes = capacity - 8;
    const int rc = compress(packed + 8, &bytes, plain, encode_histogram(entry->histogram, plain));
    sl_be32_store(packed, COOKIE_COMPRESSED);
    sl_be32_store(packed + 4, (uint32_t)bytes);
    if (rc == Z_OK) /* the Interval_Max column is in milliseconds */
        fprintf(out, "%.3f,%.3f,%.3f,%s\n", entry->start_s,
                entry->length_s > 0 ? entry->length_s : seconds,
                (double)sl_histogram_max(entry->histogram) / 1e6,
                sodium_bin2base64((char *)packed + capacity, 2 * capacity, packed, 8 + bytes,
                                  sodium_base64_VARIANT_ORIGINAL));
    free(plain);
    return rc == Z_OK ? 0 : -ENOMEM;
}

static int write_log(FILE *out, const struct sl_hdr_entry *entries, uint32_t count, double seconds)
{
    int error = 0;
    fprintf(out,
            "#[Histogram log format version 1.3]\n#[StartTime: %.3f (seconds since epoch)]\n"
            "\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_"
            "Histogram\"\n",
            (double)sl_time_ns(CLOCK_REALTIME) / 1e9 - seconds);
    for (uint32_t i = 0; error == 0 && i < count; i++) {
        /*
         * Write the first entry, and others with the same tag, as untagged lines, because
         * HistogramLogProcessor reads only those by default.
         */
        if (i == 0 || strcmp(entries[i].tag, entries[0].tag) != 0)
            fprintf(out, i == 0 ? "#[Without a tag: %s]\n" : "Tag=%s,", entries[i].tag);
        error = write_interval(out, &entries[i], seconds);
    }
    return error;
}

/* ---- File output ---- */

static bool has_extension(const char *path, const char *extension)
{
    const char *dot = strrchr(path, '.');
    return dot != NULL && strcmp(dot, extension) == 0;
}

bool sl_hdr_path_is_log(const char *path)
{
    return has_extension(path, ".hlog");
}

bool sl_hdr_path_is_valid(const char *path)
{
    return has_extension(path, ".hgrm") || sl_hdr_path_is_log(path);
}

int sl_hdr_save(const char *path, const struct sl_hdr_entry *entries, uint32_t count,
                double seconds)
{
    int error = 0;
    FILE *out = fopen(path, "we");
    if (out == NULL)
        return -errno;
    if (has_extension(path, ".hgrm"))
        write_percentiles(out, entries[0].histogram);
    else
        error = write_log(out, entries, count, seconds);
    const bool has_failed = ferror(out) != 0;
    return fclose(out) != 0 || has_failed ? -errno : error;
}
