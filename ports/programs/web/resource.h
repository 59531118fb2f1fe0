/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* URL routing. Each resource is the output of a CLI command; the table is in resource.c. */
#include "ports/programs/cli/cli.h"

#define SL_HTTP_ARGUMENTS_MAX 3

/* Content-Security-Policy for data responses: no active content and no framing. */
#define SL_HTTP_POLICY "default-src 'none'; frame-ancestors 'none'"

struct sl_http_resource {
    const char *path;
    const struct sl_cli_command *command;
    const char *arguments[SL_HTTP_ARGUMENTS_MAX]; /* unused entries are NULL */
    const char *type;                             /* Content-Type */
    const char *policy;                           /* Content-Security-Policy */
    bool is_stream;                               /* served as Server-Sent Events */
    bool is_urgent;                               /* cached only for SL_HTTP_URGENT_NS */
    bool accepts_since;  /* pass the ?since= value, or 0, as the command's argument */
    bool accepts_filter; /* pass the ?name= and ?tag= values, or "", as the command's arguments */
    bool is_openmetrics; /* served only to clients that accept OpenMetrics */
};

/* Return the resource for a path, or NULL if there is none. */
const struct sl_http_resource *sl_http_resource_find(const char *path, bool wants_openmetrics);

/* Prints Prometheus metrics. The arguments are "openmetrics" or "text", and optionally "all". */
extern const struct sl_cli_command sl_http_metrics;

/* Prints the embedded file that its argument names. */
extern const struct sl_cli_command sl_http_document;
