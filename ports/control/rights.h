/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Which clients of the control socket may change the node. The others may only read. Control
 * thread. */
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

__BEGIN_DECLS

struct sl_control_rights {
    uid_t owner;  /* the user who started the node */
    gid_t admins; /* members of this group may change the node */
};

/* Returns whether a user in these groups may change the node: root, the owner, or an admin. */
bool sl_control_rights_allow(const struct sl_control_rights *rights, uid_t user,
                             const gid_t *groups, size_t count);

/* Returns whether the socket's peer may change the node, by its credentials when it connected. */
bool sl_control_rights_of_peer(const struct sl_control_rights *rights, int fd);

__END_DECLS
