/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/rumor/rumors.h"

#include "lib/base/assert.h"

static_assert(SL_SENDS_MAX == 64, "used_lists is a 64-bit bitmap");

static const struct sl_rumor_list empty_list = {SL_ENTRY_NONE, SL_ENTRY_NONE};

void sl_rumors_create(struct sl_rumors *rumors, struct sl_arena *arena, uint32_t capacity)
{
    sl_slot_map_create(&rumors->map, arena, capacity);
    rumors->all = sl_arena_alloc(arena, capacity, sizeof(rumors->all[0]));
    rumors->version = 0;
    rumors->pushed_count = 0;
    rumors->pull_only = empty_list;
    for (int c = 0; c < SL_CLASS_COUNT; c++) {
        rumors->used_lists[c] = 0;
        for (int s = 0; s < SL_SENDS_MAX; s++)
            rumors->lists[c][s] = empty_list;
    }
}

static struct sl_rumor_list *get_list(struct sl_rumors *rumors, const struct sl_rumor *rumor)
{
    return rumor->pushed ? &rumors->lists[rumor->traffic][rumor->sends] : &rumors->pull_only;
}

static void prepend_entry(struct sl_rumors *rumors, uint32_t entry)
{
    struct sl_rumor *rumor = &rumors->all[entry];
    struct sl_rumor_list *list = get_list(rumors, rumor);
    rumor->previous = SL_ENTRY_NONE;
    rumor->next = list->head;
    *(list->head == SL_ENTRY_NONE ? &list->tail : &rumors->all[list->head].previous) = entry;
    list->head = entry;
    rumors->pushed_count += rumor->pushed;
    rumors->used_lists[rumor->traffic] |= (uint64_t)rumor->pushed << rumor->sends;
}

static void unlink_entry(struct sl_rumors *rumors, uint32_t entry)
{
    struct sl_rumor *rumor = &rumors->all[entry];
    struct sl_rumor_list *list = get_list(rumors, rumor);
    uint32_t previous = rumor->previous, next = rumor->next;
    *(previous == SL_ENTRY_NONE ? &list->head : &rumors->all[previous].next) = next;
    *(next == SL_ENTRY_NONE ? &list->tail : &rumors->all[next].previous) = previous;
    rumors->pushed_count -= rumor->pushed;
    if (rumor->pushed && list->head == SL_ENTRY_NONE)
        rumors->used_lists[rumor->traffic] &= ~(1ull << rumor->sends);
}

static void remove_entry(struct sl_rumors *rumors, uint32_t entry)
{
    unlink_entry(rumors, entry);
    sl_slot_map_remove(&rumors->map, entry);
    rumors->version++;
}

/*
 * Find the most-sent rumor of the lowest-priority class. A membership rumor never evicts one of its
 * own class. Other classes do, or a single member could monopolize the table.
 */
static uint32_t find_pushed_victim(const struct sl_rumors *rumors, enum sl_class traffic,
                                   uint32_t sends)
{
    for (int c = SL_CLASS_COUNT - 1; c >= (int)traffic; c--) {
        if (rumors->used_lists[c] == 0)
            continue;
        const uint32_t max = 63 - (uint32_t)__builtin_clzll(rumors->used_lists[c]);
        if (c > (int)traffic || (c > SL_CLASS_MEMBERSHIP && max > sends))
            return rumors->lists[c][max].tail;
    }
    return SL_ENTRY_NONE;
}

/* Return the oldest pull-only rumor. Only membership rumors may evict membership rumors. */
static uint32_t find_pull_only_victim(const struct sl_rumors *rumors, enum sl_class traffic)
{
    uint32_t oldest = rumors->pull_only.tail;
    bool is_evictable = traffic <= SL_CLASS_MEMBERSHIP || oldest == SL_ENTRY_NONE ||
                        rumors->all[oldest].traffic > SL_CLASS_MEMBERSHIP;
    return is_evictable ? oldest : SL_ENTRY_NONE;
}

static uint32_t alloc_entry(struct sl_rumors *rumors, uint32_t item, enum sl_class traffic,
                            uint32_t sends)
{
    if (rumors->map.count == rumors->map.capacity) {
        uint32_t victim = find_pull_only_victim(rumors, traffic);
        if (victim == SL_ENTRY_NONE)
            victim = find_pushed_victim(rumors, traffic, sends);
        if (victim == SL_ENTRY_NONE)
            return SL_ENTRY_NONE;
        remove_entry(rumors, victim);
    }
    return sl_slot_map_add(&rumors->map, item);
}

