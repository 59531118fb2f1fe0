/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * ICMP echo client (RFC 792, RFC 4443), with which a node on kernel sockets checks whether other
 * hosts are reachable. After it is opened, only one thread may use it.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

#define SL_PING_HOSTS_MAX 64 /* concurrent targets; the oldest is replaced */

struct sl_ping_host {
    struct sl_endpoint at; /* address to ping; its UDP port is ignored */
    uint64_t sent_ns, replied_ns;
    uint64_t token;       /* payload of the latest request, echoed in the reply */
    uint64_t first_token; /* payload of the first request that is still unanswered */
    uint64_t answered_ns; /* value of sent_ns when a reply to any request was last read, or 0 */
};

#define SL_PING_GATEWAYS_MAX 2 /* one per family */

struct sl_ping {
    int v4_fd, v6_fd; /* -1 if the socket could not be opened */
    bool v4_is_raw;
    uint16_t id;    /* the random echo identifier of a raw socket */
    uint64_t token; /* incremented for each request, from a random start */
    uint32_t link;  /* ifindex used as the scope of link-local addresses */
    uint32_t next;
    struct sl_ping_host hosts[SL_PING_HOSTS_MAX];
};

/* Open the sockets. Call this before dropping privileges. */
void sl_ping_open(struct sl_ping *ping);
void sl_ping_close(struct sl_ping *ping);

void sl_ping_send(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t now_ns);

/* Return true if the host has replied to the latest request. */
bool sl_ping_has_reply(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t now_ns);

/* Return true if the host has replied to any request since about `since_ns`. */
bool sl_ping_has_reply_since(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t since_ns,
                             uint64_t now_ns);

/* Log that stalled_process_timeout has no effect, if there is no socket for the family of a local
 * address. */
void sl_ping_log_if_unavailable(const struct sl_ping *ping, const struct sl_endpoint *local);

/*
 * Find the default gateways on the interface with index `link`, and return their number. Also makes
 * that interface the scope for link-local targets.
 */
uint32_t sl_ping_find_gateways(struct sl_ping *ping, uint32_t link,
                               struct sl_endpoint out[SL_PING_GATEWAYS_MAX]);

/* Return the index of the interface whose subnet contains the address, or 0 if there is none. */
uint32_t sl_ping_find_ifindex(const struct sl_endpoint *at);

__END_DECLS
