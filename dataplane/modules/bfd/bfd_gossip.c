/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_gossip.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "lib/api/kv_state.h"
#include "lib/api/service.h"
#include "lib/api/tags.h"
#include "ports/modules/bfd/bfd.h"

#define TAG_BATCH        16
/* Members per path test request. Their replies trigger the next poll, which paces the requests. */
#define TEST_BATCH       16
/* Interval between requests for one session, which is the rate limit of an unvalidated address. */
#define TEST_INTERVAL_NS SL_SECOND_NS

/* Where a member lists an address. */
enum address_source { FROM_PLANE_A, FROM_PLANE_B, FROM_TAG };

int sl_bfd_gossip_open(struct sl_bfd_gossip *gossip, struct sl_bfd_mailbox *mailbox,
                       uint32_t capacity, struct sl_runtime *runtime)
{
    *gossip = (struct sl_bfd_gossip){
        .runtime = runtime, .mailbox = mailbox, .notices = {.host = &runtime->host}};
    gossip->all = calloc(capacity, sizeof(gossip->all[0]));
    gossip->order = calloc(capacity, sizeof(gossip->order[0]));
    return gossip->all != NULL && gossip->order != NULL ? 0 : -ENOMEM;
}

void sl_bfd_gossip_close(struct sl_bfd_gossip *gossip)
{
    free(gossip->all);
    free(gossip->order);
}

/* ---- events ---- */

/* Queue an event if the session went up or down. If the queue is full, the next poll retries. */
static void queue_state_event(struct sl_bfd_gossip *gossip, struct sl_bfd_gossip_session *session,
                              const struct sl_bfd_status *status, uint64_t now_ns)
{
    const struct sl_bfd_notice notice = {
        .transition = {.remote = sl_endpoint_v6(session->remote, session->port),
                       .is_up = status->state == SL_BFD_UP,
                       .diagnostic = status->diagnostic,
                       .is_remote_admin_down = status->is_remote_admin_down,
                       .lasted_ns = now_ns - session->changed_ns},
        .member_id = session->member_id,
    };
    if (notice.transition.is_up == session->was_up ||
        !sl_bfd_notices_add(&gossip->notices, &gossip->runtime->commands, &notice))
        return;
    session->was_up = notice.transition.is_up;
    session->changed_ns = now_ns;
}

/* ---- Session requests ---- */

static int compare_by_remote(const void *a, const void *b, void *all)
{
    const struct sl_bfd_gossip_session *sessions = all;
    return memcmp(sessions[*(const uint32_t *)a].remote, sessions[*(const uint32_t *)b].remote, 16);
}

static void end_session(struct sl_bfd_gossip *gossip, uint32_t slot, uint64_t now_ns)
{
    const struct sl_bfd_status ended = {.state = SL_BFD_ADMIN_DOWN,
                                        .diagnostic = SL_BFD_DIAGNOSTIC_ADMIN_DOWN};
    queue_state_event(gossip, &gossip->all[slot], &ended, now_ns);
    sl_bfd_mailbox_clear_report(gossip->mailbox, slot);
    gossip->all[slot] = (struct sl_bfd_gossip_session){.changed_ns = now_ns};
}

static void apply_request(struct sl_bfd_gossip *gossip, const struct sl_bfd_config *request,
                          uint64_t now_ns)
{
    struct sl_bfd_gossip_session *session = &gossip->all[request->slot];
    uint32_t at = 0;
    bool is_same = request->discriminator != 0 &&
                   session->port == sl_bfd_remote_endpoint(&request->path).port &&
                   memcmp(session->remote, request->path.remote, sizeof(session->remote)) == 0;
    if (session->discriminator != request->discriminator && !is_same)
        end_session(gossip, request->slot, now_ns);
    while (at < gossip->count && gossip->order[at] != request->slot)
        at++;
    if (request->discriminator == 0 && at < gossip->count)
        gossip->order[at] = gossip->order[--gossip->count];
    else if (request->discriminator != 0 && at == gossip->count)
        gossip->order[gossip->count++] = request->slot;
    *session = (struct sl_bfd_gossip_session){
        .discriminator = request->discriminator,
        .port = sl_bfd_remote_endpoint(&request->path).port,
        .plane = (uint16_t)sl_net_bfd_interface_to_plane(request->path.interface),
        .state = UINT8_MAX,
        .is_admin_down = request->is_admin_down,
        .was_up = session->was_up,
        .changed_ns = session->changed_ns};
    memcpy(session->remote, request->path.remote, sizeof(session->remote));
}

static void apply_requests(struct sl_bfd_gossip *gossip, uint64_t now_ns)
{
    struct sl_bfd_config request;
    bool any = false;
    while (sl_bfd_mailbox_next_request(gossip->mailbox, &request)) {
        apply_request(gossip, &request, now_ns);
        any = true;
    }
    if (!any)
        return;
    qsort_r(gossip->order, gossip->count, sizeof(gossip->order[0]), compare_by_remote, gossip->all);
    gossip->search_ns = 0;
}

