/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Static files, embedded in the executable by embed.py. */
#include <stddef.h>

#define SL_HTTP_PAGE    "page"
#define SL_HTTP_OPENAPI "openapi"

struct sl_http_file {
    const char *name;
    const char *bytes;
    size_t count;
};

extern const struct sl_http_file sl_http_files[]; /* terminated by an entry with a NULL name */

/* Content-Security-Policy of the dashboard: only its own scripts and same-origin requests. */
extern const char sl_http_page_policy[];
