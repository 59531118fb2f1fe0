/* SPDX-License-Identifier: BSD-3-Clause */
/* Registry of the sessions requested by bfdd. */
#include "ports/modules/bfd/registry.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ports/os/allocate.h"

int sl_bfd_registry_init(struct sl_bfd_registry *registry)
{
    struct sl_arena arena = sl_arena_for_sizing();
    memset(registry, 0, sizeof(*registry));
    sl_slot_map_create(&registry->map, &arena, SL_BFD_REGISTRY_MAX);
    registry->memory = sl_arena_allocate(&arena);
    if (registry->memory == NULL)
        return -ENOMEM;
    sl_slot_map_create(&registry->map, &arena, SL_BFD_REGISTRY_MAX);
    return 0;
}

void sl_bfd_registry_destroy(struct sl_bfd_registry *registry)
{
    free(registry->memory);
}

static void free_slot(struct sl_bfd_registry *registry, uint32_t slot)
{
    registry->unlinked -= registry->entries[slot].link == NULL;
    registry->pending_reports -= registry->entries[slot].report_due_ns != 0;
    registry->entries[slot].in_use = false;
    sl_slot_map_remove(&registry->map, slot);
}

static bool is_same_path(const struct sl_bfd_path *a, const struct sl_bfd_path *b)
{
    return memcmp(a->remote, b->remote, sizeof(a->remote)) == 0 &&
           memcmp(a->local, b->local, sizeof(a->local)) == 0 && a->interface == b->interface &&
           a->is_multihop == b->is_multihop;
}

static uint32_t find_slot_by_path(const struct sl_bfd_registry *registry,
                                  const struct sl_bfd_path *path)
{
    uint32_t slot = 0;
    while (slot < SL_BFD_REGISTRY_MAX &&
           !(registry->entries[slot].in_use && is_same_path(&registry->entries[slot].path, path)))
        slot++;
    return slot < SL_BFD_REGISTRY_MAX ? slot : SL_ENTRY_NONE;
}

static uint32_t find_orphaned_session_slot(const struct sl_bfd_registry *registry)
{
    uint32_t slot = 0;
    while (registry->unlinked > 0 &&
           (!registry->entries[slot].in_use || registry->entries[slot].link != NULL))
        slot++;
    return registry->unlinked > 0 ? slot : SL_ENTRY_NONE;
}

/* Remove the session in `slot`, and return its discriminator. */
static uint32_t evict_slot(struct sl_bfd_registry *registry, uint32_t slot)
{
    uint32_t discriminator = registry->map.slots[slot];
    free_slot(registry, slot);
    return discriminator;
}

int sl_bfd_registry_add(struct sl_bfd_registry *registry, const struct sl_bfd_config *config,
                        const void *link, uint32_t *replaced)
{
    *replaced = 0;
    sl_bfd_registry_remove(registry, config->discriminator);
    uint32_t same = find_slot_by_path(registry, &config->path);
    if (same != SL_ENTRY_NONE && registry->entries[same].link != NULL)
        return -EADDRINUSE;
    if (same == SL_ENTRY_NONE && registry->map.count == SL_BFD_REGISTRY_MAX)
        same = find_orphaned_session_slot(registry);
    if (same != SL_ENTRY_NONE)
        *replaced = evict_slot(registry, same);
    uint32_t slot = sl_slot_map_add(&registry->map, config->discriminator);
    if (slot == SL_ENTRY_NONE)
        return -ENOSPC;
    registry->entries[slot] =
        (struct sl_bfd_registry_entry){.in_use = true, .link = link, .path = config->path};
    return 0;
}

void sl_bfd_registry_remove(struct sl_bfd_registry *registry, uint32_t discriminator)
{
    uint32_t slot = sl_slot_map_find(&registry->map, discriminator);
    if (slot != SL_ENTRY_NONE)
        free_slot(registry, slot);
}