/* ---- Binding sessions to members ---- */

/* Return the index in `order` of the first session whose address is not less than `ip`. */
static uint32_t find_session_lower_bound(const struct sl_bfd_gossip *gossip, const uint8_t ip[16])
{
    uint32_t low = 0, high = gossip->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (memcmp(gossip->all[gossip->order[middle]].remote, ip, 16) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/*
 * Return true if member `id` may be bound to the session because its `bfd` tag lists the peer
 * address. Any member can list any address, so the first one keeps the session even after it dies.
 * Otherwise, a compromised member could keep a dead router's session up.
 */
static bool may_bind_by_tag(const struct sl_bfd_gossip *gossip,
                            const struct sl_bfd_gossip_session *session, uint64_t id)
{
    const struct sl_view *view = sl_engine_view(gossip->runtime->loop.engine);
    uint32_t slot = sl_view_find(view, session->member_id, NULL);
    return session->member_id == id || session->member_id == 0 || slot == SL_SLOT_NONE ||
           sl_view_is_removed(view, slot);
}

/*
 * Bind the sessions for `ip` to a member. An address from a tag has lower priority than a live
 * member's gossip address.
 */
static void bind_sessions(struct sl_bfd_gossip *gossip, const uint8_t ip[16], uint64_t member_id,
                          enum address_source source)
{
    for (uint32_t i = find_session_lower_bound(gossip, ip); i < gossip->count; i++) {
        struct sl_bfd_gossip_session *session = &gossip->all[gossip->order[i]];
        if (memcmp(session->remote, ip, 16) != 0)
            return;
        if (source == FROM_TAG && !may_bind_by_tag(gossip, session, member_id))
            continue;
        if (source != FROM_TAG)
            session->remote_plane = source == FROM_PLANE_B;
        else if (session->claimed_ns != gossip->searched_ns) /* not also a gossip address */
            session->remote_plane = session->plane;
        session->member_id = member_id;
        session->claimed_ns = gossip->searched_ns;
    }
}

static void bind_by_gossip_address(struct sl_bfd_gossip *gossip, const struct sl_view *view)
{
    struct sl_view_range range;
    struct sl_view_item item;
    sl_view_range_begin(&range, view, 0, UINT64_MAX);
    while (sl_view_range_next(&range, &item)) {
        struct sl_identity identity = sl_cold_identity(item.cold);
        if (!sl_word_is_live(item.word))
            continue;
        if (sl_endpoint_is_set(&identity.v4))
            bind_sessions(gossip, identity.v4.ip, item.id, FROM_PLANE_A);
        if (sl_endpoint_is_set(&identity.v6))
            bind_sessions(gossip, identity.v6.ip, item.id, FROM_PLANE_A);
        const struct sl_endpoint second = sl_cold_second_endpoint(item.cold);
        if (sl_endpoint_is_set(&second))
            bind_sessions(gossip, second.ip, item.id, FROM_PLANE_B);
    }
}

static void bind_by_tag(struct sl_bfd_gossip *gossip, const struct sl_kv_item *item)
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
        bind_sessions(gossip, at.ip, item->originator_id, FROM_TAG);
    }
}

static void bind_by_tags(struct sl_bfd_gossip *gossip, const struct sl_kv *kv_store,
                         uint64_t now_ns)
{
    static struct sl_kv_item items[TAG_BATCH]; /* too large for the stack */
    struct sl_kv_query query = {.prefix_bytes = sizeof(SL_TAG_PREFIX SL_BFD_TAG) - 1,
                                .prefix = SL_TAG_PREFIX SL_BFD_TAG};
    uint32_t found = TAG_BATCH;
    while (kv_store != NULL && found == TAG_BATCH) {
        found = sl_kv_list(kv_store, &query, now_ns, items, TAG_BATCH);
        for (uint32_t i = 0; i < found; i++)
            bind_by_tag(gossip, &items[i]);
        if (found > 0)
            query.after_id = items[found - 1].id;
    }
}

/*
 * Unbind sessions from live members that no longer list the address. Wait SL_BFD_UNCLAIMED_NS
 * first, because a restarted member's tags arrive after its ALIVE record. A dead member stays bound
 * until it is removed or reaped, or a live member gossips from the address.
 */
static void unbind_stale_sessions(struct sl_bfd_gossip *gossip, const struct sl_view *view)
{
    for (uint32_t i = 0; i < gossip->count; i++) {
        struct sl_bfd_gossip_session *session = &gossip->all[gossip->order[i]];
        uint64_t word;
        if (session->member_id != 0 &&
            gossip->searched_ns - session->claimed_ns >= SL_BFD_UNCLAIMED_NS &&
            sl_view_find(view, session->member_id, &word) != SL_SLOT_NONE && sl_word_is_live(word))
            session->member_id = 0;
    }
}

