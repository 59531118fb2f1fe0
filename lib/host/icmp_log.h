/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The latest ICMP echo replies and port unreachable errors, by address. Not thread-safe. */
#include "lib/host/host.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

/* A zeroed log is empty. When it is full, the oldest entry is replaced. */
struct sl_icmp_log {
    struct sl_icmp_entry {
        struct sl_endpoint at; /* a closed UDP port, or port 0 for an echo reply */
        uint64_t at_ns;
    } entries[SL_PROBES_MAX];
};

void sl_icmp_log_add_echo_reply(struct sl_icmp_log *log, const struct sl_endpoint *from,
                                uint64_t now_ns);
void sl_icmp_log_add_closed_port(struct sl_icmp_log *log, const struct sl_endpoint *at,
                                 uint64_t now_ns);
void sl_icmp_log_forget_closed_port(struct sl_icmp_log *log, const struct sl_endpoint *at);

/* Return true if the UDP port was reported closed in the last five seconds. */
bool sl_icmp_log_is_port_closed(const struct sl_icmp_log *log, const struct sl_endpoint *at,
                                uint64_t now_ns);
/* See struct sl_icmp_ops. */
enum sl_icmp_status sl_icmp_log_get_status(const struct sl_icmp_log *log,
                                           const struct sl_endpoint *at, uint64_t since_ns,
                                           uint64_t now_ns);

__END_DECLS
