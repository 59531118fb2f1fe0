/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/rotation/key_text.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/rotation/note.h"

static int refuse(char *why, size_t why_bytes, uint32_t line, const char *wrong)
{
    if (line != 0)
        snprintf(why, why_bytes, "line %u: %s", line, wrong);
    else
        snprintf(why, why_bytes, "%s", wrong);
    return -EBADMSG;
}

static int hex_digit(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

static bool take_secret(const char *text, size_t bytes, uint8_t secret[SL_SECRET_BYTES])
{
    if (bytes != 2 * SL_SECRET_BYTES)
        return false;
    for (size_t i = 0; i < SL_SECRET_BYTES; i++) {
        int high = hex_digit(text[2 * i]), low = hex_digit(text[2 * i + 1]);
        if (high < 0 || low < 0)
            return false;
        secret[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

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

static const char *const standings[] = {
    [SL_KEY_BY_HAND] = "",          [SL_KEY_ROTATED] = "rotated", [SL_KEY_RECALLED] = "recalled",
    [SL_KEY_REPLACED] = "replaced", [SL_KEY_FORMER] = "former",
};

const char *sl_key_text_standing(enum sl_key_standing standing)
{
    return standings[standing];
}

/* false: there is no such word. */
static bool take_standing(const char *text, size_t bytes, struct sl_group_key *key)
{
    bytes = without_blanks(&text, bytes);
    for (uint8_t i = 0; i < sizeof(standings) / sizeof(standings[0]); i++) {
        if (strlen(standings[i]) == bytes && memcmp(standings[i], text, bytes) == 0) {
            key->standing = i;
            return true;
        }
    }
    return false;
}

/* Former keys stand behind the others. */
static int add_key(struct sl_key_ring *ring, const struct sl_group_key *key)
{
    if (key->standing != SL_KEY_FORMER)
        return sl_key_ring_install(ring, key);
    uint32_t place = ring->count + ring->former_count;
    if (place == SL_RING_KEYS_MAX)
        return -ENOSPC;
    ring->keys[place] = *key;
    ring->former_count++;
    return 0;
}

static const char *take_rotation(const char *line, size_t bytes, struct sl_key_ring *ring)
{
    char text[40], end;
    snprintf(text, sizeof(text), "%.*s", (int)(bytes < sizeof(text) ? bytes : sizeof(text) - 1),
             line);
    return sscanf(text, "%" SCNx64 " %" SCNx64 "%c", &ring->rotation_target, &ring->rotation_done,
                  &end) == 2 &&
                   sl_key_target_is_good(ring->rotation_target) &&
                   sl_key_target_is_good(ring->rotation_done)
               ? NULL
               : "expected two hexadecimal numbers after `rotation`; remove the line";
}

/* Returns what is wrong with the line, or NULL. */
static const char *take_line(const char *line, size_t bytes, struct sl_key_ring *ring)
{
    uint8_t secret[SL_SECRET_BYTES];
    bytes = without_blanks(&line, bytes);
    if (bytes == 0 || line[0] == '#')
        return NULL;
    if (bytes > strlen(SL_KEY_TEXT_ROTATION) &&
        memcmp(line, SL_KEY_TEXT_ROTATION, strlen(SL_KEY_TEXT_ROTATION)) == 0)
        return take_rotation(line + strlen(SL_KEY_TEXT_ROTATION),
                             bytes - strlen(SL_KEY_TEXT_ROTATION), ring);
    size_t suite_bytes = 0;
    while (suite_bytes < bytes && line[suite_bytes] != ' ' && line[suite_bytes] != '\t')
        suite_bytes++;
    enum sl_suite suite = take_suite(line, suite_bytes);
    if (suite == SL_SUITE_NONE)
        return "it does not begin with AES-128-GCM, AES-256-GCM or ChaCha20-Poly1305";
    const char *digits = line + suite_bytes;
    size_t left_bytes = without_blanks(&digits, bytes - suite_bytes), digits_bytes = 0;
    while (digits_bytes < left_bytes && !isblank((unsigned char)digits[digits_bytes]))
        digits_bytes++;
    if (!take_secret(digits, digits_bytes, secret)) {
        explicit_bzero(secret, sizeof(secret));
        return "expected 64 hexadecimal digits after the suite";
    }
    struct sl_group_key key = sl_group_key_make(suite, secret);
    bool is_known = take_standing(digits + digits_bytes, left_bytes - digits_bytes, &key);
    int error = is_known ? add_key(ring, &key) : 0;
    explicit_bzero(&key, sizeof(key));
    explicit_bzero(secret, sizeof(secret));
    if (!is_known)
        return "unknown word after the secret; remove it";
    if (error == -EALREADY)
        return "an earlier line has the same key; remove one of them";
    if (error == -EEXIST)
        return "an earlier key has the same number; make another key";
    return error == -ENOSPC ? "a ring has 4 keys at most" : NULL;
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
            return refuse(why, why_bytes, number, wrong);
        text = line_end + 1;
    }
    if (ring->count == 0)
        return refuse(why, why_bytes, 0,
                      "there is no key in it; write it again, or copy that of another member");
    return 0;
}
