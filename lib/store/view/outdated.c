/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/outdated.h"

#include "lib/store/view/view_private.h"

bool sl_view_is_claim_outdated(const struct sl_view *view, uint32_t slot, uint64_t word)
{
    return sl_word_status(word) != SL_ALIVE &&
           (__atomic_load_n(&view->outdated[slot / 64], __ATOMIC_ACQUIRE) >> slot % 64 & 1) != 0;
}

void sl_view_set_claim_outdated(struct sl_view *view, uint32_t slot, bool is_outdated)
{
    uint64_t *bits = &view->outdated[slot / 64];
    if ((*bits >> slot % 64 & 1) != is_outdated)
        __atomic_store_n(bits, *bits ^ 1ull << slot % 64, __ATOMIC_RELEASE);
}
