/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/change.h"

#include <string.h>

#include "lib/api/tags.h"
#include "lib/gossip/feed/watch.h"
#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/kv/interest.h"
#include "lib/gossip/kv/pending.h"
#include "lib/gossip/kv/services.h"
#include "lib/modules/authority/proofs.h"

void sl_soft_describe(const struct sl_owned_cold *cold, uint64_t word, uint64_t now_ns,
                      struct sl_soft_item *out)
{
    out->id = cold->id;
    out->owner_id = cold->owner_id;
    out->version = sl_item_version(word);
    out->left_ns = cold->has_ttl ? sl_owned_left_ms(cold, now_ns) * 1000000ull : 0;
    out->type = cold->is_number ? SL_VALUE_NUMBER : SL_VALUE_BYTES;
    out->is_orphan = (word & SL_ITEM_HIDDEN) != 0;
    out->key_bytes = cold->key_bytes;
    sl_copy_short(out->key, cold->text, cold->key_bytes);
    out->key[cold->key_bytes] = '\0';
    const uint8_t *value = (const uint8_t *)cold->text + cold->key_bytes;
    out->number = cold->is_number ? sl_number_read(value, cold->value_bytes) : 0;
    out->value_bytes = cold->is_number ? 0 : cold->value_bytes;
}

static void tell_watches(const struct sl_engine *e, const struct sl_owned_change *change)
{
    static const enum sl_node_change_type types[] = {
        [SL_OWNED_SET] = SL_NODE_CHANGE_SET,
        [SL_OWNED_DELETED] = SL_NODE_CHANGE_DELETED,
        [SL_OWNED_EXPIRED] = SL_NODE_CHANGE_EXPIRED,
        [SL_OWNED_FORGOTTEN] = SL_NODE_CHANGE_FORGOTTEN,
    };
    struct sl_soft_item item;
    sl_soft_describe(change->cold, change->word, e->now_ns, &item);
    if (change->type != SL_OWNED_SET)
        item.value_bytes = 0;
    sl_watch_add(&e->watches, types[change->type], sl_engine_wall_us(e) * 1000, &item,
                 change->cold->text + change->cold->key_bytes);
}

void sl_soft_changed(struct sl_engine *e, struct sl_owned *o, const struct sl_owned_change *change)
{
    (void)o;
    if (sl_service_is_key(change->cold->text, change->cold->key_bytes))
        sl_service_note(e, change);
    else if (sl_interest_is_key(change->cold->text, change->cold->key_bytes))
        sl_interest_note(e, change);
    else if (sl_proofs_is_key(change->cold->text, change->cold->key_bytes))
        sl_proofs_note(e, change);
    else if (change->cold->key_bytes > SL_TAG_PREFIX_BYTES &&
             memcmp(change->cold->text, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES) == 0) {
        sl_engine_note_change(e);
        sl_pending_note_tag(e, change);
        sl_tag_observer(e, change->cold->owner_id);
    }
    if (!change->is_same && !sl_watches_are_none(&e->watches))
        tell_watches(e, change);
}
