/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Proven members: those that have answered this node at their address. One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;

/* Notes an answer by this member that proves its address, because only the receiver of this node's
 * request can have sent it. */
void sl_proof_note(struct sl_engine *e, uint64_t id, const struct sl_endpoint *from);

__END_DECLS
