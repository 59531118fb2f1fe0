/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The trouble `link`: why a node's port reaches nobody, and what to do. */
#include "dataplane/config/options.h"
#include "dataplane/monitor/troubles.h"
#include "ports/device/port.h"

__BEGIN_DECLS

/* Call it when the link's state has changed to `link`. */
void sl_link_report(struct sl_troubles *troubles, const struct sl_options *options,
                    const struct sl_port *port, enum sl_link link);

/* The subject of a port's troubles: its plane, if there are two. */
const char *sl_link_subject(const struct sl_options *options);
/* What it means for the node if this port does not work. */
const char *sl_link_consequence(const struct sl_options *options);

__END_DECLS
