/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Hands the passing checks to the next process in a planned restart, through a file next to the
 * control socket. The file is valid once, in the same boot, and for SL_RESTART_GRACE_NS.
 */
#include "dataplane/modules/checks/runner.h"

/* Return a hash of the check's configuration that does not depend on the layout of the struct. */
uint64_t sl_check_fingerprint(const struct sl_check_config *config);

/* Read the previous process's file, and register the job that creates one. Call before the broker
 * starts. */
void sl_saved_results_load(const char *control_socket, const struct sl_child *runner);

/* In the broker, keep the last results for the next runner. Return true if all checks passed. */
bool sl_saved_results_keep(const struct sl_child *runner);

/* Return true if this same check was passing in the previous process. */
bool sl_saved_results_contain(const struct sl_check_config *config);

/* Delete the file, so that it cannot apply after a crash. Call before entering the sandbox. */
void sl_saved_results_delete(void);

/* Have the broker write the runner's latest results to the file. On failure, log a warning. */
void sl_saved_results_write(void);
