/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/address_mgr.h"

#include <stdio.h>

#include "ports/os/plain_text.h"

#define ALARM_TTL_NS (60 * SL_SECOND_NS) /* lifetime of the conflict alarm */

int sl_address_mgr_open(struct sl_address_mgr *mgr, const struct sl_options *o)
{
    uint16_t port = (uint16_t)o->udp_port;
    *mgr = (struct sl_address_mgr){.locks = {{-1}, {-1}}, .device_lock = {-1}};
    if (o->v4.set)
        mgr->addresses[0] = sl_endpoint_v4(o->v4.address, port);
    if (o->v6.set)
        mgr->addresses[1] = sl_endpoint_v6(o->v6.address, port);
    int rc = sl_address_lock_acquire_device(&mgr->device_lock, &o->port);
    for (int i = 0; i < 2 && rc == 0; i++) {
        if (sl_endpoint_is_set(&mgr->addresses[i]))
            rc = sl_address_lock_acquire(&mgr->locks[i], &o->port, o->vlan, &mgr->addresses[i]);
    }
    if (rc != 0)
        sl_address_mgr_close(mgr);
    return rc;
}

struct refusal {
    struct sl_engine_host *host;
    struct sl_endpoint address;
    char contender[32];
};

static int emit_conflict_event(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                               uint32_t bytes)
{
    const struct refusal *r = arguments;
    (void)engine;
    (void)now_ns;
    (void)bytes;
    sl_engine_host_emit_address_conflict(r->host, &r->address, r->contender);
    return 0;
}

void sl_address_mgr_poll(struct sl_address_mgr *mgr, struct sl_alarms *alarms,
                         const struct sl_node_access *node, struct sl_engine_host *host)
{
    (void)sl_address_lock_poll_contender(&mgr->device_lock); /* drain the lock socket's queue */
    for (int i = 0; i < 2; i++) {
        pid_t refused = sl_address_lock_poll_contender(&mgr->locks[i]);
        if (refused == 0)
            continue;
        /*
         * A service manager may restart the other process repeatedly; report that as a single
         * alarm.
         */
        bool is_known = sl_alarms_is_active(alarms, SL_ALARM_ADDRESS_CONFLICT);
        if (!is_known || mgr->refused == 0)
            mgr->refused = refused;
        struct refusal refusal = {.host = host, .address = mgr->addresses[i]};
        struct sl_command command = {
            .run = emit_conflict_event, .arguments = &refusal, .bytes = sizeof(refusal)};
        snprintf(refusal.contender, sizeof(refusal.contender), "process %d", (int)mgr->refused);
        if (!is_known)
            node->submit(node->context, &command);
        sl_alarms_raise(alarms, SL_ALARM_ADDRESS_CONFLICT, "local", ALARM_TTL_NS,
                        "no action is needed if the other process was started by mistake",
                        "%s on this host tried to use this node's address %s or its whole "
                        "interface, and was refused",
                        refusal.contender, sl_endpoint_text(&mgr->addresses[i]).text);
    }
}

void sl_address_mgr_close(struct sl_address_mgr *mgr)
{
    for (int i = 0; i < 2; i++)
        sl_address_lock_release(&mgr->locks[i]);
    sl_address_lock_release(&mgr->device_lock);
}
