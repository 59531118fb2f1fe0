/* SPDX-License-Identifier: BSD-3-Clause */
/* The host functions of the engine, implemented with the embedder's functions. */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/embed/embedded.h"
#include "lib/embed/spare.h"

static bool host_lend(void *context, struct sl_buffer *buffer)
{
    struct sl_node *node = context;
    uint8_t *frame = node->own->frame;
    if (frame == NULL)
        frame = node->options.lend(node->options.context);
    *buffer = (struct sl_buffer){frame, node->own->frame_bytes, NULL, 0};
    return frame != NULL;
}

static void host_send(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                      uint64_t to_id)
{
    struct sl_node *node = context;
    const struct sl_node_options *o = &node->options;
    uint8_t copy[SL_SPARE_BYTES_MAX] __attribute__((aligned(8)));
    const bool has_copy =
        o->send_spare != NULL &&
        sl_spare_is_wanted(sl_engine_view(node->engine), buffer, length_bytes, to, to_id);
    (void)traffic;
    if (has_copy)
        memcpy(copy, buffer->bytes, length_bytes);
    sl_lane_seal(&node->own->lane, buffer->bytes, length_bytes, to_id);
    for (uint32_t i = 0; i < to_count; i++)
        o->send(o->context, buffer->bytes, length_bytes, &to[i]);
    if (o->take_back != NULL)
        o->take_back(o->context, buffer->bytes);
    if (!has_copy)
        return;
    sl_lane_seal(&node->own->lane, copy, length_bytes, to_id);
    node->own->spare_bytes += length_bytes;
    o->send_spare(o->context, copy, length_bytes, to, (buffer->flow - 1) % SL_SPARE_PORTS);
}

static void host_event(void *context, const struct sl_event *event)
{
    struct sl_node *node = context;
    struct sl_node_own *own = node->own;
    sl_feed_add(node->feed, event, own->zero_ns + own->now_ns);
}

void sl_node_retire(const struct sl_node *node, struct sl_retire_ticket *ticket)
{
    if (node->options.retire != NULL)
        node->options.retire(node->options.context, ticket);
    else
        sl_retire_done(ticket);
}

static void host_retire(void *context, struct sl_retire_ticket *ticket)
{
    const struct sl_node *node = context;
    const struct sl_retire_ticket **tickets = node->own->tickets;
    uint32_t i = 0;
    while (i < SL_EMBED_TICKETS && tickets[i] != NULL && tickets[i] != ticket)
        i++;
    SL_ASSERT(i < SL_EMBED_TICKETS);
    tickets[i] = ticket;
    sl_node_retire(node, ticket);
}

static void host_check(void *context, const struct sl_input *input)
{
    const struct sl_node *node = context;
    struct sl_node_trust *trust = node->own->trust;
    SL_ASSERT(!trust->waits);
    memcpy(trust->unchecked, input, sizeof(*input) + input->records_bytes);
    trust->waits = true;
}

static void host_sign(void *context, const uint8_t *message, size_t bytes,
                      uint8_t signature[SL_SIGNATURE_BYTES])
{
    const struct sl_node *node = context;
    sl_ed25519_sign(&node->own->trust->credentials.node_key, message, bytes, signature);
}

struct sl_host sl_node_host(struct sl_node *node)
{
    return (struct sl_host){
        .context = node,
        .lend = host_lend,
        .send = host_send,
        .event = host_event,
        .retire = host_retire,
        .check = host_check,
        .sign = host_sign,
    };
}

const struct sl_node_event *sl_node_next_event(struct sl_node *node)
{
    if (sl_node_engine(node) == NULL)
        return NULL;
    return sl_feed_next(node->feed, &node->cursor, &node->event) ? &node->event : NULL;
}

void sl_node_report(struct sl_node *node)
{
    const struct sl_node_options *o = &node->options;
    const struct sl_node_event *event;
    if (o->event == NULL)
        return;
    node->own->is_reporting = true;
    while (!node->own->must_end && (event = sl_node_next_event(node)) != NULL)
        o->event(o->context, event);
    node->own->is_reporting = false;
}
