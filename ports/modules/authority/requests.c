/* SPDX-License-Identifier: BSD-3-Clause */
/* The requests `authority` and `policy` of the control socket. */
#include <errno.h>

#include "lib/base/hex.h"
#include "lib/modules/authority/node_authority.h"
#include "ports/management/control/call.h"
#include "ports/modules/authority/policy_file.h"

static json_t *key_json(const uint8_t key[SL_PUBLIC_KEY_BYTES])
{
    char text[2 * SL_PUBLIC_KEY_BYTES + 1];
    return json_string(sl_hex_encode(text, key, SL_PUBLIC_KEY_BYTES));
}

static json_t *authority_to_json(const struct sl_node_authority *a)
{
    static const char *const freshness[] = {[SL_FRESH] = "fresh",
                                            [SL_DEGRADED] = "degraded",
                                            [SL_STALE] = "stale",
                                            [SL_NO_STORE] = "none"};
    const struct sl_authority_store *store = &a->store;
    const struct sl_authority_status *s = &a->status;
    const uint8_t *second = store->authority.second;
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:b, s:b}",
        "authority", key_json(store->authority.first), "second_authority",
        sl_public_key_is_set(second) ? key_json(second) : json_null(), "store",
        sl_json_from_text_or_null(store->url), "cluster", sl_json_from_text(store->cluster),
        "prefix", sl_json_from_text(store->prefix), "ca", sl_json_from_text_or_null(store->ca),
        "freshness", freshness[s->freshness], "heartbeat_age_ns",
        s->heartbeat_age_ns != UINT64_MAX ? json_integer((json_int_t)s->heartbeat_age_ns)
                                          : json_null(),
        "revision", (json_int_t)s->revision, "peer_revision", (json_int_t)s->advertised_revision,
        "store_revision", (json_int_t)s->store_revision, "records", (json_int_t)s->policies,
        "revoked", (json_int_t)s->revoked, "max_record_bytes", (json_int_t)s->bytes_max, "is_relay",
        s->is_relay, "is_reading", a->is_reading, "is_drained", s->is_closed);
}

static int handle_authority(struct sl_call *call)
{
    struct sl_node_authority found = {0};
    if (sl_call_node_is_embedded(call))
        return -ENOSYS;
    const int error = SL_NODE_MODULE(call->node, authority)->status(call->node->context, &found);
    return error != 0 ? error : sl_call_set_result(call, authority_to_json(&found));
}

static int handle_policy(struct sl_call *call)
{
    struct sl_policy page[SL_CALL_ITEMS] = {0};
    if (sl_call_node_is_embedded(call))
        return -ENOSYS;
    const int count = SL_NODE_MODULE(call->node, authority)
                          ->policies(call->node->context, &call->after, page, SL_CALL_ITEMS);
    for (int i = 0; i < count; i++)
        sl_call_send_item(call, sl_policy_to_json(&page[i]));
    return sl_call_page_status(count);
}

const struct sl_request sl_authority_requests[] = {
    {"authority", .run = handle_authority}, {"policy", .run = handle_policy}, {.name = NULL}};