static void refresh_bindings(struct sl_bfd_gossip *gossip, uint64_t now_ns)
{
    const struct sl_engine *engine = gossip->runtime->loop.engine;
    if (gossip->count == 0 || now_ns < gossip->search_ns)
        return;
    gossip->searched_ns = now_ns;
    bind_by_gossip_address(gossip, sl_engine_view(engine));
    bind_by_tags(gossip, sl_engine_kv_store(engine), now_ns);
    unbind_stale_sessions(gossip, sl_engine_view(engine));
    uint64_t elapsed_ns = sl_clock_now(&gossip->runtime->clock) - now_ns;
    gossip->search_ns = now_ns + SL_BFD_SEARCH_NS + sl_duty_cycle_pause_ns(elapsed_ns);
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

static bool has_untested_path(const struct sl_engine *engine,
                              const struct sl_bfd_gossip_session *session)
{
    return sl_engine_is_path_untested(engine, session->member_id, session->plane) ||
           sl_engine_is_path_untested(engine, session->member_id, session->remote_plane);
}

/* Request probes for the sessions' untested paths. Routine probes could take minutes. */
static void request_path_tests(struct sl_bfd_gossip *gossip, uint64_t now_ns)
{
    const struct sl_engine *engine = gossip->runtime->loop.engine;
    uint64_t ids[TEST_BATCH];
    uint32_t count = 0;
    for (uint32_t i = 0; i < gossip->count && count < TEST_BATCH; i++) {
        gossip->test_cursor = (gossip->test_cursor + 1) % gossip->count;
        struct sl_bfd_gossip_session *session = &gossip->all[gossip->order[gossip->test_cursor]];
        if (now_ns < session->next_test_ns || !has_untested_path(engine, session))
            continue;
        session->next_test_ns = now_ns + TEST_INTERVAL_NS;
        ids[count++] = session->member_id;
    }
    const struct sl_command command = {
        .run = sl_command_test_paths, .arguments = ids, .bytes = count * sizeof(ids[0])};
    if (count > 0)
        (void)sl_command_submit(&gossip->runtime->commands, &command);
}

static void evaluate_session(struct sl_bfd_gossip *gossip, uint32_t slot, bool has_link,
                             uint64_t now_ns)
{
    struct sl_bfd_gossip_session *session = &gossip->all[slot];
    struct sl_bfd_status status = {.discriminator = session->discriminator, .slot = slot};
    const uint32_t planes = 1u << session->plane | 1u << session->remote_plane;
    if (session->member_id != 0 && !session->is_admin_down)
        sl_engine_mark_bfd_peer(gossip->runtime->loop.engine, session->member_id);
    if (session->is_admin_down) {
        status.state = SL_BFD_ADMIN_DOWN;
        status.diagnostic = SL_BFD_DIAGNOSTIC_ADMIN_DOWN;
    } else if (has_link &&
               sl_engine_is_peer_reachable(gossip->runtime->loop.engine, session->member_id, planes,
                                           session->was_up)) {
        status.state = SL_BFD_UP;
    } else {
        status.state = SL_BFD_DOWN;
        status.is_remote_admin_down =
            is_peer_admin_down(gossip->runtime->loop.engine, session->member_id);
        status.diagnostic =
            session->state == SL_BFD_UP ? SL_BFD_DIAGNOSTIC_EXPIRED : SL_BFD_DIAGNOSTIC_NONE;
    }
    queue_state_event(gossip, session, &status, now_ns);
    if (status.state == session->state)
        return;
    session->state = status.state;
    sl_bfd_mailbox_write_report(gossip->mailbox, &status, now_ns, true);
}

void sl_bfd_gossip_poll(struct sl_bfd_gossip *gossip)
{
    uint64_t now_ns = sl_clock_now(&gossip->runtime->clock);
    bool has_link = false;
    for (uint32_t i = 0; i < gossip->runtime->host.port_count; i++) {
        const struct sl_port *port = gossip->runtime->host.ports[i].port;
        has_link |=
            !port->uses_kernel_link_state || sl_port_effective_link_state(port) == SL_LINK_UP;
    }
    apply_requests(gossip, now_ns);
    urcu_qsbr_thread_online();
    refresh_bindings(gossip, now_ns);
    for (uint32_t i = 0; i < gossip->count; i++)
        evaluate_session(gossip, gossip->order[i], has_link, now_ns);
    if (sl_engine_has_joined(gossip->runtime->loop.engine))
        request_path_tests(gossip, now_ns);
    urcu_qsbr_thread_offline();
    sl_bfd_notices_send(&gossip->notices, &gossip->runtime->commands);
}

bool sl_bfd_gossip_has_member(const struct sl_bfd_gossip *gossip, uint32_t slot)
{
    return gossip->all[slot].member_id != 0;
}
