/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Dispatches a frame's records to their merge functions. Engine thread only. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

void sl_records_merge(struct sl_engine *e, const struct sl_input *input);
/* Merge the frame's items and transitive records. */
void sl_records_merge_items(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
