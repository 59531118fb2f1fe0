/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/load.h"

#include <stdio.h>

const char *const bench_case_names[] = {"ping-ack",    "stale-updates", "new-updates", "sync",
                                        "state-stale", "state-new",     "mixed",       NULL};

const char *const bench_suite_names[] = {"none", "AES-128-GCM", "AES-256-GCM", "ChaCha20-Poly1305",
                                         NULL};

const char *const bench_suite_phrases[] = {"unencrypted", "encrypted with AES-128-GCM",
                                           "encrypted with AES-256-GCM",
                                           "encrypted with ChaCha20-Poly1305"};

const char *const bench_case_counts[] = {"PINGs answered",    "packets filtered", "packets merged",
                                         "requests answered", "packets filtered", "packets merged",
                                         "packets handled"};

/* Return the number of bytes that precede the records in a frame of this workload. */
static uint32_t header_and_body_bytes(enum bench_case what)
{
    switch (what) {
    case BENCH_PING_ACK:
    case BENCH_MIXED:
        return SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    case BENCH_SYNC:
        return SL_HEADER_BYTES + SL_SYNC_BODY_BYTES;
    default:
        return SL_HEADER_BYTES;
    }
}

static uint32_t default_records(enum bench_case what)
{
    switch (what) {
    case BENCH_PING_ACK:
    case BENCH_MIXED:
        return 4;
    case BENCH_SYNC:
        return 0;
    default:
        return BENCH_RECORDS_FILL;
    }
}

int bench_load_apply_defaults(struct bench_load *load, bool has_record_count)
{
    if (!has_record_count)
        load->records = default_records(load->what);
    if (load->frame_bytes == 0 && load->records == BENCH_RECORDS_FILL)
        load->frame_bytes = BENCH_FRAME_MAX;
    uint32_t min =
        bench_header_bytes(load->v6) + header_and_body_bytes(load->what) + BENCH_FCS_BYTES;
    if (load->frame_bytes != 0 && load->frame_bytes < min) {
        fprintf(stderr,
                "starling-bench: --frame-bytes %u: a %s packet over IPv%c takes %u bytes or more "
                "(Ethernet %d, IP and UDP, Starling header and body, FCS %d)\n",
                load->frame_bytes, bench_case_names[load->what], load->v6 ? '6' : '4', min,
                BENCH_ETHER_BYTES, BENCH_FCS_BYTES);
        return -1;
    }
    if (load->pairs && (load->suite == 0 || load->what != BENCH_PING_ACK)) {
        fprintf(stderr, "starling-bench: --pairs: expected --case ping-ack and encryption\n");
        return -1;
    }
    return 0;
}
