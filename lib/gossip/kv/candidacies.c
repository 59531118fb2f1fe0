/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/host/candidacies.h"

#include <stdio.h>

#include "lib/gossip/kv/kv.h"
#include "lib/gossip/node/core.h"
#include "lib/host/owner_tag.h"
#include "lib/starling/group.h"

#define KEY SL_RESERVED_PREFIX "groups/%u"

/* A page has NUL-terminated names, and fits in any frame. The list ends at an empty or missing one.
 */
constexpr uint32_t PAGE_BYTES = 5 * (SL_NAME_BYTES_MAX + 1);
constexpr uint32_t PAGES = SL_GROUPS_MAX / 5;

static uint32_t read_page(const struct sl_engine *e, uint64_t id, uint32_t page, uint64_t now_ns,
                          struct sl_kv_item *item)
{
    char key[SL_KEY_BYTES_MAX];
    const struct sl_kv *kv = sl_engine_kv_store(e);
    const int key_bytes = sprintf(key, KEY, page);
    if (kv == nullptr || !sl_kv_get_member_key(kv, id, key, (uint32_t)key_bytes, now_ns, item))
        return 0;
    item->value[item->value_bytes] = '\0';
    return item->value_bytes;
}

int sl_candidacies_publish(struct sl_engine *e, const char *const *groups, uint32_t count)
{
    uint32_t next = 0;
    for (uint32_t page = 0; page < PAGES; page++) {
        struct sl_kv_write write = {};
        struct sl_kv_item old;
        write.key_bytes = (uint8_t)sprintf(write.bytes, KEY, page);
        char *const value = write.bytes + write.key_bytes, *end = value;
        while (next < count && end + strlen(groups[next]) < value + PAGE_BYTES)
            end = stpcpy(end, groups[next++]) + 1;
        write.value_bytes = (uint16_t)(end - value);
        const bool is_current =
            read_page(e, e->self_id, page, e->now_ns, &old) == write.value_bytes &&
            memcmp(old.value, value, write.value_bytes) == 0;
        const int error = is_current ? 0 : sl_kv_write(e, e->now_ns, &write);
        if (error != 0 || end == value)
            return error;
    }
    return 0;
}

static void scan_member(const struct sl_engine *e, uint64_t id, uint64_t now_ns,
                        sl_candidacy_fn visit, void *context)
{
    struct sl_kv_item item;
    for (uint32_t page = 0; page < PAGES && read_page(e, id, page, now_ns, &item) > 0; page++) {
        const char *const names = (const char *)item.value;
        for (const char *name = names; name < names + item.value_bytes; name += strlen(name) + 1) {
            if (sl_name_is_valid(name, strlen(name)))
                visit(context, &(struct sl_candidacy){id, name,
                                                      sl_owner_tag_read_term(e, id, name, now_ns)});
        }
    }
}

void sl_candidacies_scan(const struct sl_engine *e, uint64_t now_ns, sl_candidacy_fn visit,
                         void *context)
{
    struct sl_view_range range;
    struct sl_view_item member;
    sl_view_range_begin(&range, e->view, 1, UINT64_MAX);
    while (sl_view_range_next(&range, &member)) {
        if (sl_word_is_live(sl_view_word(e->view, member.id)))
            scan_member(e, member.id, now_ns, visit, context);
    }
}
