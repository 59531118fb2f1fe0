/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_gossip.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "lib/api/service.h"
#include "lib/api/soft_state.h"
#include "lib/api/tags.h"
#include "ports/modules/bfd/bfd.h"

#define TAGS_ONCE 16

int sl_bfd_gossip_open(struct sl_bfd_gossip *g, struct sl_bfd_mailbox *mailbox, uint32_t capacity,
                       struct sl_runtime *runtime)
{
    *g = (struct sl_bfd_gossip){
        .runtime = runtime, .mailbox = mailbox, .notices = {.host = &runtime->host}};
    g->all = calloc(capacity, sizeof(g->all[0]));
    g->order = calloc(capacity, sizeof(g->order[0]));
    return g->all != NULL && g->order != NULL ? 0 : -ENOMEM;
}

void sl_bfd_gossip_close(struct sl_bfd_gossip *g)
{
    free(g->all);
    free(g->order);
}

/* ---- events ---- */

/* Queues the event for a change of state. If the queue is full, the next turn tries again. */
static void notify(struct sl_bfd_gossip *g, struct sl_bfd_follow *f,
                   const struct sl_bfd_status *status, uint64_t now_ns)
{
    const struct sl_bfd_notice notice = {
        .turn = {.remote = sl_endpoint_v6(f->remote, f->port),
                 .is_up = status->state == SL_BFD_UP,
                 .diagnostic = status->diagnostic,
                 .is_off_there = status->is_off_there,
                 .lasted_ns = now_ns - f->turned_ns},
        .member_id = f->member_id,
    };
    if (notice.turn.is_up == f->was_up ||
        !sl_bfd_notices_add(&g->notices, &g->runtime->commands, &notice))
        return;
    f->was_up = notice.turn.is_up;
    f->turned_ns = now_ns;
}

/* ---- which sessions there are ---- */

static int by_remote(const void *a, const void *b, void *all)
{
    const struct sl_bfd_follow *follows = all;
    return memcmp(follows[*(const uint32_t *)a].remote, follows[*(const uint32_t *)b].remote, 16);
}

static void end_session(struct sl_bfd_gossip *g, uint32_t place, uint64_t now_ns)
{
    const struct sl_bfd_status ended = {.state = SL_BFD_ADMIN_DOWN,
                                        .diagnostic = SL_BFD_DIAGNOSTIC_ADMIN_DOWN};
    notify(g, &g->all[place], &ended, now_ns);
    sl_bfd_mailbox_clear(g->mailbox, place);
    g->all[place] = (struct sl_bfd_follow){.turned_ns = now_ns};
}

static void take_wish(struct sl_bfd_gossip *g, const struct sl_bfd_config *wish, uint64_t now_ns)
{
    struct sl_bfd_follow *f = &g->all[wish->place];
    uint32_t at = 0;
    bool is_same = wish->discriminator != 0 &&
                   f->port == sl_bfd_remote_endpoint(&wish->path).port &&
                   memcmp(f->remote, wish->path.remote, sizeof(f->remote)) == 0;
    if (f->discriminator != wish->discriminator && !is_same)
        end_session(g, wish->place, now_ns);
    while (at < g->count && g->order[at] != wish->place)
        at++;
    if (wish->discriminator == 0 && at < g->count)
        g->order[at] = g->order[--g->count];
    else if (wish->discriminator != 0 && at == g->count)
        g->order[g->count++] = wish->place;
    *f = (struct sl_bfd_follow){.discriminator = wish->discriminator,
                                .port = sl_bfd_remote_endpoint(&wish->path).port,
                                .plane = (uint16_t)sl_net_bfd_plane(wish->path.interface),
                                .state = UINT8_MAX,
                                .is_admin_down = wish->is_admin_down,
                                .was_up = f->was_up,
                                .turned_ns = f->turned_ns};
    memcpy(f->remote, wish->path.remote, sizeof(f->remote));
}

static void take_wishes(struct sl_bfd_gossip *g, uint64_t now_ns)
{
    struct sl_bfd_config wish;
    bool any = false;
    while (sl_bfd_mailbox_next_wish(g->mailbox, &wish)) {
        take_wish(g, &wish, now_ns);
        any = true;
    }
    if (!any)
        return;
    qsort_r(g->order, g->count, sizeof(g->order[0]), by_remote, g->all);
    g->search_ns = 0;
}

