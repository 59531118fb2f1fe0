/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shows what is being done as one line on stderr, which the next one replaces. If that is no
 * terminal, a line is added every ten seconds. */

void bench_progress(const char *format, ...) __attribute__((format(printf, 1, 2)));
void bench_progress_end(void); /* erases the line */
