/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * INI-style configuration file parser. A '#' starts a comment at the beginning of a line or after
 * whitespace. option_table.h defines the sections and options. Runs on the control thread.
 */
#include <stddef.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_CONFIG_FILE_BYTES_MAX (1 << 20)
#define SL_CONFIG_LINE_BYTES_MAX 4096

/* An assignment, or a section header if `key` is NULL. Valid only during the callback. */
struct sl_config_entry {
    const char *section, *key, *value;
    unsigned line;     /* 1-based */
    bool is_root_only; /* no user but root can have written this assignment */
};

/* Callback for each entry. To stop parsing, write a message to `errbuf` and return nonzero. */
typedef int (*sl_config_entry_fn)(void *argument, const struct sl_config_entry *entry, char *errbuf,
                                  size_t errbuf_size);

/*
 * Call `handler` for each entry in the file, in order. Return 0, the handler's nonzero result,
 * or -errno. The message in `errbuf` starts with the path and, for a syntax error, the line number.
 * A syntax error does not quote the line, because the file may be a key or password given by
 * mistake.
 */
int sl_config_file_read(const char *path, sl_config_entry_fn handler, void *argument, char *errbuf,
                        size_t errbuf_size);

__END_DECLS
