/* SPDX-License-Identifier: BSD-3-Clause */
/* Converts between KEY=VALUE lines and tags in the kv store. Writes run on the engine thread. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/soft_state.h"
#include "lib/api/tags.h"
#include "lib/gossip/items/items_state.h"
#include "lib/gossip/kv/soft.h"

struct lines {
    const char *at, *end;
};

/* Parse the next line into a kv write. Return 1 on success, 0 at the end, or -EINVAL. */
static int parse_next_tag(struct lines *text, struct sl_soft_write *out)
{
    if (text->at == text->end)
        return 0;
    const char *line = text->at, *end = memchr(line, '\n', (size_t)(text->end - line));
    text->at = end != NULL ? end + 1 : text->end;
    end = end != NULL ? end : text->end;
    const char *equals = memchr(line, '=', (size_t)(end - line));
    if (equals == NULL || equals - line > SL_TAG_KEY_BYTES_MAX ||
        !sl_name_is_valid(line, (size_t)(equals - line)) || end - equals > SL_VALUE_BYTES_MAX)
        return -EINVAL;
    out->ttl_ns = 0;
    out->type = SL_VALUE_BYTES;
    out->key_bytes = (uint8_t)(SL_TAG_PREFIX_BYTES + (equals - line));
    out->value_bytes = (uint16_t)(end - equals - 1);
    memcpy(out->bytes, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES);
    memcpy(out->bytes + SL_TAG_PREFIX_BYTES, line, (size_t)(equals - line));
    memcpy(out->bytes + out->key_bytes, equals + 1, out->value_bytes);
    return 1;
}

/* Return true if the local tag already has this value. Set *slot to its slot or SL_SLOT_NONE. */
static bool is_tag_current(const struct sl_engine *e, const struct sl_items *o,
                           const struct sl_soft_write *tag, uint32_t *slot)
{
    uint64_t id = sl_item_id(&e->cluster, e->self_id, tag->bytes, tag->key_bytes), word;
    *slot = sl_store_find(&o->store, id, &word);
    if (*slot == SL_SLOT_NONE || word & SL_ITEM_DELETED)
        return false;
    const struct sl_items_cold *cold = sl_items_cold(o, *slot, id, word);
    return !cold->has_ttl && !cold->is_number && cold->value_bytes == tag->value_bytes &&
           memcmp(cold->text, tag->bytes, (size_t)tag->key_bytes + tag->value_bytes) == 0;
}

/* Return true if `before`, which may be NULL, contains the tag with the same value. */
static bool had_tag(const struct lines *before, const struct sl_soft_write *tag)
{
    struct lines text = before != NULL ? *before : (struct lines){NULL, NULL};
    struct sl_soft_write one;
    while (parse_next_tag(&text, &one) > 0) {
        if (one.key_bytes == tag->key_bytes && one.value_bytes == tag->value_bytes &&
            memcmp(one.bytes, tag->bytes, (size_t)one.key_bytes + one.value_bytes) == 0)
            return true;
    }
    return false;
}

/* Check the syntax, and that the new tags fit before any old ones are deleted. */
static int validate_tags(const struct sl_engine *e, const struct sl_items *o, struct lines text,
                         const struct lines *before)
{
    const struct sl_originator *originator = &o->originators[e->self_slot];
    uint32_t items = 0, bytes = 0, slot;
    struct sl_soft_write tag;
    int more;
    while ((more = parse_next_tag(&text, &tag)) > 0) {
        if (had_tag(before, &tag) || is_tag_current(e, o, &tag, &slot))
            continue;
        items += slot == SL_SLOT_NONE || sl_store_slot_word(&o->store, slot) & SL_ITEM_DELETED;
        bytes += (uint32_t)tag.key_bytes + tag.value_bytes;
    }
    if (more < 0)
        return more;
    if (items > 0 && o->store.totals.item_count + items > o->config.max_items)
        return -ENOSPC;
    bool fits = originator->live_count + items <= o->config.max_items_each &&
                (uint64_t)originator->bytes + bytes <= o->config.bytes_each;
    return bytes == 0 || fits ? 0 : -EDQUOT;
}

static int write_tags(struct sl_engine *e, const struct sl_items *o, struct lines text,
                      const struct lines *before)
{
    struct sl_soft_write tag;
    uint32_t slot;
    int error = 0;
    while (error == 0 && parse_next_tag(&text, &tag) > 0) {
        if (!had_tag(before, &tag) && !is_tag_current(e, o, &tag, &slot))
            error = sl_soft_write(e, e->now_ns, &tag);
    }
    return error;
}

static bool has_key(struct lines text, const struct sl_items_cold *cold)
{
    struct sl_soft_write tag;
    while (parse_next_tag(&text, &tag) > 0) {
        if (tag.key_bytes == cold->key_bytes && memcmp(tag.bytes, cold->text, tag.key_bytes) == 0)
            return true;
    }
    return false;
}

