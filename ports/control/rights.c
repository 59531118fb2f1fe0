/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/rights.h"

#include <stdlib.h>
#include <sys/socket.h>

bool sl_control_rights_allow(const struct sl_control_rights *rights, uid_t user,
                             const gid_t *groups, size_t count)
{
    bool is_admin = false;
    for (size_t i = 0; i < count; i++)
        is_admin |= groups[i] == rights->admins;
    return user == 0 || user == rights->owner || is_admin;
}

/* Checks the peer's supplementary groups. If they cannot be read, the peer counts as having
 * none. */
static bool allows_further_groups(const struct sl_control_rights *rights, uid_t user, int fd)
{
    socklen_t bytes = 0;
    getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &bytes); /* fails, but returns the size */
    gid_t *groups = malloc(bytes + sizeof(*groups));
    bool has = groups != NULL && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &bytes) == 0;
    bool allowed = sl_control_rights_allow(rights, user, groups, has ? bytes / sizeof(*groups) : 0);
    free(groups);
    return allowed;
}

bool sl_control_rights_of_peer(const struct sl_control_rights *rights, int fd)
{
    struct ucred peer;
    socklen_t bytes = sizeof(peer);
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) != 0)
        return false;
    return sl_control_rights_allow(rights, peer.uid, &peer.gid, 1) ||
           allows_further_groups(rights, peer.uid, fd);
}
