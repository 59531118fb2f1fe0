/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Selects the plane for a session of bfdd. A single-hop session monitors one link, so it runs only
 * on the port that is attached to its interface.
 */
#include "dataplane/config/options.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

/* Caches the kernel's addresses, because bfdd can request thousands of sessions at once. */
struct sl_bfd_interfaces {
    struct sl_bfd_kernel_address *all; /* the owner frees it */
    uint32_t count;
    uint64_t expires_ns;
};

/*
 * Return the plane that serves `path`, or one of:
 *   -ENOTUNIQ      several interfaces or planes match
 *   -ENODEV        no poll-mode port is on the interface
 *   -EAFNOSUPPORT  the port has no address in the peer's family
 *
 * Since FRR 10.3, bfdd omits the interface of a session that is older than the connection. For a
 * single-hop session, `path->interface` is then filled in from the addresses.
 */
int sl_bfd_select_plane(struct sl_bfd_interfaces *cache, const struct sl_options *options,
                        struct sl_bfd_path *path);

__END_DECLS
