/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/text/names.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <wchar.h>

#include "lib/base/errorf.h"
#include "lib/text/utf8.h"

/* These look like an ASCII space, but do not separate words. */
#define UNUSUAL_SPACES                                                                      \
    L"\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u202f" \
    L"\u205f\u2800\u3000"
/* Inside a name, these order its right-to-left parts. At either end, they come from pasting. */
#define DIRECTION_MARKS L"\u061c\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069"
/* The quotes and separators that word processors and input methods substitute for ASCII ones. */
#define TYPOGRAPHIC_MARKS L"«»‘’‚“”„‹›「」【】（），、；"

static bool is_one_of(uint32_t code, const wchar_t *set)
{
    return code != '\0' && wcschr(set, (wchar_t)code) != NULL;
}

static bool is_hidden(uint32_t code, bool is_at_edge)
{
    if (is_one_of(code, L" \t" DIRECTION_MARKS))
        return is_at_edge;
    return sl_character_is_invisible(code) || is_one_of(code, UNUSUAL_SPACES);
}

int sl_text_check_visible(const char *subject, const char *text, size_t bytes, char *errbuf,
                          size_t errbuf_size)
{
    uint32_t code;
    for (size_t at = 0, length; at < bytes; at += length) {
        length = sl_utf8_next(text + at, bytes - at, &code);
        if (length == 0)
            return sl_errorf(EINVAL, errbuf, errbuf_size, "%s is not UTF-8 text", subject);
        if (is_hidden(code, at == 0 || at + length == bytes))
            return sl_errorf(EINVAL, errbuf, errbuf_size, "%s has %s (U+%04X); remove it", subject,
                             code == ' ' ? "a leading or trailing space" : "an invisible character",
                             code);
    }
    return 0;
}

/*
 * Return true for punctuation that starts a comment, or that opens or closes a quotation or a list.
 * The neighboring bytes are NUL at the ends of the name. Punctuation inside a word, as in o'hare or
 * addr=[::1]:80, is part of the name.
 */
static bool is_stray(char before, uint32_t code, char after)
{
    const bool starts_word = before == '\0' || before == ' ';
    const bool ends_word = after == '\0' || after == ' ' || after == ',';
    const bool opens_quote = (before == '\0' || before == '=') && !ispunct((unsigned char)after);
    return is_one_of(code, L";\t" TYPOGRAPHIC_MARKS) ||
           (starts_word && (is_one_of(code, L"([{#") || (code == '/' && after == '/'))) ||
           (ends_word && is_one_of(code, L"]}>\"'#")) ||
           (opens_quote && is_one_of(code, L"\"'`(")) || (code == ',' && after == '\0');
}

int sl_name_check(const char *subject, const char *name, size_t bytes, char *errbuf,
                  size_t errbuf_size)
{
    uint32_t code;
    if (sl_text_check_visible(subject, name, bytes, errbuf, errbuf_size) != 0)
        return -EINVAL;
    for (size_t at = 0, length; at < bytes; at += length) {
        length = sl_utf8_next(name + at, bytes - at, &code);
        /* A lone symbol is a list's bullet or separator. */
        if (is_stray(at > 0 ? name[at - 1] : '\0', code, at + 1 < bytes ? name[at + 1] : '\0') ||
            (bytes == 1 && ispunct((int)code)))
            return sl_errorf(EINVAL, errbuf, errbuf_size, "%s has a stray '%.*s' (U+%04X); %s",
                             subject, (int)length, name + at, code,
                             is_one_of(code, L";#/")
                                 ? "remove it, or in a file, start a comment with ' #'"
                                 : "remove it");
    }
    return 0;
}
