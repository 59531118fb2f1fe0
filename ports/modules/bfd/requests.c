/* SPDX-License-Identifier: BSD-3-Clause */
/* The request `bfd` of the control socket. */
#include <errno.h>

#include "lib/modules/bfd/node_bfd.h"
#include "lib/modules/bfd/packet.h"
#include "ports/management/control/call.h"

/*
 * Return the detection time (RFC 5880, 6.8.4), or 0 if nothing has been received. While echo is
 * active, return the echo detection time.
 */
static uint64_t detection_time_us(const struct sl_node_bfd *session)
{
    if (session->echo_us != 0)
        return (uint64_t)session->multiplier * session->echo_us;
    uint32_t interval_us = SL_MAX(session->min_rx_us, session->remote_min_tx_us);
    return (uint64_t)session->remote_multiplier * interval_us;
}

static json_t *parameters_to_json(uint32_t discriminator, uint8_t diagnostic, uint32_t min_tx_us,
                                  uint32_t min_rx_us, uint8_t multiplier)
{
    return json_pack("{s:I, s:s, s:I, s:I, s:i}", "discriminator", (json_int_t)discriminator,
                     "diagnostic", sl_bfd_diagnostic_name(diagnostic), "min_tx_us",
                     (json_int_t)min_tx_us, "min_rx_us", (json_int_t)min_rx_us, "multiplier",
                     multiplier);
}

static json_t *session_to_json(const struct sl_node_bfd *session)
{
    static const char *const states[] = {"admin-down", "down", "init", "up"};
    return json_pack(
        "{s:o, s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:s, s:o, s:o}", "peer",
        sl_json_from_endpoint(&session->remote), "state",
        session->state < 4 ? states[session->state] : "?", "reason",
        sl_bfd_diagnostic_name(session->diagnostic), "state_ns", (json_int_t)session->state_ns,
        "detection_us", (json_int_t)detection_time_us(session), "echo_us",
        (json_int_t)session->echo_us, "ups", (json_int_t)session->ups, "downs",
        (json_int_t)session->downs, "packets_received", (json_int_t)session->received,
        "packets_sent", (json_int_t)session->sent, "client",
        session->is_bfdd ? "bfdd" : "configuration", "local",
        parameters_to_json(session->discriminator, session->diagnostic, session->min_tx_us,
                           session->min_rx_us, session->multiplier),
        "remote",
        parameters_to_json(session->remote_discriminator, session->remote_diagnostic,
                           session->remote_min_tx_us, session->remote_min_rx_us,
                           session->remote_multiplier));
}

static int handle_bfd(struct sl_call *call)
{
    struct sl_node_bfd page[SL_CALL_ITEMS] = {0};
    const struct sl_bfd_access *bfd = SL_NODE_MODULE(call->node, bfd);
    if (bfd == NULL)
        return -EOPNOTSUPP;
    const int count = bfd->sessions(call->node->context, &call->after, page, SL_CALL_ITEMS);
    for (int i = 0; i < count; i++)
        sl_call_send_item(call, session_to_json(&page[i]));
    return sl_call_page_status(count);
}

const struct sl_request sl_bfd_requests[] = {{"bfd", .run = handle_bfd}, {.name = NULL}};
