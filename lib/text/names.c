/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/text/names.h"

#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <wchar.h>

#include "lib/base/errorf.h"
#include "lib/text/utf8.h"

/* These look like an ASCII space, but do not separate words. */
#define UNUSUAL_SPACES                                                                      \
    L"\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u202f" \
    L"\u205f\u2800\u3000"
/* Separators that input methods substitute, and signs that pass for quotes without being any. */
#define TYPOGRAPHIC_MARKS L"、､´′″‴‵‶‷❛❜❝❞❟❠"

static bool is_one_of(uint32_t code, const wchar_t *set)
{
    return code != '\0' && wcschr(set, (wchar_t)code) != NULL;
}

static bool is_hidden(uint32_t code, bool is_at_edge)
{
    if (is_one_of(code, L" \t"))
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

/* Return true if name[at] is an ASCII bracket that has no counterpart. */
static bool is_unmatched_bracket(const char *name, size_t bytes, size_t at)
{
    static const char pairs[] = "()[]{}";
    const char *bracket = memchr(pairs, name[at], sizeof(pairs) - 1);
    if (bracket == NULL)
        return false;
    const ptrdiff_t index = bracket - pairs;
    const size_t step = index % 2 == 0 ? 1 : SIZE_MAX; /* wraps around, to go backward */
    int depth = 1;
    for (size_t i = at + step; i < bytes && depth > 0; i += step)
        depth += (name[i] == *bracket) - (name[i] == pairs[index ^ 1]);
    return depth > 0;
}

/* East Asian input methods produce these forms of ASCII punctuation. */
static bool is_fullwidth_punctuation(uint32_t code)
{
    return code >= L'！' && code <= L'～' && ispunct((int)(code - L'！' + '!'));
}

/*
 * Return true for punctuation that starts or ends a comment, a quotation, or a list. ASCII
 * punctuation inside a word, as in o'hare or addr=[::1]:80, is part of the name.
 */
static bool is_stray(const char *name, size_t bytes, size_t at, uint32_t code)
{
    /* The neighboring bytes are NUL at the ends of the name. */
    const char before = at > 0 ? name[at - 1] : '\0', after = at + 1 < bytes ? name[at + 1] : '\0';
    const bool starts_word = before == '\0' || before == ' ';
    const bool ends_word = after == '\0' || after == ' ' || after == ',';
    const bool opens_quote = (starts_word || before == '=') && !ispunct((unsigned char)after);
    const bool opens_comment = starts_word && (after == '/' || after == '*');
    return is_one_of(code, L";\t" TYPOGRAPHIC_MARKS) || is_fullwidth_punctuation(code) ||
           sl_character_is_typographic_delimiter(code) || is_unmatched_bracket(name, bytes, at) ||
           (code == '/' && (opens_comment || (before == '*' && ends_word))) ||
           (starts_word && (is_one_of(code, L"([{<#!") || (code == '-' && after == '-'))) ||
           (ends_word && is_one_of(code, L"]}>\"'`#")) ||
           (opens_quote && is_one_of(code, L"\"'`(")) || (code == ',' && after == '\0');
}

/* Return true for ASCII punctuation, and for Unicode's block of dashes, bullets, and the like. */
static bool is_symbol(uint32_t code)
{
    return code < 0x80 ? ispunct((int)code) : code >= L'\u2010' && code <= L'\u205e';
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
        if (is_stray(name, bytes, at, code) || (length == bytes && is_symbol(code)))
            return sl_errorf(EINVAL, errbuf, errbuf_size, "%s has a stray '%.*s' (U+%04X); %s",
                             subject, (int)length, name + at, code,
                             is_one_of(code, L";#/!")
                                 ? "remove it, or in a file, start a comment with ' #'"
                                 : "remove it");
    }
    return 0;
}
