/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Selects the plane of a BFD session that has no interface. */
#include "lib/base/plane_table.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

/*
 * Return the poll-mode plane for a static or multihop session, -ENODEV if there is none, or
 * -ENOTUNIQ if the addresses are ambiguous and `configured`, a set of at most one plane, is empty.
 */
int sl_bfd_find_plane(const struct sl_plane_table *table, const struct sl_bfd_path *path,
                      uint32_t configured);

__END_DECLS
