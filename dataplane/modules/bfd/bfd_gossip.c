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

#define TAG_BATCH 16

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

/* Queue an event if the session went up or down. If the queue is full, the next poll retries. */
static void queue_state_event(struct sl_bfd_gossip *g, struct sl_bfd_gossip_session *f,
                              const struct sl_bfd_status *status, uint64_t now_ns)
{
    const struct sl_bfd_notice notice = {
        .transition = {.remote = sl_endpoint_v6(f->remote, f->port),
                       .is_up = status->state == SL_BFD_UP,
                       .diagnostic = status->diagnostic,
                       .is_remote_admin_down = status->is_remote_admin_down,
                       .lasted_ns = now_ns - f->changed_ns},
        .member_id = f->member_id,
    };
    if (notice.transition.is_up == f->was_up ||
        !sl_bfd_notices_add(&g->notices, &g->runtime->commands, &notice))
        return;
    f->was_up = notice.transition.is_up;
    f->changed_ns = now_ns;
}

/* ---- Session requests ---- */

static int compare_by_remote(const void *a, const void *b, void *all)
{
    const struct sl_bfd_gossip_session *follows = all;
    return memcmp(follows[*(const uint32_t *)a].remote, follows[*(const uint32_t *)b].remote, 16);
}

static void end_session(struct sl_bfd_gossip *g, uint32_t slot, uint64_t now_ns)
{
    const struct sl_bfd_status ended = {.state = SL_BFD_ADMIN_DOWN,
                                        .diagnostic = SL_BFD_DIAGNOSTIC_ADMIN_DOWN};
    queue_state_event(g, &g->all[slot], &ended, now_ns);
    sl_bfd_mailbox_clear_report(g->mailbox, slot);
    g->all[slot] = (struct sl_bfd_gossip_session){.changed_ns = now_ns};
}

static void apply_request(struct sl_bfd_gossip *g, const struct sl_bfd_config *request,
                          uint64_t now_ns)
{
    struct sl_bfd_gossip_session *f = &g->all[request->slot];
    uint32_t at = 0;
    bool is_same = request->discriminator != 0 &&
                   f->port == sl_bfd_remote_endpoint(&request->path).port &&
                   memcmp(f->remote, request->path.remote, sizeof(f->remote)) == 0;
    if (f->discriminator != request->discriminator && !is_same)
        end_session(g, request->slot, now_ns);
    while (at < g->count && g->order[at] != request->slot)
        at++;
    if (request->discriminator == 0 && at < g->count)
        g->order[at] = g->order[--g->count];
    else if (request->discriminator != 0 && at == g->count)
        g->order[g->count++] = request->slot;
    *f = (struct sl_bfd_gossip_session){
        .discriminator = request->discriminator,
        .port = sl_bfd_remote_endpoint(&request->path).port,
        .plane = (uint16_t)sl_net_bfd_interface_to_plane(request->path.interface),
        .state = UINT8_MAX,
        .is_admin_down = request->is_admin_down,
        .was_up = f->was_up,
        .changed_ns = f->changed_ns};
    memcpy(f->remote, request->path.remote, sizeof(f->remote));
}

static void apply_requests(struct sl_bfd_gossip *g, uint64_t now_ns)
{
    struct sl_bfd_config request;
    bool any = false;
    while (sl_bfd_mailbox_next_request(g->mailbox, &request)) {
        apply_request(g, &request, now_ns);
        any = true;
    }
    if (!any)
        return;
    qsort_r(g->order, g->count, sizeof(g->order[0]), compare_by_remote, g->all);
    g->search_ns = 0;
}

/* ---- Binding sessions to members ---- */

/* Return the index in `order` of the first session whose address is not less than `ip`. */
static uint32_t lower_bound(const struct sl_bfd_gossip *g, const uint8_t ip[16])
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

/*
 * Any member can list any address in its tag. The first to list an address therefore keeps it, even
 * after it dies, so that a compromised member cannot keep a dead router's session up.
 */
