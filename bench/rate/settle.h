/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The node under test from its start until it is ready to be measured. */
#include "bench/rate/tested_node.h"

/* Starts the engine, answers its ARP request for the gateway, and gives it the load's rumours. Call
 * in the thread of the engine's worker. Returns 0, or -1 after one line on stderr. */
int bench_worker_settle(struct bench_worker *worker);

/* Answers the node's ARP request for the gateway. */
void bench_worker_answer_for_gateway(struct bench_worker *worker);
