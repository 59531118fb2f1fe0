/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives ports access to the node's packets. */
#include <errno.h>

#include "dataplane/cores/capture.h"
#include "dataplane/inspect/inspection_private.h"
#include "ports/loop/clocks.h"

int sl_inspection_capture(void *context, struct sl_capture **out)
{
    const struct sl_inspection *n = context;
    struct sl_runtime *r = n->runtime;
    if (r->capture != NULL)
        return -EBUSY;
    if (r->host.port_count > 1 && sl_port_is_lost(&r->port))
        return -ENETDOWN;
    uint64_t zero_ns = sl_time_ns(CLOCK_REALTIME) - sl_clock_now(&r->clock);
    int error = n->shares_port ? sl_capture_create(out, &r->port, &r->clock, zero_ns, r->feed->wake)
                               : sl_capture_open(out, &r->port, &r->clock, zero_ns, r->feed->wake);
    if (error == 0)
        __atomic_store_n(&r->capture, *out, __ATOMIC_RELEASE);
    return error;
}

const struct sl_node_packet *sl_inspection_captured(void *context, struct sl_capture *capture)
{
    (void)context;
    return sl_capture_next(capture);
}

void sl_inspection_capture_end(void *context, struct sl_capture *capture)
{
    const struct sl_inspection *n = context;
    __atomic_store_n(&n->runtime->capture, NULL, __ATOMIC_RELEASE);
    sl_capture_close(capture);
}
