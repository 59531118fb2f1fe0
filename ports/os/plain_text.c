/* SPDX-License-Identifier: BSD-3-Clause */
/* Text utilities. */
#include "ports/os/plain_text.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>

#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "lib/text/names.h"
#include "lib/text/utf8.h"

/* ---- Characters ---- */

size_t sl_utf8_decode(const char *text, uint32_t *code)
{
    return sl_utf8_next(text, SIZE_MAX, code);
}

bool sl_character_is_unsafe(uint32_t code)
{
    return sl_character_is_invisible(code) || (code >= 0x80 && wcwidth((wchar_t)code) < 0);
}

size_t sl_utf8_sanitize(char *out, size_t out_bytes, const char *text)
{
    size_t used = 0;
    while (*text != '\0') {
        uint32_t code;
        size_t bytes = sl_utf8_decode(text, &code);
        bool is_good = bytes != 0 && !sl_character_is_invisible(code);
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
    if (sl_name_check("a tag", word, bytes, errbuf, errbuf_size) != 0)
        return -EINVAL;
    if (equals == NULL || equals == word)
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "invalid tag '%.*s': expected key=value pairs, separated by commas",
                         (int)bytes, word);
    if (equals - word > SL_TAG_KEY_BYTES_MAX)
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
