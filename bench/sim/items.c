/* SPDX-License-Identifier: BSD-3-Clause */
/* All versions that were ever written, found by id. */
#include "bench/sim/items.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/grow.h"
#include "bench/sim/world.h"
#include "lib/gossip/items/item.h"

#define INDEX_CELLS_MIN 64u

static void *grown(void *memory)
{
    if (memory == NULL)
        errx(1, "out of memory for soft state");
    return memory;
}

/* ---- shares of the nodes ---- */

static int compare(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return x < y ? -1 : x > y;
}

static void list_shares(struct sim_items *items, const struct sim_scenario *s)
{
    uint32_t count = 1, kept = 1;
    uint32_t *shares = grown(malloc((s->expect_count + 1) * sizeof(*shares)));
    shares[0] = SIM_USUAL_SHARE;
    for (uint32_t i = 0; i < s->expect_count; i++) {
        if (s->expects[i].kind == SIM_EXPECT_STATE)
            shares[count++] = s->expects[i].millionths;
    }
    qsort(shares, count, sizeof(*shares), compare);
    for (uint32_t i = 1; i < count; i++) {
        if (shares[i] != shares[kept - 1])
            shares[kept++] = shares[i];
    }
    items->shares = shares;
    items->share_count = kept;
}

void sim_items_create(struct sim_world *w)
{
    struct sim_items *items = &w->items;
    memset(items, 0, sizeof(*items));
    list_shares(items, w->scenario);
    items->index_cells = INDEX_CELLS_MIN;
    items->index = grown(calloc(items->index_cells, sizeof(*items->index)));
}

void sim_items_destroy(struct sim_items *items)
{
    for (uint32_t i = 0; i < items->version_count; i++)
        free(items->versions[i].cold);
    for (uint32_t i = 0; i < items->count; i++)
        free(items->all[i].reported);
    free(items->all);
    free(items->versions);
    free(items->reached_ns);
    free(items->index);
    free(items->shares);
    memset(items, 0, sizeof(*items));
}

/* ---- finding ---- */

/* Ids are hashes already. */
static uint32_t *seek(const struct sim_items *items, uint64_t id)
{
    uint32_t mask = items->index_cells - 1, cell = (uint32_t)id & mask;
    while (items->index[cell] != 0 && items->all[items->index[cell] - 1].id != id)
        cell = (cell + 1) & mask;
    return &items->index[cell];
}

struct sim_item *sim_item_find(const struct sim_items *items, uint64_t id)
{
    uint32_t found = *seek(items, id);
    return found == 0 ? NULL : &items->all[found - 1];
}

const struct sim_version *sim_version_find(const struct sim_items *items,
                                           const struct sim_item *item, uint64_t word)
{
    uint64_t wanted = sl_item_version(word);
    for (uint32_t i = item->latest; i != SIM_VERSION_NONE; i = items->versions[i].earlier) {
        uint64_t version = sl_item_version(items->versions[i].word);
        if (version <= wanted)
            return version == wanted ? &items->versions[i] : NULL;
    }
    return NULL;
}

bool sim_item_is_floor(const struct sim_world *w, const struct sim_item *item)
{
    return w->items.versions[item->latest].cold->key_bytes == 0;
}

const struct sim_version *sim_item_end(const struct sim_world *w, const struct sim_item *item)
{
    const struct sim_version *latest = &w->items.versions[item->latest];
    if (latest->word & SL_ITEM_DELETED)
        return latest;
    return item->voided_by == SIM_VERSION_NONE ? NULL : &w->items.versions[item->voided_by];
}

/* ---- writing ---- */

static void grow_index(struct sim_items *items)
{
    if (2 * items->count < items->index_cells)
        return;
    free(items->index);
    items->index_cells *= 2;
    items->index = grown(calloc(items->index_cells, sizeof(*items->index)));
    for (uint32_t i = 0; i < items->count; i++)
        *seek(items, items->all[i].id) = i + 1;
}

