/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Interface between the engine and its modules (docs/architecture.md). Hooks are called in the
 * order of SL_MODULES, even for modules that are disabled on this node. `check`, `count_timers`,
 * `create`, and `start` run on the thread that configures or creates the engine; the others run on
 * the engine thread.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/timers.h"

__BEGIN_DECLS

/*
 * X(name, state) for each module. A module defines sl_NAME_module and struct sl_STATE. The engine
 * field STATE points to that struct, or is NULL if the module is disabled.
 */
#define SL_MODULES(X)       \
    X(fastprobe, fastprobe) \
    X(lease, lease)         \
    X(authority, policies)

struct sl_config;
struct sl_engine;
struct sl_input;
struct sl_record;
struct sl_items_change;
struct sl_items_shared;
struct sl_service_command;

/* All hooks are optional. */
struct sl_module {
    /* Validate the configuration. Return 0, or -EINVAL with a message in `errbuf`. */
    int (*check)(const struct sl_config *config, char *errbuf, size_t errbuf_size);
    /* Return the maximum number of timers that the module arms at once. */
    uint32_t (*count_timers)(const struct sl_config *config);
    /*
     * Allocate the module's state. Return false if the arena is too small or is only being sized.
     * `shared` is for item stores; see struct sl_engine_layout.
     */
    bool (*create)(struct sl_engine *e, struct sl_arena *arena,
                   const struct sl_items_shared *shared);
    /* Called once the node has its ID and initial state word. */
    void (*start)(struct sl_engine *e);
    /* Handle the expiry of a timer that was initialized with sl_module_timer_init(). */
    void (*fire)(struct sl_engine *e, uint32_t index);

    /* Return true to consume the frame, which ends its processing in the engine. */
    bool (*consume_frame)(struct sl_engine *e, const struct sl_input *input);
    /* Return true to consume an ACK that replies to one of the module's own PINGs. */
    bool (*consume_ack)(struct sl_engine *e, const struct sl_input *input);
    /* Return true to drop an ALIVE record whose signature and certificate are correct. */
    bool (*rejects_claim)(const struct sl_engine *e, const struct sl_record *claim);
    /* This node's operator removes a member. Return true if the module had state for its name. */
    bool (*forget_name)(struct sl_engine *e, uint64_t id);
    /* Called after the engine has processed a frame. */
    void (*after_frame)(struct sl_engine *e, const struct sl_input *input);

    /*
     * Another member's state word or ALIVE record changed, so `word` may equal `previous`.
     * `previous` is 0 for a new member, and `word` is 0 for one that is about to be reaped.
     */
    void (*member_changed)(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
    /* A member's tag, or a key that starts with SL_RESERVED_PREFIX, changed. */
    void (*key_changed)(struct sl_engine *e, const struct sl_items_change *change);
    /*
     * Called at the end of an sl_engine_step() in which any member's state, tags, or paths changed,
     * which may have taken members up or down. Also called when this node begins to leave.
     */
    void (*traffic_changed)(struct sl_engine *e);
    /*
     * Called before sl_service_announce() changes this node's service state. Return 0 to allow the
     * change, or a negative errno value.
     */
    int (*prepare_service)(struct sl_engine *e, uint64_t now_ns,
                           const struct sl_service_command *command);
    /* Return true while frames remain to be sent. A leave waits for them until it times out. */
    bool (*delays_leave)(const struct sl_engine *e);
};

#define SL_MODULE_NUMBER(name, state) SL_MODULE_##name,
enum sl_module_number { SL_MODULES(SL_MODULE_NUMBER) SL_MODULE_COUNT };

#define SL_MODULE_DECLARE(name, state) extern const struct sl_module sl_##name##_module;
SL_MODULES(SL_MODULE_DECLARE)

/* Indexed by enum sl_module_number and NULL-terminated. Defined in engine/upcalls.c. */
extern const struct sl_module *const sl_modules[];

/* Timer kinds below this value belong to the engine. */
#define SL_TIMER_KIND_MODULES 256

/* Bind a timer to the module's `fire` hook. Call this before arming the timer. */
static inline void sl_module_timer_init(struct sl_timer *timer, enum sl_module_number module,
                                        uint32_t index)
{
    timer->kind = (uint16_t)(SL_TIMER_KIND_MODULES + module);
    timer->index = index;
}

__END_DECLS
