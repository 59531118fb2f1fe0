/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/key_text.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "lib/base/hex.h"
#include "lib/base/refuse.h"

static enum sl_suite take_suite(const char *text, size_t bytes)
{
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        const char *name = sl_suite_name((enum sl_suite)suite);
        if (strlen(name) == bytes && strncasecmp(name, text, bytes) == 0)
            return (enum sl_suite)suite;
    }
    return SL_SUITE_NONE;
}

static size_t without_blanks(const char **text, size_t bytes)
{
    while (bytes > 0 && strchr(" \t\r", (*text)[bytes - 1]) != NULL)
        bytes--;
    while (bytes > 0 && strchr(" \t\r", **text) != NULL) {
        (*text)++;
        bytes--;
    }
    return bytes;
}

/* Returns what is wrong with the line, or NULL. */
static const char *take_line(const char *line, size_t bytes, struct sl_key_ring *ring)
{
    uint8_t secret[SL_SECRET_BYTES];
    bytes = without_blanks(&line, bytes);
    if (bytes == 0 || line[0] == '#')
        return NULL;
    size_t suite_bytes = 0;
    while (suite_bytes < bytes && line[suite_bytes] != ' ' && line[suite_bytes] != '\t')
        suite_bytes++;
    enum sl_suite suite = take_suite(line, suite_bytes);
    if (suite == SL_SUITE_NONE)
        return "it does not begin with AES-128-GCM, AES-256-GCM or ChaCha20-Poly1305";
    const char *digits = line + suite_bytes;
    const size_t digits_bytes = without_blanks(&digits, bytes - suite_bytes);
    if (!sl_hex_read(digits, digits_bytes, secret, sizeof(secret))) {
        explicit_bzero(secret, sizeof(secret));
        return "expected 64 hexadecimal digits after the suite, and nothing else";
    }
    struct sl_group_key key = sl_group_key_make(suite, secret);
    int error = sl_key_ring_install(ring, &key);
    explicit_bzero(&key, sizeof(key));
    explicit_bzero(secret, sizeof(secret));
    if (error == -EALREADY)
        return "an earlier line has the same key; remove one of them";
    if (error == -EEXIST)
        return "an earlier key has the same id; make another key";
    return error == -ENOSPC ? "a node has 4 keys at most; remove one" : NULL;
}

int sl_key_text_read(const char *text, size_t bytes, struct sl_key_ring *ring, char *why,
                     size_t why_bytes)
{
    const char *end = text + bytes;
    for (uint32_t number = 1; text < end; number++) {
        const char *newline = memchr(text, '\n', (size_t)(end - text));
        const char *line_end = newline != NULL ? newline : end;
        const char *wrong = take_line(text, (size_t)(line_end - text), ring);
        if (wrong != NULL)
            return sl_refuse(EBADMSG, why, why_bytes, "line %u: %s", number, wrong);
        text = line_end + 1;
    }
    if (ring->count == 0)
        return sl_refuse(EBADMSG, why, why_bytes,
                         "there is no key in it; write it again, or copy that of another member");
    return 0;
}
