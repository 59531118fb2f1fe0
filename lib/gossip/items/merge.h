/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Merges other members' items into this node's store. One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

/* Where records come from. */
struct sl_merge_source {
    bool is_checked; /* signatures are good; else records that must have one are skipped */
    bool is_repair;  /* from a comparison of two stores */
};

/* Merges all records among these whose types are in SL_STATE_RECORDS; skips others. */
void sl_owned_merge(struct sl_engine *e, const uint8_t *records, uint32_t bytes,
                    struct sl_merge_source source);

__END_DECLS
