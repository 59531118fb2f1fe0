/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Converts the writes of starling/burst.h to the engine's batches, and sizes queues. */
#include "lib/host/kv_state.h"
#include "lib/starling/burst.h"

__BEGIN_DECLS

/* The largest queue that an application can request. */
#define SL_QUEUE_BYTES_MAX (1u << 30)

/* Return log2 of a queue's size: at least `bytes`, and enough for several of the largest values. */
unsigned sl_queue_size_bits(size_t bytes);

/* Validate and copy a write for sl_kv_write_batch(). Return 0, -EINVAL, or -EPERM. */
int sl_write_pack(const struct sl_write *write, struct sl_kv_write *out);

/* Reverse sl_write_pack(). The result points into `packed`. */
struct sl_write sl_write_unpack(const struct sl_kv_write *packed);

__END_DECLS
