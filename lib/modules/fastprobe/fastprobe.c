/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * PINGs to fast neighbors. Intervals are shortened by up to a quarter at random (RFC 5880, section
 * 6.8.7). PINGs leave at MOMENTS fixed moments of an interval. With 256 neighbors, one step of the
 * engine then sends about nine, which costs less than a step for each.
 *
 * A neighbor that misses an answer, or whose path has lost a frame, gets ten times as many PINGs
 * for a while. So a random loss does not bring it down, and a loss of 1 % is confirmed soon. The
 * extra PINGs of a second are at most EXTRA times the usual ones: a neighbor that often pauses
 * gets them from all its probers, and the least byte cap (sl_fastprobe_cap_bytes) lets it answer no
 * more.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include <string.h>

#include "lib/api/macros.h"
#include "lib/api/tags.h"
#include "lib/base/bounds.h"
#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/kv/soft.h"
#include "lib/modules/fastprobe/fastprobe_state.h"

#define NUMBERS \
    (SL_FASTPROBE_MAX * SL_QUALITY_PINGS) /* on the wire: index, then the PING's place */
#define HURRY   10
#define MOMENTS 32
#define EXTRA   3

_Static_assert((NUMBERS & (NUMBERS - 1)) == 0, "the low bits of a number say which PING it is");

/* At most about one neighbor in HURRY is hurried, so the hurried ones get no more PINGs than all
 * neighbors usually do. A far neighbor is never hurried, because its answers would come after
 * their PINGs were forgotten. When a plane fails, all neighbors need the other one at once. */
static bool may_hurry(const struct sl_fastprobe *fastprobe, const struct sl_fastprobe_peer *p)
{
    const bool has_room =
        p->is_hurried || p->has_switched || fastprobe->hurried <= fastprobe->map.count / HURRY;
    bool is_far = p->round_trip.smoothed_ns > 3 * fastprobe->config->interval_ns;
    return !is_far && p->extra > 0 && has_room;
}

/* Each usual PING allows EXTRA more later; the credit is limited to one second. */
static void count_extra(const struct sl_fastprobe *fastprobe, struct sl_fastprobe_peer *p)
{
    if (p->is_hurried)
        p->extra -= p->extra > 0;
    else if (p->extra < EXTRA * SL_SECOND_NS / fastprobe->config->interval_ns)
        p->extra += EXTRA;
}

static void set_hurried(struct sl_fastprobe *fastprobe, struct sl_fastprobe_peer *p,
                        bool is_hurried)
{
    fastprobe->hurried += (uint32_t)is_hurried - (uint32_t)p->is_hurried;
    p->is_hurried = is_hurried;
}

/* Begins to probe a neighbor. */
static void fastprobe_start(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    uint64_t interval_ns = e->fastprobe->config->interval_ns;
    p->next_ns = e->now_ns + sl_random_next(&e->random) % interval_ns;
    sl_timer_set(&e->timers, &p->timer, p->next_ns);
}

static void fastprobe_stop(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    set_hurried(e->fastprobe, p, false);
    sl_timer_cancel(&e->timers, &p->timer);
}

/* The PINGs take turns between the planes in which the neighbor answers, so both paths are
 * watched. */
static struct sl_endpoint next_address(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    const uint32_t other = p->endpoint.plane ^ 1u;
    if (e->planes == NULL || !sl_view_is_validated_in(e->view, p->slot, other) ||
        sl_paths_is_down(&e->planes->paths, p->slot, other))
        return sl_engine_endpoint(e, p->slot);
    if (!p->has_switched && sl_fastprobe_has_missed(e, p)) {
        p->has_switched = true;
        p->missed_plane = (uint8_t)p->endpoint.plane;
    }
    const struct sl_endpoint at = sl_engine_endpoint_in(e, p->slot, other);
    return sl_endpoint_is_set(&at) ? at : sl_engine_endpoint(e, p->slot);
}

/* A neighbor that has moved knows the numbers of earlier PINGs, and could send their answers in
 * the name of its new address. */