/* ---- which members they follow ---- */

/* The first session with this address or a greater one. */
static uint32_t first_with(const struct sl_bfd_gossip *g, const uint8_t ip[16])
{
    uint32_t low = 0, high = g->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (memcmp(g->all[g->order[middle]].remote, ip, 16) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Only a tag links the address to the member, and a tag may be wrong. So the first member that
 * names an address keeps it, even after its death: otherwise a lying member could keep a dead
 * router's session up. */
static bool may_claim(const struct sl_bfd_gossip *g, const struct sl_bfd_follow *f, uint64_t id)
{
    const struct sl_view *view = sl_engine_view(g->runtime->loop.engine);
    uint32_t slot = sl_view_find(view, f->member_id, NULL);
    return f->member_id == id || f->member_id == 0 || slot == SL_SLOT_NONE ||
           sl_view_is_removed(view, slot);
}

/* is_claim: the address comes from a tag. A live member that gossips at the address has priority
 * over such claims. */
static void follow(struct sl_bfd_gossip *g, const uint8_t ip[16], uint64_t member_id, bool is_claim)
{
    for (uint32_t i = first_with(g, ip); i < g->count; i++) {
        struct sl_bfd_follow *f = &g->all[g->order[i]];
        if (memcmp(f->remote, ip, 16) != 0)
            return;
        if (is_claim && !may_claim(g, f, member_id))
            continue;
        f->member_id = member_id;
        f->claimed_ns = g->searched_ns;
    }
}

static void follow_addresses(struct sl_bfd_gossip *g, const struct sl_view *view)
{
    struct sl_view_range range;
    struct sl_view_item item;
    sl_view_range_begin(&range, view, 0, UINT64_MAX);
    while (sl_view_range_next(&range, &item)) {
        struct sl_identity identity = sl_cold_identity(item.cold);
        if (!sl_word_is_live(item.word))
            continue;
        if (sl_endpoint_is_set(&identity.v4))
            follow(g, identity.v4.ip, item.id, false);
        if (sl_endpoint_is_set(&identity.v6))
            follow(g, identity.v6.ip, item.id, false);
        const struct sl_endpoint second = sl_cold_second(item.cold);
        if (sl_endpoint_is_set(&second))
            follow(g, second.ip, item.id, false);
    }
}

static void follow_tag(struct sl_bfd_gossip *g, const struct sl_soft_item *item)
{
    char text[SL_TAGS_BYTES_MAX + 1], *rest = NULL;
    if (item->is_orphan || strcmp(item->key, SL_TAG_PREFIX SL_BFD_TAG) != 0 ||
        item->value_bytes >= sizeof(text))
        return;
    memcpy(text, item->value, item->value_bytes);
    text[item->value_bytes] = '\0';
    for (char *one = strtok_r(text, "+", &rest); one != NULL; one = strtok_r(NULL, "+", &rest)) {
        struct sl_endpoint at;
        uint8_t v4[4];
        if (inet_pton(AF_INET, one, v4) == 1)
            at = sl_endpoint_v4(v4, 0);
        else if (inet_pton(AF_INET6, one, at.ip) != 1)
            continue;
        follow(g, at.ip, item->owner_id, true);
    }
}

static void follow_tags(struct sl_bfd_gossip *g, const struct sl_soft *soft, uint64_t now_ns)
{
    static struct sl_soft_item items[TAGS_ONCE]; /* larger than a stack should hold */
    struct sl_soft_query query = {.prefix_bytes = sizeof(SL_TAG_PREFIX SL_BFD_TAG) - 1,
                                  .prefix = SL_TAG_PREFIX SL_BFD_TAG};
    uint32_t found = TAGS_ONCE;
    while (soft != NULL && found == TAGS_ONCE) {
        found = sl_soft_list(soft, &query, now_ns, items, TAGS_ONCE);
        for (uint32_t i = 0; i < found; i++)
            follow_tag(g, &items[i]);
        if (found > 0)
            query.after_id = items[found - 1].id;
    }
}

/* Unlinks sessions from live members that no longer name the address. It waits SL_BFD_UNCLAIMED_NS,
 * because after a restart a member's tags arrive later than the member. A dead member stays linked
 * until it is removed or forgotten, or a live member gossips at the address. */
static void forget_unclaimed(struct sl_bfd_gossip *g, const struct sl_view *view)
{
    for (uint32_t i = 0; i < g->count; i++) {
        struct sl_bfd_follow *f = &g->all[g->order[i]];
        uint64_t word;
        if (f->member_id != 0 && g->searched_ns - f->claimed_ns >= SL_BFD_UNCLAIMED_NS &&
            sl_view_find(view, f->member_id, &word) != SL_SLOT_NONE && sl_word_is_live(word))
            f->member_id = 0;
    }
}

static void search(struct sl_bfd_gossip *g, uint64_t now_ns)
{
    const struct sl_engine *engine = g->runtime->loop.engine;
    if (g->count == 0 || now_ns < g->search_ns)
        return;
    g->searched_ns = now_ns;
    follow_addresses(g, sl_engine_view(engine));
    follow_tags(g, sl_engine_soft(engine), now_ns);
    forget_unclaimed(g, sl_engine_view(engine));
    uint64_t took_ns = sl_clock_now(&g->runtime->clock) - now_ns;
    g->search_ns = now_ns + SL_BFD_SEARCH_NS + sl_clock_rest_ns(took_ns);
}

/* ---- the verdict ---- */

/* Whether the member has left in order, or announces that it takes no traffic. The router itself
 * may still run. A failed health check is a real failure, which must withdraw the routes. */
static bool is_off_there(const struct sl_engine *engine, uint64_t member_id)
{
    const enum sl_service service = sl_service_of(engine, member_id);
    uint64_t word;
    return member_id != 0 &&
           sl_view_find(sl_engine_view(engine), member_id, &word) != SL_SLOT_NONE &&
           (sl_word_status(word) == SL_LEFT ||
            (sl_word_is_live(word) && service != SL_SERVICE_SERVING &&
             service != SL_SERVICE_UNHEALTHY));
}

/* Members contact a restarted node even before it asks its seeds, so it knows some of them early.
 */
static bool has_joined(const struct sl_engine *engine)
{
    return __atomic_load_n(&sl_engine_stats(engine)->phase, __ATOMIC_RELAXED) >= SL_PHASE_MEMBER;
}

static void judge(struct sl_bfd_gossip *g, uint32_t place, bool has_link, uint64_t now_ns)
{
    struct sl_bfd_follow *f = &g->all[place];
    struct sl_bfd_status status = {.discriminator = f->discriminator, .place = place};
    if (f->is_admin_down) {
        status.state = SL_BFD_ADMIN_DOWN;
        status.diagnostic = SL_BFD_DIAGNOSTIC_ADMIN_DOWN;
    } else if (has_link && has_joined(g->runtime->loop.engine) &&
               sl_engine_member_is_up(g->runtime->loop.engine, f->member_id) &&
               sl_engine_path(g->runtime->loop.engine, f->member_id, f->plane) != SL_PATH_DOWN) {
        status.state = SL_BFD_UP;
    } else {
        status.state = SL_BFD_DOWN;
        status.is_off_there = is_off_there(g->runtime->loop.engine, f->member_id);
        status.diagnostic =
            f->state == SL_BFD_UP ? SL_BFD_DIAGNOSTIC_EXPIRED : SL_BFD_DIAGNOSTIC_NONE;
    }
    notify(g, f, &status, now_ns);
    if (status.state == f->state)
        return;
    f->state = status.state;
    sl_bfd_mailbox_write(g->mailbox, &status, now_ns, true);
}

void sl_bfd_gossip_turn(struct sl_bfd_gossip *g)
{
    uint64_t now_ns = sl_clock_now(&g->runtime->clock);
    bool has_link = false;
    for (uint32_t i = 0; i < g->runtime->host.port_count; i++) {
        const struct sl_port *port = g->runtime->host.ports[i].port;
        has_link |= !port->trusts_kernel || sl_port_link(port) == SL_LINK_UP;
    }
    take_wishes(g, now_ns);
    urcu_qsbr_thread_online();
    search(g, now_ns);
    for (uint32_t i = 0; i < g->count; i++)
        judge(g, g->order[i], has_link, now_ns);
    urcu_qsbr_thread_offline();
    sl_bfd_notices_send(&g->notices, &g->runtime->commands);
}

bool sl_bfd_gossip_has_member(const struct sl_bfd_gossip *g, uint32_t place)
{
    return g->all[place].member_id != 0;
}
