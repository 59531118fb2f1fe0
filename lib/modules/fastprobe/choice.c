/* SPDX-License-Identifier: BSD-3-Clause */
/* Which members are fast neighbours: those whose name, zone or tag the configuration names. */
#include "lib/modules/fastprobe/choice.h"

#include <string.h>

#include "lib/api/tags.h"
#include "lib/gossip/items/owned_state.h"
#include "lib/modules/fastprobe/near_state.h"

#define SEEK_NS    10000000ull
#define SEEK_SLOTS 64

/* Looks for members that have no place, and counts them. */
static void seek_again(struct sl_engine *e)
{
    struct sl_near *near = e->near;
    near->seeks_again = sl_timer_is_set(&near->seek_timer);
    if (near->seeks_again)
        return;
    near->cursor = near->left_out = 0;
    sl_timer_set(&e->timers, &near->seek_timer, e->now_ns + SEEK_NS);
}

void sl_near_choose(struct sl_engine *e)
{
    struct sl_near *near = e->near;
    const struct sl_near_config *c = near->config;
    uint64_t one_bytes = sl_near_cap_bytes(c, 1);
    uint64_t room = e->config.byte_cap / one_bytes;
    near->room = room < SL_NEAR_MAX ? (uint32_t)room : SL_NEAR_MAX;
    for (uint32_t i = 0; i < c->name_count; i++)
        near->listed[i] = sl_member_id(&e->cluster, c->names[i], strlen(c->names[i]));
}

/* ---- names, zones, tags ---- */

static bool is_listed(const struct sl_near *near, uint64_t id)
{
    for (uint32_t i = 0; i < near->config->name_count; i++) {
        if (near->listed[i] == id)
            return true;
    }
    return false;
}

static bool is_of_own_zone(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold(e->view, slot);
    const char *own = e->config.zone;
    return sl_engine_zone_id(e, cold->text + cold->name_bytes, cold->zone_bytes) ==
           sl_engine_zone_id(e, own, strlen(own));
}

static bool has_tag(const struct sl_engine *e, uint64_t id)
{
    const struct sl_owned *o = sl_owned_of(e, SL_STORE_SOFT);
    const char *tag = e->near->config->tag, *equals = strchr(tag, '=');
    if (o == NULL || equals == NULL)
        return false;
    char key[SL_KEY_BYTES_MAX + 1] = SL_TAG_PREFIX;
    uint32_t key_bytes = SL_TAG_PREFIX_BYTES + (uint32_t)(equals - tag);
    memcpy(key + SL_TAG_PREFIX_BYTES, tag, (size_t)(equals - tag));
    uint64_t word, item_id = sl_item_id(&e->cluster, id, key, key_bytes);
    uint32_t slot = sl_store_find(&o->store, item_id, &word);
    if (slot == SL_SLOT_NONE || word & SL_ITEM_DELETED)
        return false;
    const struct sl_owned_cold *cold = sl_owned_cold(o, slot, item_id, word);
    if (cold->has_ttl && sl_owned_left_ms(cold, e->now_ns) == 0) /* the tag is just being deleted */
        return false;
    return cold->value_bytes == strlen(equals + 1) &&
           memcmp(cold->text + cold->key_bytes, equals + 1, cold->value_bytes) == 0;
}

static bool is_wanted(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_near_config *c = e->near->config;
    uint64_t id = sl_view_slot_id(e->view, slot);
    return is_listed(e->near, id) || (c->own_zone != 0 && is_of_own_zone(e, slot)) ||
           (c->tag[0] != '\0' && has_tag(e, id));
}

/* ---- entries ---- */

static struct sl_near_peer *find(const struct sl_engine *e, uint32_t slot)
{
    uint32_t entry = sl_slot_map_find(&e->near->map, slot);
    return entry == SL_ENTRY_NONE ? NULL : &e->near->peers[entry];
}

static void set_dead(struct sl_near *near, struct sl_near_peer *p, bool is_dead)
{
    near->dead += (uint32_t)is_dead - (uint32_t)p->is_dead;
    p->is_dead = is_dead;
}

