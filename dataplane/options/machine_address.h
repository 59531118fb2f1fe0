/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The address of a node that uses the machine's own network stack (port.spec = udp). */
#include "dataplane/options/options.h"

__BEGIN_DECLS

/* If no address is configured, takes those that the machine has now, towards the first seed, and
 * sets the endpoints that the node claims. Returns whether they have changed. If the
 * machine lacks the configured ones, or has none now, that sets options->lacks_address. */
bool sl_machine_address_take(struct sl_options *options);

/* Does an interface with the node's address have a carrier, or can packets take another route? */
bool sl_machine_address_has_link(const struct sl_options *options);

/* With lacks_address: what the machine does not have, and where to look. */
void sl_machine_address_say_lack(const struct sl_options *options, char *out, size_t bytes);

__END_DECLS
