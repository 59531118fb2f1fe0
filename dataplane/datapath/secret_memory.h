/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Memory for keys: no core dump contains it, and it is not swapped out if the system permits that.
 * Pages that are not used take no room. Any thread. */
#include <stddef.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_secret_memory {
    void *at; /* zeroed, aligned to a page; NULL: there is none */
    size_t bytes;
};

/* 0 or -ENOMEM. */
int sl_secret_memory_take(struct sl_secret_memory *memory, size_t bytes);

/* The kernel clears pages before it gives them to anybody else. */
void sl_secret_memory_free(struct sl_secret_memory *memory);

__END_DECLS