static struct sim_item *take_item(struct sim_world *w, const struct sl_owned_cold *cold,
                                  bool is_event)
{
    struct sim_items *items = &w->items;
    uint32_t *cell = seek(items, cold->id);
    if (*cell != 0)
        return &items->all[*cell - 1];
    items->all = sim_grow(items->all, items->count, &items->capacity, sizeof(*items->all));
    struct sim_item *item = &items->all[items->count++];
    *item = (struct sim_item){
        .id = cold->id,
        .latest = SIM_VERSION_NONE,
        .owner = sim_directory_find(&w->directory, cold->owner_id),
        .is_event = is_event,
    };
    if (is_event)
        item->reported = grown(calloc((w->scenario->node_count + 63) / 64, sizeof(uint64_t)));
    *cell = items->count;
    grow_index(items);
    return &items->all[items->count - 1];
}

static struct sl_owned_cold *copy(const struct sl_owned_cold *cold)
{
    size_t bytes = sl_owned_cold_record_bytes(cold);
    return memcpy(grown(malloc(bytes)), cold, bytes);
}

/* Links a version where it belongs: a new life whose clock went back writes lower ones. */
static void link_version(struct sim_items *items, struct sim_item *item, uint32_t added)
{
    uint32_t *link = &item->latest;
    uint64_t word = items->versions[added].word;
    while (*link != SIM_VERSION_NONE && items->versions[*link].word > word)
        link = &items->versions[*link].earlier;
    items->versions[added].earlier = *link;
    *link = added;
}

/* Each node passes each change on to a few others, by rounds that may take a quarter of its byte
 * cap (lib/gossip/node/budget.c). So if much is written at once, the last change has to wait. */
static void carry(struct sim_world *w, struct sim_version *v)
{
    const struct sl_config *c = &w->scenario->options.config;
    struct sim_items *items = &w->items;
    uint64_t bytes = (uint32_t)SL_STATE_HEAD_BYTES + v->cold->key_bytes + v->cold->value_bytes;
    uint64_t takes_ns = bytes * c->gossip_fanout * 1000000000 / (c->byte_cap / 4);
    uint64_t from_ns = items->carried_at_ns > v->at_ns ? items->carried_at_ns : v->at_ns;
    items->carrying_ns += takes_ns;
    items->carried_at_ns = from_ns + takes_ns;
    v->carried_ns = items->carrying_ns - (items->carried_at_ns - v->at_ns);
}

/* A floor must end the older items that its owner does not hold live. This does not read the
 * floor's list, so that a wrong list is noticed. */
static void void_others(struct sim_items *items, const struct sim_node *owner, uint32_t floor)
{
    const struct sl_store *store = sl_engine_fast(owner->engine)->stores[SL_STORE_SOFT];
    for (struct sim_item *item = items->all; item < items->all + items->count; item++) {
        if (item->owner == owner->number && !item->is_event &&
            item->voided_by == SIM_VERSION_NONE &&
            items->versions[item->latest].word < items->versions[floor].word &&
            !sl_owned_is_kept(sl_table_word(&store->table, item->id)))
            item->voided_by = floor;
    }
}

void sim_items_keep(void *host, enum sl_store_kind kind, uint64_t word,
                    const struct sl_owned_cold *cold)
{
    struct sim_world *w = ((struct sim_node *)host)->world;
    struct sim_items *items = &w->items;
    if (kind == SL_STORE_FACTS) /* the authority keeps facts itself */
        return;
    struct sim_item *item = take_item(w, cold, kind == SL_STORE_EVENTS);
    uint32_t number = items->version_count;
    items->versions =
        sim_grow(items->versions, number, &items->version_capacity, sizeof(*items->versions));
    items->reached_ns = sim_grow(items->reached_ns, number, &items->reached_capacity,
                                 items->share_count * sizeof(*items->reached_ns));
    items->versions[number] = (struct sim_version){
        .word = word,
        .at_ns = sim_world_ns(w),
        .cold = copy(cold),
        .item = (uint32_t)(item - items->all),
    };
    sim_copies_written(w);
    sim_estimates_written(w);
    carry(w, &items->versions[number]);
    for (uint32_t i = 0; i < items->share_count; i++)
        items->reached_ns[(size_t)number * items->share_count + i] = SIM_NEVER;
    items->version_count++;
    link_version(items, item, number);
    item->voided_by = SIM_VERSION_NONE;
    if (cold->id == cold->owner_id)
        void_others(items, host, number);
}
