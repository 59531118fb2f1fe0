/* SPDX-License-Identifier: BSD-3-Clause */
/* Converts between KEY=VALUE lines and tags in the kv store. Writes run on the engine thread. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/gossip/kv/kv.h"
#include "lib/gossip/log/entries.h"
#include "lib/gossip/member/restart_grace.h"
#include "lib/host/kv_state.h"
#include "lib/host/tags.h"

struct lines {
    const char *at, *end;
};

/* Parse the next line into a kv write. Return 1 on success, 0 at the end, or -EINVAL. */
static int parse_next_tag(struct lines *text, struct sl_kv_write *out)
{
    if (text->at == text->end)
        return 0;
    const char *line = text->at, *end = memchr(line, '\n', (size_t)(text->end - line));
    text->at = end != NULL ? end + 1 : text->end;
    end = end != NULL ? end : text->end;
    const char *equals = memchr(line, '=', (size_t)(end - line));
    if (equals == NULL || equals - line > SL_TAG_KEY_BYTES_MAX ||
        sl_key_has_prefix(line, (uint32_t)(equals - line), SL_RESERVED_PREFIX) ||
        !sl_name_is_valid(line, (size_t)(equals - line)) || end - equals - 1 > SL_TAGS_BYTES_MAX)
        return -EINVAL;
    out->ttl_ns = 0;
    out->is_delete = false;
    out->key_bytes = (uint8_t)(SL_TAG_PREFIX_BYTES + (equals - line));
    out->value_bytes = (uint16_t)(end - equals - 1);
    memcpy(out->bytes, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES);
    memcpy(out->bytes + SL_TAG_PREFIX_BYTES, line, (size_t)(equals - line));
    memcpy(out->bytes + out->key_bytes, equals + 1, out->value_bytes);
    return 1;
}

/* Return true if the local tag already has this value. */
static bool is_tag_current(const struct sl_engine *e, const struct sl_items *items,
                           const struct sl_kv_write *tag)
{
    uint64_t id = sl_item_id(&e->cluster, e->self_id, tag->bytes, tag->key_bytes), word;
    const uint32_t slot = sl_store_find(&items->store, id, &word);
    if (slot == SL_SLOT_NONE || word & SL_ITEM_DELETED)
        return false;
    const struct sl_items_cold *cold = sl_items_cold(items, slot, id, word);
    return !cold->has_ttl && cold->value_bytes == tag->value_bytes &&
           memcmp(cold->text, tag->bytes, (size_t)tag->key_bytes + tag->value_bytes) == 0;
}

/* Return true if `before`, which may be NULL, contains the tag with the same value. */
static bool had_tag(const struct lines *before, const struct sl_kv_write *tag)
{
    struct lines text = before != NULL ? *before : (struct lines){NULL, NULL};
    struct sl_kv_write one;
    while (parse_next_tag(&text, &one) > 0) {
        if (one.key_bytes == tag->key_bytes && one.value_bytes == tag->value_bytes &&
            memcmp(one.bytes, tag->bytes, (size_t)one.key_bytes + one.value_bytes) == 0)
            return true;
    }
    return false;
}

static bool has_key(struct lines text, const char *key, uint32_t key_bytes)
{
    struct sl_kv_write tag;
    while (parse_next_tag(&text, &tag) > 0) {
        if (tag.key_bytes == key_bytes && memcmp(tag.bytes, key, key_bytes) == 0)
            return true;
    }
    return false;
}

static int check_syntax(struct lines text)
{
    struct sl_kv_write tag;
    int more;
    while ((more = parse_next_tag(&text, &tag)) > 0)
        continue;
    return more;
}

/* Write or delete a tag or, if `plan` is not NULL, only add the change to the plan. */
static int change_tag(struct sl_engine *e, struct sl_items *items, const struct sl_kv_write *tag,
                      bool is_deletion, struct sl_items_plan *plan)
{
    if (plan == NULL)
        return is_deletion ? sl_kv_delete(e, e->now_ns, tag, sizeof(*tag))
                           : sl_kv_write(e, e->now_ns, tag);
    const struct sl_state_record record = {
        .id = sl_item_id(&e->cluster, e->self_id, tag->bytes, tag->key_bytes),
        .word = 1u << SL_ITEM_STATUS_BITS | (is_deletion ? SL_ITEM_DELETED : 0),
        .originator_id = e->self_id,
        .key_bytes = tag->key_bytes,
        .value_bytes = tag->value_bytes,
        .text = tag->bytes,
    };
    plan->result = sl_items_plan_add(items, plan, &record);
    return sl_items_result_to_errno(plan->result);
}

