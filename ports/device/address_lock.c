/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/address_lock.h"

#include <errno.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "ports/os/local_peer.h"
#include "ports/os/log.h"
#include "ports/os/plain_text.h"
#include "ports/os/process.h"

#define BACKLOG 128 /* most other nodes whose start can be refused while this one hangs */
#define TRIES   5
#define TRY_NS  20000000

/* Far below the control socket's bound, because every user may connect to a lock. */
#define WAITING_MAX 16

static bool may_hold(const struct ucred *peer)
{
    return peer->uid == 0 || peer->uid == geteuid();
}

/* An abstract name begins with a zero byte and ends without one. */
struct name {
    struct sockaddr_un at;
    socklen_t bytes;
};

__attribute__((format(printf, 1, 2))) static struct name name_from(const char *format, ...)
{
    struct name name = {.at = {.sun_family = AF_UNIX}};
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(name.at.sun_path + 1, sizeof(name.at.sun_path) - 1, format, arguments);
    va_end(arguments);
    name.bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)bytes);
    return name;
}

/* Returns whether a process of root or of this node's user listens under the name. `who` is set to
 * the listener, whatever its user. The listener notices the connection and reports it. */
static bool has_holder(const struct name *name, struct sl_process_name *who)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool is_there = fd >= 0 && connect(fd, (const struct sockaddr *)&name->at, name->bytes) == 0;
    const struct ucred peer = is_there ? sl_local_peer(fd) : (struct ucred){0};
    *who = sl_process_name(peer.pid);
    if (fd >= 0)
        sl_local_peer_close(fd);
    return is_there && may_hold(&peer);
}

static int refuse(const struct sl_port_spec *port, const struct sl_process_name *holder,
                  const struct sl_endpoint *address)
{
    SL_LOG(SL_LOG_ERROR,
           "port %s: address conflict: %s on this host serves %s already: this node ends; end that "
           "one, or set another port.address",
           port->text, holder->text, sl_endpoint_text(address).text);
    return -EADDRINUSE;
}

static int refuse_whole(const struct sl_port_spec *port, const struct sl_process_name *holder)
{
    bool is_card = port->kind == SL_PORT_PCI;
    SL_LOG(SL_LOG_ERROR,
           "port %s: %s on this host uses %s%s, which only one process can use%s: this node ends; "
           "end that one, or set another %s in port.device",
           port->text, holder->text, is_card ? "" : "interface ", port->device,
           is_card ? "" : " with AF_XDP", is_card ? "card" : "interface");
    return -EADDRINUSE;
}

/* Returns 0, -EADDRINUSE without a line of log, or -errno with one. */
static int bind_name(struct sl_address_lock *lock, const struct sl_port_spec *port,
                     const struct name *name)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&name->at, name->bytes) == 0 &&
        sl_local_peer_listen(fd, BACKLOG) == 0) {
        lock->fd = fd;
        return 0;
    }
    int error = errno;
    if (fd >= 0)
        close(fd);
    if (error != EADDRINUSE)
        SL_LOG(SL_LOG_ERROR, "port %s: cannot lock the address: %s; are Unix sockets filtered?",
               port->text, strerror(error));
    return -error;
}

/* Any user can bind the name, but that must not keep a node from starting. A node listens as soon
 * as it has the name. Returns like bind_name(); with -EADDRINUSE, `holder` is a node. */
static int take(struct sl_address_lock *lock, const struct sl_port_spec *port,
                const struct name *name, struct sl_process_name *holder)
{
    const struct timespec pause = {.tv_nsec = TRY_NS};
    for (int i = 0; i < TRIES; i++) {
        int rc = bind_name(lock, port, name);
        if (rc != -EADDRINUSE || has_holder(name, holder))
            return rc;
        nanosleep(&pause, NULL);
    }
    SL_LOG(SL_LOG_WARNING,
           "port %s: %s, which is not a node, has taken the name of this node's lock: starts "
           "without the lock; end that process (`ss -xap | grep starlingd`)",
           port->text, holder->text);
    return 0;
}