void sl_bfd_registry_detach_link(struct sl_bfd_registry *registry, const void *link,
                                 uint64_t now_ns)
{
    for (uint32_t i = 0; i < SL_BFD_REGISTRY_MAX; i++) {
        struct sl_bfd_registry_entry *entry = &registry->entries[i];
        if (!entry->in_use || entry->link != link)
            continue;
        entry->link = NULL;
        entry->unlinked_ns = now_ns;
        registry->unlinked++;
    }
}

uint32_t sl_bfd_registry_pop_expired(struct sl_bfd_registry *registry, uint64_t now_ns)
{
    if (now_ns < registry->awaited_ns + SL_BFD_REGISTRY_GRACE_NS)
        return 0;
    for (uint32_t i = 0; registry->unlinked > 0 && i < SL_BFD_REGISTRY_MAX; i++) {
        uint32_t slot = registry->next;
        const struct sl_bfd_registry_entry *entry = &registry->entries[slot];
        registry->next = (slot + 1) % SL_BFD_REGISTRY_MAX;
        if (!entry->in_use || entry->link != NULL ||
            now_ns - entry->unlinked_ns < SL_BFD_REGISTRY_GRACE_NS)
            continue;
        return evict_slot(registry, slot);
    }
    return 0;
}

/* ---- Scheduled state reports ---- */

static void schedule_report(struct sl_bfd_registry *registry, struct sl_bfd_registry_entry *entry,
                            uint64_t at_ns)
{
    registry->pending_reports += entry->report_due_ns == 0;
    entry->report_due_ns = at_ns;
}

void sl_bfd_registry_schedule_report(struct sl_bfd_registry *registry, uint32_t discriminator,
                                     uint64_t at_ns)
{
    uint32_t slot = sl_slot_map_find(&registry->map, discriminator);
    if (slot != SL_ENTRY_NONE)
        schedule_report(registry, &registry->entries[slot], at_ns);
}

/* Reports that are already scheduled keep their deadline. */
void sl_bfd_registry_schedule_all_reports(struct sl_bfd_registry *registry, uint64_t at_ns)
{
    for (uint32_t i = 0; i < SL_BFD_REGISTRY_MAX; i++) {
        struct sl_bfd_registry_entry *entry = &registry->entries[i];
        if (entry->in_use && entry->link != NULL && entry->report_due_ns == 0)
            schedule_report(registry, entry, at_ns);
    }
}

bool sl_bfd_registry_has_pending_report(const struct sl_bfd_registry *registry,
                                        uint32_t discriminator)
{
    uint32_t slot = sl_slot_map_find(&registry->map, discriminator);
    return slot != SL_ENTRY_NONE && registry->entries[slot].report_due_ns != 0;
}

void sl_bfd_registry_mark_reported(struct sl_bfd_registry *registry, uint32_t discriminator)
{
    uint32_t slot = sl_slot_map_find(&registry->map, discriminator);
    if (slot == SL_ENTRY_NONE)
        return;
    registry->pending_reports -= registry->entries[slot].report_due_ns != 0;
    registry->entries[slot].report_due_ns = 0;
}

uint32_t sl_bfd_registry_next_due_report(const struct sl_bfd_registry *registry, uint64_t now_ns)
{
    for (uint32_t i = 0; registry->pending_reports > 0 && i < SL_BFD_REGISTRY_MAX; i++) {
        const struct sl_bfd_registry_entry *entry = &registry->entries[i];
        if (entry->in_use && entry->report_due_ns != 0 && entry->report_due_ns <= now_ns)
            return registry->map.slots[i];
    }
    return 0;
}

uint32_t sl_bfd_registry_next_resendable(const struct sl_bfd_registry *registry, uint32_t *slot)
{
    for (; *slot < SL_BFD_REGISTRY_MAX; ++*slot) {
        const struct sl_bfd_registry_entry *entry = &registry->entries[*slot];
        if (entry->in_use && entry->link != NULL && entry->report_due_ns == 0)
            return registry->map.slots[(*slot)++];
    }
    return 0;
}
