/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/sandbox.h"

#include <errno.h>
#include <linux/capability.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "dataplane/daemon/capabilities.h"
#include "dataplane/daemon/system_calls.h"
#include "ports/text/log.h"

#define CAN(name) (1ull << CAP_##name)

/* Links and packet rings are set up again when an interface was deleted and made again. AF_XDP's
 * library asks for programs by their ids, which the kernel allows only with CAP_SYS_ADMIN. */
static uint64_t needed_by_port(enum sl_port_kind kind, uint32_t udp_port)
{
    const uint64_t link = CAN(NET_RAW) | CAN(NET_ADMIN);
    switch (kind) {
    case SL_PORT_UDP: /* its sockets are opened again when the machine's address changes */
        return udp_port < IPPORT_RESERVED ? CAN(NET_BIND_SERVICE) : 0;
    case SL_PORT_AF_PACKET:
        return link | CAN(IPC_LOCK);
    case SL_PORT_AF_XDP:
        return link | CAN(IPC_LOCK) | CAN(BPF) | CAN(SYS_ADMIN);
    default:
        return 0;
    }
}

static uint64_t needed(const struct sl_options *o)
{
    /* A control socket that was removed is made again, and given to its group. Only bfdd's user may
     * open bfdd's socket. */
    return needed_by_port(o->port.kind, o->udp_port) |
           (sl_options_has_planes(o) ? needed_by_port(o->second.port.kind, o->second.udp_port)
                                     : 0) |
           (o->control_group[0] != '\0' ? CAN(CHOWN) : 0) |
           (o->bfd.bfdd[0] != '\0' ? CAN(DAC_OVERRIDE) : 0);
}

static void report(const char *what, int rc)
{
    if (rc != 0)
        SL_LOG(SL_LOG_WARNING,
               "sandbox: cannot limit %s: %s; the node runs on without this limit, see SANDBOX in "
               "starlingd(8)",
               what, strerror(-rc));
}

/* What is in memory, such as keys, is neither written to a core dump nor shown to other processes
 * of the same user. */
static int hide_memory(void)
{
    const struct rlimit none = {0, 0};
    return setrlimit(RLIMIT_CORE, &none) == 0 && prctl(PR_SET_DUMPABLE, 0) == 0 ? 0 : -errno;
}

void sl_sandbox_enter(const struct sl_options *o, struct sl_reclaim *reclaim)
{
    const struct sl_system_calls calls = {
        .ports = 1u << o->port.kind | (sl_options_has_planes(o) ? 1u << o->second.port.kind : 0),
        .socket_mode = (mode_t)o->control_mode};
    if (!o->sandbox) {
        SL_LOG(SL_LOG_WARNING, "security.sandbox = no: the node keeps all rights of its start");
        return;
    }
    if (SL_SANITIZED) {
        SL_LOG(SL_LOG_NOTICE, "no sandbox: this build's sanitizer makes calls that it forbids");
        return;
    }
    report("capabilities", sl_capabilities_keep(needed(o), reclaim));
    report("core dumps", hide_memory());
    report("system calls", sl_system_calls_limit(&calls));
}
