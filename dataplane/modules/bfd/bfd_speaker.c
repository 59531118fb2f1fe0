/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Each mailbox slot holds one client's session request. Clients that request the same path under
 * different discriminators share a session and receive the same status. A session without clients
 * lingers for SL_BFD_LINGER_NS, because routing daemons remove and immediately re-add sessions
 * when they are reconfigured.
 */
#include "dataplane/modules/bfd/bfd_speaker.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mix.h"
#include "ports/os/allocate.h"

/* ---- clients ---- */

/*
 * Return true if any client still requests the session. A session uses the discriminator and
 * mailbox slot of one of its clients, so only that slot needs checking.
 */
static bool has_clients(const struct sl_bfd_speaker *speaker, const struct sl_bfd_status *status)
{
    return speaker->requested[status->slot] == status->discriminator;
}

/* Write a session's status to the slots of all its clients. */
static void publish_status(struct sl_bfd_speaker *speaker, const struct sl_bfd_status *status,
                           bool has_changed)
{
    struct sl_bfd_status own = *status;
    if (!has_clients(speaker, status))
        return;
    do {
        own.discriminator = speaker->requested[own.slot];
        sl_bfd_mailbox_write_report(speaker->mailbox, &own, speaker->now_ns, has_changed);
        own.slot = speaker->next[own.slot];
    } while (own.slot != status->slot);
}

/* ---- Sessions without clients ---- */

static bool remove_lingering_session(struct sl_bfd_speaker *speaker)
{
    while (speaker->lingering_count > 0) {
        uint32_t discriminator = speaker->lingering[--speaker->lingering_count];
        const struct sl_bfd_status *status = sl_bfd_status(speaker->sessions, discriminator);
        if (status == NULL || has_clients(speaker, status))
            continue;
        sl_bfd_remove_session(speaker->sessions, discriminator, speaker->now_ns);
        return true;
    }
    return false;
}

/*
 * Queue a session for delayed removal. The session survives if it gains a client or a new
 * discriminator in the meantime.
 */
static void schedule_removal(struct sl_bfd_speaker *speaker, uint32_t discriminator)
{
    speaker->linger_start_ns = speaker->now_ns;
    if (speaker->lingering_count == speaker->capacity)
        (void)remove_lingering_session(speaker);
    speaker->lingering[speaker->lingering_count++] = discriminator;
}

/* ---- Mailbox slots ---- */

static void detach_client_slot(struct sl_bfd_speaker *speaker, uint32_t slot)
{
    uint32_t discriminator = speaker->requested[slot], other = speaker->next[slot], before = other;
    const struct sl_bfd_status *status = sl_bfd_status(speaker->sessions, discriminator);
    while (speaker->next[before] != slot)
        before = speaker->next[before];
    speaker->next[before] = other;
    speaker->requested[slot] = 0;
    sl_bfd_mailbox_clear_report(speaker->mailbox, slot);
    if (other != slot && status != NULL && status->slot == slot)
        sl_bfd_change_discriminator(speaker->sessions, discriminator, speaker->requested[other],
                                    other, speaker->now_ns);
    schedule_removal(speaker, discriminator);
}

/* Add a free slot to the session's circular list of clients. */
static void attach_client_slot(struct sl_bfd_speaker *speaker, uint32_t slot,
                               const struct sl_bfd_status *status)
{
    speaker->next[slot] = slot;
    if (status == NULL || !has_clients(speaker, status))
        return;
    speaker->next[slot] = speaker->next[status->slot];
    speaker->next[status->slot] = slot;
    sl_bfd_mailbox_copy_report(speaker->mailbox, status->slot, slot);
}

static bool is_slot_attached(const struct sl_bfd_speaker *speaker, uint32_t slot,
                             const struct sl_bfd_status *status)
{
    if (status == NULL || !has_clients(speaker, status))
        return false;
    uint32_t at = status->slot;
    while (at != slot && speaker->next[at] != status->slot)
        at = speaker->next[at];
    return at == slot;
}

