/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A store of facts that is a file: {"revision": 1798000007, "facts": [...]}. It is replaced as a
 * whole, so readers see either the old one or the new one.
 */
#include <jansson.h>
#include <stddef.h>

#define SL_FACT_FILE_WHY 400 /* bytes for the longest error message */

/* Reads the file and returns an object that has an array "facts". On failure, returns NULL, with
 * the reason in `why` and -errno in *error. */
json_t *sl_fact_file_read(const char *path, int *error, char *why, size_t why_bytes);

/* Replaces or creates the file. Allows one writer at a time. Returns 0 or -errno. */
int sl_fact_file_write(const char *path, const json_t *whole);
