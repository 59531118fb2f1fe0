/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/hdr_file.h"

#include <errno.h>
#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "lib/base/bytes.h"
#include "ports/os/clocks.h"

/* ---- the percentile distribution ---- */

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

/* One line for each slot that is not empty. */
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

/* ---- the interval log ---- */

/* The "V2" encoding: a header and the counts, and around them a header and zlib's format. */
#define COOKIE            0x1c849313
#define COOKIE_COMPRESSED 0x1c849314
#define HEADER_BYTES      40
#define NUMBER_BYTES_MAX  9

/* ZigZag, then LEB128, whose ninth byte has eight bits. */
static uint8_t *put_number(uint8_t *at, int64_t number)
{
    uint64_t bits = (uint64_t)number << 1 ^ (uint64_t)(number >> 63);
    for (int i = 1; i < NUMBER_BYTES_MAX && bits > 0x7f; i++, bits >>= 7)
        *at++ = (uint8_t)(bits | 0x80);
    *at++ = (uint8_t)bits;
    return at;
}

/* Returns the length. A negative number stands for that many empty slots. */
static size_t encode(const struct sl_histogram *h, uint8_t *out)
{
    uint8_t *at = out + HEADER_BYTES;
    int64_t empty = 0;
    for (uint32_t slot = 0; slot < h->slots; slot++) {
        if (h->counts[slot] == 0) {
            empty++;
            continue;
        }
        if (empty > 0)
            at = put_number(at, -empty);
        at = put_number(at, (int64_t)h->counts[slot]);
        empty = 0;
    }
    sl_be32_store(out, COOKIE);
    sl_be32_store(out + 4, (uint32_t)(at - out - HEADER_BYTES));
    sl_be32_store(out + 8, 0); /* the counts are not rotated */
    sl_be32_store(out + 12, h->config.decimal_digits);
    sl_be64_store(out + 16, h->config.lowest);
    sl_be64_store(out + 24, h->config.highest);
    sl_be64_store(out + 32, 0x3ff0000000000000); /* 1.0: the values are not scaled */
    return (size_t)(at - out);
}

static int write_interval(FILE *out, const struct sl_hdr_entry *entry, double seconds)
{
    const size_t room =
        8 + compressBound(HEADER_BYTES + NUMBER_BYTES_MAX * entry->histogram->slots);
    uint8_t *plain = malloc(4 * room); /* then the compressed bytes, and their text */
    if (plain == NULL)
        return -ENOMEM;
    uint8_t *packed = plain + room;
    uLongf bytes = room - 8;
    const int rc = compress(packed + 8, &bytes, plain, encode(entry->histogram, plain));
    sl_be32_store(packed, COOKIE_COMPRESSED);
    sl_be32_store(packed + 4, (uint32_t)bytes);
    if (rc == Z_OK) /* readers take the maximum as milliseconds */
        fprintf(out, "%.3f,%.3f,%.3f,%s\n", entry->start_s,
                entry->length_s > 0 ? entry->length_s : seconds,
                (double)sl_histogram_max(entry->histogram) / 1e6,
                sodium_bin2base64((char *)packed + room, 2 * room, packed, 8 + bytes,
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
        /* Unless HistogramLogProcessor is given a tag, it reads only lines without one. */
        if (i == 0 || strcmp(entries[i].tag, entries[0].tag) != 0)
            fprintf(out, i == 0 ? "#[Without a tag: %s]\n" : "Tag=%s,", entries[i].tag);
        error = write_interval(out, &entries[i], seconds);
    }
    return error;
}

/* ---- the file ---- */

static bool ends_with(const char *path, const char *ending)
{
    const char *dot = strrchr(path, '.');
    return dot != NULL && strcmp(dot, ending) == 0;
}

bool sl_hdr_path_is_log(const char *path)
{
    return ends_with(path, ".hlog");
}

bool sl_hdr_path_is_good(const char *path)
{
    return ends_with(path, ".hgrm") || sl_hdr_path_is_log(path);
}

int sl_hdr_save(const char *path, const struct sl_hdr_entry *entries, uint32_t count,
                double seconds)
{
    int error = 0;
    FILE *out = fopen(path, "we");
    if (out == NULL)
        return -errno;
    if (ends_with(path, ".hgrm"))
        write_percentiles(out, entries[0].histogram);
    else
        error = write_log(out, entries, count, seconds);
    const bool has_failed = ferror(out) != 0;
    return fclose(out) != 0 || has_failed ? -errno : error;
}