static int set_session(struct sl_bfd_speaker *speaker, const struct sl_bfd_config *request)
{
    int error = sl_bfd_add_or_update_session(speaker->sessions, request, speaker->now_ns);
    while (error == -ENOSPC && remove_lingering_session(speaker))
        error = sl_bfd_add_or_update_session(speaker->sessions, request, speaker->now_ns);
    return error;
}

static void apply_request(struct sl_bfd_speaker *speaker, const struct sl_bfd_config *request)
{
    uint32_t slot = request->slot;
    const struct sl_bfd_status *same = sl_bfd_status(speaker->sessions, request->discriminator);
    if (same != NULL && same->slot != slot && has_clients(speaker, same))
        /*
         * The discriminator has moved to a new slot. Free its old slot now, because the request to
         * do so is still queued.
         */
        detach_client_slot(speaker, same->slot);
    const struct sl_bfd_status *known = sl_bfd_status(
        speaker->sessions, sl_bfd_discriminator_for_path(speaker->sessions, &request->path));
    if (speaker->requested[slot] != 0 &&
        (request->discriminator == 0 || !is_slot_attached(speaker, slot, known)))
        detach_client_slot(speaker, slot);
    if (request->discriminator == 0)
        return;
    if (speaker->requested[slot] == 0)
        attach_client_slot(speaker, slot, known);
    speaker->requested[slot] = request->discriminator;
    if (set_session(speaker, request) == 0)
        publish_status(speaker, sl_bfd_status(speaker->sessions, request->discriminator), true);
    else
        speaker->requested[slot] = 0;
}

/* Return the time at which lingering sessions are removed, or UINT64_MAX if there are none. */
static uint64_t linger_deadline(const struct sl_bfd_speaker *speaker)
{
    return speaker->lingering_count > 0 ? speaker->linger_start_ns + SL_BFD_LINGER_NS : UINT64_MAX;
}

/* Apply a bounded number of requests and removals. Return true if there were any. */
static bool apply_requests(struct sl_bfd_speaker *speaker)
{
    struct sl_bfd_config request;
    uint32_t done = 0;
    while (done < SL_BFD_POLL_REQUESTS && sl_bfd_mailbox_next_request(speaker->mailbox, &request)) {
        apply_request(speaker, &request);
        done++;
    }
    while (done < SL_BFD_POLL_REQUESTS && speaker->now_ns >= linger_deadline(speaker) &&
           remove_lingering_session(speaker))
        done++;
    return done > 0;
}

/* ---- events ---- */

/*
 * Derive an event ID from the peer's address. The logger uses the ID to keep the messages about one
 * peer in order.
 */
static uint64_t event_id_from_address(const struct sl_endpoint *remote)
{
    uint64_t high, low;
    memcpy(&high, remote->ip, sizeof(high));
    memcpy(&low, remote->ip + sizeof(high), sizeof(low));
    return sl_hash_mix(high, low);
}

/*
 * Distinguish an administrative shutdown of the peer from a failure, because hooks may want to keep
 * its routes (RFC 5882, section 4.2).
 */
static const char *session_down_reason(const struct sl_bfd_transition *transition)
{
    bool is_off =
        transition->is_remote_admin_down && transition->diagnostic != SL_BFD_DIAGNOSTIC_ADMIN_DOWN;
    if (transition->is_up)
        return "";
    return is_off ? "neighbor-admin-down" : sl_bfd_diagnostic_name(transition->diagnostic);
}

static void emit_transition_event(struct sl_engine_host *host,
                                  const struct sl_bfd_transition *transition)
{
    const char *cause = session_down_reason(transition);
    const struct sl_event event = {
        .type = transition->is_up ? SL_EVENT_BFD_UP : SL_EVENT_BFD_DOWN,
        .id = event_id_from_address(&transition->remote),
        .endpoint = transition->remote,
        .lasted_ns = transition->lasted_ns,
        .user = {.name = cause, .name_bytes = (uint8_t)strlen(cause)},
    };
    sl_engine_host_emit_event(host, &event);
}

/* ---- Session table callbacks ---- */

