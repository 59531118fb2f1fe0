/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Start and end of every command that runs packets: EAL with room for its load, and this
 * thread registered with RCU, offline. */
#include <jansson.h>
#include <stdbool.h>

#include "bench/rate/load.h"

/* *hugepages: in, whether they may be used; out, whether they are. 0, or -1 after one line on
 * stderr. */
int bench_session_start(char **argv, const struct bench_load *load, bool *hugepages);

void bench_session_end(void);

/* Prints one object on a line of stdout, and frees it. */
void bench_json_print(json_t *object);
