/* SPDX-License-Identifier: BSD-3-Clause */
/* Locks based on abstract UNIX sockets. */
#include "ports/packet_io/device/address_lock.h"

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

/*
 * listen() backlog. It lets other processes connect and identify the lock holder even if the holder
 * is hung.
 */
#define BACKLOG 128
#define TRIES   5
#define TRY_NS  20000000

/*
 * Stop accepting connections while this many are still being closed in the background. The limit is
 * low because any user can connect to a lock socket.
 */
#define PENDING_CLOSES_MAX 16

static bool is_trusted_peer(const struct ucred *peer)
{
    return peer->uid == 0 || peer->uid == geteuid();
}

/* An abstract socket address: it starts with a NUL byte and is not NUL-terminated. */
struct name {
    struct sockaddr_un at;
    socklen_t bytes;
};

__attribute__((format(printf, 1, 2))) static struct name format_lock_name(const char *format, ...)
{
    struct name name = {.at = {.sun_family = AF_UNIX}};
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(name.at.sun_path + 1, sizeof(name.at.sun_path) - 1, format, arguments);
    va_end(arguments);
    name.bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)bytes);
    return name;
}

/*
 * Return true if a process owned by root or by this user listens on the name. Sets *holder to the
 * listener, whatever its user. The listener sees the connection and reports the conflict too.
 */
static bool find_lock_holder(const struct name *name, struct sl_process_name *holder)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool is_connected =
        fd >= 0 && connect(fd, (const struct sockaddr *)&name->at, name->bytes) == 0;
    const struct ucred peer = is_connected ? sl_local_peer_credentials(fd) : (struct ucred){0};
    *holder = sl_process_name(peer.pid);
    if (fd >= 0)
        sl_local_peer_close(fd);
    return is_connected && is_trusted_peer(&peer);
}

static int report_address_conflict(const struct sl_port_spec *port,
                                   const struct sl_process_name *holder,
                                   const struct sl_endpoint *address)
{
    SL_LOG(SL_LOG_ERROR,
           "port %s: address conflict: %s on this host already serves %s; stop it, or change "
           "port.address",
           port->text, holder->text, sl_endpoint_text(address).text);
    return -EADDRINUSE;
}

static int report_device_conflict(const struct sl_port_spec *port,
                                  const struct sl_process_name *holder)
{
    bool is_pci = port->kind == SL_PORT_PCI;
    SL_LOG(SL_LOG_ERROR,
           "port %s: %s on this host uses %s%s, which only one process can use%s; stop it, or set "
           "another %s in port.device",
           port->text, holder->text, is_pci ? "" : "interface ", port->device,
           is_pci ? "" : " with AF_XDP", is_pci ? "NIC" : "interface");
    return -EADDRINUSE;
}

/* Bind and listen. Returns 0 or a negative errno value; all errors but EADDRINUSE are logged. */
static int bind_lock_socket(struct sl_address_lock *lock, const struct sl_port_spec *port,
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
        SL_LOG(SL_LOG_ERROR,
               "port %s: cannot lock the IP address: %s; allow this process to create UNIX sockets",
               port->text, strerror(error));
    return -error;
}

/*
 * Acquire a lock. Any user can bind the name, which must not prevent a node from starting, so
 * return -EADDRINUSE only if the holder is trusted. Retry in case it is between bind() and
 * listen().
 */
static int acquire_lock(struct sl_address_lock *lock, const struct sl_port_spec *port,
                        const struct name *name, struct sl_process_name *holder)
{
    const struct timespec pause = {.tv_nsec = TRY_NS};
    for (int i = 0; i < TRIES; i++) {
        int rc = bind_lock_socket(lock, port, name);
        if (rc != -EADDRINUSE || find_lock_holder(name, holder))
            return rc;
        nanosleep(&pause, NULL);
    }
    SL_LOG(SL_LOG_WARNING,
           "port %s: %s, which is not a node, has bound this node's lock socket; starting without "
           "the lock; stop that process (`ss -xap | grep starlingd`)",
           port->text, holder->text);
    return 0;
}

