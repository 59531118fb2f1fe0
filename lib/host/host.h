/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Functions that the program provides to the engine. All calls come from the engine's thread,
 * during a step or command. */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/grace_period.h"
#include "lib/base/ip_address.h"
#include "lib/host/counters.h"
#include "lib/host/credentials.h"
#include "lib/host/engine_event.h"

struct sl_input; /* lib/wire/input.h */

struct sl_buffer {
    uint8_t *bytes;          /* start of the frame, after the headroom for lower-layer headers */
    uint32_t capacity_bytes; /* at least the maximum frame size */
    void *host;              /* the host's handle of the buffer, e.g. its mbuf */
    /*
     * Set by the engine. A nonzero value selects an additional ECMP source port
     * (lib/libstarling/ecmp_copy.h).
     */
    uint32_t flow;
};

/* What ICMP reveals about a member's host. A higher value overrides a lower one. */
enum sl_icmp_status {
    SL_ICMP_SILENT,
    SL_ICMP_HOST_REPLIES,
    SL_ICMP_PORT_CLOSED,
};

/* Lets the engine tell a stalled process from a dead one. Called with the host's context. */
struct sl_icmp_ops {
    /* Send an ICMP echo request, if possible. */
    void (*send_echo)(void *context, const struct sl_endpoint *to);
    /* Consider the echo replies since the engine time `since_ns`, and all recent errors. */
    enum sl_icmp_status (*get_status)(void *context, const struct sl_endpoint *at,
                                      uint64_t since_ns);
    /* Discard the errors about a UDP port, which is open again. */
    void (*forget_closed_port)(void *context, const struct sl_endpoint *at);
};

struct sl_host {
    void *context;
    /* Allocate an empty TX buffer. Return false if none is available; the engine retries later. */
    bool (*alloc_buffer)(void *context, struct sl_buffer *buffer);
    /*
     * Seal the frame once, send it to each endpoint in `to`, and free the buffer. The host fills in
     * the header's lane and counter. A nonzero `to_id` names the only recipient, so that the host
     * can encrypt with their pair key if both nodes have signing keys. All endpoints are in the
     * same plane.
     */
    void (*send)(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                 enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                 uint64_t to_id);
    void (*event)(void *context, const struct sl_event *event);
    sl_retire_fn retire; /* starts an RCU grace period; called with `context` */

    /*
     * `check` is required if sl_config has `credentials` or `authority`, and `sign` if it has
     * `credentials`.
     */
    /*
     * Queue a copy of `input` for signature verification. The host later calls
     * sl_sign_check_input() on any thread and steps the engine with the result. It may drop inputs
     * if it counts them.
     */
    void (*check)(void *context, const struct sl_input *input);
    /* Sign synchronously with this node's private key. Each engine step needs few signatures. */
    void (*sign)(void *context, const uint8_t *message, size_t bytes,
                 uint8_t signature[SL_SIGNATURE_BYTES]);

    /*
     * Return how many more bytes of a sender's messages may queue up. If NULL, there is no limit.
     */
    uint64_t (*message_space)(void *context, uint64_t sender_id);

    const struct sl_icmp_ops *icmp; /* if NULL, a stalled member gets no extra time */
};