static void choose_address(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    const struct sl_endpoint before = p->endpoint;
    p->endpoint = next_address(e, p);
    if (sl_view_is_validated(e->view, p->slot) || sl_endpoint_equal(&before, &p->endpoint))
        return;
    for (uint32_t i = 0; i < SL_QUALITY_PINGS; i++)
        p->pings[i].number = 0;
}

/* false: this node could not send the PING. An address that has not answered gets only one a
 * second, which is no excuse for its silence. */
static bool send_ping(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    struct sl_buffer buffer;
    uint32_t length, index = (uint32_t)(p - e->fastprobe->peers);
    choose_address(e, p);
    if (e->is_revoked || !sl_endpoint_is_set(&p->endpoint))
        return false;
    if (!sl_view_is_validated(e->view, p->slot) &&
        (sl_silent_addresses_is_crowded(&e->silent, &p->endpoint, e->now_ns) ||
         !sl_silent_addresses_ping(&e->silent, &p->endpoint, e->now_ns, false)))
        return true;
    struct sl_fastprobe_ping *ping = &p->pings[p->quality.sent % SL_QUALITY_PINGS];
    uint32_t place = (uint32_t)(ping - p->pings);
    uint32_t number = sl_answers_number(e, NUMBERS, index * SL_QUALITY_PINGS + place);
    if (!sl_engine_begin(e, SL_FRAME_PING, number | sl_answers_way(e, p->slot), &buffer, &length))
        return false;
    const struct sl_probe_body body = {p->id, e->self_id, sl_view_slot_word(e->view, p->slot)};
    sl_probe_body_write(buffer.bytes, &body);
    sl_engine_send_for(e, &buffer, length, SL_CLASS_PROBE, &p->endpoint, p->id);
    *ping =
        (struct sl_fastprobe_ping){e->now_ns, number, p->is_hurried, (uint8_t)p->endpoint.plane};
    sl_quality_sent(&p->quality);
    count_extra(e->fastprobe, p);
    SL_STAT(e, fastprobe_pings);
    return true;
}

/* When the PING after one at from_ns is due. */
static uint64_t next_ns(struct sl_engine *e, struct sl_fastprobe_peer *p, uint64_t from_ns)
{
    uint64_t interval_ns = e->fastprobe->config->interval_ns, moment_ns = interval_ns / MOMENTS;
    bool is_doubtful =
        sl_fastprobe_is_up(e->fastprobe, p) &&
        (sl_fastprobe_has_missed(e, p) || sl_quality_is_in_doubt(&p->quality, e->now_ns));
    set_hurried(e->fastprobe, p, is_doubtful && may_hurry(e->fastprobe, p));
    if (p->is_hurried) {
        interval_ns /= HURRY;
        moment_ns = 1;
    }
    uint64_t shorter_ns = sl_random_next(&e->random) % (interval_ns / 4 - moment_ns);
    uint64_t at_ns = from_ns + interval_ns - shorter_ns;
    return at_ns - at_ns % moment_ns;
}

static void fire_peer(struct sl_engine *e, uint32_t index)
{
    struct sl_fastprobe_peer *p = &e->fastprobe->peers[index];
    if (e->phase >= SL_PHASE_LEAVING)
        return;
    sl_fastprobe_look(e, p);
    if (p->id == 0) /* its accusation caused a new check, and it is no longer a neighbor */
        return;
    if (e->now_ns >= p->next_ns) {
        if (!send_ping(e, p))
            sl_fastprobe_excuse(e, p, e->now_ns);
        /* PINGs that a stall has prevented are not sent later. */
        p->next_ns = next_ns(e, p, p->next_ns);
        if (p->next_ns <= e->now_ns)
            p->next_ns = next_ns(e, p, e->now_ns);
    }
    uint64_t down_ns = sl_fastprobe_down_ns(e, p);
    sl_timer_set(&e->timers, &p->timer, down_ns < p->next_ns ? down_ns : p->next_ns);
}

