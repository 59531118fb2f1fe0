/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* UNIX stream sockets whose peer may be any user. He can attach a descriptor to his bytes, and the
 * thread that drops it last waits as long as he has chosen (SO_LINGER). recv() and close() drop
 * such descriptors; these functions never do. Any thread. */
#include <stdbool.h>
#include <sys/socket.h>
#include <time.h>

__BEGIN_DECLS

/* Returns who the peer was when it connected; without a peer, process 0 of user and group -1. */
struct ucred sl_local_peer(int fd);

/* Like listen(). From Linux 6.16 on, the kernel then refuses the peers' descriptors. */
int sl_local_peer_listen(int fd, int backlog);

/* Returns a non-blocking connection, or -errno. -EBUSY: `waiting_max` threads of
 * sl_local_peer_close() wait already, and the connection might need another one. */
int sl_local_peer_accept(int listener, unsigned waiting_max);

/* Returns the number of bytes, or -errno, and never waits. -EPROTO: they carry a descriptor. */
ssize_t sl_local_peer_receive(int fd, void *out, size_t bytes);

/* Closes a connection; in a thread of its own if a descriptor is in it. */
void sl_local_peer_close(int fd);

/**
 * Send SIGURG to the calling thread every millisecond, so that no dropped descriptor can linger.
 *
 * @return
 *   True if the timer runs. Stop it with timer_delete().
 */
bool sl_local_peer_start_interrupts(timer_t *timer);

__END_DECLS
