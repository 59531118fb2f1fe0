/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The listening control socket: its file, permissions, and client authorization. Runs on the
 * control thread.
 */
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

__BEGIN_DECLS

/* Determines which clients have write access. All others are read-only. */
struct sl_control_rights {
    uid_t owner;  /* the user who started the node */
    gid_t admins; /* members of this group may change the node; -1 for no group */
};

/* Returns whether a user in these groups may change the node: root, the owner, or an admin. */
bool sl_control_user_is_admin(const struct sl_control_rights *rights, uid_t user,
                              const gid_t *groups, size_t count);

/* Returns whether the socket's peer may change the node, by its credentials when it connected. */
bool sl_control_peer_is_admin(const struct sl_control_rights *rights, int fd);

/* Path and permissions of the socket file. */
struct sl_control_socket_config {
    const char *path;
    const char *group;       /* name or GID; empty for the process's group */
    uint32_t mode;           /* permission bits, typically 0660 */
    const char *admin_group; /* group with write access; empty for `group`, if that is set */
};

/*
 * Validate the path and groups without side effects. Return 0, or log an error and return -errno.
 */
int sl_control_socket_validate(const struct sl_control_socket_config *config);

struct sl_control_listener {
    int fd; /* nonblocking listening socket */
    struct sl_control_rights rights;
    dev_t device;
    ino_t inode; /* with `device`, identifies the file that this process created */
    char path[108];
};

/*
 * Listen on config->path, creating its directory and replacing a stale socket if necessary. Clients
 * cannot connect until the group and mode are set.
 *
 * Return 0, or log an error and return -EADDRINUSE if another process is listening, -EINVAL for an
 * unknown group, or another -errno.
 */
int sl_control_listen(struct sl_control_listener *listener,
                      const struct sl_control_socket_config *config);

/* Return false if the socket file has been removed or replaced. */
bool sl_control_listener_is_reachable(const struct sl_control_listener *listener);

/* Recreate the socket and its file, keeping the access rights. Return 0 or -errno. */
int sl_control_listener_reopen(struct sl_control_listener *listener,
                               const struct sl_control_socket_config *config);

/* Register the broker jobs (ports/os/broker.h) that find, create, and remove the socket file. */
void sl_control_register_broker_jobs(const struct sl_control_socket_config *config);

/* Close the socket and remove its file, unless the file has been replaced. */
void sl_control_listener_close(struct sl_control_listener *listener);

__END_DECLS