static struct sl_engine_port *port_for_interface(const struct sl_bfd_speaker *speaker,
                                                 uint32_t interface)
{
    return &speaker->host
                ->ports[speaker->host->port_count > 1 ? sl_net_bfd_interface_to_plane(interface)
                                                      : 0];
}

static bool can_send_urgent(const struct sl_engine_port *p)
{
    return !sl_port_is_lost(p->port) && sl_transmitter_can_add_urgent(p->transmitter);
}

/*
 * Provide a buffer even while gossip is blocked by a full TX queue, because a few missed packets
 * bring a session down.
 */
static bool alloc_buffer(void *context, struct sl_buffer *buffer)
{
    const struct sl_bfd_speaker *speaker = context;
    const struct sl_engine_port *p = speaker->host->ports, *end = p + speaker->host->port_count;
    while (p < end && !can_send_urgent(p))
        p++;
    if (p == end)
        return false;
    struct rte_mbuf *m = rte_pktmbuf_alloc(p->pool);
    if (m == NULL) {
        sl_counter_add(&speaker->host->counters->drops[SL_DROP_NO_MBUF], 1);
        return false;
    }
    buffer->bytes = rte_pktmbuf_mtod(m, uint8_t *);
    buffer->capacity_bytes = rte_pktmbuf_tailroom(m);
    buffer->host = m;
    return true;
}

/*
 * Resolve the next hop and return the mbuf, still without headers, or NULL if it was dropped. Do
 * not queue a packet for an unresolved next hop; the next periodic packet replaces it.
 */
static struct rte_mbuf *prepare_packet(struct sl_bfd_speaker *speaker,
                                       const struct sl_buffer *buffer, uint32_t length_bytes,
                                       const struct sl_bfd_path *path, struct rte_ether_addr *mac)
{
    struct sl_engine_port *p = port_for_interface(speaker, path->interface);
    struct rte_mbuf *m = buffer->host;
    uint8_t next_hop[16];
    m->data_len = (uint16_t)length_bytes;
    m->pkt_len = length_bytes;
    /*
     * Drop the packet if this session's port cannot send. alloc_buffer() succeeds as long as either
     * port can.
     */
    if (!can_send_urgent(p)) {
        sl_counter_add(&speaker->host->counters->drops[SL_DROP_PLANE_DOWN], 1);
        rte_pktmbuf_free(m);
        return NULL;
    }
    bool has_next = sl_net_bfd_next_hop(p->net, path, next_hop);
    if (has_next && sl_neighbor_find(p->neighbors, next_hop, mac))
        return sl_engine_port_adopt_mbuf(p, m);
    sl_counter_add(&speaker->host->counters->drops[SL_DROP_NEIGHBOR_UNRESOLVED], 1);
    rte_pktmbuf_free(m);
    if (has_next)
        sl_neighbor_resolve(p->neighbors, next_hop, speaker->now_ns);
    return NULL;
}

static void send_packet(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                        const struct sl_bfd_path *path, uint16_t source_port)
{
    struct sl_bfd_speaker *speaker = context;
    struct rte_ether_addr mac;
    struct rte_mbuf *m = prepare_packet(speaker, buffer, length_bytes, path, &mac);
    if (m == NULL)
        return;
    const struct sl_engine_port *p = port_for_interface(speaker, path->interface);
    sl_net_bfd_encapsulate(p->net, m, path, &mac, source_port);
    sl_transmitter_add_urgent(p->transmitter, m);
}

static void send_echo(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      const uint8_t remote[16], const struct sl_bfd_echo_head *head)
{
    struct sl_bfd_speaker *speaker = context;
    struct sl_bfd_path path = {.interface = head->interface};
    struct rte_ether_addr mac;
    memcpy(path.remote, remote, sizeof(path.remote));
    struct rte_mbuf *m = prepare_packet(speaker, buffer, length_bytes, &path, &mac);
    if (m == NULL)
        return;
    const struct sl_engine_port *p = port_for_interface(speaker, path.interface);
    sl_net_bfd_encapsulate_echo(p->net, m, head, &mac);
    sl_transmitter_add_urgent(p->transmitter, m);
}

