/* SPDX-License-Identifier: BSD-3-Clause */
/* Text utilities. */
#include "ports/os/plain_text.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>

#include "lib/base/errorf.h"
#include "lib/host/macros.h"
#include "lib/wire/identity.h"

/* ---- Characters ---- */

struct range {
    uint32_t first, last;
};

/* Sorted ranges of unsafe code points. Combining accents are allowed, because they are visible. */
static const struct range unsafe[] = {
    {0x0000, 0x001f},   /* C0 control characters */
    {0x007f, 0x009f},   /* DEL and C1 control characters */
    {0x00ad, 0x00ad},   /* soft hyphen */
    {0x034f, 0x034f},   /* combining grapheme joiner */
    {0x061c, 0x061c},   /* Arabic letter mark */
    {0x115f, 0x1160},   /* Hangul fillers */
    {0x17b4, 0x17b5},   /* Khmer inherent vowels */
    {0x180b, 0x180f},   /* Mongolian selectors */
    {0x200b, 0x200f},   /* zero-width space and joiners, direction marks */
    {0x2028, 0x202e},   /* line separators, direction embeddings and overrides */
    {0x2060, 0x206f},   /* word joiner, invisible operators, direction isolates */
    {0x3164, 0x3164},   /* Hangul filler */
    {0xfe00, 0xfe0f},   /* variation selectors */
    {0xfeff, 0xfeff},   /* byte order mark */
    {0xffa0, 0xffa0},   /* Hangul filler */
    {0xfff0, 0xfffb},   /* annotations */
    {0x1d173, 0x1d17a}, /* musical beams and slurs */
    {0xe0000, 0xe0fff}, /* tags, more variation selectors */
};

size_t sl_utf8_decode(const char *text, uint32_t *code)
{
    const unsigned char *at = (const unsigned char *)text;
    *code = at[0];
    if (at[0] < 0x80)
        return 1;
    if (at[0] < 0xc2 || at[0] > 0xf4)
        return 0;
    size_t bytes = at[0] < 0xe0 ? 2 : at[0] < 0xf0 ? 3 : 4;
    uint32_t min_code = bytes == 2 ? 0x80 : bytes == 3 ? 0x800 : 0x10000;
    *code = at[0] & (0x7fu >> bytes);
    for (size_t i = 1; i < bytes; i++) {
        if ((at[i] & 0xc0) != 0x80)
            return 0;
        *code = *code << 6 | (at[i] & 0x3fu);
    }
    bool surrogate = *code >= 0xd800 && *code <= 0xdfff;
    return *code < min_code || *code > 0x10ffff || surrogate ? 0 : bytes;
}

static bool is_in_unsafe_range(uint32_t code)
{
    for (size_t i = 0; i < SL_COUNT_OF(unsafe); i++) {
        if (code >= unsafe[i].first && code <= unsafe[i].last)
            return true;
    }
    return false;
}

bool sl_character_is_unsafe(uint32_t code)
{
    return is_in_unsafe_range(code) || (code >= 0x80 && wcwidth((wchar_t)code) < 0);
}

size_t sl_utf8_sanitize(char *out, size_t out_bytes, const char *text)
{
    size_t used = 0;
    while (*text != '\0') {
        uint32_t code;
        size_t bytes = sl_utf8_decode(text, &code);
        bool is_good = bytes != 0 && !is_in_unsafe_range(code);
        size_t written = is_good ? bytes : 1;
        if (used + written >= out_bytes)
            break;
        if (is_good)
            memmove(out + used, text, bytes);
        else
            out[used] = '?';
        used += written;
        text += bytes != 0 ? bytes : 1;
    }
    out[used] = '\0';
    return used;
}

uint32_t sl_character_columns(uint32_t code)
{
    int columns = wcwidth((wchar_t)code);
    return columns < 0 ? 1 : (uint32_t)columns;
}

/* ---- Addresses ---- */

