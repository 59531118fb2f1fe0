/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Direct messages to one member, each sent once in a single frame (lib/wire/WIRE.md, "Messages").
 */
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

struct sl_user_message {
    uint64_t to_id;
    uint16_t payload_bytes;
    uint8_t payload[SL_MESSAGE_BYTES_MAX];
};

/* Engine command: send a struct sl_user_message. See sl_node_send() for the return values. */
int sl_message_send(struct sl_engine *engine, uint64_t now_ns, const void *message, uint32_t bytes);

/*
 * Emit an event for the MESSAGE record at the start of `input`, or count a drop if the message is
 * rejected. Called from sl_engine_step().
 */
void sl_message_deliver(struct sl_engine *engine, const struct sl_input *input);

__END_DECLS