/* Write the tags that have changed. If a key is repeated, only its last line counts. */
static int write_tags(struct sl_engine *e, struct sl_items *items, struct lines text,
                      const struct lines *before, struct sl_items_plan *plan)
{
    struct sl_kv_write tag;
    int error = 0;
    while (error == 0 && parse_next_tag(&text, &tag) > 0) {
        if (!has_key(text, tag.bytes, tag.key_bytes) && !had_tag(before, &tag) &&
            !is_tag_current(e, items, &tag))
            error = change_tag(e, items, &tag, false, plan);
    }
    return error;
}

/* Delete local tags that are not in `text`. If `before` is given, delete only tags listed there. */
static int delete_obsolete_tags(struct sl_engine *e, struct sl_items *items, struct lines text,
                                const struct lines *before, struct sl_items_plan *plan)
{
    int error = 0;
    uint32_t next = items->extras[e->self_slot].tags_from; /* slot + 1 */
    for (; next != 0 && error == 0; next = items->next_by_originator[next - 1]) {
        uint64_t id = sl_store_slot_id(&items->store, next - 1);
        uint64_t word = sl_store_slot_word(&items->store, next - 1);
        const struct sl_items_cold *cold = sl_items_cold(items, next - 1, id, word);
        if (word & SL_ITEM_DELETED || cold->key_bytes <= SL_TAG_PREFIX_BYTES ||
            memcmp(cold->text, SL_TAG_PREFIX, SL_TAG_PREFIX_BYTES) != 0 ||
            has_key(text, cold->text, cold->key_bytes) ||
            (before != NULL && !has_key(*before, cold->text, cold->key_bytes)))
            continue;
        struct sl_kv_write tag = {.key_bytes = cold->key_bytes};
        memcpy(tag.bytes, cold->text, cold->key_bytes);
        error = change_tag(e, items, &tag, true, plan);
    }
    return error;
}

static int change_tags(struct sl_engine *e, struct sl_items *items, struct lines text,
                       const struct lines *before, struct sl_items_plan *plan)
{
    const int error = write_tags(e, items, text, before, plan);
    return error != 0 ? error : delete_obsolete_tags(e, items, text, before, plan);
}

/* Return 0 if all changes fit, after removing expendable entries as needed. */
static int plan_tags(struct sl_engine *e, struct sl_items *items, struct lines lines,
                     const struct lines *before)
{
    for (uint32_t i = 0; i < SL_LOG_STEP_ENTRIES; i++) {
        struct sl_items_plan plan = sl_items_plan_start(e, items);
        if (change_tags(e, items, lines, before, &plan) == 0)
            plan.result = sl_items_plan_check_memory(items, &plan);
        if (!sl_entries_make_space(e, e->logs->own, &plan.result))
            return sl_items_count_refusal(e, items, plan.usage,
                                          sl_items_result_to_errno(plan.result));
    }
    return -EAGAIN;
}

/* Apply the difference from `before` to `lines`, or replace all tags if `before` is NULL. */
static int apply_tags(struct sl_engine *e, uint64_t now_ns, struct lines lines,
                      const struct lines *before)
{
    struct sl_items *items = sl_items_get_store(e, SL_STORE_KV);
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (items == NULL)
        return -EOPNOTSUPP;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    /* Readers see each write at once, so it cannot be undone. Do a dry run first. */
    int error = check_syntax(lines);
    if (error == 0)
        error = plan_tags(e, items, lines, before);
    return error != 0 ? error : change_tags(e, items, lines, before, NULL);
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
    struct sl_tag_info kept; /* tags that are read separately during a planned restart */
    /*
     * The first line in sort order that did not fit, or empty. All later lines are omitted too, so
     * that the result does not depend on arrival order.
     */
    char limit[SL_TAGS_BYTES_MAX + 2];
};

static size_t line_bytes(const struct text *text, size_t at)
{
    const char *line = text->lines + at;
    return (size_t)((const char *)memchr(line, '\n', text->bytes - at) - line) + 1;
}

static void truncate_at_line(struct text *text, const char *line, size_t bytes)
{
    text->is_truncated = true;
    memcpy(text->limit, line, bytes);
    text->limit[bytes] = '\0';
}

static void drop_last_line(struct text *text)
{
    const size_t end = text->bytes;
    do
        text->bytes--;
    while (text->bytes > 0 && text->lines[text->bytes - 1] != '\n');
    truncate_at_line(text, text->lines + text->bytes, end - text->bytes);
}