static bool may_bind_by_tag(const struct sl_bfd_gossip *g, const struct sl_bfd_gossip_session *f,
                            uint64_t id)
{
    const struct sl_view *view = sl_engine_view(g->runtime->loop.engine);
    uint32_t slot = sl_view_find(view, f->member_id, NULL);
    return f->member_id == id || f->member_id == 0 || slot == SL_SLOT_NONE ||
           sl_view_is_removed(view, slot);
}

/*
 * Bind the sessions for `ip` to a member. An address from a tag has lower priority than a live
 * member's gossip address.
 */
static void bind_sessions(struct sl_bfd_gossip *g, const uint8_t ip[16], uint64_t member_id,
                          bool is_from_tag)
{
    for (uint32_t i = lower_bound(g, ip); i < g->count; i++) {
        struct sl_bfd_gossip_session *f = &g->all[g->order[i]];
        if (memcmp(f->remote, ip, 16) != 0)
            return;
        if (is_from_tag && !may_bind_by_tag(g, f, member_id))
            continue;
        f->member_id = member_id;
        f->claimed_ns = g->searched_ns;
    }
}

static void bind_by_gossip_address(struct sl_bfd_gossip *g, const struct sl_view *view)
{
    struct sl_view_range range;
    struct sl_view_item item;
    sl_view_range_begin(&range, view, 0, UINT64_MAX);
    while (sl_view_range_next(&range, &item)) {
        struct sl_identity identity = sl_cold_identity(item.cold);
        if (!sl_word_is_live(item.word))
            continue;
        if (sl_endpoint_is_set(&identity.v4))
            bind_sessions(g, identity.v4.ip, item.id, false);
        if (sl_endpoint_is_set(&identity.v6))
            bind_sessions(g, identity.v6.ip, item.id, false);
        const struct sl_endpoint second = sl_cold_second_endpoint(item.cold);
        if (sl_endpoint_is_set(&second))
            bind_sessions(g, second.ip, item.id, false);
    }
}

static void bind_by_tag(struct sl_bfd_gossip *g, const struct sl_soft_item *item)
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
        bind_sessions(g, at.ip, item->originator_id, true);
    }
}

static void bind_by_tags(struct sl_bfd_gossip *g, const struct sl_soft *soft, uint64_t now_ns)
{
    static struct sl_soft_item items[TAG_BATCH]; /* too large for the stack */
    struct sl_soft_query query = {.prefix_bytes = sizeof(SL_TAG_PREFIX SL_BFD_TAG) - 1,
                                  .prefix = SL_TAG_PREFIX SL_BFD_TAG};
    uint32_t found = TAG_BATCH;
    while (soft != NULL && found == TAG_BATCH) {
        found = sl_soft_list(soft, &query, now_ns, items, TAG_BATCH);
        for (uint32_t i = 0; i < found; i++)
            bind_by_tag(g, &items[i]);
        if (found > 0)
            query.after_id = items[found - 1].id;
    }
}

/*
 * Unbind sessions from live members that no longer list the address. Wait SL_BFD_UNCLAIMED_NS
 * first, because a restarted member's tags arrive after its ALIVE record. A dead member stays bound
 * until it is removed or reaped, or a live member gossips from the address.
 */
static void unbind_stale_sessions(struct sl_bfd_gossip *g, const struct sl_view *view)
{
    for (uint32_t i = 0; i < g->count; i++) {
        struct sl_bfd_gossip_session *f = &g->all[g->order[i]];
        uint64_t word;
        if (f->member_id != 0 && g->searched_ns - f->claimed_ns >= SL_BFD_UNCLAIMED_NS &&
            sl_view_find(view, f->member_id, &word) != SL_SLOT_NONE && sl_word_is_live(word))
            f->member_id = 0;
    }
}

