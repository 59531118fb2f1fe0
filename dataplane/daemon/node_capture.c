/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives ports access to the node's packets. */
#include <errno.h>

#include "dataplane/cores/capture.h"
#include "dataplane/daemon/daemon_private.h"
#include "dataplane/daemon/node_private.h"

int sl_node_capture(void *context, struct sl_capture **out)
{
    const struct sl_node_context *n = context;
    struct sl_runtime *r = n->runtime;
    if (r->capture != NULL)
        return -EBUSY;
    uint64_t zero_ns = sl_daemon_realtime_ns() - sl_clock_now(&r->clock);
    int error = sl_capture_open(&r->capture, &r->port, &r->clock, zero_ns, r->feed->wake);
    *out = r->capture;
    return error;
}

const struct sl_node_packet *sl_node_captured(void *context, struct sl_capture *capture)
{
    (void)context;
    return sl_capture_next(capture);
}

void sl_node_capture_end(void *context, struct sl_capture *capture)
{
    const struct sl_node_context *n = context;
    n->runtime->capture = NULL;
    sl_capture_close(capture);
}
