/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Input and output of arbitrary bytes: key values, and event and message payloads. */
#include <jansson.h>
#include <stddef.h>

#include "ports/programs/cli/cli.h"

/* Return true if the bytes are UTF-8 text that is safe to print on a terminal. */
bool sl_payload_is_printable(const void *bytes, size_t count);

/* Where a payload comes from. */
struct sl_payload_source {
    const char *what; /* noun for error messages, such as "value" */
    /* The literal payload, or a file ("-" for stdin). If both are NULL, the payload is empty. */
    const char *literal, *path;
    size_t max_bytes;
};

/*
 * Read the payload into `out`, which must hold from->max_bytes + 1 bytes. Exits with a usage error
 * if it is too long or both sources are set. Returns SL_CLI_OK, or an exit code after printing an
 * error.
 */
int sl_payload_read(const struct sl_cli *cli, const struct sl_payload_source *from, char *out,
                    size_t *count);

/*
 * Remove the first argument that starts with '-' and a digit from argv and return it, or NULL if
 * there is none before "--". getopt() would otherwise reject a negative number as an unknown
 * option.
 */
const char *sl_payload_extract_negative_arg(int *argc, char **argv);
