/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Common macros. */
#include <stddef.h>
#include <stdint.h>

/* Units of time, each expressed in the unit of its suffix. */
#define SL_MICROSECOND_NS UINT64_C(1000)
#define SL_MILLISECOND_NS UINT64_C(1000000)
#define SL_SECOND_NS      UINT64_C(1000000000)
#define SL_SECOND_US      UINT64_C(1000000)

/* Both macros evaluate an argument twice. */
#define SL_MIN(a, b) ((a) < (b) ? (a) : (b))
#define SL_MAX(a, b) ((a) > (b) ? (a) : (b))

#define SL_COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* Iterate over the modules in a NULL-terminated array that implement the hook `member`. */
#define SL_MODULES_WITH(modules, member, m)                                          \
    for (typeof(**(modules)) *const *next_ = (modules), *m; (m = *next_++) != NULL;) \
        if (m->member != NULL)
