/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Merging a frame's records, one by one. One thread. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

void sl_records_merge(struct sl_engine *e, const struct sl_input *input);
/* Takes records that are not about members: state and parcels. */
void sl_records_take_others(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
