/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/state.h"

#include <errno.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/gossip/kv/kv.h"
#include "lib/gossip/node/core.h"
#include "lib/host/kv_state.h"
#include "lib/host/message.h"
#include "lib/host/tables.h"
#include "lib/host/user_event.h"
#include "lib/libstarling/batches.h"
#include "lib/libstarling/embedded.h"

/* Like memcpy(), but allows NULL with a length of 0, which applications may pass. */
static void copy_bytes(void *to, const void *from, size_t bytes)
{
    if (bytes > 0)
        memcpy(to, from, bytes);
}

/* Limit a length to one that is still invalid, so that it survives the conversion. */
static uint32_t narrow_length(size_t bytes)
{
    return (uint32_t)SL_MIN(bytes, UINT32_MAX);
}

/* Validate first, so that the caller sees the error even if the command runs asynchronously. */
static int submit_write(struct sl_node *node, uint64_t now_ns, const struct sl_write *write)
{
    const sl_command_run_fn command = write->type == SL_WRITE_DELETE ? sl_kv_delete : sl_kv_set;
    struct sl_kv_write packed;
    const int rc = sl_write_pack(write, &packed);
    return rc != 0
               ? rc
               : sl_node_run_command(node, now_ns, command, &packed, sl_kv_write_bytes(&packed));
}

int sl_node_set(struct sl_node *node, uint64_t now_ns, const void *key, size_t key_bytes,
                const void *value, size_t value_bytes, uint64_t ttl_ns)
{
    const struct sl_write write = {.key = key,
                                   .value = value,
                                   .ttl_ns = ttl_ns,
                                   .key_bytes = narrow_length(key_bytes),
                                   .value_bytes = narrow_length(value_bytes)};
    return submit_write(node, now_ns, &write);
}

int sl_node_delete(struct sl_node *node, uint64_t now_ns, const void *key, size_t key_bytes)
{
    const struct sl_write write = {
        .key = key, .key_bytes = narrow_length(key_bytes), .type = SL_WRITE_DELETE};
    return submit_write(node, now_ns, &write);
}

int sl_node_get(const struct sl_node *node, uint64_t member_id, const void *key, size_t key_bytes,
                void *value, size_t capacity_bytes)
{
    struct sl_lookup lookup = {.member_id = member_id,
                               .key = key,
                               .value = value,
                               .key_bytes = narrow_length(key_bytes),
                               .capacity_bytes = narrow_length(capacity_bytes)};
    const int rc = sl_node_lookup_burst(node, &lookup, 1);
    return rc < 0 ? rc : lookup.result;
}

/* Keys per call of sl_kv_list(). Each takes over a kilobyte of stack. */
#define LIST_PAGE_KEYS 16u

static void add_key(struct sl_listing *listing, const struct sl_kv_item *item)
{
    struct sl_key key = {.id = item->id, .length_bytes = item->key_bytes};
    memcpy(key.bytes, item->key, item->key_bytes);
    if (!sl_key_has_prefix(item->key, item->key_bytes, SL_RESERVED_PREFIX))
        sl_listing_add(listing, &key);
}

int sl_node_list_keys(const struct sl_node *node, uint64_t member_id, uint64_t after_id,
                      struct sl_key *out, unsigned capacity)
{
    SL_NODE_READ(node);
    struct sl_listing listing;
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return -EBADF;
    if (!SL_LISTING_BEGIN(&listing, out, capacity, bytes))
        return -EINVAL;
    const struct sl_kv *kv = sl_engine_find_kv(engine, member_id);
    if (kv == NULL || member_id == 0)
        return 0;

    struct sl_kv_item page[LIST_PAGE_KEYS];
    struct sl_kv_query query = {.originator_id = member_id, .after_id = after_id};
    for (uint32_t found = LIST_PAGE_KEYS;
         found == LIST_PAGE_KEYS && !sl_listing_is_full(&listing);) {
        found = sl_kv_list(kv, &query, sl_node_lookup_time_ns(node), page, LIST_PAGE_KEYS);
        for (uint32_t i = 0; i < found; i++) {
            add_key(&listing, &page[i]);
            query.after_id = page[i].id;
        }
    }
    return (int)listing.count;
}

bool sl_node_is_synchronized(const struct sl_node *node)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    return engine != NULL && __atomic_load_n(&engine->stats.state_synchronized, __ATOMIC_ACQUIRE);
}

int sl_node_drain(struct sl_node *node, uint64_t now_ns, bool drains)
{
    const struct sl_service_command c = {
        .service = drains ? SL_SERVICE_DRAINING : SL_SERVICE_SERVING, .guard = SL_GUARD_ON};
    return sl_node_run_command(node, now_ns, sl_service_announce, &c, sizeof(c));
}

int sl_node_send(struct sl_node *node, uint64_t now_ns, uint64_t member_id, const void *payload,
                 size_t payload_bytes, uint32_t flags)
{
    struct sl_user_message message = {.to_id = member_id, .payload_bytes = (uint16_t)payload_bytes};
    if (flags != 0 || (payload == NULL && payload_bytes > 0))
        return -EINVAL;
    if (payload_bytes > SL_MESSAGE_BYTES_MAX)
        return -EMSGSIZE;
    copy_bytes(message.payload, payload, payload_bytes);
    return sl_node_run_command(node, now_ns, sl_message_send, &message, sizeof(message));
}

int sl_node_send_event(struct sl_node *node, uint64_t now_ns, const char *name, const void *payload,
                       size_t payload_bytes)
{
    struct sl_user_event event;
    if (name == NULL || (payload == NULL && payload_bytes > 0))
        return -EINVAL;
    const size_t name_bytes = strnlen(name, SL_NAME_BYTES_MAX + 1);
    if (name_bytes > SL_NAME_BYTES_MAX || payload_bytes > SL_USER_EVENT_BYTES_MAX)
        return -EINVAL;
    event.name_bytes = (uint8_t)name_bytes;
    event.payload_bytes = (uint16_t)payload_bytes;
    memcpy(event.bytes, name, name_bytes);
    copy_bytes(event.bytes + name_bytes, payload, payload_bytes);
    int rc = sl_user_event_check(&event, sizeof(event));
    return rc != 0 ? rc
                   : sl_node_run_command(node, now_ns, sl_user_event_send, &event, sizeof(event));
}