/* The PING that the frame answers; NULL: this room did not send it. */
static struct sl_fastprobe_ping *asked(struct sl_engine *e, const struct sl_input *input,
                                       struct sl_fastprobe_peer **whose)
{
    uint32_t number = sl_answers_asked(e, input), entry = number % NUMBERS;
    if (e->fastprobe == NULL || number == 0)
        return NULL;
    struct sl_fastprobe_peer *p = &e->fastprobe->peers[entry / SL_QUALITY_PINGS];
    struct sl_fastprobe_ping *ping = &p->pings[entry % SL_QUALITY_PINGS];
    *whose = p;
    if (ping->number != number || input->body.probe.target_id != p->id ||
        input->header.sender_id != p->id)
        return NULL;
    if (ping->plane == p->endpoint.plane)
        return sl_ip_equal(&input->from, &p->endpoint) ? ping : NULL;
    return input->from.plane == ping->plane && sl_engine_is_validated_at(e, p->slot, &input->from)
               ? ping
               : NULL;
}

/* The neighbor has answered in this plane. Its other path is tested if an answer was missing
 * there, or if it is not validated yet. */
static void note_plane(struct sl_engine *e, struct sl_fastprobe_peer *p, uint32_t plane)
{
    sl_planes_heard(e, p->slot, plane);
    if (p->has_switched && p->missed_plane != plane &&
        !sl_paths_is_down(&e->planes->paths, p->slot, p->missed_plane))
        sl_path_tests_begin(e, p->slot, p->missed_plane, SL_TEST_DOUBT);
    else
        sl_path_tests_validate(e, p->slot, plane ^ 1);
    p->has_switched = false;
}

/* ---- the choice of neighbors: by the configuration's names, zones and tags ---- */

#define SEEK_NS    10000000ull
#define SEEK_SLOTS 64

/* Looks for members that have no place, and counts them. */
static void seek_again(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    fastprobe->seeks_again = sl_timer_is_set(&fastprobe->seek_timer);
    if (fastprobe->seeks_again)
        return;
    fastprobe->cursor = fastprobe->left_out = 0;
    sl_timer_set(&e->timers, &fastprobe->seek_timer, e->now_ns + SEEK_NS);
}

/* Reads the configuration, before the first member is known. */
static void fastprobe_choose(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    const struct sl_fastprobe_config *c = fastprobe->config;
    uint64_t one_bytes = sl_fastprobe_cap_bytes(c, 1);
    uint64_t room = e->config.bandwidth_limit / one_bytes;
    fastprobe->room = room < SL_FASTPROBE_MAX ? (uint32_t)room : SL_FASTPROBE_MAX;
    for (uint32_t i = 0; i < c->name_count; i++)
        fastprobe->listed[i] = sl_member_id(&e->cluster, c->names[i], strlen(c->names[i]));
}

static bool is_listed(const struct sl_fastprobe *fastprobe, uint64_t id)
{
    for (uint32_t i = 0; i < fastprobe->config->name_count; i++) {
        if (fastprobe->listed[i] == id)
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
    const char *tag = e->fastprobe->config->tag, *equals = strchr(tag, '=');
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
    const struct sl_fastprobe_config *c = e->fastprobe->config;
    uint64_t id = sl_view_slot_id(e->view, slot);
    return is_listed(e->fastprobe, id) || (c->same_zone != 0 && is_of_own_zone(e, slot)) ||
           (c->tag[0] != '\0' && has_tag(e, id));
}

/* ---- entries ---- */

static struct sl_fastprobe_peer *find(const struct sl_engine *e, uint32_t slot)
{
    uint32_t entry = sl_slot_map_find(&e->fastprobe->map, slot);
    return entry == SL_ENTRY_NONE ? NULL : &e->fastprobe->peers[entry];
}

static void set_dead(struct sl_fastprobe *fastprobe, struct sl_fastprobe_peer *p, bool is_dead)
{
    fastprobe->dead += (uint32_t)is_dead - (uint32_t)p->is_dead;
    p->is_dead = is_dead;
}

static void release(struct sl_engine *e, struct sl_fastprobe_peer *p)
{
    struct sl_fastprobe_figures *f = sl_fastprobe_figures_of(e->fastprobe, p);
    fastprobe_stop(e, p);
    sl_fastprobe_set_state(e, p, SL_FASTPROBE_NONE);
    uint64_t *const fields[] = {&f->id, &f->round_trip_ns, &f->usual_ns, &f->lost_ppm, &f->flaps};
    for (uint32_t i = 0; i < SL_COUNT_OF(fields); i++)
        __atomic_store_n(fields[i], 0, __ATOMIC_RELAXED);
    p->id = 0;
    set_dead(e->fastprobe, p, false);
    sl_slot_map_remove(&e->fastprobe->map, (uint32_t)(p - e->fastprobe->peers));
}

/* Releases the place of the dead neighbor that has been silent longest. */
static void take_place_of_dead(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    struct sl_fastprobe_peer *oldest = NULL;
    for (uint32_t i = 0; i < SL_FASTPROBE_MAX; i++) {
        struct sl_fastprobe_peer *p = &fastprobe->peers[i];
        if (p->is_dead && (oldest == NULL || p->heard_ns < oldest->heard_ns))
            oldest = p;
    }
    release(e, oldest);
}

/* false: there is no place. */
static bool add(struct sl_engine *e, uint32_t slot)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    if (fastprobe->map.count >= fastprobe->room && fastprobe->dead > 0)
        take_place_of_dead(e);
    uint32_t entry = fastprobe->map.count < fastprobe->room ? sl_slot_map_add(&fastprobe->map, slot)
                                                            : SL_ENTRY_NONE;
    if (entry == SL_ENTRY_NONE)
        return false;
    struct sl_fastprobe_peer *p = &fastprobe->peers[entry];
    *p = (struct sl_fastprobe_peer){.timer = p->timer,
                                    .id = sl_view_slot_id(e->view, slot),
                                    .slot = slot,
                                    .heard_ns = e->now_ns,
                                    .stood_ns = fastprobe->stood_ns};
    sl_fastprobe_set_state(e, p, SL_FASTPROBE_STARTING);
    __atomic_store_n(&fastprobe->figures[entry].id, p->id, __ATOMIC_RELEASE);
    fastprobe_start(e, p);
    return true;
}

