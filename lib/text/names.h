/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The rule for every name that a user writes in a configuration, a flag, or a library option. It
 * refuses text that would silently turn one name into another: see "Names" in
 * docs/configuration.md. Names from the network follow the wider rule of sl_name_is_valid().
 *
 * Both functions return 0, or -EINVAL with a message in `errbuf`, which may be NULL. The message
 * starts with `subject`, and gives the offending character and the fix, but not the text.
 */
#include <stddef.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_NAME_ERRBUF_SIZE 160 /* fits any message with a subject of up to 40 bytes */

/* Refuse invalid UTF-8, invisible characters, unusual spaces, and a space at either end. */
int sl_text_check_visible(const char *subject, const char *text, size_t bytes, char *errbuf,
                          size_t errbuf_size);

/*
 * Also refuse comments, and quotes or brackets around the name or without a counterpart. A tag is
 * checked as one name, KEY=VALUE. The caller checks the length, and whether the name may be empty.
 */
int sl_name_check(const char *subject, const char *name, size_t bytes, char *errbuf,
                  size_t errbuf_size);

__END_DECLS
