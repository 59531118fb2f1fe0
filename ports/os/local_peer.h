/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * UNIX stream sockets with untrusted peers. A peer can pass a descriptor with SO_LINGER set, which
 * blocks whichever thread drops its last reference. Plain recv() and close() can do that; these
 * functions never do so on the calling thread. Thread-safe.
 */
#include <sys/socket.h>
#include <time.h>

__BEGIN_DECLS

/* Return the peer's credentials (SO_PEERCRED), or PID 0 with UID and GID -1 on failure. */
struct ucred sl_local_peer_credentials(int fd);

/* Like listen(), but also disable descriptor passing (SO_PASSRIGHTS) on Linux 6.16 and later. */
int sl_local_peer_listen(int fd, int backlog);

/*
 * Accept a nonblocking connection, or return -errno. Return -EBUSY while `waiting_max` background
 * closes are in progress.
 */
int sl_local_peer_accept(int listener, unsigned waiting_max);

/*
 * Receive without blocking. Return the byte count, -EPROTO if the data carries a descriptor, or
 * another -errno.
 */
ssize_t sl_local_peer_receive(int fd, void *out, size_t bytes);

/* Close a connection, on a background thread if it has a queued descriptor. */
void sl_local_peer_close(int fd);

/**
 * Send SIGURG to the calling thread every millisecond, to interrupt any SO_LINGER wait caused by a
 * descriptor that a peer passed.
 *
 * @return
 *   True if the timer was started. Stop it with timer_delete().
 */
bool sl_local_peer_start_sigurg_timer(timer_t *timer);

__END_DECLS
