/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A blocking client of the control socket (PROTOCOL.md). It trusts nothing that the daemon sends:
 * lines are bounded, and texts in them are not yet safe for a terminal. One thread. */
#include "ports/control/json.h"
#include "ports/control/protocol.h"

__BEGIN_DECLS

struct sl_control_client {
    int fd;              /* -1: closed */
    uint32_t timeout_ms; /* a daemon that is silent for this long counts as stuck */
    uint32_t pid, life;  /* the daemon's; `life` is random for each process */
    int refusal;         /* the errno with which the node refused the last request, or 0 */
    char why[512];       /* the node's text for `refusal` */
    const char *line;    /* the last line, without its newline; valid until the next one */
    char *in;            /* SL_CONTROL_LINE_BYTES_MAX, of which at..end is not taken yet */
    size_t at, end;
};

/* Connects, and asks who the daemon is. Each step waits at most `timeout_ms`. Returns 0 or -errno.
 * -EUSERS: the daemon has too many clients; -ETIMEDOUT: it does not answer. */
int sl_control_client_open(struct sl_control_client *client, const char *path, uint32_t timeout_ms);
void sl_control_client_close(struct sl_control_client *client);

/* Sends a request. arguments: an object, which this frees, or NULL. 0 or -errno. */
int sl_control_send(struct sl_control_client *client, const char *request, json_t *arguments);

/* Reads a line, which the caller frees. Returns 1: it is an item; 0: it ends the answer, has lost
 * its field "ok", and `refusal` is set. Otherwise *line is NULL, and it returns -errno of the
 * connection: -ECONNRESET: closed by the daemon; -EPROTO: not a valid line. If the daemon passes a
 * descriptor with the line, it takes the place of `fd`. */
int sl_control_receive(struct sl_control_client *client, json_t **line);

/* Sends a request and reads its whole answer. Items are added to the array `items`. *result gets
 * the last line. Both may be NULL. 0, also after a refusal, or -errno of the connection. */
int sl_control_ask(struct sl_control_client *client, const char *request, json_t *arguments,
                   json_t *items, json_t **result);

/* Whether a line has arrived that poll() no longer shows. */
bool sl_control_has_line(const struct sl_control_client *client);

__END_DECLS
