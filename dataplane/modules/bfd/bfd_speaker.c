/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the sessions that the places of the board ask for. Two clients of a routing daemon may
 * request one session under two discriminators: both places then share it and get the same status.
 * A session that nobody wants any more lives for another SL_BFD_UNWANTED_NS, because a routing
 * daemon whose configuration changes removes sessions and requests them again at once. */
#include "dataplane/modules/bfd/bfd_speaker.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mix.h"
#include "ports/os/allocate.h"

/* ---- clients ---- */

/* A session carries the discriminator and the place of one client that wants it. The places of its
 * other clients are linked to that place in a ring. */
static bool is_wanted(const struct sl_bfd_speaker *s, const struct sl_bfd_status *status)
{
    return s->held[status->place] == status->discriminator;
}

/* Writes a session's status to all its places. */
static void bfd_places_write(struct sl_bfd_speaker *s, const struct sl_bfd_status *status,
                             bool is_news)
{
    struct sl_bfd_status own = *status;
    if (!is_wanted(s, status))
        return;
    do {
        own.discriminator = s->held[own.place];
        sl_bfd_mailbox_write(s->mailbox, &own, s->now_ns, is_news);
        own.place = s->next[own.place];
    } while (own.place != status->place);
}

/* ---- sessions that nobody wants ---- */

static bool end_unwanted(struct sl_bfd_speaker *s)
{
    while (s->unwanted_count > 0) {
        uint32_t discriminator = s->unwanted[--s->unwanted_count];
        const struct sl_bfd_status *status = sl_bfd_status(s->sessions, discriminator);
        if (status == NULL || is_wanted(s, status))
            continue;
        sl_bfd_remove(s->sessions, discriminator, s->now_ns);
        return true;
    }
    return false;
}

/* Queues a session for removal. It ends later, if it still has this discriminator and nobody wants
 * it. */
static void put_aside(struct sl_bfd_speaker *s, uint32_t discriminator)
{
    s->unwanted_ns = s->now_ns;
    if (s->unwanted_count == s->capacity)
        (void)end_unwanted(s);
    s->unwanted[s->unwanted_count++] = discriminator;
}

/* ---- places ---- */

static void leave(struct sl_bfd_speaker *s, uint32_t place)
{
    uint32_t discriminator = s->held[place], other = s->next[place], before = other;
    const struct sl_bfd_status *status = sl_bfd_status(s->sessions, discriminator);
    while (s->next[before] != place)
        before = s->next[before];
    s->next[before] = other;
    s->held[place] = 0;
    sl_bfd_mailbox_clear(s->mailbox, place);
    if (other != place && status != NULL && status->place == place)
        sl_bfd_renumber(s->sessions, discriminator, s->held[other], other, s->now_ns);
    put_aside(s, discriminator);
}

/* Adds a free place to the ring of the session's places. */
static void join(struct sl_bfd_speaker *s, uint32_t place, const struct sl_bfd_status *status)
{
    s->next[place] = place;
    if (status == NULL || !is_wanted(s, status))
        return;
    s->next[place] = s->next[status->place];
    s->next[status->place] = place;
    sl_bfd_mailbox_copy(s->mailbox, status->place, place);
}

static bool has(const struct sl_bfd_speaker *s, uint32_t place, const struct sl_bfd_status *status)
{
    if (status == NULL || !is_wanted(s, status))
        return false;
    uint32_t at = status->place;
    while (at != place && s->next[at] != status->place)
        at = s->next[at];
    return at == place;
}

static int set(struct sl_bfd_speaker *s, const struct sl_bfd_config *wish)
{
    int error = sl_bfd_set(s->sessions, wish, s->now_ns);
    while (error == -ENOSPC && end_unwanted(s))
        error = sl_bfd_set(s->sessions, wish, s->now_ns);
    return error;
}

static void fulfil(struct sl_bfd_speaker *s, const struct sl_bfd_config *wish)
{
    uint32_t place = wish->place;
    const struct sl_bfd_status *same = sl_bfd_status(s->sessions, wish->discriminator);
    if (same != NULL && same->place != place && is_wanted(s, same))
        leave(s, same->place); /* the request to free that place is still queued */
    const struct sl_bfd_status *known =
        sl_bfd_status(s->sessions, sl_bfd_find(s->sessions, &wish->path));
    if (s->held[place] != 0 && (wish->discriminator == 0 || !has(s, place, known)))
        leave(s, place);
    if (wish->discriminator == 0)
        return;
    if (s->held[place] == 0)
        join(s, place, known);
    s->held[place] = wish->discriminator;
    if (set(s, wish) == 0)
        bfd_places_write(s, sl_bfd_status(s->sessions, wish->discriminator), true);
    else
        s->held[place] = 0;
}

