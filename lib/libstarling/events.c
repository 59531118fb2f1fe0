/* SPDX-License-Identifier: BSD-3-Clause */
/* Converts events from the internal feed to the public struct sl_node_event. */
#include "lib/libstarling/events.h"

#include <errno.h>

#include "lib/gossip/node/core.h"
#include "lib/libstarling/node_state.h"

static bool is_sender_verified(const struct sl_node *node, const struct sl_engine *engine,
                               const struct sl_feed_event *event)
{
    const bool has_pair_keys = node->sealing != NULL && node->sealing->node.pairs != NULL;
    return event->type == SL_EVENT_MESSAGE &&
           (event->id == engine->self_id || (has_pair_keys && event->is_pair_key_required));
}

static void convert_event(const struct sl_node *node, const struct sl_engine *engine,
                          const struct sl_feed_event *in, struct sl_node_event *out)
{
    *out = (struct sl_node_event){
        .sequence = in->sequence,
        .time_ns = in->time_ns,
        .id = in->id,
        .generation = sl_word_generation(in->word),
        .accuser_id = in->accuser_id,
        .lasted_ns = in->lasted_ns,
        .lamport_time = in->type == SL_EVENT_USER ? in->lamport_time : 0,
        .term = in->type != SL_EVENT_USER ? in->term : 0,
        .type = in->type,
        .status = sl_word_liveness(in->word),
        .previous_status = sl_word_liveness(in->previous_word),
        .endpoint = in->endpoint,
        .payload_bytes = in->payload_bytes,
        .is_self = in->id == engine->self_id,
        .is_sender_verified = is_sender_verified(node, engine, in),
    };
    strcpy(out->name, out->is_self && in->name[0] == '\0' ? engine->config.name : in->name);
    strcpy(out->accuser, in->accuser);
    strcpy(out->detail, in->detail);
    memcpy(out->payload, in->payload, in->payload_bytes);
}

int sl_node_read_event(const struct sl_node *node, struct sl_feed_reader *reader,
                       struct sl_node_event *out)
{
    const struct sl_engine *engine = sl_node_engine(node);
    const size_t size = SL_SIZE_OF(out, payload);
    struct sl_feed_event queued;
    struct sl_node_event event;
    if (engine == NULL)
        return -EBADF;
    if (size == 0)
        return -EINVAL;
    const uint64_t previous = reader->events.sequence;
    if (!sl_feed_read(node->feed, reader, &queued))
        return -EAGAIN;
    if (reader->events.sequence > previous + 1)
        sl_limit_count_refusal(sl_engine_limits(engine), SL_LIMIT_EVENT_QUEUE);
    convert_event(node, engine, &queued, &event);
    sl_sized_store(out, size, 0, &event);
    return 0;
}

int sl_node_next_event(struct sl_node *node, struct sl_node_event *event)
{
    return node != NULL ? sl_node_read_event(node, &node->cursor, event) : -EBADF;
}
