/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/text/lines.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "lib/base/errorf.h"
#include "lib/text/names.h"
#include "lib/text/utf8.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* Consume `prefix` if the unread text starts with it. */
static bool skip(struct sl_lines *lines, const char *prefix)
{
    const size_t bytes = strlen(prefix);
    const bool matches =
        (size_t)(lines->end - lines->next) >= bytes && memcmp(lines->next, prefix, bytes) == 0;
    lines->next += matches ? bytes : 0;
    return matches;
}

bool sl_lines_next(struct sl_lines *lines)
{
    while (skip(lines, BYTE_ORDER_MARK))
        continue;
    lines->text = lines->next;
    while (lines->next < lines->end && *lines->next != '\r' && *lines->next != '\n')
        lines->next++;
    lines->bytes = (size_t)(lines->next - lines->text);
    lines->number++;
    skip(lines, "\r");
    skip(lines, "\n");
    return lines->text < lines->end;
}

bool sl_lines_next_entry(struct sl_lines *lines)
{
    while (sl_lines_next(lines)) {
        while (lines->bytes > 0 && isblank((unsigned char)lines->text[lines->bytes - 1]))
            lines->bytes--;
        for (; lines->bytes > 0 && isblank((unsigned char)*lines->text); lines->bytes--)
            lines->text++;
        if (lines->bytes > 0 && *lines->text != '#')
            return true;
    }
    return false;
}

int sl_lines_open(struct sl_lines *lines, const char *text, size_t bytes, char *errbuf,
                  size_t errbuf_size)
{
    *lines = (struct sl_lines){.next = text, .end = text + bytes};
    for (struct sl_lines line = *lines; sl_lines_next(&line);) {
        uint32_t code;
        for (size_t at = 0, length; at < line.bytes; at += length) {
            length = sl_utf8_next(line.text + at, line.bytes - at, &code);
            if (length == 0 || code == '\0')
                return sl_errorf(EBADMSG, errbuf, errbuf_size,
                                 "line %u: not UTF-8 text; save the file as UTF-8", line.number);
        }
    }
    return 0;
}

int sl_lines_reject(const struct sl_lines *lines, const char *reason, char *errbuf,
                    size_t errbuf_size)
{
    char cause[SL_NAME_ERRBUF_SIZE];
    if (sl_text_check_visible("the line", lines->text, lines->bytes, cause, sizeof(cause)) != 0)
        reason = cause;
    return sl_errorf(EBADMSG, errbuf, errbuf_size, "line %u: %s", lines->number, reason);
}
