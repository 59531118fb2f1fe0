/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/address_mgr.h"

#include <stdio.h>

#include "ports/os/plain_text.h"

#define ALARM_TTL_NS 60000000000ull /* lifetime of the conflict alarm */

int sl_address_mgr_open(struct sl_address_mgr *k, const struct sl_options *o)
{
    uint16_t port = (uint16_t)o->udp_port;
    *k = (struct sl_address_mgr){.locks = {{-1}, {-1}}, .whole = {-1}};
    if (o->v4.set)
        k->addresses[0] = sl_endpoint_v4(o->v4.address, port);
    if (o->v6.set)
        k->addresses[1] = sl_endpoint_v6(o->v6.address, port);
    int rc = sl_address_lock_acquire_device(&k->whole, &o->port);
    for (int i = 0; i < 2 && rc == 0; i++) {
        if (sl_endpoint_is_set(&k->addresses[i]))
            rc = sl_address_lock_acquire(&k->locks[i], &o->port, o->vlan, &k->addresses[i]);
    }
    if (rc != 0)
        sl_address_mgr_close(k);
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
    sl_engine_host_notify_conflict(r->host, &r->address, r->contender);
    return 0;
}

void sl_address_mgr_poll(struct sl_address_mgr *k, struct sl_alarms *alarms,
                         const struct sl_node_access *node, struct sl_engine_host *host)
{
    (void)sl_address_lock_poll_contender(&k->whole); /* drain the lock socket's queue */
    for (int i = 0; i < 2; i++) {
        pid_t refused = sl_address_lock_poll_contender(&k->locks[i]);
        if (refused == 0)
            continue;
        /*
         * A service manager may restart the other process repeatedly; report that as a single
         * alarm.
         */
        bool is_known = sl_alarms_is_active(alarms, SL_ALARM_ADDRESS_CONFLICT);
        if (!is_known || k->refused == 0)
            k->refused = refused;
        struct refusal refusal = {.host = host, .address = k->addresses[i]};
        struct sl_command command = {
            .run = emit_conflict_event, .arguments = &refusal, .bytes = sizeof(refusal)};
        snprintf(refusal.contender, sizeof(refusal.contender), "process %d", (int)k->refused);
        if (!is_known)
            node->submit(node->context, &command);
        sl_alarms_raise(alarms, SL_ALARM_ADDRESS_CONFLICT, "local", ALARM_TTL_NS,
                        "no action is needed if the other process was started by mistake",
                        "%s on this host tried to use this node's address %s or its whole "
                        "interface, and was refused",
                        refusal.contender, sl_endpoint_text(&k->addresses[i]).text);
    }
}

void sl_address_mgr_close(struct sl_address_mgr *k)
{
    for (int i = 0; i < 2; i++)
        sl_address_lock_release(&k->locks[i]);
    sl_address_lock_release(&k->whole);
}
