/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/denied.h"

#include "lib/base/assert.h"

#define BITS_EACH   16
#define PLACES_EACH 2

#define BITS_PER_HOME  (BITS_EACH / PLACES_EACH)
#define HOMES_PER_WORD (64 / BITS_PER_HOME)

bool sl_denied_create(struct sl_denied *denied, struct sl_arena *arena, uint32_t max_ids)
{
    SL_ASSERT(max_ids >= 4 && (max_ids & (max_ids - 1)) == 0);
    denied->bit_mask = max_ids * BITS_EACH - 1;
    denied->place_mask = max_ids * PLACES_EACH - 1;
    denied->count = 0;
    denied->bits = sl_arena_take(arena, max_ids * BITS_EACH / 64, sizeof(denied->bits[0]));
    denied->ids = sl_arena_take(arena, max_ids * PLACES_EACH, sizeof(denied->ids[0]));
    return denied->ids != NULL;
}

/* Homes are in the order of the bits, so that all ids of a word of the bitmap are close
 * together. */
static uint32_t home_of(const struct sl_denied *denied, uint64_t id)
{
    return ((uint32_t)id & denied->bit_mask) / BITS_PER_HOME;
}

static uint64_t id_at(const struct sl_denied *denied, uint32_t place)
{
    return __atomic_load_n(&denied->ids[place & denied->place_mask], __ATOMIC_RELAXED);
}

bool sl_denied_search(const struct sl_denied *denied, uint64_t id)
{
    const uint32_t home = home_of(denied, id);
    for (uint32_t i = 0; i <= denied->place_mask; i++) {
        uint64_t found = id_at(denied, home + i);
        if (found == id || found == 0)
            return found == id;
    }
    return false;
}

/* The id's place, or else the first one on its way that can be used; NULL: there is none. */
static uint64_t *place_for(struct sl_denied *denied, uint64_t id)
{
    const uint32_t home = home_of(denied, id);
    uint64_t *usable = NULL;
    for (uint32_t i = 0; i <= denied->place_mask; i++) {
        uint64_t *place = &denied->ids[(home + i) & denied->place_mask];
        if (*place == id)
            return place;
        if (usable == NULL && (*place == 0 || *place == SL_DENIED_GONE))
            usable = place;
        if (*place == 0)
            break;
    }
    return usable;
}

/* Writes a word of the bitmap as the list has it, at once, so that no reader misses an id that
 * stays denied. */
static void renew_word(struct sl_denied *denied, uint64_t id)
{
    const uint32_t at = ((uint32_t)id & denied->bit_mask) / 64;
    uint64_t word = 0;
    for (uint32_t i = 0; i <= denied->place_mask; i++) {
        uint64_t other = id_at(denied, at * HOMES_PER_WORD + i);
        if (other == 0 && i >= HOMES_PER_WORD - 1)
            break; /* no search that began in this word goes on */
        uint32_t bit = (uint32_t)other & denied->bit_mask;
        if (other != 0 && other != SL_DENIED_GONE && bit / 64 == at)
            word |= 1ull << bit % 64;
    }
    __atomic_store_n(&denied->bits[at], word, __ATOMIC_RELEASE);
}

/* Frees places that no search has to pass, so that searches stay short after many changes. */
static void free_places(struct sl_denied *denied, uint32_t last)
{
    if (id_at(denied, last + 1) != 0)
        return;
    for (; id_at(denied, last) == SL_DENIED_GONE; last--)
        __atomic_store_n(&denied->ids[last & denied->place_mask], 0, __ATOMIC_RELAXED);
}

bool sl_denied_set(struct sl_denied *denied, uint64_t id, bool is_denied)
{
    SL_ASSERT(id != 0 && id != SL_DENIED_GONE);
    uint64_t *place = place_for(denied, id);
    SL_ASSERT(place != NULL); /* at most half of the places are in use */
    if ((*place == id) == is_denied)
        return true;
    if (is_denied && denied->count > denied->place_mask / PLACES_EACH)
        return false;
    __atomic_store_n(place, is_denied ? id : SL_DENIED_GONE, __ATOMIC_RELAXED);
    denied->count = is_denied ? denied->count + 1 : denied->count - 1;
    renew_word(denied, id);
    if (!is_denied)
        free_places(denied, (uint32_t)(place - denied->ids));
    return true;
}
