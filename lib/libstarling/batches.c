/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and lookups in bursts. */
#include "lib/libstarling/batches.h"

#include <errno.h>

#include "lib/base/bytes.h"
#include "lib/base/macros.h"
#include "lib/engine/keys.h"
#include "lib/gossip/kv/kv.h"
#include "lib/host/tables.h"
#include "lib/libstarling/embedded.h"

/* Packed writes per engine step: a whole batch, unless the values are long. */
#define BATCH_BYTES    4096
#define QUEUE_BITS_MIN 12

static_assert(sizeof(struct sl_kv_write) <= SL_COMMAND_BYTES_MAX, "a command holds any write");

unsigned sl_queue_size_bits(size_t bytes)
{
    unsigned bits = QUEUE_BITS_MIN;
    while ((size_t)1 << bits < bytes)
        bits++;
    return bits;
}

static bool is_valid_key(const void *key, uint32_t bytes)
{
    return key != NULL && bytes > 0 && bytes <= SL_KEY_BYTES_MAX;
}

/* ---- Writes ---- */

int sl_write_pack(const struct sl_write *write, struct sl_kv_write *out)
{
    const uint32_t value_bytes = write->type == SL_WRITE_SET ? write->value_bytes : 0;
    if (write->type > SL_WRITE_DELETE || write->flags != 0 || write->reserved != 0)
        return -EINVAL;
    if (!is_valid_key(write->key, write->key_bytes))
        return -EINVAL;
    if (value_bytes > SL_VALUE_BYTES_MAX || (write->value == NULL && value_bytes > 0))
        return -EINVAL;
    if (write->table_id == 0 && write->term != 0)
        return -EINVAL;
    out->ttl_ns = write->ttl_ns;
    out->table_id = write->table_id;
    out->term = write->term;
    out->is_delete = write->type == SL_WRITE_DELETE;
    out->key_bytes = (uint8_t)write->key_bytes;
    out->value_bytes = (uint16_t)value_bytes;
    sl_copy_short(out->bytes, write->key, write->key_bytes);
    sl_copy_short(out->bytes + write->key_bytes, write->value, value_bytes);
    return sl_kv_validate_write(out, sizeof(*out));
}

struct sl_write sl_write_unpack(const struct sl_kv_write *packed)
{
    return (struct sl_write){
        .key = packed->bytes,
        .value = packed->bytes + packed->key_bytes,
        .ttl_ns = packed->ttl_ns,
        .key_bytes = packed->key_bytes,
        .value_bytes = packed->value_bytes,
        .type = packed->is_delete ? SL_WRITE_DELETE : SL_WRITE_SET,
        .term = packed->term,
        .table_id = packed->table_id,
    };
}

/* Apply as many of the writes as one command can. Return their number, or the first one's error. */
static int write_batch(struct sl_node *node, uint64_t now_ns, const struct sl_write *writes,
                       unsigned count)
{
    alignas(struct sl_kv_write) uint8_t batch[BATCH_BYTES + sizeof(struct sl_kv_write)];
    /* The command may have to be copied for another thread. */
    const uint32_t max_bytes = node->own != NULL ? BATCH_BYTES : SL_COMMAND_BYTES_MAX;
    uint32_t bytes = 0;
    int error = 0;
    for (unsigned i = 0; i < SL_MIN(count, SL_KV_BATCH_MAX); i++) {
        struct sl_kv_write *packed = (void *)(batch + bytes);
        error = sl_write_pack(&writes[i], packed);
        if (error != 0 || bytes + sl_kv_write_bytes(packed) > max_bytes)
            break;
        bytes += sl_kv_write_bytes(packed);
    }
    return bytes == 0 ? error : sl_node_run_command(node, now_ns, sl_kv_write_batch, batch, bytes);
}

int sl_node_write_burst(struct sl_node *node, uint64_t now_ns, const struct sl_write *writes,
                        unsigned count)
{
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    if (writes == NULL && count > 0)
        return -EINVAL;
    for (unsigned done = 0; done < count;) {
        const int rc = write_batch(node, now_ns, writes + done, count - done);
        if (rc < 0)
            return done > 0 ? (int)done : rc;
        done += (unsigned)rc;
    }
    return (int)count;
}

/* ---- Lookups ---- */

static bool is_valid_lookup(const struct sl_lookup *lookup)
{
    return is_valid_key(lookup->key, lookup->key_bytes) && lookup->flags == 0 &&
           lookup->reserved == 0 && (lookup->value != NULL || lookup->capacity_bytes == 0);
}

/* Look up at most SL_KV_BATCH_MAX values, and return how many exist. `kv` may be NULL. */
static int read_batch(const struct sl_kv *kv, uint64_t now_ns, struct sl_lookup *lookups,
                      unsigned count)
{
    struct sl_lookup *valid[SL_KV_BATCH_MAX];
    uint64_t ids[SL_KV_BATCH_MAX];
    uint32_t valid_count = 0;
    for (struct sl_lookup *lookup = lookups; lookup < lookups + count; lookup++) {
        lookup->result = is_valid_lookup(lookup) ? -ENOENT : -EINVAL;
        if (lookup->result == -EINVAL || kv == NULL)
            continue;
        ids[valid_count] = sl_kv_item_id(kv, lookup->member_id, lookup->key, lookup->key_bytes);
        valid[valid_count++] = lookup;
    }
    if (valid_count > 0)
        sl_kv_prefetch(kv, ids, valid_count);

    int found = 0;
    for (uint32_t i = 0; i < valid_count; i++) {
        struct sl_kv_item item;
        if (!sl_kv_get_by_id(kv, ids[i], now_ns, &item) ||
            !sl_kv_item_has_key(&item, valid[i]->key, valid[i]->key_bytes))
            continue;
        sl_copy_short(valid[i]->value, item.value,
                      SL_MIN(item.value_bytes, valid[i]->capacity_bytes));
        valid[i]->result = item.value_bytes;
        found++;
    }
    return found;
}

int sl_node_lookup_burst(const struct sl_node *node, struct sl_lookup *lookups, unsigned count)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return -EBADF;
    if (lookups == NULL && count > 0)
        return -EINVAL;
    const uint64_t now_ns = sl_node_lookup_time_ns(node);
    int found = 0;
    for (unsigned at = 0, end = 0; at < count; at = end) {
        const struct sl_kv *kv = sl_engine_find_kv(engine, lookups[at].member_id);
        while (end < count && end - at < SL_KV_BATCH_MAX &&
               sl_engine_find_kv(engine, lookups[end].member_id) == kv)
            end++;
        found += read_batch(kv, now_ns, lookups + at, end - at);
    }
    return found;
}
