/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Functions that the program provides to the engine. All calls come from the engine's thread,
 * during a step or command. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/counters.h"
#include "lib/api/credentials.h"
#include "lib/api/engine_event.h"
#include "lib/api/grace_period.h"
#include "lib/api/ip_address.h"

struct sl_input; /* lib/wire/input.h */

struct sl_buffer {
    uint8_t *bytes;      /* where the frame begins; headers of the layers below go before it */
    uint32_t room_bytes; /* at least the frame limit */
    void *host;          /* the host's handle of the buffer, e.g. its mbuf */
    /* Set by the engine. Frames with different numbers should also leave from different UDP ports
     * (lib/embed/spare.h). 0: from the usual port only. */
    uint32_t flow;
};

struct sl_host {
    void *context;
    /* Lends an empty buffer. false: none is free now (counted by the host); the engine tries again
     * in a later step. */
    bool (*lend)(void *context, struct sl_buffer *buffer);
    /* Sends one written frame to each of `to`, in its plane, and takes the buffer back. The host
     * stamps lane and counter: one sealed frame serves the whole fan-out. to_id: the one member
     * that the frame is for, and that shares a key with this node if both sign; 0: the frame is for
     * all. */
    void (*send)(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                 enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                 uint64_t to_id);
    void (*event)(void *context, const struct sl_event *event);
    sl_retire_fn retire; /* called with `context` */

    /* Only with credentials (config.h); else both may be NULL. */
    /* Takes a copy of an input whose claims are to be checked. Afterwards, in any thread, the host
     * calls sl_sign_check_input(), and then steps the engine with the checked input. It may drop
     * inputs, and counts that. */
    void (*check)(void *context, const struct sl_input *input);
    /* Signs with this node's private key. A step asks for few signatures, so they may be made at
       once. */
    void (*sign)(void *context, const uint8_t *message, size_t bytes,
                 uint8_t signature[SL_SIGNATURE_BYTES]);
};
