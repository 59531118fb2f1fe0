/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reading whole text files, which lib/text/lines.h then splits. No message quotes the contents. */
#include <sys/cdefs.h>
#include <sys/types.h>

__BEGIN_DECLS

#define SL_PASSWORD_FILE_BYTES   65536 /* maximum file size, which also fits any token */
#define SL_PEM_FILE_BYTES        (16u << 20)
#define SL_TEXT_FILE_ERRBUF_SIZE 160 /* fits any error message */

/* Error text for a directory where a file was expected, which usually results from a bind mount. */
#define SL_EISDIR_TEXT                                                                             \
    "is a directory; container runtimes create one when a mounted file is missing, so replace it " \
    "with the file on the host"

/*
 * Read `fd` to its end, and return the number of bytes. On failure, return -errno with a message in
 * `errbuf`. A file of more than `max_bytes` fails with -EFBIG, without being read if its size is
 * known. `fd` may be the -errno of a failed open.
 */
ssize_t sl_text_file_read(int fd, char *text, size_t max_bytes, char *errbuf, size_t errbuf_size);

/*
 * Copy the file's first line, which must have 1 to `max_bytes` bytes, to `out`, without a NUL.
 * Return its length, or -errno with a message in `errbuf`. The broker opens the file, if it runs.
 */
int sl_password_file_read(const char *path, void *out, size_t max_bytes, char *errbuf,
                          size_t errbuf_size);

/*
 * Check a file that is read later, or by libcurl. Return 0 if it is text of up to `max_bytes`, or
 * else -errno with a message in `errbuf`.
 */
int sl_text_file_check(const char *path, size_t max_bytes, char *errbuf, size_t errbuf_size);

__END_DECLS
