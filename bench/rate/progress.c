/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/progress.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#define WIPE  "\r\033[K"
#define LOG_S 10

void bench_progress(const char *format, ...)
{
    static time_t logged;
    const bool is_terminal = isatty(STDERR_FILENO);
    va_list list;
    if (logged == 0)
        logged = time(NULL);
    if (!is_terminal && time(NULL) - logged < LOG_S)
        return;
    logged = time(NULL);
    fputs(is_terminal ? WIPE : "starling-bench: ", stderr);
    va_start(list, format);
    vfprintf(stderr, format, list);
    va_end(list);
    fputs(is_terminal ? "" : "\n", stderr);
}

void bench_progress_end(void)
{
    if (isatty(STDERR_FILENO))
        fputs(WIPE, stderr);
}
