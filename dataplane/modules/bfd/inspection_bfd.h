/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Conversion of BFD session state for the control socket. */
#include "lib/modules/bfd/mailbox.h"
#include "lib/modules/bfd/node_bfd.h"

/*
 * Describe a session. The result is marked as static and packet-based unless the caller changes it.
 */
struct sl_node_bfd sl_inspection_describe_bfd_session(const struct sl_bfd_config *config,
                                                      const struct sl_bfd_report *report,
                                                      uint64_t now_ns);
