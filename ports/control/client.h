/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A blocking client of the control socket (protocol.h). One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "ports/control/protocol.h"

__BEGIN_DECLS

struct sl_control_client {
    int fd;
    uint32_t timeout_ms; /* a daemon that is silent for this long counts as stuck */
    uint32_t last_id;
    struct sl_control_hello server;
};

/* Connects and exchanges hellos. Each step waits at most `timeout_ms`. Returns 0 or -errno.
 * -EPROTONOSUPPORT: the daemon has another version (see client->server); -EUSERS: it has too many
 * clients; -ETIMEDOUT: it does not answer. */
int sl_control_client_open(struct sl_control_client *client, const char *path, uint32_t timeout_ms);
void sl_control_client_close(struct sl_control_client *client);

/* Sends a request whose answer sl_control_receive() then reads. 0 or -errno. */
int sl_control_send(struct sl_control_client *client, enum sl_control_type type,
                    const void *payload, uint32_t payload_bytes);

/* Reads one response to the last request. Bytes of `payload` that the server left out become zero.
   *status: the request's result, 0 or -errno; *more: another response of the stream follows.
   Returns 0 or -errno of the connection: -ECONNRESET: closed by the daemon; -EPROTO: not a valid
   response. */
int sl_control_receive(struct sl_control_client *client, void *payload, uint32_t payload_bytes,
                       int *status, bool *more);

/* Makes sl_control_receive() wait for ever, as a client that follows events must, or for timeout_ms
 * again. 0 or -errno. */
int sl_control_client_wait_forever(struct sl_control_client *client, bool forever);

__END_DECLS