/* Returns when the unwanted sessions end; UINT64_MAX: there are none. */
static uint64_t bfd_places_deadline(const struct sl_bfd_speaker *s)
{
    return s->unwanted_count > 0 ? s->unwanted_ns + SL_BFD_UNWANTED_NS : UINT64_MAX;
}

/* Carries out up to SL_BFD_TURN_WISHES queued requests. Returns whether there were any. */
static bool bfd_places_fulfil(struct sl_bfd_speaker *s)
{
    struct sl_bfd_config wish;
    uint32_t done = 0;
    while (done < SL_BFD_TURN_WISHES && sl_bfd_mailbox_next_wish(s->mailbox, &wish)) {
        fulfil(s, &wish);
        done++;
    }
    while (done < SL_BFD_TURN_WISHES && s->now_ns >= bfd_places_deadline(s) && end_unwanted(s))
        done++;
    return done > 0;
}

/* ---- events ---- */

/* Derives an event id from the address. The log uses it to keep a neighbor's lines in order. */
static uint64_t address_id(const struct sl_endpoint *remote)
{
    uint64_t high, low;
    memcpy(&high, remote->ip, sizeof(high));
    memcpy(&low, remote->ip + sizeof(high), sizeof(low));
    return sl_mix(high, low);
}

/* A neighbor that was switched off has not failed, so hooks may want to keep its routes
 * (RFC 5882, 4.2). */
static const char *cause_of(const struct sl_bfd_turn *turn)
{
    bool is_off = turn->is_off_there && turn->diagnostic != SL_BFD_DIAGNOSTIC_ADMIN_DOWN;
    if (turn->is_up)
        return "";
    return is_off ? "neighbor-admin-down" : sl_bfd_diagnostic_name(turn->diagnostic);
}

void sl_bfd_notify(struct sl_engine_host *host, const struct sl_bfd_turn *turn, uint64_t id,
                   const struct sl_cold *member)
{
    const char *cause = cause_of(turn);
    const struct sl_event event = {
        .type = turn->is_up ? SL_EVENT_BFD_UP : SL_EVENT_BFD_DOWN,
        .id = id != 0 ? id : address_id(&turn->remote),
        .endpoint = turn->remote,
        .cold = member,
        .lasted_ns = turn->lasted_ns,
        .user = {.name = cause, .name_bytes = (uint8_t)strlen(cause)},
    };
    sl_engine_host_notify(host, &event);
}

/* ---- the table's host ---- */

static struct sl_engine_port *port_of(const struct sl_bfd_speaker *s, uint32_t interface)
{
    return &s->host->ports[s->host->port_count > 1 ? sl_net_bfd_plane(interface) : 0];
}

static bool takes_urgent(const struct sl_engine_port *p)
{
    return !sl_port_is_lost(p->port) && sl_transmitter_has_urgent_room(p->transmitter);
}

/* Lends a buffer even while the TX queue is full and gossip waits, because three missing packets
 * end a session. */
static bool lend(void *context, struct sl_buffer *buffer)
{
    const struct sl_bfd_speaker *s = context;
    const struct sl_engine_port *p = s->host->ports, *end = p + s->host->port_count;
    while (p < end && !takes_urgent(p))
        p++;
    if (p == end)
        return false;
    struct rte_mbuf *m = rte_pktmbuf_alloc(p->pool);
    if (m == NULL) {
        sl_count(&s->host->counters->drops[SL_DROP_NO_MBUF], 1);
        return false;
    }
    buffer->bytes = rte_pktmbuf_mtod(m, uint8_t *);
    buffer->room_bytes = rte_pktmbuf_tailroom(m);
    buffer->host = m;
    return true;
}

/* Returns the packet without headers, or NULL if it was dropped. A packet for an unresolved next
 * hop is not held back, because the next packet has the same contents. */