bool sl_rumors_add(struct sl_rumors *rumors, uint32_t item, uint8_t record_type,
                   enum sl_class traffic, uint64_t accuser_id, uint32_t sends)
{
    SL_ASSERT(sends < SL_SENDS_MAX);
    uint32_t entry = sl_slot_map_find(&rumors->map, item);
    if (entry != SL_ENTRY_NONE)
        unlink_entry(rumors, entry);
    else
        entry = alloc_entry(rumors, item, traffic, sends);
    if (entry == SL_ENTRY_NONE)
        return false;
    struct sl_rumor *rumor = &rumors->all[entry];
    rumor->accuser_id = accuser_id;
    rumor->record_type = record_type;
    rumor->traffic = (uint8_t)traffic;
    rumor->sends = (uint8_t)sends;
    rumor->pushed = true;
    prepend_entry(rumors, entry);
    rumors->version++;
    return true;
}

void sl_rumors_remove(struct sl_rumors *rumors, uint32_t item)
{
    uint32_t entry = sl_slot_map_find(&rumors->map, item);
    if (entry != SL_ENTRY_NONE)
        remove_entry(rumors, entry);
}

void sl_rumors_remove_class(struct sl_rumors *rumors, enum sl_class traffic)
{
    while (rumors->used_lists[traffic] != 0)
        remove_entry(rumors,
                     rumors->lists[traffic][__builtin_ctzll(rumors->used_lists[traffic])].head);
    for (uint32_t entry = rumors->pull_only.head, next; entry != SL_ENTRY_NONE; entry = next) {
        next = rumors->all[entry].next;
        if (rumors->all[entry].traffic == traffic)
            remove_entry(rumors, entry);
    }
}

uint32_t sl_rumors_first_with_min_sends(const struct sl_rumors *rumors, enum sl_class traffic,
                                        uint32_t sends)
{
    uint64_t used = sends < SL_SENDS_MAX ? rumors->used_lists[traffic] >> sends : 0;
    return used == 0 ? SL_ENTRY_NONE
                     : rumors->lists[traffic][sends + (uint32_t)__builtin_ctzll(used)].head;
}

uint32_t sl_rumors_next_in_class(const struct sl_rumors *rumors, enum sl_class traffic,
                                 uint32_t entry)
{
    if (entry == SL_ENTRY_NONE)
        return sl_rumors_first_with_min_sends(rumors, traffic, 0);
    const struct sl_rumor *rumor = &rumors->all[entry];
    if (rumor->next != SL_ENTRY_NONE)
        return rumor->next;
    return sl_rumors_first_with_min_sends(rumors, traffic, rumor->sends + 1u);
}

uint32_t sl_rumors_next_pull_only(const struct sl_rumors *rumors, uint32_t entry)
{
    return entry == SL_ENTRY_NONE ? rumors->pull_only.head : rumors->all[entry].next;
}

static void make_pull_only(struct sl_rumors *rumors, uint32_t entry, uint64_t pull_only_until_ns)
{
    unlink_entry(rumors, entry);
    rumors->all[entry].pushed = false;
    rumors->all[entry].pull_only_until_ns = pull_only_until_ns;
    prepend_entry(rumors, entry);
    rumors->version++;
}

void sl_rumors_add_sends(struct sl_rumors *rumors, uint32_t entry, uint32_t sends, uint32_t limit,
                         uint64_t pull_only_until_ns)
{
    struct sl_rumor *rumor = &rumors->all[entry];
    uint32_t total = rumor->sends + sends;
    SL_ASSERT(rumor->pushed);
    if (total >= limit || total >= SL_SENDS_MAX) {
        make_pull_only(rumors, entry, pull_only_until_ns);
        return;
    }
    unlink_entry(rumors, entry);
    rumor->sends = (uint8_t)total;
    prepend_entry(rumors, entry);
}

void sl_rumors_make_pull_only(struct sl_rumors *rumors, uint32_t item, uint64_t pull_only_until_ns)
{
    uint32_t entry = sl_slot_map_find(&rumors->map, item);
    if (entry != SL_ENTRY_NONE && rumors->all[entry].pushed)
        make_pull_only(rumors, entry, pull_only_until_ns);
}

void sl_rumors_expire(struct sl_rumors *rumors, uint64_t now_ns, uint32_t max)
{
    while (max-- > 0 && rumors->pull_only.tail != SL_ENTRY_NONE &&
           rumors->all[rumors->pull_only.tail].pull_only_until_ns <= now_ns)
        remove_entry(rumors, rumors->pull_only.tail);
}
