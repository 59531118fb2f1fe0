/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/capture.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>

#include "ports/control/refusal.h"
#include "ports/os/log.h"

static void put(struct sl_control_session *s, const struct sl_node_packet *packet)
{
    sl_control_session_put(s, s->stream_id, SL_CONTROL_MORE, packet,
                           offsetof(struct sl_node_packet, data) + packet->bytes);
}

void sl_control_answer_capture(struct sl_control_session *s, const struct sl_node_access *node,
                               uint32_t id, const void *payload)
{
    static const struct sl_node_packet begun;
    (void)payload;
    int error = s->may_change ? node->capture(node->context, &s->capture) : -EACCES;
    SL_LOG(SL_LOG_NOTICE, "control socket: capture by uid %u, process %u: %s", s->uid, s->pid,
           error == 0 ? "begins" : sl_control_refusal(-error));
    if (error != 0) {
        sl_control_session_respond(s, id, error);
        return;
    }
    s->streaming = true;
    s->stream_id = id;
    put(s, &begun);
}

void sl_control_capture_pump(struct sl_control_session *s, const struct sl_node_access *node)
{
    const struct sl_node_packet *packet;
    while (s->end == SL_CONTROL_OPEN && s->output.end - s->output.at < SL_CONTROL_OUTPUT_BYTES &&
           (packet = node->captured(node->context, s->capture)) != NULL)
        put(s, packet);
}

void sl_control_capture_end(struct sl_control_session *s, const struct sl_node_access *node)
{
    if (s->capture != NULL)
        node->capture_end(node->context, s->capture);
    s->capture = NULL;
}