struct sl_endpoint_text sl_endpoint_text(const struct sl_endpoint *e)
{
    struct sl_endpoint_text out = {.text = ""};
    char address[INET6_ADDRSTRLEN] = "";
    bool is_v4 = sl_endpoint_is_v4(e);
    if (!sl_endpoint_is_set(e))
        return out;
    inet_ntop(is_v4 ? AF_INET : AF_INET6, is_v4 ? e->ip + 12 : e->ip, address, sizeof(address));
    snprintf(out.text, sizeof(out.text), is_v4 ? "%s:%u" : "[%s]:%u", address, e->port);
    return out;
}

/* ---- Tags ---- */

#define SEPARATORS ", \t"

/* Return true if `tags` already has the key. `key` and `key_bytes` include the trailing '='. */
static bool has_key(const char *tags, const char *key, size_t key_bytes)
{
    for (const char *line = tags; *line != '\0';
         line += strcspn(line, "\n"), line += *line != '\0') {
        if (strncmp(line, key, key_bytes) == 0)
            return true;
    }
    return false;
}

static int validate_tag(const char *tags, const char *word, size_t bytes, char *errbuf,
                        size_t errbuf_size)
{
    const char *equals = memchr(word, '=', bytes);
    if (equals == NULL || equals == word)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "invalid tag '%.*s': expected key=value pairs, separated by commas",
                         (int)bytes, word);
    for (size_t i = 0; i < bytes; i++) {
        if (iscntrl((unsigned char)word[i]))
            return sl_errorf(EINVAL, errbuf, errbuf_size,
                             "the tag '%.*s' has a control character; remove it",
                             (int)(equals - word), word);
    }
    if (equals - word > SL_TAG_KEY_BYTES_MAX || !sl_name_is_valid(word, (size_t)(equals - word)))
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "the key of the tag '%.*s' must be UTF-8 of at most %d bytes", (int)bytes,
                         word, SL_TAG_KEY_BYTES_MAX);
    if (strncmp(word, "starling/", strlen("starling/")) == 0)
        return sl_errorf(
            EINVAL, errbuf, errbuf_size,
            "the tag '%.*s' is reserved; choose a key that does not start with starling/",
            (int)(equals - word), word);
    if (has_key(tags, word, (size_t)(equals - word) + 1))
        return sl_errorf(EINVAL, errbuf, errbuf_size, "duplicate tag '%.*s'", (int)(equals - word),
                         word);
    return 0;
}

int sl_tags_add(char tags[SL_TAGS_BYTES_MAX + 1], const char *text, char *errbuf,
                size_t errbuf_size)
{
    size_t before = strlen(tags), at = before, bytes;
    for (const char *word = text + strspn(text, SEPARATORS); *word != '\0'; word += bytes) {
        bytes = strcspn(word, SEPARATORS);
        int error = validate_tag(tags, word, bytes, errbuf, errbuf_size);
        if (error == 0 && at + (at > 0) + bytes > SL_TAGS_BYTES_MAX)
            error = sl_errorf(EINVAL, errbuf, errbuf_size,
                              "the tags have more than %d bytes; shorten or drop some",
                              SL_TAGS_BYTES_MAX);
        if (error) {
            tags[before] = '\0';
            return error;
        }
        if (at > 0)
            tags[at++] = '\n';
        memcpy(tags + at, word, bytes);
        at += bytes;
        tags[at] = '\0';
        word += strspn(word + bytes, SEPARATORS);
    }
    return 0;
}

/* ---- Mistyped words ---- */

uint32_t sl_typo_distance(const char *a, const char *b)
{
    uint32_t row[64];
    uint32_t length = (uint32_t)strlen(b);
    if (length >= 64 || strlen(a) >= 64)
        return UINT32_MAX;
    for (uint32_t j = 0; j <= length; j++)
        row[j] = j;
    for (uint32_t i = 1; a[i - 1] != '\0'; i++) {
        uint32_t diagonal = row[0];
        row[0] = i;
        for (uint32_t j = 1; j <= length; j++) {
            uint32_t best = diagonal + (a[i - 1] != b[j - 1]);
            diagonal = row[j];
            best = SL_MIN(best, row[j] + 1);
            best = SL_MIN(best, row[j - 1] + 1);
            row[j] = best;
        }
    }
    return row[length];
}

uint32_t sl_typo_tolerance(const char *word)
{
    uint32_t third = (uint32_t)strlen(word) / 3;
    return SL_MAX(third, 2);
}
