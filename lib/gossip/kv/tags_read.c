/* SPDX-License-Identifier: BSD-3-Clause */
/* A member's tags as a text, read by any thread. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/soft_state.h"
#include "lib/api/tags.h"

#define ITEMS_AT_ONCE  8
#define LINE_BYTES_MAX (SL_TAG_KEY_BYTES_MAX + 1 + SL_VALUE_BYTES_MAX + 1)

/* Lines, each with its line break; the last one's becomes the zero at the end. */
struct text {
    char *lines;
    size_t bytes;
    bool is_cut;
};

static size_t line_bytes(const struct text *t, size_t at)
{
    const char *line = t->lines + at;
    return (size_t)((const char *)memchr(line, '\n', t->bytes - at) - line) + 1;
}

static void drop_last_line(struct text *t)
{
    do
        t->bytes--;
    while (t->bytes > 0 && t->lines[t->bytes - 1] != '\n');
    t->is_cut = true;
}

static void add_line(struct text *t, const char *line, size_t bytes)
{
    size_t at = 0;
    while (at < t->bytes && strncmp(t->lines + at, line, line_bytes(t, at)) < 0)
        at += line_bytes(t, at);
    if (at + bytes > SL_TAGS_BYTES_MAX + 1) {
        t->is_cut = true;
        return;
    }
    while (t->bytes + bytes > SL_TAGS_BYTES_MAX + 1)
        drop_last_line(t);
    memmove(t->lines + at + bytes, t->lines + at, t->bytes - at);
    memcpy(t->lines + at, line, bytes);
    t->bytes += bytes;
}

static void add_tag(struct text *t, const struct sl_soft_item *item)
{
    char line[LINE_BYTES_MAX + 1];
    size_t at = (size_t)snprintf(line, sizeof(line), "%s=", item->key + SL_TAG_PREFIX_BYTES);
    if (item->type == SL_VALUE_NUMBER)
        at += (size_t)snprintf(line + at, sizeof(line) - at, "%" PRId64, item->number);
    for (uint32_t i = 0; i < item->value_bytes; i++) {
        char c = (char)item->value[i];
        line[at++] = c == '\n' || c == '\0' ? '?' : c;
    }
    line[at++] = '\n';
    add_line(t, line, at);
}

bool sl_tags_read(const struct sl_soft *soft, uint64_t owner_id, uint64_t now_ns,
                  char out[SL_TAGS_BYTES_MAX + 1])
{
    struct sl_soft_query query = {
        .owner_id = owner_id, .prefix_bytes = SL_TAG_PREFIX_BYTES, .prefix = SL_TAG_PREFIX};
    struct sl_soft_item items[ITEMS_AT_ONCE];
    struct text text = {.lines = out};
    uint32_t count = soft == NULL ? 0 : ITEMS_AT_ONCE;
    while (count == ITEMS_AT_ONCE) {
        count = sl_soft_list(soft, &query, now_ns, items, ITEMS_AT_ONCE);
        for (uint32_t i = 0; i < count; i++) {
            query.after_id = items[i].id;
            if (items[i].key_bytes > SL_TAG_PREFIX_BYTES)
                add_tag(&text, &items[i]);
        }
    }
    out[text.bytes > 0 ? text.bytes - 1 : 0] = '\0';
    return !text.is_cut;
}
