/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Lazy push, as in Plumtree (Leitao, Pereira, and Rodrigues, 2007). After a few transmissions most
 * members have an item, so later rounds only announce it with a HAVE. Members that lack it respond
 * with a WANT. Engine thread only.
 */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/*
 * Handle a frame's HAVE records by requesting missing items, and its WANT records by sending them.
 */
void sl_haves_handle_frame(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
