/* SPDX-License-Identifier: BSD-3-Clause */
/* Reversible changes to a kernel interface. */
#include "ports/packet_io/device/interface_changes.h"

#include <errno.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/os/log.h"
#include "ports/packet_io/device/interface.h"

int sl_interface_changes_set_mtu(struct sl_interface_changes *changes, uint16_t mtu)
{
    char name[IF_NAMESIZE];
    if (if_indextoname(changes->index, name) == NULL)
        return -ENODEV;
    changes->original_mtu = sl_interface_mtu(name);
    if (changes->original_mtu == mtu)
        return 0;
    changes->applied_mtu = mtu;
    return sl_interface_set_mtu(name, mtu);
}

int sl_interface_changes_add_filter(struct sl_interface_changes *changes, const uint8_t *group)
{
    struct packet_mreq request = {.mr_ifindex = (int)changes->index, .mr_type = PACKET_MR_PROMISC};
    if (group != NULL) {
        request.mr_type = PACKET_MR_MULTICAST;
        request.mr_alen = ETH_ALEN;
        memcpy(request.mr_address, group, ETH_ALEN);
    }
    if (!changes->has_socket) /* use protocol 0, so that this socket receives no packets */
        changes->socket = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
    changes->has_socket = changes->socket >= 0;
    if (!changes->has_socket || setsockopt(changes->socket, SOL_PACKET, PACKET_ADD_MEMBERSHIP,
                                           &request, sizeof(request)) != 0)
        return -errno;
    return 0;
}

int sl_interface_changes_disable_gro(struct sl_interface_changes *changes)
{
    char name[IF_NAMESIZE];
    if (if_indextoname(changes->index, name) == NULL)
        return -ENODEV;
    const uint64_t features = sl_interface_feature_bit_if_enabled(name, "rx-udp-gro-forwarding") |
                              sl_interface_feature_bit_if_enabled(name, "rx-gro-list");
    if (features == 0)
        return 0;
    const int rc = sl_interface_set_features(name, features, false);
    if (rc != 0)
        return rc;
    changes->disabled_features |= features;
    return 1;
}

static void restore_settings(const struct sl_interface_changes *changes, const char *name)
{
    if (changes->applied_mtu != 0 && sl_interface_mtu(name) == changes->applied_mtu &&
        sl_interface_set_mtu(name, changes->original_mtu) != 0)
        SL_LOG(SL_LOG_WARNING, "cannot restore the MTU; run `ip link set %s mtu %u`", name,
               changes->original_mtu);
    if (changes->disabled_features != 0 &&
        sl_interface_set_features(name, changes->disabled_features, true) != 0)
        SL_LOG(SL_LOG_WARNING, "cannot re-enable UDP GRO; check the setting with `ethtool -k %s`",
               name);
}

void sl_interface_changes_undo(struct sl_interface_changes *changes)
{
    char name[IF_NAMESIZE];
    if (changes->has_socket)
        close(changes->socket);
    if (changes->index != 0 && if_indextoname(changes->index, name) != NULL)
        restore_settings(changes, name);
    memset(changes, 0, sizeof(*changes));
}
