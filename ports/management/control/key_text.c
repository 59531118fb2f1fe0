/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/management/control/key_text.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/wire/identity.h"
#include "ports/os/plain_text.h"

static_assert(SL_KEY_BYTES_MAX == 63, "update SL_KEY_TEXT_SYNTAX");

static bool is_visible_text(const char *key, size_t key_bytes)
{
    char clean[SL_KEY_BYTES_MAX + 1] = "";
    if (!sl_name_is_valid(key, key_bytes) || key[0] == ' ' || key[key_bytes - 1] == ' ')
        return false;
    memcpy(clean, key, key_bytes);
    sl_utf8_sanitize(clean, sizeof(clean), clean);
    return memcmp(clean, key, key_bytes) == 0;
}

struct sl_key_text sl_key_to_text(const char *key, size_t key_bytes)
{
    static const char hex[] = "0123456789abcdef";
    const bool is_text = is_visible_text(key, key_bytes);
    struct sl_key_text out = {""};
    char *at = out.text;
    for (size_t i = 0; i < key_bytes; i++) {
        const unsigned char byte = (unsigned char)key[i];
        if (byte == '\\')
            at = stpcpy(at, "\\\\");
        else if (is_text || (byte > ' ' && byte <= '~'))
            *at++ = key[i];
        else
            at = mempcpy(at, (char[]){'\\', 'x', hex[byte >> 4], hex[byte & 15]}, 4);
    }
    return out;
}

/* Parse the escape sequence at the start of `text`. Return its length, or 0 if it is invalid. */
static size_t parse_escape(const char *text, char *byte)
{
    if (text[1] == '\\') {
        *byte = '\\';
        return 2;
    }
    if (text[1] != 'x' || !isxdigit((unsigned char)text[2]) || !isxdigit((unsigned char)text[3]))
        return 0;
    const char digits[] = {text[2], text[3], '\0'};
    *byte = (char)strtoul(digits, NULL, 16);
    return 4;
}

int sl_key_from_text(const char *text, char key[SL_KEY_BYTES_MAX])
{
    size_t key_bytes = 0;
    while (*text != '\0' && key_bytes < SL_KEY_BYTES_MAX) {
        size_t consumed = strcspn(text, "\\");
        if (consumed == 0) {
            consumed = parse_escape(text, &key[key_bytes++]);
            if (consumed == 0)
                return -EILSEQ;
        } else {
            if (consumed > SL_KEY_BYTES_MAX - key_bytes || !sl_name_is_valid(text, consumed))
                return -EILSEQ;
            memcpy(key + key_bytes, text, consumed);
            key_bytes += consumed;
        }
        text += consumed;
    }
    return *text == '\0' && key_bytes > 0 ? (int)key_bytes : -EILSEQ;
}
