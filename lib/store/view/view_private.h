/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The view's struct, shared by view*.c. Not for other rooms. */
#include "lib/store/view/view.h"

__BEGIN_DECLS

struct sl_view {
    struct sl_store store; /* first: sl_view_store() relies on it */
    struct sl_view_summary summary __attribute__((aligned(SL_CACHE_LINE)));

    /* read by all, written by the engine as members come and change */
    uint64_t *proven; /* a bit per slot: its member is proven */
    /* A bit per slot: its member is proven in that plane. With one plane: `proven`, and NULL. */
    uint64_t *proven_in[SL_PLANES];
    uint64_t *removed; /* a bit per slot, written as its member becomes LEFT, before the word */
    sl_cold_find_fn shared_cold; /* constant; NULL: the store keeps cold records */
    void *shared_cold_host;
};

/* view_read.c */
/* `write` of struct sl_kind: a member's own claim while it is live, even if suspected. */
uint32_t sl_view_write_item(const struct sl_store *store, const struct sl_item *item,
                            uint64_t self_id, uint8_t *out, uint32_t room_bytes);
/* `is_withheld` of struct sl_kind: one of few suspects that has never answered this node. Nodes
 * that joined after a death have no notice of it, so they would pass the dead member on to each
 * other faster than each finds it dead. If it lives, the nodes that it has answered pass it on. */
bool sl_view_is_withheld(const struct sl_store *store, const struct sl_item *item);

__END_DECLS
