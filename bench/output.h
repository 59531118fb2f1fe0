/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Detects write errors on standard output. */

/*
 * Call once at startup. If any write to stdout fails, including to a closed pipe, the program
 * prints an error when it exits and returns status 1.
 */
void bench_check_stdout_at_exit(void);
