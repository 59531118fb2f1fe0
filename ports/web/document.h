/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Files that the build puts into the program (embed.py), so that it needs none beside it. */
#include <stddef.h>

#define SL_HTTP_PAGE    "page"
#define SL_HTTP_OPENAPI "openapi"

struct sl_http_file {
    const char *name;
    const char *bytes;
    size_t count;
};

extern const struct sl_http_file sl_http_files[]; /* ended by one without a name */

/* The page's Content-Security-Policy: it may run its own scripts, and ask this server alone. */
extern const char sl_http_page_policy[];
