/* SPDX-License-Identifier: BSD-3-Clause */
/* Interface queries through ioctl(), ethtool, and sysfs. */
#include "ports/packet_io/device/interface.h"

#include <errno.h>
#include <glob.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/ethtool.h>
#include <linux/sockios.h>

static int interface_ioctl(const char *name, unsigned long command, struct ifreq *request)
{
    memcpy(request->ifr_name, name, strnlen(name, IFNAMSIZ - 1));
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    int result = ioctl(fd, command, request);
    int error = errno;
    close(fd);
    errno = error;
    return result;
}

uint16_t sl_interface_mtu(const char *name)
{
    struct ifreq request;
    memset(&request, 0, sizeof(request));
    if (interface_ioctl(name, SIOCGIFMTU, &request) != 0 || request.ifr_mtu > UINT16_MAX)
        return 0;
    return (uint16_t)request.ifr_mtu;
}

int sl_interface_set_mtu(const char *name, uint16_t mtu)
{
    struct ifreq request;
    memset(&request, 0, sizeof(request));
    request.ifr_mtu = mtu;
    return interface_ioctl(name, SIOCSIFMTU, &request) == 0 ? 0 : -errno;
}

bool sl_interface_is_ethernet(const char *name)
{
    struct ifreq request;
    memset(&request, 0, sizeof(request));
    return interface_ioctl(name, SIOCGIFHWADDR, &request) != 0 ||
           request.ifr_hwaddr.sa_family == ARPHRD_ETHER;
}

static int ethtool_ioctl(const char *name, void *command)
{
    struct ifreq request;
    memset(&request, 0, sizeof(request));
    request.ifr_data = (char *)command;
    return interface_ioctl(name, SIOCETHTOOL, &request) < 0 ? -errno : 0;
}

uint32_t sl_interface_rx_queue_count(const char *name)
{
    struct ethtool_channels channels = {.cmd = ETHTOOL_GCHANNELS};
    return ethtool_ioctl(name, &channels) == 0 ? channels.rx_count + channels.combined_count : 0;
}

uint32_t sl_interface_xdp_queue_limit(const char *name)
{
    struct ethtool_channels channels = {.cmd = ETHTOOL_GCHANNELS};
    const bool has_combined = ethtool_ioctl(name, &channels) == 0 && channels.max_combined > 0;
    return has_combined ? channels.combined_count : 1;
}

#define UNPOLLED_QUEUES_ADVICE                                                                \
    "steer the node's packets to its queues (`ethtool -N`), or reduce the NIC's queue count " \
    "(`ethtool -L`, which may interrupt its link)"

const char *sl_interface_unpolled_queues_advice(const char *name)
{
    return sl_interface_xdp_queue_limit(name) >= sl_interface_rx_queue_count(name)
               ? "raise workers.count, " UNPOLLED_QUEUES_ADVICE
               : UNPOLLED_QUEUES_ADVICE;
}

bool sl_interface_has_unpolled_queues(const char *name, uint32_t queues)
{
    struct ethtool_rxnfc rules = {.cmd = ETHTOOL_GRXCLSRLCNT};
    return sl_interface_rx_queue_count(name) > queues &&
           (ethtool_ioctl(name, &rules) != 0 || rules.rule_cnt == 0);
}

bool sl_interface_is_promiscuous(const char *name)
{
    struct ifreq request;
    memset(&request, 0, sizeof(request));
    return interface_ioctl(name, SIOCGIFFLAGS, &request) == 0 &&
           (request.ifr_flags & IFF_PROMISC) != 0;
}

#define FEATURES_MAX 256 /* generous: the kernel's feature mask has 64 bits */
#define WORDS_MAX    (FEATURES_MAX / 32)

uint64_t sl_interface_feature_bit_if_enabled(const char *name, const char *feature)
{
    /* Each ethtool struct ends in a flexible array, for which `storage` reserves space. */
    union {
        struct ethtool_gstrings head;
        uint8_t storage[sizeof(struct ethtool_gstrings) + FEATURES_MAX * ETH_GSTRING_LEN];
    } all = {.head = {.cmd = ETHTOOL_GSTRINGS, .string_set = ETH_SS_FEATURES}};
    union {
        struct ethtool_gfeatures head;
        uint8_t storage[sizeof(struct ethtool_gfeatures) +
                        WORDS_MAX * sizeof(struct ethtool_get_features_block)];
    } now = {.head = {.cmd = ETHTOOL_GFEATURES, .size = WORDS_MAX}};
    if (ethtool_ioctl(name, &all) != 0 || ethtool_ioctl(name, &now) != 0)
        return 0;
    for (uint32_t i = 0; i < all.head.len && i < 64; i++) {
        if (strcmp((const char *)&all.head.data[i * ETH_GSTRING_LEN], feature) == 0)
            return (uint64_t)(now.head.features[i / 32].active >> i % 32 & 1) << i;
    }
    return 0;
}

int sl_interface_set_features(const char *name, uint64_t features, bool enable)
{
    struct ethtool_gfeatures size_query = {.cmd = ETHTOOL_GFEATURES};
    union {
        struct ethtool_sfeatures head;
        uint8_t storage[sizeof(struct ethtool_sfeatures) +
                        WORDS_MAX * sizeof(struct ethtool_set_features_block)];
    } wanted;
    memset(&wanted, 0, sizeof(wanted));
    wanted.head.cmd = ETHTOOL_SFEATURES;
    const int error = ethtool_ioctl(name, &size_query);
    if (error != 0)
        return error;
    wanted.head.size = size_query.size;
    for (unsigned i = 0; i < 2; i++) {
        wanted.head.features[i].valid = (uint32_t)(features >> 32 * i);
        wanted.head.features[i].requested = enable ? UINT32_MAX : 0;
    }
    return ethtool_ioctl(name, &wanted);
}

bool sl_interface_find_by_pci(const struct sl_port_spec *spec, unsigned position, char *name)
{
    char pattern[128];
    glob_t paths = {0};
    if (spec->kind != SL_PORT_PCI)
        return false;
    snprintf(pattern, sizeof(pattern), "/sys/bus/pci/devices/%s/{,virtio*/}net/*", spec->device);
    const bool found = glob(pattern, GLOB_BRACE, NULL, &paths) == 0 && position < paths.gl_pathc;
    if (found)
        snprintf(name, IF_NAMESIZE, "%s", strrchr(paths.gl_pathv[position], '/') + 1);
    globfree(&paths);
    return found;
}
