/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/detect/bridges.h"

#include "lib/detect/detect_state.h"

#define SLOTS_PER_STEP 1024

static bool is_bridge(const struct sl_engine *e, uint32_t slot)
{
    if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) || sl_engine_denies_slot(e, slot))
        return false;
    const struct sl_cold *cold = sl_view_cold(e->view, slot);
    return cold->v4_port != 0 && cold->v6_port != 0;
}

void sl_bridges_begin(struct sl_engine *e, struct sl_bridge_search *s)
{
    *s = (struct sl_bridge_search){.slot = sl_prng_below(&e->prng, e->config.max_members),
                                   .slots_left = e->config.max_members};
}

bool sl_bridges_search(struct sl_engine *e, struct sl_bridge_search *s, bool needs_help)
{
    for (uint32_t i = 0; i < SLOTS_PER_STEP && s->slots_left > 0; i++, s->slots_left--) {
        if (is_bridge(e, s->slot)) {
            s->has_found = true;
            if (!needs_help || sl_view_is_proven(e->view, s->slot))
                return true;
            sl_probe_prove(e, s->slot);
        }
        s->slot = (s->slot + 1) % e->config.max_members;
    }
    return s->slots_left == 0;
}

uint32_t sl_bridges_pick(const struct sl_engine *e, const struct sl_bridge_search *s, uint32_t *out,
                         uint32_t count)
{
    uint32_t picked = 0;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && i < s->slots_left && picked < count; i++) {
        const uint32_t slot = (s->slot + i) % e->config.max_members;
        if (is_bridge(e, slot) && sl_view_is_proven(e->view, slot))
            out[picked++] = slot;
    }
    return picked;
}
