/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Small macros that all folders use. */
#include <stddef.h>
#include <stdint.h>

#define SL_SECOND_NS UINT64_C(1000000000)

#define SL_COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* A loop over those of `modules` that have `member`. The array of pointers ends with NULL. */
#define SL_MODULES_WITH(modules, member, m)                                              \
    for (__typeof__(**(modules)) *const *next_ = (modules), *m; (m = *next_++) != NULL;) \
        if (m->member != NULL)