static void release(struct sl_engine *e, struct sl_near_peer *p)
{
    struct sl_near_figures *f = sl_near_figures_of(e->near, p);
    sl_near_stop(e, p);
    sl_near_set_state(e, p, SL_NEAR_NONE);
    uint64_t *const fields[] = {&f->id, &f->round_trip_ns, &f->usual_ns, &f->lost_ppm, &f->flaps};
    for (uint32_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
        __atomic_store_n(fields[i], 0, __ATOMIC_RELAXED);
    p->id = 0;
    set_dead(e->near, p, false);
    sl_slot_map_remove(&e->near->map, (uint32_t)(p - e->near->peers));
}

/* Releases the place of the dead neighbour that has been silent longest. */
static void take_place_of_dead(struct sl_engine *e)
{
    struct sl_near *near = e->near;
    struct sl_near_peer *oldest = NULL;
    for (uint32_t i = 0; i < SL_NEAR_MAX; i++) {
        struct sl_near_peer *p = &near->peers[i];
        if (p->is_dead && (oldest == NULL || p->heard_ns < oldest->heard_ns))
            oldest = p;
    }
    release(e, oldest);
}

/* false: there is no place. */
static bool add(struct sl_engine *e, uint32_t slot)
{
    struct sl_near *near = e->near;
    if (near->map.count >= near->room && near->dead > 0)
        take_place_of_dead(e);
    uint32_t entry =
        near->map.count < near->room ? sl_slot_map_add(&near->map, slot) : SL_ENTRY_NONE;
    if (entry == SL_ENTRY_NONE)
        return false;
    struct sl_near_peer *p = &near->peers[entry];
    *p = (struct sl_near_peer){.timer = p->timer,
                               .id = sl_view_slot_id(e->view, slot),
                               .slot = slot,
                               .heard_ns = e->now_ns,
                               .stood_ns = near->stood_ns};
    sl_near_set_state(e, p, SL_NEAR_STARTING);
    __atomic_store_n(&near->figures[entry].id, p->id, __ATOMIC_RELEASE);
    sl_near_start(e, p);
    return true;
}

/* A place has become free, or may be taken. */
static void seek_if_left_out(struct sl_engine *e)
{
    if (e->near->left_out != 0 || e->stats.near_left_out != 0)
        seek_again(e);
}

static void compare(struct sl_engine *e, uint32_t slot)
{
    struct sl_near_peer *p = find(e, slot);
    bool wanted = slot != e->self_slot && is_wanted(e, slot);
    if (p == NULL && wanted) {
        if (!add(e, slot))
            seek_again(e);
    } else if (p != NULL && !wanted) {
        release(e, p);
        seek_if_left_out(e);
    } else if (p != NULL && p->is_dead) {
        set_dead(e->near, p, false);
        sl_near_start(e, p);
    }
}

void sl_near_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (e->near == NULL)
        return;
    if (sl_word_is_live(word)) {
        compare(e, slot);
        return;
    }
    struct sl_near_peer *p = find(e, slot);
    if (p == NULL)
        return;
    sl_near_gone(e, p);
    sl_near_stop(e, p);
    set_dead(e->near, p, true);
    if (word == 0 || sl_word_status(word) == SL_LEFT)
        release(e, p);
    seek_if_left_out(e);
}

void sl_near_observe_tag(struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    uint32_t slot = sl_view_find(e->view, id, &word);
    if (e->near != NULL && slot != SL_SLOT_NONE && sl_word_is_live(word))
        compare(e, slot);
}

/* Gives the member a place if it should have one. Returns true if no place is free. */
static bool lacks_place(struct sl_engine *e, uint32_t slot)
{
    return sl_word_is_live(sl_view_slot_word(e->view, slot)) && slot != e->self_slot &&
           find(e, slot) == NULL && is_wanted(e, slot) && !add(e, slot);
}

void sl_near_seek(struct sl_engine *e)
{
    struct sl_near *near = e->near;
    uint32_t end = near->cursor + SEEK_SLOTS;
    end = end < e->config.max_members ? end : e->config.max_members;
    sl_timer_set(&e->timers, &near->seek_timer, e->now_ns + SEEK_NS);
    for (; near->cursor < end; near->cursor++)
        near->left_out += lacks_place(e, near->cursor);
    if (end < e->config.max_members)
        return;
    sl_timer_cancel(&e->timers, &near->seek_timer);
    __atomic_store_n(&e->stats.near_left_out, near->left_out, __ATOMIC_RELAXED);
    if (near->seeks_again)
        seek_again(e);
}
