/* SPDX-License-Identifier: BSD-3-Clause */
/* The functions that an engine calls in its host. */
#include "bench/sim/node.h"
#include "bench/sim/world.h"
#include "lib/embed/spare.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/wire/frame.h"
#include "lib/wire/state_record.h"

static bool lend(void *context, struct sl_buffer *buffer)
{
    struct sim_world *w = ((struct sim_node *)context)->world;
    *buffer = (struct sl_buffer){w->lent, w->scenario->options.config.frame_bytes, NULL, 0};
    return true;
}

/* Returns the bytes of a frame that serve aggregates: its samples, or the whole frame if it carries
 * nothing else. */
static uint32_t sample_bytes(const uint8_t *frame, uint32_t length_bytes)
{
    const uint8_t *at = frame + SL_HEADER_BYTES, *end = frame + length_bytes;
    struct sl_summary summary;
    if (frame[SL_HEADER_TYPE_AT] != SL_FRAME_GOSSIP || !sl_summary_read(at, end, &summary))
        return 0;
    uint32_t samples = sl_samples_bytes(at + SL_SUMMARY_BYTES, end);
    return at + SL_SUMMARY_BYTES + samples == end && samples != 0 ? length_bytes : samples;
}

/* The byte cap counts the copy after the engine's step, as with any other host. */
static void send_copy(struct sim_node *node, const struct sl_buffer *buffer, uint32_t length_bytes,
                      const struct sl_endpoint *to, uint64_t to_id)
{
    _Alignas(8) uint8_t copy[SL_SPARE_BYTES_MAX];
    memcpy(copy, buffer->bytes, length_bytes);
    sl_lane_seal(node->lane, copy, length_bytes, to_id);
    node->world->flow = (buffer->flow - 1) % SL_SPARE_PORTS + 1;
    node->spare_bytes += length_bytes;
    sim_world_send(node->world, node->number, to, copy, length_bytes);
}

static void send(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                 enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                 uint64_t to_id)
{
    struct sim_node *node = context;
    if (traffic == SL_CLASS_BULK && buffer->bytes[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC_REQUEST)
        sim_repairs_asked(node, sim_world_at(node->world, to));
    if (traffic == SL_CLASS_SOFT)
        node->world->sample_bytes += (uint64_t)to_count * sample_bytes(buffer->bytes, length_bytes);
    const bool is_of_lease = sim_leases_count(node, buffer->bytes, length_bytes, false);
    if (node->world->scenario->has_spare_ports &&
        sl_spare_is_wanted(sl_engine_view(node->engine), buffer, length_bytes, to, to_id))
        send_copy(node, buffer, length_bytes, to, to_id);
    sl_lane_seal(node->lane, buffer->bytes, length_bytes, to_id);
    node->sent += to_count;
    node->world->flow = 0;
    if (is_of_lease) { /* outside the byte cap */
        sim_node_meter(node, length_bytes, true);
        sim_world_send_false(node->world, node->number, to, buffer->bytes, length_bytes);
        return;
    }
    for (uint32_t i = 0; i < to_count; i++)
        sim_world_send(node->world, node->number, &to[i], buffer->bytes, length_bytes);
}

static void event(void *context, const struct sl_event *event)
{
    struct sim_node *node = context;
    sim_world_event(node->world, node, event);
}

static void retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket);
}

static void check(void *context, const struct sl_input *input)
{
    sim_origin_take(context, input);
}

static void sign(void *context, const uint8_t *message, size_t bytes,
                 uint8_t signature[SL_SIGNATURE_BYTES])
{
    const struct sim_node *node = context;
    sim_sign(&node->world->origin.credentials[node->number], message, bytes, signature);
}

struct sl_host sim_node_host(struct sim_node *node)
{
    return (struct sl_host){node, lend, send, event, retire, check, sign};
}
