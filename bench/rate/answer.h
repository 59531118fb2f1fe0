/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Answers of emulated members to the PINGs of the node under test. IPv4 only. */
#include <rte_mbuf.h>
#include <stdbool.h>
#include <stdint.h>

/* Whether `m` is a PING over IPv4 with a complete header and body. */
bool bench_is_ping(const struct rte_mbuf *m);

/* Turns a PING into its target's ACK, ready to send. `word` is the target's own word. If it is 0,
 * the word in the PING is used, and a member that the sender holds dead does not answer (returns
 * false). `counter` must grow with each answer. */
bool bench_answer_ping(struct rte_mbuf *m, uint64_t word, uint64_t counter);