/* Delete local tags that are not in `text`. If `before` is given, delete only tags listed there. */
static int delete_obsolete_tags(struct sl_engine *e, const struct sl_items *o, struct lines text,
                                const struct lines *before)
{
    int error = 0;
    uint32_t next = o->originators[e->self_slot].first; /* slot + 1 */
    for (; next != 0 && error == 0; next = o->next_by_originator[next - 1]) {
        uint64_t id = sl_store_slot_id(&o->store, next - 1);
        uint64_t word = sl_store_slot_word(&o->store, next - 1);
        const struct sl_items_cold *cold = sl_items_cold(o, next - 1, id, word);
        if (word & SL_ITEM_DELETED || cold->key_bytes <= SL_TAG_PREFIX_BYTES ||
            memcmp(cold->text, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES) != 0 || has_key(text, cold) ||
            (before != NULL && !has_key(*before, cold)))
            continue;
        struct sl_soft_write tag = {.key_bytes = cold->key_bytes};
        memcpy(tag.bytes, cold->text, cold->key_bytes);
        error = sl_soft_delete(e, e->now_ns, &tag, sizeof(tag));
    }
    return error;
}

/* Apply the difference from `before` to `lines`, or replace all tags if `before` is NULL. */
static int apply_tags(struct sl_engine *e, uint64_t now_ns, struct lines lines,
                      const struct lines *before)
{
    const struct sl_items *o = sl_items_get_store(e, SL_STORE_SOFT);
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (o == NULL)
        return -EOPNOTSUPP;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    int error = validate_tags(e, o, lines, before);
    if (error == 0)
        error = write_tags(e, o, lines, before);
    return error != 0 ? error : delete_obsolete_tags(e, o, lines, before);
}

int sl_tags_replace(struct sl_engine *e, uint64_t now_ns, const void *text, uint32_t bytes)
{
    return apply_tags(e, now_ns, (struct lines){text, (const char *)text + bytes}, NULL);
}

int sl_tags_reconfigure(struct sl_engine *e, uint64_t now_ns, const void *change, uint32_t bytes)
{
    const struct sl_tags_change *c = change;
    SL_ASSERT(bytes == sizeof(*c));
    const struct lines before = {c->before, c->before + strlen(c->before)};
    const struct lines configured = {c->after, c->after + strlen(c->after)};
    return apply_tags(e, now_ns, configured, &before);
}

/* ---- Formatting a member's tags (safe on any thread) ---- */

#define LINE_BYTES_MAX (SL_TAG_KEY_BYTES_MAX + 1 + SL_VALUE_BYTES_MAX + 1)

/* Sorted, newline-terminated lines. The last newline finally becomes the NUL terminator. */
struct text {
    char *lines;
    size_t bytes;
    bool is_truncated;
    /*
     * The first line in sort order that did not fit, or empty. All later lines are omitted too, so
     * that the result does not depend on arrival order.
     */
    char limit[SL_TAGS_BYTES_MAX + 2];
};

static size_t line_bytes(const struct text *t, size_t at)
{
    const char *line = t->lines + at;
    return (size_t)((const char *)memchr(line, '\n', t->bytes - at) - line) + 1;
}

static void truncate_at_line(struct text *t, const char *line, size_t bytes)
{
    t->is_truncated = true;
    memcpy(t->limit, line, bytes);
    t->limit[bytes] = '\0';
}

static void drop_last_line(struct text *t)
{
    const size_t end = t->bytes;
    do
        t->bytes--;
    while (t->bytes > 0 && t->lines[t->bytes - 1] != '\n');
    truncate_at_line(t, t->lines + t->bytes, end - t->bytes);
}

static void add_line(struct text *t, const char *line, size_t bytes)
{
    size_t at = 0;
    if (bytes >= sizeof(t->limit) || (t->limit[0] != '\0' && strncmp(line, t->limit, bytes) >= 0)) {
        t->is_truncated = true;
        return;
    }
    while (at < t->bytes && strncmp(t->lines + at, line, line_bytes(t, at)) < 0)
        at += line_bytes(t, at);
    if (at + bytes > SL_TAGS_BYTES_MAX + 1) {
        truncate_at_line(t, line, bytes);
        t->bytes = at;
        return;
    }
    while (t->bytes + bytes > SL_TAGS_BYTES_MAX + 1)
        drop_last_line(t);
    memmove(t->lines + at + bytes, t->lines + at, t->bytes - at);
    memcpy(t->lines + at, line, bytes);
    t->bytes += bytes;
}

static void add_tag(void *context, const struct sl_soft_item *item)
{
    struct text *t = context;
    if (!sl_key_has_prefix(item->key, item->key_bytes, SL_TAG_PREFIX))
        return;
    char line[LINE_BYTES_MAX + 1];
    size_t at = item->key_bytes - (size_t)SL_TAG_PREFIX_BYTES;
    memcpy(line, item->key + SL_TAG_PREFIX_BYTES, at);
    line[at++] = '=';
    if (item->type == SL_VALUE_NUMBER)
        at += (size_t)snprintf(line + at, sizeof(line) - at, "%" PRId64, item->number);
    for (uint32_t i = 0; i < item->value_bytes; i++) {
        char c = (char)item->value[i];
        line[at++] = c == '\n' || c == '\0' ? '?' : c;
    }
    line[at++] = '\n';
    add_line(t, line, at);
}

bool sl_tags_read(const struct sl_soft *soft, uint64_t originator_id, uint64_t now_ns,
                  char out[SL_TAGS_BYTES_MAX + 1])
{
    struct text text = {.lines = out};
    sl_soft_for_each(soft, originator_id, SL_SOFT_TAGS, now_ns, add_tag, &text);
    out[text.bytes > 0 ? text.bytes - 1 : 0] = '\0';
    return !text.is_truncated;
}
