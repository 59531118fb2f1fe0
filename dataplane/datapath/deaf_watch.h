/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Detects a device that has stopped working although its link is up and its driver reports nothing.
 *
 * A quiet network also delivers nothing, and restarting a device interrupts its link, so silence
 * alone proves nothing. A silent port is deaf only if one of these also holds:
 *
 * - The device has stopped sending the packets that it accepts.
 * - The gateway has stopped replying.
 * - The link has come back since the last packet, and neighbors cannot be resolved.
 *
 * This file has only the rules, and does no I/O.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "ports/packet_io/device/port_fault.h"

__BEGIN_DECLS

/* How long an accepted packet may stay unsent. Drivers' counters lag by up to two seconds. */
#define SL_DEAF_TX_NS         (4 * SL_SECOND_NS)
/* How long neighbors may stay silent. It exceeds the 30 s for which 802.1D blocks a new link. */
#define SL_DEAF_SILENCE_NS    (35 * SL_SECOND_NS)
/* Silence after which the gateway is probed, and the interval between probes. */
#define SL_DEAF_PROBE_NS      (5 * SL_SECOND_NS)
/* Each fault doubles the first two limits, up to this many times: to about 2 and 19 minutes. */
#define SL_DEAF_DOUBLINGS_MAX 5u
/* The backoff ends if there is no fault for this long, which exceeds the longest limit. */
#define SL_DEAF_FORGET_NS     (3600 * SL_SECOND_NS)

/* The state of a port. The numbers are packet counters. */
struct sl_deaf_sample {
    bool has_link;
    bool has_gateway_replied;
    uint64_t received;
    uint64_t accepted;    /* taken by the TX queue */
    uint64_t transmitted; /* sent, according to the driver */
    uint64_t unresolved;  /* dropped because the next hop did not reply */
};

/* What is known about the link since the last packet was received. */
enum sl_deaf_link {
    SL_DEAF_LINK_UNPROVEN, /* the port has never received a packet */
    SL_DEAF_LINK_STEADY,
    SL_DEAF_LINK_BOUNCED,
};

/* What is known about the device's transmitter. */
enum sl_deaf_tx {
    SL_DEAF_TX_UNPROVEN, /* its counter has never grown, so the driver may not have one */
    SL_DEAF_TX_WORKED,
    SL_DEAF_TX_FAILED, /* it was reported, and has sent nothing since */
};

/* A zeroed struct is a valid initial state. */
struct sl_deaf_watch {
    struct sl_deaf_sample last;
    uint64_t sampled_ns; /* time of `last` */
    enum sl_deaf_link link;
    enum sl_deaf_tx tx;
    bool has_gateway;         /* a gateway has replied at some time */
    uint64_t silent_ns;       /* start of the silence */
    uint64_t unresolved_then; /* `unresolved` at that time */
    uint64_t unsent_ns;       /* when the oldest unsent packet was accepted, or 0 */
    uint64_t probed_ns;       /* when the gateway was last probed */
    uint64_t fault_ns;        /* when the last fault was reported */
    uint32_t doublings;
};

/*
 * Process a sample. Return SL_PORT_FAULT_DEAF if the device should be restarted, SL_PORT_FAULT_HUNG
 * if it has sent nothing since then either, and otherwise SL_PORT_FAULT_NONE.
 */
enum sl_port_fault sl_deaf_watch_update(struct sl_deaf_watch *watch,
                                        const struct sl_deaf_sample *sample, uint64_t now_ns);

/* Return true if the caller must now probe the gateways, whose replies would end the silence. */
bool sl_deaf_watch_claim_probe(struct sl_deaf_watch *watch, uint64_t now_ns);

__END_DECLS