/* A place has become free, or may be taken. */
static void seek_if_left_out(struct sl_engine *e)
{
    if (e->fastprobe->left_out != 0 || e->stats.fastprobe_skipped != 0)
        seek_again(e);
}

static void compare(struct sl_engine *e, uint32_t slot)
{
    struct sl_fastprobe_peer *p = find(e, slot);
    bool wanted = slot != e->self_slot && is_wanted(e, slot);
    if (p == NULL && wanted) {
        if (!add(e, slot))
            seek_again(e);
    } else if (p != NULL && !wanted) {
        release(e, p);
        seek_if_left_out(e);
    } else if (p != NULL && p->is_dead) {
        set_dead(e->fastprobe, p, false);
        fastprobe_start(e, p);
    }
}

static void member_changed(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (e->fastprobe == NULL)
        return;
    if (sl_word_is_live(word)) {
        compare(e, slot);
        return;
    }
    struct sl_fastprobe_peer *p = find(e, slot);
    if (p == NULL)
        return;
    sl_fastprobe_gone(e, p);
    fastprobe_stop(e, p);
    set_dead(e->fastprobe, p, true);
    if (word == 0 || sl_word_status(word) == SL_LEFT)
        release(e, p);
    seek_if_left_out(e);
}

static void key_changed(struct sl_engine *e, const struct sl_owned_change *change)
{
    const struct sl_owned_cold *cold = change->cold;
    if (e->fastprobe == NULL || !sl_soft_is_under(cold->text, cold->key_bytes, SL_TAG_PREFIX))
        return;
    uint64_t word;
    uint32_t slot = sl_view_find(e->view, cold->owner_id, &word);
    if (slot != SL_SLOT_NONE && sl_word_is_live(word))
        compare(e, slot);
}

/* Gives the member a place if it should have one. Returns true if no place is free. */
static bool lacks_place(struct sl_engine *e, uint32_t slot)
{
    return sl_word_is_live(sl_view_slot_word(e->view, slot)) && slot != e->self_slot &&
           find(e, slot) == NULL && is_wanted(e, slot) && !add(e, slot);
}

