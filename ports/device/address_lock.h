/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Lets only one process of a host serve an address on a kernel interface: two would both get all
 * its frames, under one MAC address, so no probe on the wire could distinguish them. The lock is an
 * abstract Unix socket: it belongs to the network namespace, and the kernel frees it however its
 * holder ends. Control thread. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "lib/api/ip_address.h"
#include "ports/device/spec.h"
#include "ports/os/process.h"

__BEGIN_DECLS

struct sl_address_lock {
    int fd; /* -1: none is needed, as on devices that only one process can open */
};

/* Returns 0, or -errno after logging one line. -EADDRINUSE: another node holds the lock, and the
 * line names it. If an unprivileged process holds the name, the node starts without the lock. */
int sl_address_lock_take(struct sl_address_lock *lock, const struct sl_port_spec *port,
                         uint32_t vlan, const struct sl_endpoint *address);

/* Locks the device itself, before any address: a process on AF_XDP or on a PCI card takes all
 * frames, and a second one that only tries to open the device cuts the first off. AF_PACKET
 * processes do not exclude each other, but are refused beside AF_XDP. Returns like
 * sl_address_lock_take(). */
int sl_address_lock_take_whole(struct sl_address_lock *lock, const struct sl_port_spec *port);

/* Locks the fence of the kernel (ports/modules/lease/fence/), of which a network namespace has one.
 * Returns like sl_address_lock_take(). */
int sl_address_lock_take_fence(struct sl_address_lock *lock, const struct sl_port_spec *port);

/* Locks a group's file. Returns like sl_address_lock_take(). */
int sl_address_lock_take_file(struct sl_address_lock *lock, const struct sl_port_spec *port,
                              const char *path);

/* Whether a running node holds the fence's lock. */
bool sl_address_lock_has_fence(struct sl_process_name *holder);

/* A process that was refused since the last call, 0: none. Ignores processes of users other than
   root and our own, because anybody may connect. */
pid_t sl_address_lock_refused(const struct sl_address_lock *lock);

void sl_address_lock_release(struct sl_address_lock *lock);

__END_DECLS
