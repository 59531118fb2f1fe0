/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/host_check.h"

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"
#include "lib/host/planes.h"

/* An unvalidated address may belong to a third party, so it gets no echo requests. */
static bool find_address(const struct sl_engine *e, uint32_t slot, uint32_t plane,
                         struct sl_endpoint *at)
{
    if (e->host.icmp == NULL || e->config.stalled_process_timeout_ns == 0)
        return false;
    *at = sl_engine_member_plane_endpoint(e, slot, plane);
    return sl_endpoint_is_set(at) && sl_view_is_validated_in_plane(e->view, slot, plane);
}

void sl_host_check_send_echo(struct sl_engine *e, uint32_t slot)
{
    struct sl_endpoint to;
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        if (find_address(e, slot, plane, &to))
            e->host.icmp->send_echo(e->host.context, &to);
    }
}

bool sl_host_check_is_stalled(const struct sl_engine *e, uint32_t slot, uint64_t since_ns)
{
    enum sl_icmp_status result = SL_ICMP_SILENT;
    struct sl_endpoint at;
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        if (!find_address(e, slot, plane, &at))
            continue;
        const enum sl_icmp_status status = e->host.icmp->get_status(e->host.context, &at, since_ns);
        result = SL_MAX(result, status);
    }
    return result == SL_ICMP_HOST_REPLIES;
}

void sl_host_check_forget_closed_ports(struct sl_engine *e, uint32_t slot)
{
    for (uint32_t plane = 0; e->host.icmp != NULL && plane < SL_PLANES; plane++) {
        const struct sl_endpoint at = sl_engine_member_plane_endpoint(e, slot, plane);
        if (sl_endpoint_is_set(&at))
            e->host.icmp->forget_closed_port(e->host.context, &at);
    }
}