/* Looks through the table for members without an entry, a part at a time. */
static void seek(struct sl_engine *e)
{
    struct sl_fastprobe *fastprobe = e->fastprobe;
    uint32_t end = fastprobe->cursor + SEEK_SLOTS;
    end = end < e->config.max_members ? end : e->config.max_members;
    sl_timer_set(&e->timers, &fastprobe->seek_timer, e->now_ns + SEEK_NS);
    for (; fastprobe->cursor < end; fastprobe->cursor++)
        fastprobe->left_out += lacks_place(e, fastprobe->cursor);
    if (end < e->config.max_members)
        return;
    sl_timer_cancel(&e->timers, &fastprobe->seek_timer);
    __atomic_store_n(&e->stats.fastprobe_skipped, fastprobe->left_out, __ATOMIC_RELAXED);
    if (fastprobe->seeks_again)
        seek_again(e);
}

/* ---- what any thread may read ---- */

const char *sl_fastprobe_state_name(enum sl_fastprobe_state state)
{
    static const char *const names[SL_FASTPROBE_STATES] = {"none", "starting", "up", "degraded",
                                                           "down"};
    return state < SL_FASTPROBE_STATES ? names[state] : "unknown";
}

static uint64_t load(const uint64_t *field)
{
    return __atomic_load_n(field, __ATOMIC_RELAXED);
}

enum sl_fastprobe_state sl_fastprobe_state(const struct sl_engine *e, uint64_t id)
{
    for (uint32_t i = 0; e->fastprobe != NULL && id != 0 && i < SL_FASTPROBE_MAX; i++) {
        const struct sl_fastprobe_figures *f = &e->fastprobe->figures[i];
        if (__atomic_load_n(&f->id, __ATOMIC_ACQUIRE) == id)
            return (enum sl_fastprobe_state)load(&f->state);
    }
    return SL_FASTPROBE_NONE;
}

uint32_t sl_fastprobe_list(const struct sl_engine *e,
                           struct sl_fastprobe_figures out[SL_FASTPROBE_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; e->fastprobe != NULL && i < SL_FASTPROBE_MAX; i++) {
        const struct sl_fastprobe_figures *f = &e->fastprobe->figures[i];
        uint64_t id = __atomic_load_n(&f->id, __ATOMIC_ACQUIRE);
        if (id == 0)
            continue;
        out[count++] = (struct sl_fastprobe_figures){id,
                                                     load(&f->state),
                                                     load(&f->round_trip_ns),
                                                     load(&f->usual_ns),
                                                     load(&f->lost_ppm),
                                                     load(&f->flaps)};
    }
    return count;
}

/* ---- the module ---- */

#define MS         1000000ull
#define SEEK_TIMER SL_FASTPROBE_MAX /* the indexes below are the peers' */

/* A PING and its answer, to the neighbor and from it. */
#define FASTPROBE_BYTES     (4ull * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))
/* Above a quarter of the cap answers are counted one by one, and above half of it gossip waits. */
#define FASTPROBE_CAP_SHARE 4

/* The port chooses a worker by addresses and ports, so all neighbors may arrive at one worker. */
static uint32_t fastprobe_share(const struct sl_fastprobe_config *fastprobe)
{
    return fastprobe->lanes * 2 > FASTPROBE_CAP_SHARE ? fastprobe->lanes * 2 : FASTPROBE_CAP_SHARE;
}

uint64_t sl_fastprobe_cap_bytes(const struct sl_fastprobe_config *fastprobe, uint32_t count)
{
    /* Intervals are shorter by an eighth on average. */
    return fastprobe_share(fastprobe) * count * FASTPROBE_BYTES * 1000 * MS /
           (fastprobe->interval_ns * 7 / 8);
}

static void explain_share(char *out, size_t out_bytes, const struct sl_fastprobe_config *fastprobe)
{
    if (fastprobe_share(fastprobe) == FASTPROBE_CAP_SHARE)
        snprintf(out, out_bytes, "may take a quarter");
    else
        snprintf(out, out_bytes, "may all come to one of %" PRIu32 " workers", fastprobe->lanes);
}

