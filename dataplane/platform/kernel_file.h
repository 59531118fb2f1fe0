/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What the kernel says of this machine in the files of /proc and /sys. Control code.
 *
 * root: a folder with proc/ and sys/ in it; "" is this machine's. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Copies the beginning of a file, without the newline at its end. false: it cannot be read. */
bool sl_kernel_file_read(const char *root, const char *path, char *out, size_t out_bytes);

/* The number behind the first `field` (such as "MemAvailable:") in a file of lines; UINT64_MAX:
 * there is none. */
uint64_t sl_kernel_file_number(const char *root, const char *path, const char *field);
