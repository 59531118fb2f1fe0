/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How a module plugs into the engine (docs/architecture.md). The engine calls every module, also
 * one that this node does not use, in the order of SL_MODULES. All calls are on the engine's
 * thread; workers call no module through this interface.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/base/timers.h"

__BEGIN_DECLS

/* The one list of modules: X(name, state). The module defines `sl_NAME_module` and `struct
 * sl_STATE`, and keeps a pointer to that in the engine's field STATE; NULL: it is not used. */
#define SL_MODULES(X)       \
    X(fastprobe, fastprobe) \
    X(lease, lease)         \
    X(authority, policies)  \
    X(aggregate, aggregates)

struct sl_config;
struct sl_engine;
struct sl_input;
struct sl_owned_change;
struct sl_owned_shared;
struct sl_service_command;

/* Any function may be NULL. */
struct sl_module {
    /* Returns 0, or -EINVAL and a sentence in `errbuf` if the module cannot work with this. */
    int (*check)(const struct sl_config *config, char *errbuf, size_t why_bytes);
    /* How many of its timers may be set at once. */
    uint32_t (*count_timers)(const struct sl_config *config);
    /* Takes the module's memory, also from a dry arena. false: the arena is dry or too small.
     * shared: for a store of items; see struct sl_engine_layout. */
    bool (*create)(struct sl_engine *e, struct sl_arena *arena,
                   const struct sl_owned_shared *shared);
    /* The node has its id and its first word. */
    void (*start)(struct sl_engine *e);
    /* A timer is due that sl_module_timer() has given this index. */
    void (*fire)(struct sl_engine *e, uint32_t index);

    /* true: the frame is the module's alone, and the engine does nothing more with it. */
    bool (*take_frame)(struct sl_engine *e, const struct sl_input *input);
    /* true: the ACK answers a PING of the module, and so no probe. */
    bool (*take_ack)(struct sl_engine *e, const struct sl_input *input);
    /* The engine has handled a frame. */
    void (*after_frame)(struct sl_engine *e, const struct sl_input *input);
    /* Does it need a round of soft state every SL_PIGGYBACK_INTERVAL_NS, even without news? */
    bool (*has_piggyback)(const struct sl_engine *e);
    /* Adds records to a frame of soft state that is sent `copies` times, within a byte budget of
     * the module's own. Returns the frame's new length. */
    uint32_t (*piggyback)(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                          uint32_t limit_bytes, uint32_t copies);

    /* A member's word has changed. previous 0: it was not known. word 0: it is being forgotten. */
    void (*member_changed)(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
    /* A tag of a member has changed, or a key that begins with SL_RESERVED_PREFIX. */
    void (*key_changed)(struct sl_engine *e, const struct sl_owned_change *change);
    /* Members have gone up or down in this step, or this node has begun to leave. */
    void (*traffic_changed)(struct sl_engine *e);
    /* This node is about to announce a service. Return 0 to allow it, or the command's -errno. */
    int (*prepare_service)(struct sl_engine *e, uint64_t now_ns,
                           const struct sl_service_command *command);
    /* true: it still has frames to send. A leave waits for these, within its time. */
    bool (*delays_leave)(const struct sl_engine *e);
};

#define SL_MODULE_NUMBER(name, state) SL_MODULE_##name,
enum sl_module_number { SL_MODULES(SL_MODULE_NUMBER) SL_MODULE_COUNT };

#define SL_MODULE_DECLARE(name, state) extern const struct sl_module sl_##name##_module;
SL_MODULES(SL_MODULE_DECLARE)

/* By number; ends with NULL. Defined in gossip/engine/upcalls.c. */
extern const struct sl_module *const sl_modules[];

/* Kinds of timers below this one are the engine's own. */
#define SL_TIMER_KIND_MODULES 256

/* Makes a timer call the module's `fire` with `index`. Call it before the timer is first set. */
static inline void sl_module_timer(struct sl_timer *timer, enum sl_module_number module,
                                   uint32_t index)
{
    timer->kind = (uint16_t)(SL_TIMER_KIND_MODULES + module);
    timer->index = index;
}

__END_DECLS
