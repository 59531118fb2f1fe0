/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Answers of emulated members to the PINGs of the node under test. IPv4 only. */
#include <rte_mbuf.h>

#include "bench/rate/sealing.h"

/* Turns a PING into its target's ACK, ready to send. senders: NULL if frames are in the clear; then
 * `counter` must grow with each answer. false: it is no PING, or the node holds its target dead. */
bool bench_answer_ping(struct rte_mbuf *m, struct bench_senders *senders, uint64_t counter);
