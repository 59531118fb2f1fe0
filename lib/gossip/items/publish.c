/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/publish.h"

#include <errno.h>

#include "lib/crypto/sign/signature.h"
#include "lib/gossip/items/quota.h"
#include "lib/gossip/items/schedule.h"
#include "lib/gossip/node/core.h"

uint64_t sl_items_next_version(const struct sl_engine *e, struct sl_items *items)
{
    items->version = sl_version_next(items->version, sl_version_from_us(sl_engine_wall_us(e)));
    return items->version;
}

/* `tail` must hold SL_STATE_TAIL_BYTES and outlive the record, which will point to it. */
static void sign_item(const struct sl_engine *e, const struct sl_items *items,
                      struct sl_state_record *item, uint8_t *tail)
{
    uint8_t record[SL_STATE_BYTES_MAX];
    struct sl_message message;
    memset(tail, 0, SL_STATE_TAIL_BYTES);
    sl_be32_store(tail, item->has_ttl ? item->left_ms : 0);
    item->tail = tail;
    uint32_t length =
        sl_state_record_write(record, sizeof(record), items->config.record_type, item);
    sl_signing_input_from_record(&message, &e->cluster, record, length);
    e->host.sign(e->host.context, message.text, message.bytes, tail + 4);
}

/*
 * Build the item's cold record (its key, value, and metadata) and pass it to the simulator, which
 * keeps one copy for all simulated nodes.
 */
static void share_with_simulator(const struct sl_engine *e, const struct sl_items *items,
                                 const struct sl_state_record *record)
{
    const struct sl_items_shared *shared = items->config.shared;
    if (shared == NULL)
        return;
    uint64_t storage[(SL_ITEMS_COLD_BYTES_MAX + SL_STATE_TAIL_BYTES) / 8 + 1];
    struct sl_items_cold *cold = (struct sl_items_cold *)(void *)storage;
    sl_items_init_cold(cold, record, e->now_ns);
    shared->keep(shared->host, items->config.kind, record->word, cold);
}

uint32_t sl_items_publish_cost(const struct sl_engine *e)
{
    return e->evidence.keeps_signatures ? 16 : 1;
}

static enum sl_items_result store_and_gossip(struct sl_engine *e, struct sl_items *items,
                                             struct sl_item_ref *ref,
                                             const struct sl_state_record *record)
{
    /* Only a forged item can already have this ID with an equal or greater version. */
    if (record->word <= ref->stored_word)
        return SL_ITEMS_ID_CONFLICT;

    enum sl_items_result result = sl_items_put_within_quota(e, items, ref, record);
    if (result == SL_ITEMS_STORED)
        sl_updates_queue_local(e, items, ref);
    return result;
}

void sl_items_finalize(const struct sl_engine *e, const struct sl_items *items,
                       struct sl_state_record *record, uint8_t tail[SL_STATE_TAIL_BYTES])
{
    if (e->evidence.keeps_signatures)
        sign_item(e, items, record, tail);
    share_with_simulator(e, items, record);
}

int sl_items_result_to_errno(enum sl_items_result result)
{
    static const int errors[] = {
        [SL_ITEMS_STORED] = 0,           [SL_ITEMS_ID_CONFLICT] = -EINVAL,
        [SL_ITEMS_OVER_QUOTA] = -EDQUOT, [SL_ITEMS_TRY_AGAIN] = -EAGAIN,
        [SL_ITEMS_FULL] = -ENOSPC,
    };
    return errors[result];
}

int sl_items_set_local(struct sl_engine *e, struct sl_items *items,
                       const struct sl_state_record *record)
{
    if (!sl_items_fits_frame(e, record, items->keeps_signatures))
        return -EMSGSIZE;
    struct sl_state_record item = *record;
    uint8_t tail[SL_STATE_TAIL_BYTES];
    sl_items_finalize(e, items, &item, tail);
    struct sl_item_ref ref = sl_items_find(items, item.id, e->self_slot, SL_SLOT_NONE);
    return sl_items_result_to_errno(store_and_gossip(e, items, &ref, &item));
}

int sl_items_inject(struct sl_engine *e, struct sl_items *items,
                    const struct sl_state_record *record)
{
    SL_ASSERT(items->config.sole_originator_id == record->originator_id);
    struct sl_item_ref ref = sl_items_find(items, record->id, 0, SL_SLOT_NONE);
    if (record->word <= ref.stored_word)
        return 0;
    return sl_items_fits_frame(e, record, true)
               ? sl_items_result_to_errno(store_and_gossip(e, items, &ref, record))
               : -EMSGSIZE;
}
