/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stddef.h>

/* Format an error message into `errbuf`, which may be NULL, and return -error. */
int sl_errorf(int error, char *errbuf, size_t errbuf_size, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
