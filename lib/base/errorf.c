/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/errorf.h"

#include <stdarg.h>
#include <stdio.h>

int sl_errorf(int error, char *errbuf, size_t errbuf_size, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (errbuf != NULL) /* callers of the public API may pass NULL */
        vsnprintf(errbuf, errbuf_size, format, arguments);
    va_end(arguments);
    return -error;
}