static struct rte_mbuf *begin_packet(struct sl_bfd_speaker *s, const struct sl_buffer *buffer,
                                     uint32_t length_bytes, const struct sl_bfd_path *path,
                                     struct rte_ether_addr *mac)
{
    struct sl_engine_port *p = port_of(s, path->interface);
    struct rte_mbuf *m = buffer->host;
    uint8_t next_hop[16];
    m->data_len = (uint16_t)length_bytes;
    m->pkt_len = length_bytes;
    if (!takes_urgent(p)) { /* the other port has lent the buffer */
        sl_count(&s->host->counters->drops[SL_DROP_PLANE_DOWN], 1);
        rte_pktmbuf_free(m);
        return NULL;
    }
    bool has_next = sl_net_bfd_next_hop(p->net, path, next_hop);
    if (has_next && sl_neighbor_find(p->neighbors, next_hop, mac))
        return sl_engine_port_own(p, m);
    sl_count(&s->host->counters->drops[SL_DROP_NEIGHBOR_UNRESOLVED], 1);
    rte_pktmbuf_free(m);
    if (has_next)
        sl_neighbor_resolve(p->neighbors, next_hop, s->now_ns);
    return NULL;
}

static void send_packet(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                        const struct sl_bfd_path *path, uint16_t source_port)
{
    struct sl_bfd_speaker *s = context;
    struct rte_ether_addr mac;
    struct rte_mbuf *m = begin_packet(s, buffer, length_bytes, path, &mac);
    if (m == NULL)
        return;
    const struct sl_engine_port *p = port_of(s, path->interface);
    sl_net_bfd_wrap(p->net, m, path, &mac, source_port);
    sl_transmitter_add_urgent(p->transmitter, m);
}

static void send_echo(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      const uint8_t remote[16], const struct sl_bfd_echo_head *head)
{
    struct sl_bfd_speaker *s = context;
    struct sl_bfd_path path = {.interface = head->interface};
    struct rte_ether_addr mac;
    memcpy(path.remote, remote, sizeof(path.remote));
    struct rte_mbuf *m = begin_packet(s, buffer, length_bytes, &path, &mac);
    if (m == NULL)
        return;
    const struct sl_engine_port *p = port_of(s, path.interface);
    sl_net_bfd_wrap_echo(p->net, m, head, &mac);
    sl_transmitter_add_urgent(p->transmitter, m);
}

static void changed(void *context, const struct sl_bfd_status *status)
{
    struct sl_bfd_speaker *s = context;
    bfd_places_write(s, status, true);
}

/* A session may be down because its next hop has another MAC address now. */
static void doubt_next_hop(const struct sl_bfd_speaker *s, const struct sl_bfd_turn *turn)
{
    const struct sl_engine_port *p = port_of(s, turn->interface);
    const struct sl_endpoint *remote = &turn->remote;
    struct sl_bfd_path path = {.is_multihop = remote->port == SL_BFD_PORT_MULTIHOP};
    uint8_t next_hop[16];
    memcpy(path.remote, remote->ip, sizeof(path.remote));
    if (!sl_port_is_lost(p->port) && sl_net_bfd_next_hop(p->net, &path, next_hop))
        sl_neighbor_doubt(p->neighbors, next_hop, s->now_ns);
}

static void turned(void *context, const struct sl_bfd_turn *turn)
{
    const struct sl_bfd_speaker *s = context;
    sl_bfd_notify(s->host, turn, 0, NULL);
    if (!turn->is_up && turn->diagnostic != SL_BFD_DIAGNOSTIC_ADMIN_DOWN)
        doubt_next_hop(s, turn);
}

/* ---- memory ---- */

static bool take_parts(struct sl_bfd_speaker *s, struct sl_arena *arena, struct sl_hash_key secret)
{
    const struct sl_bfd_host host = {.context = s,
                                     .lend = lend,
                                     .send = send_packet,
                                     .send_echo = send_echo,
                                     .changed = changed,
                                     .turned = turned};
    s->held = sl_arena_take(arena, s->capacity, sizeof(s->held[0]));
    s->next = sl_arena_take(arena, s->capacity, sizeof(s->next[0]));
    s->unwanted = sl_arena_take(arena, s->capacity, sizeof(s->unwanted[0]));
    s->sessions = sl_bfd_sessions_create(arena, s->capacity, &host, secret);
    return s->sessions != NULL;
}

int sl_bfd_speaker_create(struct sl_bfd_speaker *s, struct sl_bfd_mailbox *mailbox,
                          uint32_t capacity, struct sl_engine_host *host, struct sl_hash_key secret)
{
    struct sl_arena arena = sl_arena_dry();
    *s = (struct sl_bfd_speaker){.mailbox = mailbox, .host = host, .capacity = capacity};
    (void)take_parts(s, &arena, secret);
    s->memory = sl_arena_allocate(&arena);
    return take_parts(s, &arena, secret) ? 0 : -ENOMEM;
}

