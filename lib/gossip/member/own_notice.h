/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Keeps this node's crash notice up to date (lib/host/crash_notice.h). Engine thread only. */
#include "lib/host/crash_notice.h"
#include "lib/host/credentials.h"

__BEGIN_DECLS

struct sl_crash_notice_state {
    sl_crash_notice_store_fn store;
    void *context;
    uint64_t word;   /* state word in the stored notice, or 0 if there is none */
    uint64_t due_ns; /* when to refresh its recipients and its cluster key */
    uint8_t signature[SL_SIGNATURE_BYTES];
};

/* Replace or withdraw the notice if it is outdated for a node whose state word is `self_word`. */
void sl_crash_notice_update(struct sl_engine *e, uint64_t self_word);

__END_DECLS
