/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A message to one member: one frame, sent once (lib/wire/WIRE.md, "Messages"). */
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

/* A command (command.h) with a struct sl_user_message. Returns like sl_node_send() (state.h). */
int sl_message_send(struct sl_engine *engine, uint64_t now_ns, const void *message, uint32_t bytes);

/* Emit an event for the input's first record, a MESSAGE, or count a drop. Called during a step. */
void sl_message_deliver(struct sl_engine *engine, const struct sl_input *input);

__END_DECLS
