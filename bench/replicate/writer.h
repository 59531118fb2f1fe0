/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The node that generates the load. */
#include "bench/replicate/replica.h"

/* Serve the reader's requests until it has finished. On failure, print an error and exit. */
void bench_writer_run(struct bench_replica *replica);