int sl_address_lock_take(struct sl_address_lock *lock, const struct sl_port_spec *port,
                         uint32_t vlan, const struct sl_endpoint *address)
{
    lock->fd = -1;
    if (port->kind != SL_PORT_AF_PACKET && port->kind != SL_PORT_AF_XDP)
        return 0;
    struct name name =
        name_from("starlingd %.15s.%u %s", port->device, vlan, sl_endpoint_text(address).text);
    struct sl_process_name holder;
    int rc = take(lock, port, &name, &holder);
    return rc == -EADDRINUSE ? refuse(port, &holder, address) : rc;
}

/* Whether a node serves an address on this interface: a socket then has the name of a lock. */
static bool is_served(const struct sl_port_spec *port, struct sl_process_name *holder)
{
    char line[256], start[40];
    bool found = false;
    FILE *sockets = fopen("/proc/thread-self/net/unix", "re");
    snprintf(start, sizeof(start), "@starlingd %.15s.", port->device);
    while (sockets != NULL && !found && fgets(line, sizeof(line), sockets) != NULL) {
        const char *at = strstr(line, start);
        if (at == NULL)
            continue;
        struct name name = name_from("%.*s", (int)strcspn(at + 1, "\n"), at + 1);
        found = has_holder(&name, holder);
    }
    if (sockets != NULL)
        fclose(sockets);
    return found;
}

int sl_address_lock_take_whole(struct sl_address_lock *lock, const struct sl_port_spec *port)
{
    struct name name = name_from("starlingd %.15s", port->device);
    struct sl_process_name holder;
    lock->fd = -1;
    if (port->kind == SL_PORT_AF_PACKET)
        return has_holder(&name, &holder) ? refuse_whole(port, &holder) : 0;
    if (port->kind != SL_PORT_AF_XDP && port->kind != SL_PORT_PCI)
        return 0;
    int rc = take(lock, port, &name, &holder);
    if (rc == 0 && is_served(port, &holder)) {
        sl_address_lock_release(lock);
        rc = -EADDRINUSE;
    }
    return rc == -EADDRINUSE ? refuse_whole(port, &holder) : rc;
}

#define FENCE_NAME "starlingd/fence"

int sl_address_lock_take_fence(struct sl_address_lock *lock, const struct sl_port_spec *port)
{
    const struct name name = name_from(FENCE_NAME);
    struct sl_process_name holder;
    lock->fd = -1;
    int rc = take(lock, port, &name, &holder);
    if (rc == -EADDRINUSE)
        SL_LOG(SL_LOG_ERROR,
               "%s moves addresses on this host already, which only one node can do: this node "
               "ends; end that one, or give all groups to it",
               holder.text);
    return rc;
}

int sl_address_lock_take_file(struct sl_address_lock *lock, const struct sl_port_spec *port,
                              const char *path)
{
    const size_t bytes = strlen(path), most = 90; /* a name has room for the end of a long path */
    const struct name name =
        name_from("starlingd/file %s", path + (bytes > most ? bytes - most : 0));
    struct sl_process_name holder;
    lock->fd = -1;
    int rc = take(lock, port, &name, &holder);
    if (rc == -EADDRINUSE)
        SL_LOG(SL_LOG_ERROR,
               "%s writes %s already: this node ends; end that one, or set another `state_file` in "
               "[vip]",
               holder.text, path);
    return rc;
}

bool sl_address_lock_has_fence(struct sl_process_name *holder)
{
    const struct name name = name_from(FENCE_NAME);
    return has_holder(&name, holder);
}

pid_t sl_address_lock_refused(const struct sl_address_lock *lock)
{
    pid_t refused = 0;
    for (int i = 0; lock->fd >= 0 && i <= BACKLOG; i++) {
        int fd = sl_local_peer_accept(lock->fd, WAITING_MAX);
        if (fd < 0)
            break;
        struct ucred peer = sl_local_peer(fd);
        if (may_hold(&peer))
            refused = peer.pid;
        sl_local_peer_close(fd);
    }
    return refused;
}

void sl_address_lock_release(struct sl_address_lock *lock)
{
    if (lock->fd >= 0)
        close(lock->fd);
    lock->fd = -1;
}
