/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The resources that clients can request. Each is the output of a command like those of `starling`.
 * To add one, add a row to the table in resource.c. */
#include "ports/cli/cli.h"

#define SL_HTTP_ARGUMENTS_MAX 3

/* The policy for data, which a browser must neither run as a page nor show in a frame. */
#define SL_HTTP_POLICY "default-src 'none'; frame-ancestors 'none'"

struct sl_http_resource {
    const char *path;
    const struct sl_cli_command *command;
    const char *arguments[SL_HTTP_ARGUMENTS_MAX]; /* the command's arguments, ended by NULL */
    const char *type;                             /* the output's media type */
    const char *policy;  /* what a browser may do with it: Content-Security-Policy */
    bool is_endless;     /* a line for each event, as it comes */
    bool is_urgent;      /* its answer is shared only for SL_HTTP_URGENT_NS */
    bool takes_since;    /* the command's argument is the number in "?since=", or 0 */
    bool is_openmetrics; /* only for clients that accept this format */
};

/* NULL: there is none. */
const struct sl_http_resource *sl_http_resource_find(const char *path, bool wants_openmetrics);

/* Figures of the node, for Prometheus; argument: "openmetrics" or "text". */
extern const struct sl_cli_command sl_http_metrics;

/* A file that the program has in itself; argument: its name. */
extern const struct sl_cli_command sl_http_document;
