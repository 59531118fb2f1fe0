/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/dual_stack_peers.h"

#include "lib/gossip/detect/detect_state.h"

#define SLOTS_PER_STEP 1024

/* Return a bitmask of the planes and address families in which a node has an address. */
static uint8_t network_mask(bool has_v4, bool has_v6, struct sl_endpoint second)
{
    const int in_second = !sl_endpoint_is_set(&second) ? 0 : sl_endpoint_is_v4(&second) ? 4 : 8;
    return (uint8_t)(has_v4 | has_v6 << 1 | in_second);
}

static uint8_t member_network_mask(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold_record(e->view, slot);
    return network_mask(cold->v4_port != 0, cold->v6_port != 0, sl_cold_second_endpoint(cold));
}

static bool is_dual_stack_peer(const struct sl_engine *e, const struct sl_dual_stack_search *search,
                               uint32_t slot)
{
    if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) || sl_engine_slot_is_revoked(e, slot) ||
        sl_engine_slot_is_cert_expired(e, slot))
        return false;
    const uint8_t mask = member_network_mask(e, slot);
    return (mask & search->own_networks) != 0 && (mask & search->target_networks) != 0;
}

void sl_dual_stack_start_search(struct sl_engine *e, struct sl_dual_stack_search *search,
                                uint32_t target_slot)
{
    const struct sl_config *config = &e->config;
    *search = (struct sl_dual_stack_search){
        .slot = sl_random_below(&e->random, e->config.max_members),
        .slots_left = e->config.max_members,
        .own_networks = network_mask(config->v4.port != 0, config->v6.port != 0, config->second),
        .target_networks = member_network_mask(e, target_slot)};
}

bool sl_dual_stack_continue_search(struct sl_engine *e, struct sl_dual_stack_search *search,
                                   bool needs_help)
{
    for (uint32_t i = 0; i < SLOTS_PER_STEP && search->slots_left > 0; i++, search->slots_left--) {
        if (is_dual_stack_peer(e, search, search->slot)) {
            search->has_found = true;
            if (!needs_help || sl_view_is_validated(e->view, search->slot))
                return true;
            sl_probe_validate_address(e, search->slot);
        }
        search->slot = (search->slot + 1) % e->config.max_members;
    }
    return search->slots_left == 0;
}

uint32_t sl_dual_stack_pick_helpers(const struct sl_engine *e,
                                    const struct sl_dual_stack_search *search, uint32_t *out,
                                    uint32_t count)
{
    uint32_t picked = 0;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && i < search->slots_left && picked < count; i++) {
        const uint32_t slot = (search->slot + i) % e->config.max_members;
        if (is_dual_stack_peer(e, search, slot) && sl_view_is_validated(e->view, slot))
            out[picked++] = slot;
    }
    return picked;
}