static int check(const struct sl_config *c, char *errbuf, size_t why_bytes)
{
    const struct sl_fastprobe_config *fastprobe = c->fastprobe;
    if (fastprobe == NULL)
        return 0;
    const struct sl_bound bounds[] = {
        {"interval", fastprobe->interval_ns, 3 * MS, 50 * MS, SL_BOUND_TIME, NULL},
        {"multiplier", fastprobe->multiplier, 2, 50, SL_BOUND_COUNT, NULL},
    };
    int error = sl_bounds_check(bounds, SL_COUNT_OF(bounds), errbuf, why_bytes);
    if (error)
        return error;
    uint32_t count = fastprobe->name_count > 0 ? fastprobe->name_count : 1;
    uint64_t least = sl_fastprobe_cap_bytes(fastprobe, count);
    bool is_joining = c->bandwidth_limit >= least;
    uint32_t cap = is_joining ? c->join_bandwidth_limit : c->bandwidth_limit;
    if (cap >= least || c->bandwidth_limit == SL_BANDWIDTH_UNLIMITED)
        return 0;
    char interval[32], share[64];
    sl_bound_write(interval, sizeof(interval), fastprobe->interval_ns, SL_BOUND_TIME);
    explain_share(share, sizeof(share), fastprobe);
    snprintf(errbuf, why_bytes,
             "%s is %" PRIu32 ", must be at least %" PRIu64 ": PINGs of %" PRIu32
             " fast neighbors every %s and their answers take %" PRIu64 " bytes a second, and %s",
             is_joining ? "join_bandwidth_limit" : "bandwidth_limit", cap, least, count, interval,
             least / fastprobe_share(fastprobe), share);
    return -EINVAL;
}

static bool create(struct sl_engine *e, struct sl_arena *arena,
                   const struct sl_owned_shared *shared)
{
    (void)shared;
    const struct sl_fastprobe_config *c = e->config.fastprobe;
    if (c == NULL)
        return true;
    struct sl_fastprobe *fastprobe = sl_arena_take(arena, 1, sizeof(*fastprobe));
    struct sl_slot_map map;
    sl_slot_map_create(&map, arena, SL_FASTPROBE_MAX);
    if (fastprobe == NULL) /* a dry run */
        return false;
    e->fastprobe = fastprobe;
    fastprobe->config = c;
    fastprobe->map = map;
    for (uint32_t i = 0; i < SL_FASTPROBE_MAX; i++)
        sl_module_timer(&fastprobe->peers[i].timer, SL_MODULE_fastprobe, i);
    sl_module_timer(&fastprobe->seek_timer, SL_MODULE_fastprobe, SEEK_TIMER);
    fastprobe_choose(e);
    return true;
}

static uint32_t count_timers(const struct sl_config *c)
{
    return c->fastprobe != NULL ? SL_FASTPROBE_MAX + 1 : 0;
}

static void start(struct sl_engine *e)
{
    if (e->fastprobe != NULL)
        sl_timer_set(&e->timers, &e->fastprobe->seek_timer, e->now_ns);
}

static void fire(struct sl_engine *e, uint32_t index)
{
    if (index == SEEK_TIMER)
        seek(e);
    else
        fire_peer(e, index);
}

static bool take_ack(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_fastprobe_peer *p;
    struct sl_fastprobe_ping *ping = asked(e, input, &p);
    if (ping == NULL)
        return false;
    sl_budget_answered(e, input);
    if (!sl_answers_count(e, p->slot, input))
        return true;
    if (!sl_view_is_validated(e->view, p->slot))
        sl_member_validate(e, p->id, &p->endpoint);
    if (e->planes != NULL)
        note_plane(e, p, ping->plane);
    uint64_t took_ns = input->received_ns > ping->sent_ns ? input->received_ns - ping->sent_ns : 0;
    uint64_t age = (p->quality.sent - 1 - (uint64_t)(ping - p->pings)) % SL_QUALITY_PINGS;
    ping->number = 0;
    sl_round_trip_note(&p->round_trip, took_ns);
    if (sl_quality_answered(&p->quality, p->quality.sent - 1 - age, ping->is_hurried ? 0 : took_ns,
                            e->now_ns))
        SL_STAT(e, fastprobe_lost);
    sl_fastprobe_heard(e, p, took_ns, input->body.probe.target_word);
    return true;
}

const struct sl_module sl_fastprobe_module = {
    .check = check,
    .count_timers = count_timers,
    .create = create,
    .start = start,
    .fire = fire,
    .take_ack = take_ack,
    .member_changed = member_changed,
    .key_changed = key_changed,
};