int sl_address_lock_acquire(struct sl_address_lock *lock, const struct sl_port_spec *port,
                            uint32_t vlan, const struct sl_endpoint *address)
{
    lock->fd = -1;
    if (port->kind != SL_PORT_AF_PACKET && port->kind != SL_PORT_AF_XDP)
        return 0;
    struct name name = format_lock_name("starlingd %.15s.%u %s", port->device, vlan,
                                        sl_endpoint_text(address).text);
    struct sl_process_name holder;
    int rc = acquire_lock(lock, port, &name, &holder);
    return rc == -EADDRINUSE ? report_address_conflict(port, &holder, address) : rc;
}

/* Return true if another node holds an address lock on this interface. */
static bool interface_has_address_lock(const struct sl_port_spec *port,
                                       struct sl_process_name *holder)
{
    char line[256], start[40];
    bool found = false;
    FILE *sockets = fopen("/proc/thread-self/net/unix", "re");
    snprintf(start, sizeof(start), "@starlingd %.15s.", port->device);
    while (sockets != NULL && !found && fgets(line, sizeof(line), sockets) != NULL) {
        const char *at = strstr(line, start);
        if (at == NULL)
            continue;
        struct name name = format_lock_name("%.*s", (int)strcspn(at + 1, "\n"), at + 1);
        found = find_lock_holder(&name, holder);
    }
    if (sockets != NULL)
        fclose(sockets);
    return found;
}

int sl_address_lock_acquire_device(struct sl_address_lock *lock, const struct sl_port_spec *port)
{
    struct name name = format_lock_name("starlingd %.15s", port->device);
    struct sl_process_name holder;
    lock->fd = -1;
    if (port->kind == SL_PORT_AF_PACKET)
        return find_lock_holder(&name, &holder) ? report_device_conflict(port, &holder) : 0;
    if (port->kind != SL_PORT_AF_XDP && port->kind != SL_PORT_PCI)
        return 0;
    int rc = acquire_lock(lock, port, &name, &holder);
    if (rc == 0 && interface_has_address_lock(port, &holder)) {
        sl_address_lock_release(lock);
        rc = -EADDRINUSE;
    }
    return rc == -EADDRINUSE ? report_device_conflict(port, &holder) : rc;
}

#define FENCE_NAME "starlingd/fence"

int sl_address_lock_acquire_fence(struct sl_address_lock *lock, const struct sl_port_spec *port)
{
    const struct name name = format_lock_name(FENCE_NAME);
    struct sl_process_name holder;
    lock->fd = -1;
    int rc = acquire_lock(lock, port, &name, &holder);
    if (rc == -EADDRINUSE)
        SL_LOG(SL_LOG_ERROR,
               "%s already manages VIPs on this host, which only one node can do; stop it, or move "
               "all failover groups to it",
               holder.text);
    return rc;
}

int sl_address_lock_acquire_file(struct sl_address_lock *lock, const struct sl_port_spec *port,
                                 const char *path)
{
    const size_t bytes = strlen(path), max_bytes = 90; /* keep only the end of a long path */
    const struct name name =
        format_lock_name("starlingd/file %s", path + (bytes > max_bytes ? bytes - max_bytes : 0));
    struct sl_process_name holder;
    lock->fd = -1;
    int rc = acquire_lock(lock, port, &name, &holder);
    if (rc == -EADDRINUSE)
        SL_LOG(SL_LOG_ERROR, "%s already writes to %s; stop it, or change `state_file` in [group]",
               holder.text, path);
    return rc;
}

bool sl_address_lock_is_fence_held(struct sl_process_name *holder)
{
    const struct name name = format_lock_name(FENCE_NAME);
    return find_lock_holder(&name, holder);
}

pid_t sl_address_lock_poll_contender(const struct sl_address_lock *lock)
{
    pid_t refused = 0;
    for (int i = 0; lock->fd >= 0 && i <= BACKLOG; i++) {
        int fd = sl_local_peer_accept(lock->fd, PENDING_CLOSES_MAX);
        if (fd < 0)
            break;
        struct ucred peer = sl_local_peer_credentials(fd);
        if (is_trusted_peer(&peer))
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
