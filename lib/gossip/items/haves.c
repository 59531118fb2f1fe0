/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/haves.h"

#include "lib/gossip/items/items.h"
#include "lib/gossip/items/wants.h"
#include "lib/gossip/node/core.h"
#include "lib/store/diff/have_filter.h"

static uint64_t reply_budget(struct sl_engine *e, const struct sl_items *items)
{
    return sl_items_is_policy(items) ? sl_budget_policy_bytes(e) : sl_budget_kv_reply_bytes(e);
}

/* Reply with one frame of the requested items. The peer retries any that do not fit. */
static void send_wanted_items(struct sl_engine *e, struct sl_items *items,
                              const struct sl_input *input, const struct sl_haves *haves)
{
    struct sl_buffer buffer;
    uint32_t length, limit = sl_engine_max_reply_bytes(e, input, sl_items_traffic_class(items));
    const bool has_budget = limit > 0 && reply_budget(e, items) > 0;
    if (!has_budget || !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    for (uint32_t i = 0; i < haves->count; i++) {
        struct sl_hashtable_item item;
        if (sl_have_find_item(&items->store, haves->all[i], &item))
            length +=
                sl_items_encode_slot(e, items, item.slot, buffer.bytes + length, limit - length);
    }
    /* Gossip has the same budget, which one member's requests must not use up. */
    if (sl_budget_has_reply_share(e, input->header.sender_id, sl_items_traffic_class(items)))
        sl_items_charge_budget(e, items, length);
    sl_engine_send_reply(e, input, &buffer, length, sl_items_traffic_class(items), 0);
}

static struct sl_items *find_store(const struct sl_engine *e, uint8_t kind)
{
    if (kind == SL_STORE_MEMBERS || kind >= SL_STORE_KINDS)
        return NULL;
    return sl_items_get_store(e, (enum sl_store_kind)kind);
}

void sl_haves_handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_haves haves;
    uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    while (slot != SL_SLOT_NONE && sl_haves_next(&cursor, &haves)) {
        struct sl_items *items = find_store(e, haves.kind);
        if (items == NULL)
            continue;
        /* Charge the CPU budget per record, because each one can cause a reply frame. */
        if (!sl_work_try_charge_cpu(e, sl_work_select_cpu_account(e, input, false),
                                    SL_COST_REPLY_NS))
            return;
        if (haves.type == SL_RECORD_HAVE)
            sl_wants_request_missing(e, items, slot, input, &haves);
        else if (!sl_engine_is_source_validated(e, input))
            sl_items_validate_peer(e, slot); /* validate the sender so that its retry is served */
        else if (!sl_engine_is_draining_backlog(e))
            send_wanted_items(e, items, input, &haves);
    }
}
