/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/tag_list.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "lib/base/refuse.h"
#include "lib/wire/identity.h"

#define SEPARATORS ", \t"

/* `key` ends with its '='. */
static bool has_key(const char *tags, const char *key, size_t key_bytes)
{
    for (const char *line = tags; *line != '\0';
         line += strcspn(line, "\n"), line += *line != '\0') {
        if (strncmp(line, key, key_bytes) == 0)
            return true;
    }
    return false;
}

static int check_word(const char *tags, const char *word, size_t bytes, char *why, size_t why_bytes)
{
    const char *equals = memchr(word, '=', bytes);
    if (equals == NULL || equals == word)
        return sl_refuse(EINVAL, why, why_bytes,
                         "'%.*s' is not a tag; write key=value pairs, separated by commas",
                         (int)bytes, word);
    for (size_t i = 0; i < bytes; i++) {
        if (iscntrl((unsigned char)word[i]))
            return sl_refuse(EINVAL, why, why_bytes,
                             "the tag '%.*s' has a control character; leave it out",
                             (int)(equals - word), word);
    }
    if (equals - word > SL_TAG_KEY_BYTES_MAX || !sl_name_is_valid(word, (size_t)(equals - word)))
        return sl_refuse(EINVAL, why, why_bytes,
                         "the key of the tag '%.*s' must be UTF-8 of at most %d bytes", (int)bytes,
                         word, SL_TAG_KEY_BYTES_MAX);
    if (has_key(tags, word, (size_t)(equals - word) + 1))
        return sl_refuse(EINVAL, why, why_bytes, "the tag '%.*s' is there twice; keep one",
                         (int)(equals - word), word);
    return 0;
}

int sl_tags_add(char tags[SL_TAGS_BYTES_MAX + 1], const char *text, char *why, size_t why_bytes)
{
    size_t before = strlen(tags), at = before, bytes;
    for (const char *word = text + strspn(text, SEPARATORS); *word != '\0'; word += bytes) {
        bytes = strcspn(word, SEPARATORS);
        int error = check_word(tags, word, bytes, why, why_bytes);
        if (error == 0 && at + (at > 0) + bytes > SL_TAGS_BYTES_MAX)
            error = sl_refuse(EINVAL, why, why_bytes,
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
