/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/members.h"

#include <errno.h>
#include <string.h>

#include "lib/host/planes.h"
#include "lib/libstarling/embedded.h"
#include "lib/store/view/rtt.h"
#include "lib/store/view/view.h"
#include "lib/wire/placeholder.h"

uint64_t sl_node_member_id(const struct sl_node *node, const char *name)
{
    if (sl_node_engine(node) == NULL || name == NULL)
        return 0;
    return sl_member_id(&node->cluster, name, strlen(name));
}

static bool is_up(const struct sl_node *node, const struct sl_engine *engine, uint64_t id)
{
    if (__builtin_expect(node->is_peer_up != NULL, 0) && node->is_peer_up(node, id))
        return true;
    return sl_engine_member_is_up(engine, id);
}

bool sl_node_is_up(const struct sl_node *node, uint64_t id)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    return engine != NULL && is_up(node, engine, id);
}

bool sl_node_is_up_in_plane(const struct sl_node *node, uint64_t id, unsigned plane)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    return engine != NULL && is_up(node, engine, id) &&
           sl_engine_has_usable_path(engine, id, plane);
}

bool sl_node_is_revoked(const struct sl_node *node, uint64_t id)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    return engine != NULL && sl_engine_is_revoked(engine, id);
}

/*
 * A member that is only on the second network (plane b) advertises a placeholder IPv4 address.
 * Replace it with the real address, so that pools and single-plane applications can use it.
 */
static void promote_second_address(struct sl_member *member)
{
    struct sl_endpoint *real = sl_endpoint_is_v4(&member->second) ? &member->v4 : &member->v6;
    member->v4 = (struct sl_endpoint){.port = 0};
    *real = member->second;
    real->plane = 0;
}

static void fill_member(const struct sl_engine *engine, uint64_t id, uint64_t word,
                        const struct sl_cold *cold, struct sl_member *out)
{
    const struct sl_identity identity = sl_cold_identity(cold);
    memset(out, 0, sizeof(*out));
    out->id = id;
    out->generation = sl_word_generation(word);
    out->status = sl_word_liveness(word);
    out->v4 = identity.v4;
    out->v6 = identity.v6;
    memcpy(out->name, identity.name, identity.name_bytes);
    if (identity.zone_bytes > 0)
        memcpy(out->zone, identity.zone, identity.zone_bytes);
    else
        strcpy(out->zone, "default");
    out->is_up = sl_engine_member_is_up(engine, id);
    out->second = sl_cold_second_endpoint(cold);
    if (sl_is_placeholder_address(&out->v4, id))
        promote_second_address(out);
    for (unsigned plane = 0; plane < SL_PLANES; plane++)
        out->is_up_in[plane] = out->is_up && sl_engine_has_usable_path(engine, id, plane);
    out->is_revoked = sl_engine_is_revoked(engine, id);
    out->is_self = id == sl_engine_self_id(engine);
    out->rtt_ns = sl_view_rtt_ns(sl_engine_view(engine), id);
}

bool sl_node_member(const struct sl_node *node, uint64_t id, struct sl_member *out)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    const size_t size = SL_SIZE_OF(out, is_up_in);
    if (engine == NULL || size == 0)
        return false;
    const struct sl_view *view = sl_engine_view(engine);
    uint64_t word;
    const uint32_t slot = sl_view_find(view, id, &word);
    const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold_record(view, slot) : NULL;
    if (cold == NULL)
        return false;
    struct sl_member member;
    fill_member(engine, id, word, cold, &member);
    sl_sized_store(out, size, 0, &member);
    return true;
}

int sl_node_members(const struct sl_node *node, uint64_t after_id, struct sl_member *out,
                    unsigned count)
{
    SL_NODE_READ(node);
    struct sl_view_range range;
    struct sl_view_item item;
    struct sl_listing listing;
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return -EBADF;
    if (!SL_LISTING_BEGIN(&listing, out, count, is_up_in))
        return -EINVAL;
    if (after_id == UINT64_MAX)
        return 0;
    sl_view_range_begin(&range, sl_engine_view(engine), after_id + 1, UINT64_MAX);
    while (!sl_listing_is_full(&listing) && sl_view_range_next(&range, &item)) {
        struct sl_member member;
        fill_member(engine, item.id, item.word, item.cold, &member);
        sl_listing_add(&listing, &member);
    }
    return (int)listing.count;
}

uint64_t sl_node_view_version(const struct sl_node *node)
{
    SL_NODE_READ(node);
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return 0;
    return sl_engine_view_version(engine) + __atomic_load_n(&node->peer_changes, __ATOMIC_ACQUIRE);
}