static void on_status_changed(void *context, const struct sl_bfd_status *status)
{
    struct sl_bfd_speaker *speaker = context;
    publish_status(speaker, status, true);
}

/* Resolve the next hop again, in case a changed MAC address brought the session down. */
static void revalidate_next_hop(const struct sl_bfd_speaker *speaker,
                                const struct sl_bfd_transition *transition)
{
    const struct sl_engine_port *p = port_for_interface(speaker, transition->interface);
    const struct sl_endpoint *remote = &transition->remote;
    struct sl_bfd_path path = {.is_multihop = remote->port == SL_BFD_PORT_MULTIHOP};
    uint8_t next_hop[16];
    memcpy(path.remote, remote->ip, sizeof(path.remote));
    if (!sl_port_is_lost(p->port) && sl_net_bfd_next_hop(p->net, &path, next_hop))
        sl_neighbor_reverify(p->neighbors, next_hop, speaker->now_ns);
}

static void on_transition(void *context, const struct sl_bfd_transition *transition)
{
    const struct sl_bfd_speaker *speaker = context;
    emit_transition_event(speaker->host, transition);
    if (!transition->is_up && transition->diagnostic != SL_BFD_DIAGNOSTIC_ADMIN_DOWN)
        revalidate_next_hop(speaker, transition);
}

/* ---- memory ---- */

static bool alloc_tables(struct sl_bfd_speaker *speaker, struct sl_arena *arena,
                         struct sl_hash_key secret)
{
    const struct sl_bfd_host host = {.context = speaker,
                                     .alloc_buffer = alloc_buffer,
                                     .send = send_packet,
                                     .send_echo = send_echo,
                                     .changed = on_status_changed,
                                     .on_transition = on_transition};
    speaker->requested = sl_arena_alloc(arena, speaker->capacity, sizeof(speaker->requested[0]));
    speaker->next = sl_arena_alloc(arena, speaker->capacity, sizeof(speaker->next[0]));
    speaker->lingering = sl_arena_alloc(arena, speaker->capacity, sizeof(speaker->lingering[0]));
    speaker->sessions = sl_bfd_sessions_create(arena, speaker->capacity, &host, secret);
    return speaker->sessions != NULL;
}

int sl_bfd_speaker_create(struct sl_bfd_speaker *speaker, struct sl_bfd_mailbox *mailbox,
                          uint32_t capacity, struct sl_engine_host *host, struct sl_hash_key secret)
{
    struct sl_arena arena = sl_arena_for_sizing();
    *speaker = (struct sl_bfd_speaker){.mailbox = mailbox, .host = host, .capacity = capacity};
    (void)alloc_tables(speaker, &arena, secret);
    speaker->memory = sl_arena_allocate(&arena);
    return alloc_tables(speaker, &arena, secret) ? 0 : -ENOMEM;
}

void sl_bfd_speaker_destroy(struct sl_bfd_speaker *speaker)
{
    free(speaker->memory);
    speaker->memory = NULL;
}

/* Keep the session table's time monotonic. */
static void advance_time(struct sl_bfd_speaker *speaker, uint64_t now_ns)
{
    if (now_ns > speaker->now_ns)
        speaker->now_ns = now_ns;
}

/* ---- Polling ---- */

/* State changes are published immediately, but counters only periodically, in batches. */
static void publish_session_counters(struct sl_bfd_speaker *speaker)
{
    if (speaker->now_ns < speaker->report_ns)
        return;
    speaker->report_ns = speaker->now_ns + SL_BFD_REPORTS_NS;
    for (uint32_t i = 0; i < SL_BFD_POLL_REPORTS && i < speaker->capacity; i++) {
        const struct sl_bfd_status *status =
            sl_bfd_status(speaker->sessions, speaker->requested[speaker->report_at]);
        if (status != NULL && status->slot == speaker->report_at)
            publish_status(speaker, status, false);
        speaker->report_at = (speaker->report_at + 1) % speaker->capacity;
    }
}

