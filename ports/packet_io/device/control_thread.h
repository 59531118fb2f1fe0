/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Starts a thread on DPDK's control CPUs, away from the polling cores. The API changed in 23.11.
 */
#include <pthread.h>
#include <rte_lcore.h>
#include <rte_thread.h>
#include <rte_version.h>

#if RTE_VERSION >= RTE_VERSION_NUM(23, 11, 0, 0)
typedef uint32_t sl_thread_result;
#else
typedef void *sl_thread_result;
#endif

/**
 * Run @p run with @p argument in a joinable @p thread called @p name.
 *
 * @return
 *   0 on success, nonzero on failure.
 */
static inline int sl_control_thread_create(pthread_t *thread, const char *name,
                                           sl_thread_result (*run)(void *), void *argument)
{
#if RTE_VERSION >= RTE_VERSION_NUM(23, 11, 0, 0)
    rte_thread_t created = {0};
    const int rc = rte_thread_create_control(&created, name, run, argument);
    *thread = (pthread_t)created.opaque_id;
    return rc;
#else
    return rte_ctrl_thread_create(thread, name, NULL, run, argument);
#endif
}
