/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The listening control socket, its file, and its clients' rights. Control thread. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

__BEGIN_DECLS

/* Which clients may change the node. The others may only read. */
struct sl_control_rights {
    uid_t owner;  /* the user who started the node */
    gid_t admins; /* members of this group may change the node */
};

/* Returns whether a user in these groups may change the node: root, the owner, or an admin. */
bool sl_control_rights_allow(const struct sl_control_rights *rights, uid_t user,
                             const gid_t *groups, size_t count);

/* Returns whether the socket's peer may change the node, by its credentials when it connected. */
bool sl_control_rights_of_peer(const struct sl_control_rights *rights, int fd);

/* The socket's file, and which processes may connect. */
struct sl_control_place {
    const char *path;
    const char *group;       /* a name or a number; "": that of this process */
    uint32_t mode;           /* permission bits, 0660 as a rule */
    const char *admin_group; /* the group whose members may change the node; "": the file's group */
};

/* Checks the path and the groups, and changes nothing. 0, or -errno after logging one line. */
int sl_control_place_check(const struct sl_control_place *place);

struct sl_control_listener {
    int fd; /* non-blocking */
    struct sl_control_rights rights;
    dev_t device;
    ino_t inode; /* with `device`: the file that this process made */
    char path[108];
};

/* Listens at place->path; makes its directory if it is missing; replaces the file of a dead
   process. Nobody can connect before the file has its group and mode. Returns 0 or -errno after
   logging one line; -EADDRINUSE: a live process listens there; -EINVAL: no such group. */
int sl_control_listen(struct sl_control_listener *listener, const struct sl_control_place *place);

/* false: its file was removed or replaced, so nobody finds the socket any more. */
bool sl_control_listener_is_reachable(const struct sl_control_listener *listener);

/* Replaces the socket and its file. Clients' rights stay as they were. 0 or -errno. */
int sl_control_listen_again(struct sl_control_listener *listener,
                            const struct sl_control_place *place);

/* Lets the opener (ports/os/broker.h) find, make and remove the file. */
void sl_control_listen_add_jobs(const struct sl_control_place *place);

/* Closes, and removes the file unless somebody has replaced it. */
void sl_control_listener_close(struct sl_control_listener *listener);

__END_DECLS
