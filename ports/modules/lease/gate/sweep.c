/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/gate/sweep.h"

#include <errno.h>
#include <net/if.h>
#include <unistd.h>

#include "ports/modules/lease/gate/address.h"
#include "ports/modules/lease/gate/filter.h"
#include "ports/os/netlink.h"

static bool is_among(uint32_t link, const uint32_t *links, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (links[i] == link)
            return true;
    }
    return false;
}

static int detach_all(int netlink, const uint32_t *kept, uint32_t kept_count)
{
    struct if_nameindex *all = if_nameindex();
    int count = 0;
    if (all == NULL)
        return -errno;
    for (const struct if_nameindex *one = all; one->if_index != 0 && count >= 0; one++) {
        if (is_among(one->if_index, kept, kept_count))
            continue;
        int filters = sl_filter_detach(netlink, one->if_index);
        count = filters < 0 ? filters : count + (filters > 0);
    }
    if_freenameindex(all);
    return count;
}

bool sl_gate_has_mark(uint32_t mark)
{
    struct if_nameindex *all = if_nameindex();
    const int netlink = all != NULL ? sl_netlink_open(0) : -1;
    bool has = false;
    for (const struct if_nameindex *one = all; netlink >= 0 && one->if_index != 0; one++) {
        const struct sl_filter_place place = sl_filter_find(netlink, one->if_index, NULL);
        has |= place.state != SL_FILTER_MISSING && place.mark == mark;
    }
    if (netlink >= 0)
        close(netlink);
    if (all != NULL)
        if_freenameindex(all);
    return has;
}

int sl_gate_sweep(const uint32_t *kept, uint32_t kept_count)
{
    int netlink = sl_netlink_open(0);
    if (netlink < 0)
        return netlink;
    int result = sl_address_remove_all(netlink);
    if (result == 0)
        result = detach_all(netlink, kept, kept_count);
    close(netlink);
    return result;
}
