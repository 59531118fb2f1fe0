/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Checks by ICMP echo (RFC 792, RFC 4443) whether other machines are reachable, for a node on the
 * machine's own address. One thread owns it once it is open. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

#define SL_PING_HOSTS_MAX 16 /* asked at a time; a further one replaces the oldest */

struct sl_ping_host {
    struct sl_endpoint at; /* the port does not matter */
    uint64_t asked_ns, answered_ns;
    uint64_t token; /* the request's token, which its answer repeats */
};

#define SL_PING_GATEWAYS_MAX 2 /* one per family */

struct sl_ping {
    int v4_fd, v6_fd; /* -1: this process may not send such echo requests */
    bool v4_is_raw;
    uint64_t token; /* the last request's token; the first is random */
    uint32_t link;  /* index of the interface on which link-local addresses are */
    uint32_t next;
    struct sl_ping_host hosts[SL_PING_HOSTS_MAX];
};

/* Call it before the process drops its privileges. */
void sl_ping_open(struct sl_ping *ping);
void sl_ping_close(struct sl_ping *ping);

void sl_ping_ask(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t now_ns);

/* Returns whether the host has answered the last request. */
bool sl_ping_has_answered(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t now_ns);

/* Finds the gateways of the default routes over the interface of this index, and returns how many
 * there are. */
uint32_t sl_ping_gateways(struct sl_ping *ping, uint32_t link,
                          struct sl_endpoint out[SL_PING_GATEWAYS_MAX]);

/* The index of the interface whose network has the address; 0 if there is none. */
uint32_t sl_ping_link_of(const struct sl_endpoint *at);

__END_DECLS
