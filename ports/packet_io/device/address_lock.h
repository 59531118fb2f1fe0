/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Host-wide locks on addresses and devices. Two processes that serve one address on a kernel
 * interface share a MAC address, so duplicate address detection cannot tell them apart.
 *
 * A lock is an abstract UNIX socket: it is scoped to the network namespace, and the kernel releases
 * it even if the holder crashes. Call these functions on the control thread.
 */
#include <stdint.h>
#include <sys/types.h>

#include "lib/base/ip_address.h"
#include "ports/os/process.h"
#include "ports/packet_io/device/spec.h"

__BEGIN_DECLS

struct sl_address_lock {
    int fd; /* -1 if no lock is held */
};

/*
 * Lock an address on an AF_PACKET or AF_XDP port; do nothing for other port types. Returns 0, or a
 * negative errno value after logging the error. -EADDRINUSE means that another node holds the lock.
 * If the socket name is in use but has no listener owned by root or by this user, this warns and
 * succeeds without the lock.
 */
int sl_address_lock_acquire(struct sl_address_lock *lock, const struct sl_port_spec *port,
                            uint32_t vlan, const struct sl_endpoint *address);

/*
 * Lock the device, before locking any address. AF_XDP and PCI ports are exclusive: merely opening
 * the device a second time would disconnect the first process. AF_PACKET ports can coexist with
 * each other, but not with AF_XDP. Returns the same values as sl_address_lock_acquire().
 */
int sl_address_lock_acquire_device(struct sl_address_lock *lock, const struct sl_port_spec *port);

/*
 * Lock the kernel VIP fence (ports/modules/lease/fence/), which exists once per network namespace.
 * Returns the same values as sl_address_lock_acquire().
 */
int sl_address_lock_acquire_fence(struct sl_address_lock *lock, const struct sl_port_spec *port);

/* Lock a failover group's state file. Returns the same values as sl_address_lock_acquire(). */
int sl_address_lock_acquire_file(struct sl_address_lock *lock, const struct sl_port_spec *port,
                                 const char *path);

/* Return true if a running node holds the fence lock, and identify it in *holder. */
bool sl_address_lock_is_fence_held(struct sl_process_name *holder);

/*
 * Return the PID of a process that tried to acquire the lock since the last call, or 0. Any user
 * can connect to the lock socket, so ignore processes that run as neither root nor this user.
 */
pid_t sl_address_lock_poll_contender(const struct sl_address_lock *lock);

void sl_address_lock_release(struct sl_address_lock *lock);

__END_DECLS