void sl_bfd_speaker_destroy(struct sl_bfd_speaker *s)
{
    free(s->memory);
    s->memory = NULL;
}

/* The session table's time never goes back, whichever caller supplies it. */
static void note_time(struct sl_bfd_speaker *s, uint64_t now_ns)
{
    if (now_ns > s->now_ns)
        s->now_ns = now_ns;
}

/* ---- turns ---- */

/* Changes are written when they happen, counters only now and then. */
static void write_counters(struct sl_bfd_speaker *s)
{
    if (s->now_ns < s->report_ns)
        return;
    s->report_ns = s->now_ns + SL_BFD_REPORTS_NS;
    for (uint32_t i = 0; i < SL_BFD_TURN_REPORTS && i < s->capacity; i++) {
        const struct sl_bfd_status *status = sl_bfd_status(s->sessions, s->held[s->report_at]);
        if (status != NULL && status->place == s->report_at)
            bfd_places_write(s, status, false);
        s->report_at = (s->report_at + 1) % s->capacity;
    }
}

static bool has_stood(struct sl_bfd_source *source)
{
    uint64_t polls = __atomic_load_n(&source->load->polls, __ATOMIC_RELAXED);
    bool is_same = polls == source->polls && polls != 0; /* 0: not launched yet */
    source->polls = polls;
    return is_same;
}

/* Extends the sessions' timeouts if their packets may have arrived but were not processed: they
 * wait in the queue of a stalled worker, or the ring to this core was full. */
static void look_at_sources(struct sl_bfd_speaker *s)
{
    uint64_t lasted_ns = s->now_ns - s->looked_ns;
    if (lasted_ns < SL_BFD_STOOD_NS)
        return;
    uint64_t lost = __atomic_load_n(&s->host->handoff->bfd_lost, __ATOMIC_RELAXED);
    bool is_exempt = lost != s->lost;
    for (unsigned i = 0; i < s->source_count; i++)
        is_exempt |= has_stood(&s->sources[i]);
    s->lost = lost;
    s->looked_ns = s->now_ns;
    if (is_exempt)
        sl_bfd_excuse(s->sessions, lasted_ns);
}

static enum sl_bfd_drop receive(struct sl_bfd_speaker *s, const struct sl_net_bfd_rx *rx)
{
    if (rx->echo_port == 0)
        return sl_bfd_receive(s->sessions, rx->payload, rx->payload_bytes, &rx->path, rx->ttl,
                              s->now_ns);
    const struct sl_bfd_echo_head head = {
        .from = sl_endpoint_v6(rx->path.remote, rx->echo_port),
        .to = sl_endpoint_v6(rx->path.local, SL_BFD_PORT_ECHO),
        .ttl = rx->ttl,
    };
    return sl_bfd_receive_echo(s->sessions, rx->payload, rx->payload_bytes, &head, s->now_ns);
}

void sl_bfd_speaker_input(struct sl_bfd_speaker *s, const struct sl_net_bfd_rx *rx, uint64_t now_ns)
{
    _Static_assert(SL_DROP_BFD_ECHO_STALE - SL_DROP_BFD_VERSION ==
                       SL_BFD_DROP_ECHO_OLD - SL_BFD_DROP_VERSION,
                   "a drop reason for each reason of the table, in its order");
    note_time(s, now_ns);
    enum sl_bfd_drop drop = receive(s, rx);
    if (drop != SL_BFD_TAKEN)
        sl_count(&s->host->counters->drops[SL_DROP_BFD_VERSION + drop - SL_BFD_DROP_VERSION], 1);
}

static bool fire(struct sl_bfd_speaker *s, bool is_behind)
{
    uint64_t due_ns = sl_bfd_deadline_ns(s->sessions);
    if (s->now_ns < due_ns)
        return false;
    if (is_behind && s->now_ns - due_ns <= SL_BFD_LATE_NS) {
        sl_bfd_note_time(s->sessions, s->now_ns);
        return false;
    }
    sl_bfd_fire(s->sessions, s->now_ns);
    return true;
}

bool sl_bfd_speaker_turn(struct sl_bfd_speaker *s, bool is_behind, uint64_t now_ns)
{
    note_time(s, now_ns);
    look_at_sources(s);
    bool found = bfd_places_fulfil(s);
    found |= fire(s, is_behind);
    write_counters(s);
    return found;
}

uint64_t sl_bfd_speaker_deadline(const struct sl_bfd_speaker *s)
{
    return RTE_MIN(sl_bfd_deadline_ns(s->sessions), bfd_places_deadline(s));
}
