/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/sandbox.h"

#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "dataplane/platform/capabilities.h"
#include "dataplane/platform/system_calls.h"
#include "ports/os/log.h"
#include "ports/os/privilege.h"

#define PACKAGE_USER "starling"

/* A number without an entry in the user database stands for the group, too. */
static bool find_user(struct sl_sandbox *s, const char *name)
{
    char *end;
    const unsigned long number = strtoul(name, &end, 10);
    const bool is_number = *end == '\0' && number < SL_ANY_USER;
    const struct passwd *entry = is_number ? getpwuid((uid_t)number) : getpwnam(name);
    if (entry != NULL)
        *s = (struct sl_sandbox){entry->pw_uid, entry->pw_gid};
    else if (is_number)
        *s = (struct sl_sandbox){(uid_t)number, (gid_t)number};
    return entry != NULL || is_number;
}

int sl_sandbox_prepare(struct sl_sandbox *s, const struct sl_options *o)
{
    char where[SL_OPTIONS_WHY];
    *s = (struct sl_sandbox){geteuid(), getegid()};
    if (!o->sandbox || SL_SANITIZED)
        return 0;
    prctl(PR_SET_KEEPCAPS, 1); /* for the change of user; threads inherit it */
    if (o->user[0] == '\0' && s->user == 0 && !find_user(s, PACKAGE_USER))
        *s = (struct sl_sandbox){SL_NOBODY, SL_NOBODY};
    if (o->user[0] == '\0' || find_user(s, o->user))
        return 0;
    sl_options_where(o, "security", "user", where, sizeof(where));
    SL_LOG(
        SL_LOG_ERROR,
        "%s: no user '%s' on this machine; make it (useradd --system), or change [security] user",
        where, o->user);
    return -EINVAL;
}

/* The C library changes all threads. The kernel then forgets that the process is to end with its
 * parent. */
static int become_user(const struct sl_sandbox *s)
{
    int with_parent = 0;
    if (s->user == geteuid())
        return 0;
    prctl(PR_GET_PDEATHSIG, &with_parent);
    const bool has_changed = setgroups(0, NULL) == 0 &&
                             setresgid(s->group, s->group, s->group) == 0 &&
                             setresuid(s->user, s->user, s->user) == 0;
    const int rc = has_changed ? 0 : -errno;
    prctl(PR_SET_PDEATHSIG, with_parent);
    return rc;
}

static uint64_t needed_by_port(enum sl_port_kind kind, uint32_t udp_port)
{
    switch (kind) {
    case SL_PORT_UDP: /* its sockets are opened again when the machine's address changes */
        return udp_port < IPPORT_RESERVED ? SL_CAN(NET_BIND_SERVICE) : 0;
    case SL_PORT_AF_PACKET: /* it is opened again when its interface was deleted and made again */
        return SL_CAN(NET_RAW) | SL_CAN(NET_ADMIN) | SL_CAN(IPC_LOCK);
    case SL_PORT_AF_XDP: /* its program is taken off the interface at the end */
        return SL_CAN(NET_ADMIN);
    default:
        return 0;
    }
}

static uint64_t needed(const struct sl_options *o)
{
    return needed_by_port(o->port.kind, o->udp_port) |
           (sl_options_has_planes(o) ? needed_by_port(o->second.port.kind, o->second.udp_port) : 0);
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

int sl_sandbox_enter(const struct sl_sandbox *s, const struct sl_options *o,
                     struct sl_reclaim *reclaim)
{
    const unsigned ports =
        1u << o->port.kind | (sl_options_has_planes(o) ? 1u << o->second.port.kind : 0);
    if (!o->sandbox) {
        SL_LOG(SL_LOG_WARNING, "security.sandbox = no: the node keeps all rights of its start");
        return 0;
    }
    if (SL_SANITIZED) {
        SL_LOG(SL_LOG_NOTICE, "no sandbox: this build's sanitizer makes calls that it forbids");
        return 0;
    }
    const int rc = become_user(s);
    const bool must_end = rc != 0 && o->user[0] != '\0';
    if (rc != 0)
        SL_LOG(must_end ? SL_LOG_ERROR : SL_LOG_WARNING,
               "sandbox: cannot become user %u: %s; the node %s; start it as that user, or with "
               "CAP_SETUID and CAP_SETGID",
               s->user, strerror(-rc), must_end ? "ends" : "stays root");
    if (must_end)
        return rc;
    report("capabilities", sl_capabilities_keep(needed(o), reclaim));
    report("core dumps", hide_memory());
    report("system calls", sl_system_calls_limit(ports));
    return 0;
}
