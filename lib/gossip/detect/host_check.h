/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tells a stalled process from a dead one. The kernel of a stalled process replies to ICMP echo and
 * accepts its datagrams, whereas a dead host is silent and the port of a killed process is closed.
 * ICMP is not authenticated, so the result may only delay a death, by at most
 * stalled_process_timeout_ns.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

/* Send an ICMP echo request to each validated address of a live member. */
void sl_host_check_send_echo(struct sl_engine *e, uint32_t slot);
/* Return true if the member's host has replied since since_ns, and has not closed the UDP port. */
bool sl_host_check_is_stalled(const struct sl_engine *e, uint32_t slot, uint64_t since_ns);
/* Discard the errors from before a live member's restart. */
void sl_host_check_forget_closed_ports(struct sl_engine *e, uint32_t slot);

__END_DECLS
