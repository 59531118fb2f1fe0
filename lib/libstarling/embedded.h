/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Internal operations on an embedded node, shared by lib/libstarling/ and the code that hosts a
 * node. */
#include "lib/libstarling/node_state.h"

__BEGIN_DECLS

/** Like sl_node_create(). With `is_agent`, also accept the settings that the agent implements. */
int sl_node_create_for_host(const struct sl_node_options *options, bool is_agent, uint64_t now_ns,
                            struct sl_node **out, char errbuf[SL_ERRBUF_SIZE]);

/** Read all counters and gauges. Callable from any thread that may read the member table. */
void sl_node_read_stats(const struct sl_node *node, const struct sl_engine *engine,
                        struct sl_node_stats *stats);

/* Return the engine's time. Thread-safe. */
uint64_t sl_node_now_ns(const struct sl_node *node);

/* Return the time against which lookups check TTLs. Thread-safe. */
uint64_t sl_node_lookup_time_ns(const struct sl_node *node);

/*
 * Start an RCU grace period through the application's `retire` callback. If there is no callback,
 * complete the ticket immediately.
 */
void sl_node_retire(const struct sl_node *node, struct sl_retire_ticket *ticket);

/* Run an engine command and then sl_engine_step(). Return the command's result or -errno. */
int sl_node_run_command(struct sl_node *node, uint64_t now_ns, sl_command_run_fn run,
                        const void *arguments, uint32_t bytes);
/* Like sl_node_run_command(), but always on the calling thread. node->own must be set. */
int sl_node_run_inline(struct sl_node *node, uint64_t now_ns, sl_command_run_fn run,
                       const void *arguments, uint32_t bytes);

/**
 * Queue signed records instead of verifying them on receipt, so that they do not delay the probes
 * behind them. node->own and node->lock must be set. Return 0 or -ENOMEM.
 */
int sl_node_defer_verification(struct sl_node *node);

/** Return whether sl_node_verify_next() has work to do. */
bool sl_node_has_unverified_input(const struct sl_node *node);

/**
 * Verify and merge the oldest queued input, if any. Only the receiving thread may call this. It
 * must hold the node's lock exactly once, because the lock is released during each verification.
 */
void sl_node_verify_next(struct sl_node *node);

/*
 * Allocate zeroed memory for an object exposed to the application, or return NULL. A destroyed
 * handle stays mapped and reads as zeros, so use after destroy returns an error instead of
 * crashing. This costs address space but no memory. Handles are also wiped on fork, so a child
 * cannot reuse its parent's nonces.
 */
void *sl_handle_create(size_t bytes);

void sl_handle_destroy(void *handle, size_t bytes);

__END_DECLS
