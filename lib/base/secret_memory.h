/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Memory for keys. It is excluded from core dumps, hidden from forked children, and locked into RAM
 * if the resource limit allows. Unused pages take no space. Thread-safe.
 */
#include <stddef.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_secret_memory {
    void *addr; /* zero-filled and page-aligned; NULL if not allocated */
    size_t bytes;
};

/* Map `bytes` of memory for keys. Returns 0 or -ENOMEM. */
int sl_secret_memory_alloc(struct sl_secret_memory *memory, size_t bytes);

/** Unmap the memory, if any. The descriptor may itself be stored in that memory. */
void sl_secret_memory_free(struct sl_secret_memory *memory);

/**
 * Make a private anonymous mapping read as zeros in forked children. If the kernel does not support
 * that, children do not inherit the mapping at all.
 */
void sl_wipe_on_fork(void *mapping, size_t bytes);

/**
 * Clear the vector registers and the unused stack below the caller.
 *
 * Compilers and crypto libraries leave copies of keys there, and both are part of a core dump.
 * Call it after a function that has handled a long-term secret returns.
 */
void sl_secret_scrub(void);

__END_DECLS
