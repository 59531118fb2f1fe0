/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/host/icmp_log.h"

#include "lib/base/macros.h"

/*
 * How long an error counts. After a burst of six, Linux sends each peer only one per second, so the
 * packets of a probe may draw none.
 */
#define CLOSED_NS (5 * SL_SECOND_NS)

static bool matches(const struct sl_icmp_entry *entry, const struct sl_endpoint *host,
                    uint16_t port)
{
    return entry->at.port == port && sl_ip_equal(&entry->at, host);
}

static void add_entry(struct sl_icmp_log *log, const struct sl_endpoint *host, uint16_t port,
                      uint64_t now_ns)
{
    struct sl_icmp_entry *entry = &log->entries[0];
    for (size_t i = 1; i < SL_COUNT_OF(log->entries) && !matches(entry, host, port); i++) {
        if (matches(&log->entries[i], host, port) || log->entries[i].at_ns < entry->at_ns)
            entry = &log->entries[i];
    }
    *entry = (struct sl_icmp_entry){sl_endpoint_v6(host->ip, port), now_ns};
}

static bool has_entry_since(const struct sl_icmp_log *log, const struct sl_endpoint *host,
                            uint16_t port, uint64_t since_ns)
{
    for (size_t i = 0; i < SL_COUNT_OF(log->entries); i++) {
        if (matches(&log->entries[i], host, port))
            return log->entries[i].at_ns >= since_ns;
    }
    return false;
}

void sl_icmp_log_add_echo_reply(struct sl_icmp_log *log, const struct sl_endpoint *from,
                                uint64_t now_ns)
{
    add_entry(log, from, 0, now_ns);
}

void sl_icmp_log_add_closed_port(struct sl_icmp_log *log, const struct sl_endpoint *at,
                                 uint64_t now_ns)
{
    if (at->port != 0) /* a forged error must not pass for an echo reply */
        add_entry(log, at, at->port, now_ns);
}

void sl_icmp_log_forget_closed_port(struct sl_icmp_log *log, const struct sl_endpoint *at)
{
    for (size_t i = 0; i < SL_COUNT_OF(log->entries); i++) {
        if (matches(&log->entries[i], at, at->port))
            log->entries[i] = (struct sl_icmp_entry){.at_ns = 0};
    }
}

bool sl_icmp_log_is_port_closed(const struct sl_icmp_log *log, const struct sl_endpoint *at,
                                uint64_t now_ns)
{
    return at->port != 0 && has_entry_since(log, at, at->port, now_ns - SL_MIN(now_ns, CLOSED_NS));
}

enum sl_icmp_status sl_icmp_log_get_status(const struct sl_icmp_log *log,
                                           const struct sl_endpoint *at, uint64_t since_ns,
                                           uint64_t now_ns)
{
    if (sl_icmp_log_is_port_closed(log, at, now_ns))
        return SL_ICMP_PORT_CLOSED;
    return has_entry_since(log, at, 0, since_ns) ? SL_ICMP_HOST_REPLIES : SL_ICMP_SILENT;
}