static bool has_worker_stalled(struct sl_bfd_source *source)
{
    uint64_t polls = __atomic_load_n(&source->load->polls, __ATOMIC_RELAXED);
    /* A poll count of 0 is not a stall: the worker has not started or is paused. */
    bool is_same = polls == source->polls && polls != 0;
    source->polls = polls;
    return is_same;
}

/* Extends the sessions' timeouts if their packets may have arrived but were not processed: they
 * wait in the queue of a stalled worker, or the ring to this core was full. */
static void compensate_for_stalls(struct sl_bfd_speaker *speaker)
{
    uint64_t lasted_ns = speaker->now_ns - speaker->checked_ns;
    if (lasted_ns < SL_BFD_WORKER_STALL_NS)
        return;
    uint64_t lost = __atomic_load_n(&speaker->host->handoff->bfd_lost, __ATOMIC_RELAXED);
    bool may_have_missed_packets = lost != speaker->lost;
    for (unsigned i = 0; i < speaker->source_count; i++)
        may_have_missed_packets |= has_worker_stalled(&speaker->sources[i]);
    speaker->lost = lost;
    speaker->checked_ns = speaker->now_ns;
    if (may_have_missed_packets)
        sl_bfd_report_stall(speaker->sessions, lasted_ns);
}

static enum sl_bfd_drop receive_packet(struct sl_bfd_speaker *speaker,
                                       const struct sl_net_bfd_rx *rx)
{
    if (rx->echo_port == 0)
        return sl_bfd_receive(speaker->sessions, rx->payload, rx->payload_bytes, &rx->path, rx->ttl,
                              speaker->now_ns);
    const struct sl_bfd_echo_head head = {
        .from = sl_endpoint_v6(rx->path.remote, rx->echo_port),
        .to = sl_endpoint_v6(rx->path.local, SL_BFD_PORT_ECHO),
        .ttl = rx->ttl,
        .interface = rx->path.interface,
    };
    return sl_bfd_receive_echo(speaker->sessions, rx->payload, rx->payload_bytes, &head,
                               speaker->now_ns);
}

void sl_bfd_speaker_input(struct sl_bfd_speaker *speaker, const struct sl_net_bfd_rx *rx,
                          uint64_t now_ns)
{
    static_assert(SL_DROP_BFD_ECHO_STALE - SL_DROP_BFD_VERSION ==
                      SL_BFD_DROP_ECHO_OLD - SL_BFD_DROP_VERSION,
                  "the BFD drop counters must match enum sl_bfd_drop");
    advance_time(speaker, now_ns);
    enum sl_bfd_drop drop = receive_packet(speaker, rx);
    if (drop == SL_BFD_ACCEPTED)
        return;
    const unsigned offset = drop - SL_BFD_DROP_VERSION;
    sl_counter_add(&speaker->host->counters->drops[SL_DROP_BFD_VERSION + offset], 1);
}

static bool run_timers(struct sl_bfd_speaker *speaker, bool is_behind)
{
    uint64_t due_ns = sl_bfd_deadline_ns(speaker->sessions);
    if (speaker->now_ns < due_ns)
        return false;
    if (is_behind && speaker->now_ns - due_ns <= SL_BFD_LATE_NS) {
        sl_bfd_advance_clock(speaker->sessions, speaker->now_ns);
        return false;
    }
    sl_bfd_run_timers(speaker->sessions, speaker->now_ns);
    return true;
}

bool sl_bfd_speaker_poll(struct sl_bfd_speaker *speaker, bool is_behind, uint64_t now_ns)
{
    advance_time(speaker, now_ns);
    compensate_for_stalls(speaker);
    bool found = apply_requests(speaker);
    found |= run_timers(speaker, is_behind);
    publish_session_counters(speaker);
    return found;
}

uint64_t sl_bfd_speaker_deadline(const struct sl_bfd_speaker *speaker)
{
    return RTE_MIN(sl_bfd_deadline_ns(speaker->sessions), linger_deadline(speaker));
}
