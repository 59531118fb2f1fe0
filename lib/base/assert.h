/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <sys/cdefs.h>

__BEGIN_DECLS

/*
 * Assertions are enabled in every build, because a node that keeps running with corrupt state would
 * gossip it to the cluster.
 */
#define SL_ASSERT(condition)                      \
    (__builtin_expect(!!(condition), 1) ? (void)0 \
                                        : sl_assert_failed(#condition, __FILE__, __LINE__))

/* Print the failure and abort or, inside sl_guard_run(), disable the node (see guard.h). */
void sl_assert_failed(const char *condition, const char *file, int line)
    __attribute__((noreturn, cold));

__END_DECLS
