/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Turns a report that could not be written into an error. */

/* Call once, at the program's start. If standard output is incomplete at exit, the program prints
 * one line and returns 1. That includes a closed pipe, which would otherwise end the program
 * silently. */
void bench_output_guard(void);
