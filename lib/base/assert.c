/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/assert.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/guard.h"

void sl_assert_failed(const char *condition, const char *file, int line)
{
    char errbuf[512];
    snprintf(errbuf, sizeof(errbuf), "assertion failed: %s (%s:%d)", condition, file, line);
    sl_guard_unwind(errbuf);
    fprintf(stderr, "starling: %s\n", errbuf);
    abort();
}
