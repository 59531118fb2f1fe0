/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/output.h"

#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void flush_stdout_or_exit(void)
{
    if (fflush(stdout) == 0 && !ferror(stdout))
        return;
    warnx("cannot write to standard output; check for a full disk or a closed pipe");
    _exit(1);
}

void bench_check_stdout_at_exit(void)
{
    signal(SIGPIPE, SIG_IGN);
    if (atexit(flush_stdout_or_exit) != 0)
        errx(1, "out of memory");
}
