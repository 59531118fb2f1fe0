/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Bytes of any kind that users give and get: values of keys, and what events carry. */
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "ports/cli/cli.h"

/* Returns whether a terminal shows the bytes as they are. */
bool sl_payload_is_visible(const void *bytes, size_t count);

/* Where a payload comes from. */
struct sl_payload_source {
    const char *what; /* "value" or the like, for messages */
    const char *word,
        *path;   /* an argument, or else a file, "-" being stdin; both NULL: it is empty */
    size_t most; /* greatest length, in bytes */
};

/* Copies the payload to `out`, which has room for from->most + 1 bytes. Two sources or too many
 * bytes end the process as wrong usage. SL_CLI_OK, or an exit code after printing why. */
int sl_payload_take(const struct sl_cli *cli, const struct sl_payload_source *from, char *out,
                    size_t *count);

/* Removes an argument such as "-5" from argv, because getopt() would refuse it, and returns it; or
 * NULL. No option begins with a digit. */
const char *sl_payload_take_negative(int *argc, char **argv);
