/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The line reader for all text files, and for their contents when an application passes them as
 * strings. A line ends with LF, CRLF, or CR. A byte order mark is skipped at the start of any line,
 * so that files can be concatenated. The reader copies nothing, so it is safe for secrets.
 */
#include <stddef.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/*
 * Initialize with sl_lines_open(). For a file in which a crash can damage single lines, set only
 * `next` and `end` instead, and skip the lines that do not parse.
 */
struct sl_lines {
    const char *next, *end; /* the unread text */
    const char *text;       /* the current line, without its line end; not NUL-terminated */
    size_t bytes;
    uint32_t number; /* 1-based */
};

/* Start reading. Return 0, or -EBADMSG with a message in `errbuf` unless all of it is UTF-8 text.
 */
int sl_lines_open(struct sl_lines *lines, const char *text, size_t bytes, char *errbuf,
                  size_t errbuf_size);

/* Advance to the next line. Return false at the end. */
bool sl_lines_next(struct sl_lines *lines);

/* Advance to the next line that is neither blank nor a # comment, and trim its spaces and tabs. */
bool sl_lines_next_entry(struct sl_lines *lines);

/*
 * Report that the current line is invalid, without quoting it, and return -EBADMSG. If the line has
 * an invisible character, name that as the cause instead of `reason`.
 */
int sl_lines_reject(const struct sl_lines *lines, const char *reason, char *errbuf,
                    size_t errbuf_size);

__END_DECLS
