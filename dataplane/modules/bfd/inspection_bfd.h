/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Describes BFD sessions for ports. */
#include "lib/modules/bfd/mailbox.h"
#include "lib/modules/bfd/node_bfd.h"

/* Describes a BFD session that is judged by packets, and that the node's own options name. */
struct sl_node_bfd sl_inspection_bfd(const struct sl_bfd_config *config,
                                     const struct sl_bfd_report *report, uint64_t now_ns);
