/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sessions of FRR's bfdd that this node cannot have: bfdd leaves all to its data plane, which has
 * one port. They are a trouble as long as bfdd wants them. Control thread.
 */
#include <stdint.h>

#include "dataplane/config/options.h"
#include "dataplane/monitor/troubles.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFD_REFUSALS_MAX 64 /* further refusals are not counted */

struct sl_bfd_refusals {
    uint32_t count;
    struct sl_bfd_config all[SL_BFD_REFUSALS_MAX]; /* the oldest first */
};

/* The plane of a session that bfdd wants. */
uint32_t sl_bfd_plane_of(const struct sl_options *options, const struct sl_bfd_path *path);

/* Whether the port can have this session. 0; -ENODEV: it is on another interface; -EAFNOSUPPORT:
 * the node has no address of its family. */
int sl_bfd_refusals_check(struct sl_bfd_refusals *refusals, const struct sl_options *options,
                          const struct sl_bfd_config *wanted);

/* Call it when bfdd removes the session. */
void sl_bfd_refusals_remove(struct sl_bfd_refusals *refusals, uint32_t discriminator);

/* Raises or clears the trouble. Call it once a second, because an interface may have a new index.
 */
void sl_bfd_refusals_report(const struct sl_bfd_refusals *refusals,
                            const struct sl_options *options, struct sl_troubles *troubles);

__END_DECLS
