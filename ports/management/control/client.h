/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Blocking client for the control socket (PROTOCOL.md). Not thread-safe.
 *
 * Replies are untrusted. Line length is bounded, but the caller must sanitize strings before
 * printing them.
 */
#include "ports/management/control/json.h"
#include "ports/management/control/protocol.h"

__BEGIN_DECLS

struct sl_control_client {
    int fd;                    /* -1 if closed */
    uint32_t timeout_ms;       /* send and receive timeout */
    uint32_t pid, instance_id; /* identify the daemon process */
    int refusal;               /* errno that the node returned for the last request, or 0 */
    char errbuf[512];          /* the node's message for `refusal` */
    const char *line;          /* the last line, without its newline; valid until the next one */
    char *in; /* input buffer of SL_CONTROL_LINE_BYTES_MAX; [at, end) is unparsed */
    size_t at, end;
};

/*
 * Connect and send a "hello" request, waiting up to `timeout_ms` for each step. Return 0, -EUSERS
 * if the daemon has too many clients, -ETIMEDOUT, or another -errno.
 */
int sl_control_client_open(struct sl_control_client *client, const char *path, uint32_t timeout_ms);
void sl_control_client_close(struct sl_control_client *client);

/* Send a request and free `arguments`, which is an object or NULL. Return 0 or -errno. */
int sl_control_send(struct sl_control_client *client, const char *request, json_t *arguments);

/*
 * Read one reply line, which the caller must free. A descriptor passed with the line replaces
 * client->fd.
 *
 * Return 1 for an item. Return 0 for the last line, after removing its "ok" field and setting
 * client->refusal. On failure, set *line to NULL and return -ECONNRESET if the daemon disconnected,
 * -EPROTO for a malformed line, or another -errno.
 */
int sl_control_receive(struct sl_control_client *client, json_t **line);

/*
 * Send a request and read the entire reply. Items are appended to `items`, and the last line is
 * stored in *result; either may be NULL. Return -errno on a connection error, and otherwise 0, even
 * if the node rejected the request.
 */
int sl_control_transact(struct sl_control_client *client, const char *request, json_t *arguments,
                        json_t *items, json_t **result);

/* Return true if a complete line is buffered. poll() does not report such lines. */
bool sl_control_has_line(const struct sl_control_client *client);

__END_DECLS
