/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/host/owner_tag.h"

#include "lib/gossip/kv/kv.h"
#include "lib/gossip/node/core.h"
#include "lib/starling/group.h"

#define ENTRY_BYTES 12 /* the hash of a group's name, and the term */
#define KEY_BYTES   sizeof(SL_OWNER_KEY_PREFIX)
#define PAGES       (SL_GROUPS_MAX / SL_OWNER_PAGE_TERMS)

static_assert(SL_GROUPS_MAX % SL_OWNER_PAGE_TERMS == 0 && PAGES <= 10, "a page has one digit");

const char *sl_owner_tag_parse(const char *selector)
{
    const size_t bytes = strlen(SL_OWNER_TAG "=");
    return strncmp(selector, SL_OWNER_TAG "=", bytes) == 0 ? selector + bytes : NULL;
}

static void format_key(char key[KEY_BYTES], uint32_t page)
{
    memcpy(key, SL_OWNER_KEY_PREFIX, KEY_BYTES);
    key[KEY_BYTES - 1] = (char)('0' + page);
}

int sl_owner_tag_publish(struct sl_engine *e, uint32_t page, const uint32_t *names,
                         const uint64_t *terms, uint32_t count)
{
    struct sl_kv_write write = {.key_bytes = KEY_BYTES,
                                .value_bytes = (uint16_t)(count * ENTRY_BYTES)};
    format_key(write.bytes, page);
    for (uint32_t i = 0; i < count; i++) {
        uint8_t *entry = (uint8_t *)write.bytes + KEY_BYTES + i * ENTRY_BYTES;
        sl_be32_store(entry, names[i]);
        sl_be64_store(entry + 4, terms[i]);
    }
    return sl_kv_write(e, e->now_ns, &write);
}

uint64_t sl_owner_tag_read_listing(const struct sl_engine *e, uint64_t id, const char *group,
                                   uint64_t now_ns)
{
    const struct sl_kv *kv = sl_engine_kv_store(e);
    if (kv == NULL || !sl_word_is_live(sl_view_word(e->view, id)))
        return 0;
    const uint32_t hash =
        (uint32_t)sl_cluster_hash(&e->cluster, SL_HASH_GROUP_NAME, group, strlen(group));
    for (uint32_t page = 0; page < PAGES; page++) {
        char key[KEY_BYTES];
        struct sl_kv_item item;
        format_key(key, page);
        if (!sl_kv_get_member_key(kv, id, key, sizeof(key), now_ns, &item))
            continue;
        for (uint32_t at = 0; at + ENTRY_BYTES <= item.value_bytes; at += ENTRY_BYTES) {
            if (sl_be32_load(item.value + at) == hash + (hash == 0))
                return sl_be64_load(item.value + at + 4) % (1ull << 53);
        }
    }
    return 0;
}

uint64_t sl_owner_tag_read_term(const struct sl_engine *e, uint64_t id, const char *group,
                                uint64_t now_ns)
{
    const uint64_t term = sl_owner_tag_read_listing(e, id, group, now_ns);
    return term != 0 && !sl_engine_id_is_excluded(e, id) ? term : 0;
}

bool sl_owner_tag_matches(const struct sl_engine *e, uint64_t id, const char *group,
                          uint64_t now_ns)
{
    const uint64_t term = sl_owner_tag_read_term(e, id, group, now_ns);
    struct sl_view_range range;
    struct sl_view_item member;
    sl_view_range_begin(&range, e->view, 1, UINT64_MAX);
    while (term != 0 && sl_view_range_next(&range, &member)) {
        const uint64_t other = sl_owner_tag_read_term(e, member.id, group, now_ns);
        if (other > term || (other == term && member.id < id))
            return false;
    }
    return term != 0;
}
