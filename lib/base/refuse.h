/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stddef.h>

/* Writes the sentence about an error that the caller shows to people, and returns -error. */
int sl_refuse(int error, char *errbuf, size_t why_bytes, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
