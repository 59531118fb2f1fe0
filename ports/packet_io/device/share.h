/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Support for sharing an interface with the kernel (af_xdp:eth0,shared). An XDP program redirects
 * packets for the node's addresses to it and passes the rest. Runs on the control thread.
 */
#include <stdint.h>

#include "ports/packet_io/device/spec.h"

__BEGIN_DECLS

/*
 * Patch the node's addresses, either of which may be NULL, into the XDP program, and store its path
 * in spec->program. Call this before opening the port. Does nothing unless the port is shared.
 * Returns 0, or a negative errno value after logging the error.
 */
int sl_share_prepare_xdp_program(struct sl_port_spec *spec, const uint8_t v4[4],
                                 const uint8_t v6[16]);

__END_DECLS
