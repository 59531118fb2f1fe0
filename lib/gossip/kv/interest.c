/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/interest.h"

#include <errno.h>

#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/kv/soft.h"
#include "lib/modules/aggregate/aggregate.h"

static const char prefix[] = "starling/want/";
#define PREFIX_BYTES (sizeof(prefix) - 1)

_Static_assert(PREFIX_BYTES + SL_AGGREGATE_KEY_BYTES_MAX == SL_KEY_BYTES_MAX,
               "the prefix leaves this room");

bool sl_interest_is_key(const char *key, uint32_t key_bytes)
{
    return key_bytes > PREFIX_BYTES && memcmp(key, prefix, PREFIX_BYTES) == 0;
}

/* The entry of a key, or else a free one; NULL: none is free. */
static struct sl_interest *find(const struct sl_engine *e, const char *key, uint32_t key_bytes)
{
    struct sl_interest *available = NULL;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++) {
        struct sl_interest *one = &e->interests->all[i];
        if (one->until_ns <= e->now_ns)
            available = one;
        else if (one->key_bytes == key_bytes && memcmp(one->key, key, key_bytes) == 0)
            return one;
    }
    return available;
}

void sl_interest_add(struct sl_engine *e, const char *key, uint32_t key_bytes, uint64_t left_ns)
{
    uint64_t until_ns =
        e->now_ns + (left_ns < SL_AGGREGATE_ASKED_NS ? left_ns : SL_AGGREGATE_ASKED_NS);
    if (key_bytes > SL_AGGREGATE_KEY_BYTES_MAX || !sl_name_is_valid(key, key_bytes))
        return;
    struct sl_interest *one = find(e, key, key_bytes);
    if (one == NULL || until_ns <= one->until_ns)
        return;
    one->until_ns = until_ns;
    one->key_hash = (uint32_t)(sl_hash(&e->cluster.key, key, key_bytes) >> 32);
    one->key_bytes = (uint8_t)key_bytes;
    memcpy(one->key, key, key_bytes);
}

void sl_interest_note(struct sl_engine *e, const struct sl_owned_change *change)
{
    const struct sl_owned_cold *cold = change->cold;
    if (change->type != SL_OWNED_SET || !cold->has_ttl)
        return;
    sl_interest_add(e, cold->text + PREFIX_BYTES, cold->key_bytes - (uint32_t)PREFIX_BYTES,
                    sl_owned_left_ms(cold, e->now_ns) * 1000000ull);
}

static uint32_t count_free(const struct sl_engine *e)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++)
        count += e->interests->all[i].until_ns <= e->now_ns;
    return count;
}

int sl_aggregate_ask_as_reader(struct sl_engine *e, uint64_t now_ns, const void *key,
                               uint32_t bytes)
{
    const struct sl_interest *one = e->interests != NULL ? find(e, key, bytes) : NULL;
    if (one != NULL && one->until_ns <= e->now_ns && count_free(e) == 1)
        return -EBUSY;
    return sl_aggregate_ask(e, now_ns, key, bytes);
}

int sl_aggregate_ask(struct sl_engine *e, uint64_t now_ns, const void *key, uint32_t bytes)
{
    if (bytes > SL_AGGREGATE_KEY_BYTES_MAX || !sl_name_is_valid(key, bytes))
        return -EINVAL;
    if (e->interests != NULL && find(e, key, bytes) == NULL)
        return -EBUSY;
    struct sl_soft_write write = {
        .ttl_ns = SL_AGGREGATE_ASKED_NS,
        .key_bytes = (uint8_t)(PREFIX_BYTES + bytes),
    };
    memcpy(write.bytes, prefix, PREFIX_BYTES);
    memcpy(write.bytes + PREFIX_BYTES, key, bytes);
    return sl_soft_write(e, now_ns, &write);
}