static void add_line(struct text *text, const char *line, size_t bytes)
{
    size_t at = 0;
    if (bytes >= sizeof(text->limit) ||
        (text->limit[0] != '\0' && strncmp(line, text->limit, bytes) >= 0)) {
        text->is_truncated = true;
        return;
    }
    while (at < text->bytes && strncmp(text->lines + at, line, line_bytes(text, at)) < 0)
        at += line_bytes(text, at);
    if (at + bytes > SL_TAGS_BYTES_MAX + 1) {
        truncate_at_line(text, line, bytes);
        text->bytes = at;
        return;
    }
    while (text->bytes + bytes > SL_TAGS_BYTES_MAX + 1)
        drop_last_line(text);
    memmove(text->lines + at + bytes, text->lines + at, text->bytes - at);
    memcpy(text->lines + at, line, bytes);
    text->bytes += bytes;
}

static void add_tag(struct text *text, const struct sl_kv_item *item)
{
    if (!sl_key_has_prefix(item->key, item->key_bytes, SL_TAG_PREFIX))
        return;
    char line[LINE_BYTES_MAX + 1];
    size_t at = item->key_bytes - (size_t)SL_TAG_PREFIX_BYTES;
    memcpy(line, item->key + SL_TAG_PREFIX_BYTES, at);
    line[at++] = '=';
    for (uint32_t i = 0; i < item->value_bytes; i++) {
        char c = (char)item->value[i];
        line[at++] = c == '\n' || c == '\0' ? '?' : c;
    }
    line[at++] = '\n';
    add_line(text, line, at);
}

static struct sl_tag_info find_kept_tags(const struct sl_engine *e, uint64_t id)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    const bool is_restarting = slot != SL_SLOT_NONE && sl_restart_grace_is_active(e, slot);
    const struct sl_cold *cold = is_restarting ? sl_view_cold_record(e->view, slot) : NULL;
    if (cold == NULL || sl_engine_kv_store(e) == NULL)
        return (struct sl_tag_info){.count = 0};
    const struct sl_identity identity = sl_cold_identity(cold);
    return sl_identity_tag_info(&identity);
}

static bool is_kept(const struct sl_tag_info *kept, uint64_t item_id)
{
    for (uint32_t i = 0; i < kept->count; i++) {
        if (kept->ids_high[i] == sl_have_from_item(false, item_id, 0).id_high)
            return true;
    }
    return false;
}

static void add_tag_unless_kept(void *context, const struct sl_kv_item *item)
{
    struct text *text = context;
    if (!is_kept(&text->kept, item->id))
        add_tag(text, item);
}

bool sl_member_read_tags(const struct sl_engine *e, uint64_t id, uint64_t now_ns,
                         char out[SL_TAGS_BYTES_MAX + 1])
{
    const struct sl_kv *kv = sl_engine_kv_store(e);
    struct text text = {.lines = out, .kept = find_kept_tags(e, id)};
    for (uint32_t i = 0; i < text.kept.count; i++) {
        const uint64_t first_id = (uint64_t)text.kept.ids_high[i] << 32;
        struct sl_store_range range;
        struct sl_item stored;
        struct sl_kv_item item;
        sl_store_range_begin(&range, &sl_items_get_store(e, SL_STORE_KV)->store, first_id,
                             first_id | UINT32_MAX);
        while (sl_store_range_next(&range, &stored)) {
            if (sl_kv_get_current_or_previous(kv, stored.id, now_ns, &item) &&
                item.originator_id == id)
                add_tag(&text, &item);
        }
    }
    sl_kv_for_each_tag(kv, id, now_ns, add_tag_unless_kept, &text);
    out[text.bytes > 0 ? text.bytes - 1 : 0] = '\0';
    return !text.is_truncated;
}

bool sl_member_get_tag(const struct sl_engine *e, uint64_t id, const char *key, uint64_t now_ns,
                       struct sl_kv_item *out)
{
    const struct sl_kv *kv = sl_engine_kv_store(e);
    if (kv == NULL)
        return false;
    const uint64_t item_id = sl_item_id(&e->cluster, id, key, strlen(key));
    const struct sl_tag_info kept = find_kept_tags(e, id);
    return is_kept(&kept, item_id) ? sl_kv_get_current_or_previous(kv, item_id, now_ns, out)
                                   : sl_kv_get_member_item(kv, item_id, now_ns, out);
}
