/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/bfd/wanted.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ports/os/allocate.h"

int sl_bfd_wanted_open(struct sl_bfd_wanted *w)
{
    struct sl_arena arena = sl_arena_dry();
    memset(w, 0, sizeof(*w));
    sl_slot_map_create(&w->map, &arena, SL_BFD_WANTED_MAX);
    w->memory = sl_arena_allocate(&arena);
    if (w->memory == NULL)
        return -ENOMEM;
    sl_slot_map_create(&w->map, &arena, SL_BFD_WANTED_MAX);
    return 0;
}

void sl_bfd_wanted_close(struct sl_bfd_wanted *w)
{
    free(w->memory);
}

static void free_place(struct sl_bfd_wanted *w, uint32_t place)
{
    w->unlinked -= w->wants[place].link == NULL;
    w->owed -= w->wants[place].owed_ns != 0;
    w->wants[place].is_taken = false;
    sl_slot_map_remove(&w->map, place);
}

static bool is_same(const struct sl_bfd_path *a, const struct sl_bfd_path *b)
{
    return memcmp(a->remote, b->remote, sizeof(a->remote)) == 0 &&
           memcmp(a->local, b->local, sizeof(a->local)) == 0 && a->interface == b->interface &&
           a->is_multihop == b->is_multihop;
}

static uint32_t find_path(const struct sl_bfd_wanted *w, const struct sl_bfd_path *path)
{
    uint32_t place = 0;
    while (place < SL_BFD_WANTED_MAX &&
           !(w->wants[place].is_taken && is_same(&w->wants[place].path, path)))
        place++;
    return place < SL_BFD_WANTED_MAX ? place : SL_ENTRY_NONE;
}

static uint32_t find_unlinked(const struct sl_bfd_wanted *w)
{
    uint32_t place = 0;
    while (w->unlinked > 0 && (!w->wants[place].is_taken || w->wants[place].link != NULL))
        place++;
    return w->unlinked > 0 ? place : SL_ENTRY_NONE;
}

/* Returns the session's discriminator. */
static uint32_t end_place(struct sl_bfd_wanted *w, uint32_t place)
{
    uint32_t discriminator = w->map.slots[place];
    free_place(w, place);
    return discriminator;
}

int sl_bfd_wanted_add(struct sl_bfd_wanted *w, const struct sl_bfd_config *config, const void *link,
                      uint32_t *replaced)
{
    *replaced = 0;
    sl_bfd_wanted_remove(w, config->discriminator);
    uint32_t same = find_path(w, &config->path);
    if (same != SL_ENTRY_NONE && w->wants[same].link != NULL)
        return -EADDRINUSE;
    if (same == SL_ENTRY_NONE && w->map.count == SL_BFD_WANTED_MAX)
        same = find_unlinked(w);
    if (same != SL_ENTRY_NONE)
        *replaced = end_place(w, same);
    uint32_t place = sl_slot_map_add(&w->map, config->discriminator);
    if (place == SL_ENTRY_NONE)
        return -ENOSPC;
    w->wants[place] = (struct sl_bfd_want){.is_taken = true, .link = link, .path = config->path};
    return 0;
}

void sl_bfd_wanted_remove(struct sl_bfd_wanted *w, uint32_t discriminator)
{
    uint32_t place = sl_slot_map_find(&w->map, discriminator);
    if (place != SL_ENTRY_NONE)
        free_place(w, place);
}

void sl_bfd_wanted_unlink(struct sl_bfd_wanted *w, const void *link, uint64_t now_ns)
{
    for (uint32_t i = 0; i < SL_BFD_WANTED_MAX; i++) {
        struct sl_bfd_want *want = &w->wants[i];
        if (!want->is_taken || want->link != link)
            continue;
        want->link = NULL;
        want->unlinked_ns = now_ns;
        w->unlinked++;
    }
}

uint32_t sl_bfd_wanted_take_old(struct sl_bfd_wanted *w, uint64_t now_ns)
{
    if (now_ns < w->awaited_ns + SL_BFD_WANTED_KEPT_NS)
        return 0;
    for (uint32_t i = 0; w->unlinked > 0 && i < SL_BFD_WANTED_MAX; i++) {
        uint32_t place = w->next;
        const struct sl_bfd_want *want = &w->wants[place];
        w->next = (place + 1) % SL_BFD_WANTED_MAX;
        if (!want->is_taken || want->link != NULL ||
            now_ns - want->unlinked_ns < SL_BFD_WANTED_KEPT_NS)
            continue;
        return end_place(w, place);
    }
    return 0;
}

/* ---- states that bfdd is owed ---- */

static void owe(struct sl_bfd_wanted *w, struct sl_bfd_want *want, uint64_t at_ns)
{
    w->owed += want->owed_ns == 0;
    want->owed_ns = at_ns;
}

void sl_bfd_wanted_owe(struct sl_bfd_wanted *w, uint32_t discriminator, uint64_t at_ns)
{
    uint32_t place = sl_slot_map_find(&w->map, discriminator);
    if (place != SL_ENTRY_NONE)
        owe(w, &w->wants[place], at_ns);
}

/* A Down that is being held back keeps its time. */
void sl_bfd_wanted_owe_all(struct sl_bfd_wanted *w, uint64_t at_ns)
{
    for (uint32_t i = 0; i < SL_BFD_WANTED_MAX; i++) {
        struct sl_bfd_want *want = &w->wants[i];
        if (want->is_taken && want->link != NULL && want->owed_ns == 0)
            owe(w, want, at_ns);
    }
}

bool sl_bfd_wanted_owes(const struct sl_bfd_wanted *w, uint32_t discriminator)
{
    uint32_t place = sl_slot_map_find(&w->map, discriminator);
    return place != SL_ENTRY_NONE && w->wants[place].owed_ns != 0;
}

void sl_bfd_wanted_told(struct sl_bfd_wanted *w, uint32_t discriminator)
{
    uint32_t place = sl_slot_map_find(&w->map, discriminator);
    if (place == SL_ENTRY_NONE)
        return;
    w->owed -= w->wants[place].owed_ns != 0;
    w->wants[place].owed_ns = 0;
}

uint32_t sl_bfd_wanted_due(const struct sl_bfd_wanted *w, uint64_t now_ns)
{
    for (uint32_t i = 0; w->owed > 0 && i < SL_BFD_WANTED_MAX; i++) {
        const struct sl_bfd_want *want = &w->wants[i];
        if (want->is_taken && want->owed_ns != 0 && want->owed_ns <= now_ns)
            return w->map.slots[i];
    }
    return 0;
}

uint32_t sl_bfd_wanted_next(const struct sl_bfd_wanted *w, uint32_t *place)
{
    for (; *place < SL_BFD_WANTED_MAX; ++*place) {
        const struct sl_bfd_want *want = &w->wants[*place];
        if (want->is_taken && want->link != NULL && want->owed_ns == 0)
            return w->map.slots[(*place)++];
    }
    return 0;
}
