/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The node under test from its start until it is ready to be measured. */
#include "bench/rate/tested_node.h"

/* In the thread of the worker that has the engine: starts it, answers its question for the gateway,
   and gives it the rumours that the load asks for. 0, or -1 after one line on stderr. */
int bench_worker_settle(struct bench_worker *worker);

/* Answers the node's question for the gateway's address. */
void bench_worker_answer_for_gateway(struct bench_worker *worker);