static void refresh_bindings(struct sl_bfd_gossip *g, uint64_t now_ns)
{
    const struct sl_engine *engine = g->runtime->loop.engine;
    if (g->count == 0 || now_ns < g->search_ns)
        return;
    g->searched_ns = now_ns;
    bind_by_gossip_address(g, sl_engine_view(engine));
    bind_by_tags(g, sl_engine_soft_store(engine), now_ns);
    unbind_stale_sessions(g, sl_engine_view(engine));
    uint64_t elapsed_ns = sl_clock_now(&g->runtime->clock) - now_ns;
    g->search_ns = now_ns + SL_BFD_SEARCH_NS + sl_duty_cycle_pause_ns(elapsed_ns);
}

/* ---- Session state ---- */

/*
 * Return true if the member left gracefully or was drained, in which case the router itself may
 * still be running. A failed health check is a real failure, which must withdraw the routes.
 */
static bool is_peer_admin_down(const struct sl_engine *engine, uint64_t member_id)
{
    const enum sl_service service = sl_service_get_state(engine, member_id);
    uint64_t word;
    return member_id != 0 &&
           sl_view_find(sl_engine_view(engine), member_id, &word) != SL_SLOT_NONE &&
           (sl_word_status(word) == SL_LEFT ||
            (sl_word_is_live(word) && service != SL_SERVICE_SERVING &&
             service != SL_SERVICE_UNHEALTHY));
}

/*
 * Return true once this node has joined. Sessions stay down until then, even though a restarted
 * node may already know the members that contacted it first.
 */
static bool has_joined(const struct sl_engine *engine)
{
    return __atomic_load_n(&sl_engine_stats(engine)->phase, __ATOMIC_RELAXED) >= SL_PHASE_MEMBER;
}

static void evaluate_session(struct sl_bfd_gossip *g, uint32_t slot, bool has_link, uint64_t now_ns)
{
    struct sl_bfd_gossip_session *f = &g->all[slot];
    struct sl_bfd_status status = {.discriminator = f->discriminator, .slot = slot};
    if (f->is_admin_down) {
        status.state = SL_BFD_ADMIN_DOWN;
        status.diagnostic = SL_BFD_DIAGNOSTIC_ADMIN_DOWN;
    } else if (has_link && has_joined(g->runtime->loop.engine) &&
               sl_engine_member_is_up(g->runtime->loop.engine, f->member_id) &&
               sl_engine_member_path_state(g->runtime->loop.engine, f->member_id, f->plane) !=
                   SL_PATH_DOWN) {
        status.state = SL_BFD_UP;
    } else {
        status.state = SL_BFD_DOWN;
        status.is_remote_admin_down = is_peer_admin_down(g->runtime->loop.engine, f->member_id);
        status.diagnostic =
            f->state == SL_BFD_UP ? SL_BFD_DIAGNOSTIC_EXPIRED : SL_BFD_DIAGNOSTIC_NONE;
    }
    queue_state_event(g, f, &status, now_ns);
    if (status.state == f->state)
        return;
    f->state = status.state;
    sl_bfd_mailbox_write_report(g->mailbox, &status, now_ns, true);
}

void sl_bfd_gossip_poll(struct sl_bfd_gossip *g)
{
    uint64_t now_ns = sl_clock_now(&g->runtime->clock);
    bool has_link = false;
    for (uint32_t i = 0; i < g->runtime->host.port_count; i++) {
        const struct sl_port *port = g->runtime->host.ports[i].port;
        has_link |= !port->trusts_kernel || sl_port_effective_link_state(port) == SL_LINK_UP;
    }
    apply_requests(g, now_ns);
    urcu_qsbr_thread_online();
    refresh_bindings(g, now_ns);
    for (uint32_t i = 0; i < g->count; i++)
        evaluate_session(g, g->order[i], has_link, now_ns);
    urcu_qsbr_thread_offline();
    sl_bfd_notices_send(&g->notices, &g->runtime->commands);
}

bool sl_bfd_gossip_has_member(const struct sl_bfd_gossip *g, uint32_t slot)
{
    return g->all[slot].member_id != 0;
}
