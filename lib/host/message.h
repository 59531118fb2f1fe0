/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Direct messages to one member, each sent once (lib/wire/WIRE.md, "Messages").
 */
#include <stdint.h>

#include "lib/host/limits.h"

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

/* Engine command without arguments: send the messages that are waiting for a full frame. */
int sl_message_flush(struct sl_engine *engine, uint64_t now_ns, const void *none, uint32_t bytes);

/*
 * Handle the MESSAGE records at the start of `input`, and count a drop for each that is rejected.
 * Called from sl_engine_step().
 */
void sl_message_deliver(struct sl_engine *engine, const struct sl_input *input);

/* Try once to send a query record, without flow control. Return false at the bandwidth limit. */
bool sl_message_send_query(struct sl_engine *e, const char *name, const struct sl_user_message *m);

/* Send the messages that have waited long enough for a full frame. */
void sl_messages_handle_timer(struct sl_engine *engine);

/* The cost of a message in flow control, besides its payload. It covers the receiver's metadata. */
#define SL_MESSAGE_OVERHEAD_BYTES 192

__END_DECLS
