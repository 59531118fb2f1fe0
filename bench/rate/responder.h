/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The responders that handle frames: the node's own worker, and two floors, the least that any
 * program would do. A responder handles one burst and returns its number of packets. */
#include "bench/rate/tested_node.h"

typedef unsigned (*bench_responder_fn)(struct bench_worker *worker);

/* Returns one turn of the worker as the daemon runs it, with the engine only if the case needs
 * it. */
bench_responder_fn bench_responder_node(const struct bench_load *load);

/* The floor. It verifies the checksums, frees frames that ask nothing, and answers the rest by
   frames of an answer's size with correct checksums, by DPDK's functions. It does not interpret
   frames and reads no records. */
bench_responder_fn bench_responder_bare(const struct bench_load *load);

/* The floor of sealed frames: opens them and seals the answers, and verifies nothing else. */
unsigned bench_responder_sealed(struct bench_worker *worker);

/* Returns the responder whose checksums are vectorised (sums.h). NULL if the load has nothing to
 * sum. */
bench_responder_fn bench_responder_vector(const struct bench_load *load);
