/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessors for packet capture. */
#include <errno.h>

#include "dataplane/datapath/capture.h"
#include "dataplane/inspection/inspection_private.h"
#include "ports/os/clocks.h"

static int start_capture(void *context, struct sl_capture **out)
{
    const struct sl_inspection *inspection = context;
    struct sl_runtime *r = inspection->host;
    if (r->capture != NULL)
        return -EBUSY;
    const uint64_t zero_ns = sl_time_ns(CLOCK_REALTIME) - sl_clock_now(&r->clock);
    const uint16_t mtu = SL_MAX(r->port.mtu, r->second_port.mtu);
    int error =
        sl_capture_create(out, (uint16_t)r->worker_count, mtu, &r->clock, zero_ns, r->feed->wake);
    for (uint32_t plane = 0; plane < r->host.port_count && error == 0; plane++) {
        const struct sl_port *port = r->host.ports[plane].port;
        if (!inspection->shares_port && !sl_port_is_lost(port))
            error = sl_capture_attach(*out, plane, port);
        if (error != 0)
            sl_capture_close(*out);
    }
    if (error == 0)
        __atomic_store_n(&r->capture, *out, __ATOMIC_RELEASE);
    return error;
}

static const struct sl_node_packet *next_captured_packet(void *context, struct sl_capture *capture)
{
    (void)context;
    return sl_capture_next_packet(capture);
}

static void stop_capture(void *context, struct sl_capture *capture)
{
    struct sl_runtime *r = ((const struct sl_inspection *)context)->host;
    __atomic_store_n(&r->capture, NULL, __ATOMIC_RELEASE);
    sl_capture_close(capture);
}

void sl_inspection_add_capture_ops(struct sl_node_access *access)
{
    access->capture = start_capture;
    access->captured = next_captured_packet;
    access->capture_end = stop_capture;
}
