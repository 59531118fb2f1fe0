/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a lab hands on: the search for a responder's highest rates, and the files of a run. */
#include <jansson.h>

#include "bench/rate/arguments.h"
#include "lib/api/histogram.h"

/* Runs one trial at this rate, and returns the share of the frames that were lost. */
typedef double (*bench_trial_fn)(void *context, double pps);

/* Searches around `pps`, the rate in a closed loop. Returns an object with "ndr_pps" and "pdr_pps",
 * the highest rates with a loss of 0 and of 0.1 %, and with "load": pairs of an offered and an
 * answered rate. */
json_t *bench_search(bench_trial_fn loss_at, void *context, double pps);

/* Adds "latency_at_pps", and "latency": pairs of a percentile and nanoseconds. */
void bench_search_add_latency(json_t *search, const struct sl_histogram *latency_ns, double pps);

/* Prints NDR and PDR in one line. */
void bench_search_print(const char *who, const json_t *search);

/* Paths; NULL: not wanted. */
struct bench_files {
    const char *svg, *hdr;
};

#define BENCH_FILE_OPTIONS(files)                                                                 \
    {"svg",                                                                                       \
     BENCH_OPTION_TEXT,                                                                           \
     &(files).svg,                                                                                \
     0,                                                                                           \
     0,                                                                                           \
     NULL,                                                                                        \
     "draws throughput and latency into this file, with gnuplot; includes --search"},             \
    {                                                                                             \
        "hdr", BENCH_OPTION_TEXT, &(files).hdr, 0, 0, NULL,                                       \
            "writes the latency to this file in a format of HdrHistogram: NAME.hgrm or NAME.hlog" \
    }

/* Finds out before a run whether its files can be made. 0, or -1 after one line on stderr. */
int bench_files_check(const struct bench_files *files);

struct bench_report {
    const char *title;
    const json_t *search, *floor_search;                      /* the floor's may be NULL */
    const struct sl_histogram *latency_ns, *floor_latency_ns; /* the floor's may be NULL */
    double latency_s; /* time in which latency was measured */
};

/* 0, or -1 after one line on stderr. */
int bench_files_write(const struct bench_files *files, const struct bench_report *report);
