/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/bfd/planes.h"

#include <errno.h>

int sl_bfd_find_plane(const struct sl_plane_table *table, const struct sl_bfd_path *path,
                      uint32_t configured)
{
    const struct sl_endpoint peer = sl_bfd_remote_endpoint(path);
    const uint32_t remote = sl_plane_lookup(table, NULL, path->remote);
    const uint32_t local = path->is_multihop ? sl_plane_lookup(table, NULL, path->local) : 0;
    const uint32_t fallbacks[] = {local, table->gateways[!sl_endpoint_is_v4(&peer)],
                                  SL_PLANE_SET_BOTH};
    uint32_t planes = remote & SL_PLANE_SET_BOTH;
    for (uint32_t i = 0; planes == 0 && path->is_multihop; i++)
        planes = fallbacks[i] & SL_PLANE_SET_BOTH;
    planes &= table->poll_mode;
    if (planes == 0)
        return -ENODEV;
    if (planes == SL_PLANE_SET_BOTH)
        planes &= configured;
    return planes != 0 ? planes == SL_PLANE_SET_B : -ENOTUNIQ;
}
