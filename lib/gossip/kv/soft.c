/* SPDX-License-Identifier: BSD-3-Clause */
/* What a member does to its own soft state. */
#include "lib/gossip/kv/soft.h"

#include <errno.h>

#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/kv/change.h"
#include "lib/gossip/kv/interest.h"
#include "lib/gossip/kv/services.h"
#include "lib/modules/authority/proofs.h"

/* Room for a few thousand records, which a million updates a second replace within milliseconds. */
#define SPARE_BYTES (1u << 20)

/* Room for keys that members write for each other, when users' keys take all other room. */
#define URGENT_ITEMS 16
#define URGENT_SHARE 32 /* 1/32 of max_keys */

/* 1 ms to an hour; one digit keeps it small. */
static const struct sl_histogram_config age_histogram = {
    .lowest = 1000000, .highest = 3600000000000, .decimal_digits = 1};

const struct sl_histogram *sl_engine_state_age(const struct sl_engine *e)
{
    const struct sl_owned *o = sl_owned_of(e, SL_STORE_SOFT);
    return o == NULL ? NULL : o->age_ns;
}

/* Keys that members write for each other, and wait for. */
static bool is_urgent(const char *key, uint32_t key_bytes)
{
    return sl_service_is_key(key, key_bytes) || sl_interest_is_key(key, key_bytes) ||
           sl_proofs_is_key(key, key_bytes);
}

/* Users cannot write these keys. Thousands of members may lose the authority's store at once, so
 * how fresh their facts are is not urgent. */
static bool is_reserved(const char *key, uint32_t key_bytes)
{
    return is_urgent(key, key_bytes) || sl_freshness_is_key(key, key_bytes);
}

bool sl_soft_create(struct sl_engine *e, struct sl_arena *arena,
                    const struct sl_owned_shared *shared)
{
    const struct sl_config *c = &e->config;
    const struct sl_owned_config config = {
        .kind = SL_STORE_SOFT,
        .record_type = SL_RECORD_STATE,
        .max_items = c->max_keys,
        .max_items_each = c->max_member_keys,
        .bytes = c->state_bytes,
        .bytes_each = c->member_state_bytes,
        .spare_bytes = SPARE_BYTES,
        .max_rumours = c->max_rumours,
        .changed = sl_soft_changed,
        .is_urgent = is_urgent, /* else users' endless writes could crowd such keys out */
        .urgent_items = URGENT_ITEMS + c->max_keys / URGENT_SHARE,
        .shared = shared,
    };
    if (c->max_keys != 0) {
        e->services = sl_arena_take(arena, c->max_members, sizeof(*e->services));
        e->pending.states = sl_arena_take(arena, c->max_members, sizeof(*e->pending.states));
        e->interests = sl_arena_take(arena, 1, sizeof(*e->interests));
    }
    bool whole = sl_owned_create(e, arena, &config);
    if (config.max_items != 0 && shared == NULL) {
        struct sl_histogram *ages = sl_histogram_create(arena, &age_histogram);
        if (whole)
            sl_owned_of(e, SL_STORE_SOFT)->age_ns = ages;
    }
    return whole;
}

/* ---- commands ---- */

/* These return 0 or -errno. */
static int check_phase(const struct sl_engine *e)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    return sl_owned_of(e, SL_STORE_SOFT) == NULL ? -EOPNOTSUPP : 0;
}

int sl_soft_check(const struct sl_soft_write *write, uint32_t bytes)
{
    const uint32_t head = offsetof(struct sl_soft_write, bytes);
    if (bytes < head || bytes < head + write->key_bytes + (uint32_t)write->value_bytes ||
        write->value_bytes > SL_VALUE_BYTES_MAX || write->type > SL_VALUE_NUMBER ||
        write->ttl_ns > SL_SOFT_TTL_NS_MAX || !sl_name_is_valid(write->bytes, write->key_bytes))
        return -EINVAL;
    return is_reserved(write->bytes, write->key_bytes) ? -EPERM : 0;
}

static int check(const struct sl_engine *e, const struct sl_soft_write *write, uint32_t bytes)
{
    int error = check_phase(e);
    return error != 0 ? error : sl_soft_check(write, bytes);
}

int sl_soft_set(struct sl_engine *e, uint64_t now_ns, const void *write, uint32_t bytes)
{
    int error = check(e, write, bytes);
    return error != 0 ? error : sl_soft_write(e, now_ns, write);
}

int sl_soft_write(struct sl_engine *e, uint64_t now_ns, const struct sl_soft_write *write)
{
    struct sl_owned *o = sl_owned_of(e, SL_STORE_SOFT);
    char text[SL_KEY_BYTES_MAX + 8];
    int error = check_phase(e);
    if (error)
        return error;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    struct sl_state_record r = {
        .id = sl_item_id(&e->cluster, e->self_id, write->bytes, write->key_bytes),
        .owner_id = e->self_id,
        .left_ms = (uint32_t)((write->ttl_ns + 999999) / 1000000),
        .key_bytes = write->key_bytes,
        .value_bytes = write->value_bytes,
        .has_ttl = write->ttl_ns != 0,
        .is_number = write->type == SL_VALUE_NUMBER,
        .text = write->bytes,
    };
    if (r.is_number) {
        memcpy(text, write->bytes, write->key_bytes);
        r.value_bytes =
            (uint16_t)sl_number_write((uint8_t *)text + write->key_bytes, write->number);
        r.text = text;
    }
    r.word = sl_own_version(e, o) << SL_ITEM_STATUS_BITS;
    return sl_own_set(e, o, &r);
}

int sl_soft_delete(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_soft_write *write = arguments;
    struct sl_owned *o = sl_owned_of(e, SL_STORE_SOFT);
    int error = check(e, write, bytes);
    if (error)
        return error;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    uint64_t id = sl_item_id(&e->cluster, e->self_id, write->bytes, write->key_bytes);
    uint64_t word = sl_table_word(&o->store.table, id);
    if (word == 0 || word & SL_ITEM_DELETED)
        return -ENOENT;
    const struct sl_state_record r = {
        .id = id,
        .word = sl_own_version(e, o) << SL_ITEM_STATUS_BITS | SL_ITEM_DELETED,
        .owner_id = e->self_id,
        .key_bytes = write->key_bytes,
        .text = write->bytes,
    };
    sl_owned_hasten_sweep(e, o); /* the floor may have to rise */
    return sl_own_set(e, o, &r);
}
