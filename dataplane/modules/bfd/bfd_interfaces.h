/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Finds the interface of a single-hop session from the kernel's addresses. Since FRR 10.3, bfdd
 * sends neither the ifindex nor the name for a session that is older than the connection.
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

/* The interfaces that match a session equally well. Each field is an ifindex, or 0 if none does. */
struct sl_bfd_candidates {
    uint32_t port[2]; /* each plane's port, which also stands for a bridge above it */
    uint32_t other;   /* one of the remaining interfaces */
};

struct sl_bfd_candidates sl_bfd_interfaces_find(struct sl_bfd_interfaces *cache,
                                                const struct sl_options *options,
                                                const struct sl_bfd_path *path);

__END_DECLS
