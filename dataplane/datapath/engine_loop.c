/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/engine_loop.h"

#include "ports/packet_io/net/mld.h"

/*
 * Interval between MLD reports. Switches keep a multicast membership for 260 s by default, but
 * forget it when the link flaps, so report often enough that they relearn it quickly.
 */
#define MLD_INTERVAL_NS (10 * SL_SECOND_NS)

/*
 * Interval for summing the workers' byte counters. The bandwidth limit applies per second, so a
 * shorter interval would only bounce cache lines.
 */
#define TRAFFIC_EVERY_NS 1000000

/* Keep the engine's time monotonic, even if the TSCs of two CPUs differ slightly. */
static uint64_t advance_time(struct sl_engine_loop *loop, uint64_t now_ns)
{
    if (now_ns > loop->host->now_ns)
        loop->host->now_ns = now_ns;
    loop->host->date_ns = 0;
    return loop->host->now_ns;
}

/* Start duplicate address detection on each link once it is up; earlier probes would be lost. */
static void announce_addresses(struct sl_engine_loop *loop)
{
    for (uint32_t plane = 0; plane < loop->host->port_count; plane++) {
        const struct sl_engine_port *p = &loop->host->ports[plane];
        if ((loop->unannounced >> plane & 1) == 0 || !sl_port_is_up(p->port))
            continue;
        loop->unannounced &= ~(1u << plane);
        sl_neighbor_start_address_guard(p->neighbors, loop->host->now_ns);
        loop->neighbor_due_ns = 0;
        loop->mld_due_ns[plane] = 0;
    }
}

/*
 * Send periodic MLD reports and return the next deadline. A shared address is reported by the
 * network stack that owns it.
 */
static uint64_t send_mld_reports(struct sl_engine_loop *loop, uint32_t plane)
{
    struct sl_engine_port *p = &loop->host->ports[plane];
    const struct sl_net *net = p->net;
    if (!net->v6.set || net->shares_address || (loop->unannounced >> plane & 1) != 0)
        return UINT64_MAX;
    if (loop->host->now_ns >= loop->mld_due_ns[plane]) {
        const struct sl_neighbor_host host = sl_engine_port_neighbor_ops(p);
        sl_mld_send_report(net, &host, net->v6.address);
        if (memcmp(net->v6.address, net->link_local, sizeof(net->link_local)) != 0)
            sl_mld_send_report(net, &host, net->link_local);
        loop->mld_due_ns[plane] = loop->host->now_ns + MLD_INTERVAL_NS;
    }
    return loop->mld_due_ns[plane];
}

static void run_neighbor_timers(struct sl_engine_loop *loop)
{
    loop->neighbor_due_ns = UINT64_MAX;
    for (uint32_t plane = 0; plane < loop->host->port_count; plane++) {
        const struct sl_engine_port *p = &loop->host->ports[plane];
        if (sl_port_is_lost(p->port))
            continue;
        loop->neighbor_due_ns = RTE_MIN(loop->neighbor_due_ns, send_mld_reports(loop, plane));
        const uint64_t due_ns = sl_neighbor_tick(p->neighbors, loop->host->now_ns);
        loop->neighbor_due_ns = SL_MIN(loop->neighbor_due_ns, due_ns);
    }
}

void sl_engine_loop_start(struct sl_engine_loop *loop, uint64_t now_ns)
{
    advance_time(loop, now_ns);
    loop->step.more = true;
    loop->unannounced = (1u << loop->host->port_count) - 1;
    announce_addresses(loop);
}

static bool run_next_command(struct sl_engine_loop *loop)
{
    bool did_work = sl_command_run_next(loop->commands, loop->engine, loop->host->now_ns);
    /* Run the engine again after a command, which may have changed its next deadline. */
    loop->step.more |= did_work;
    return did_work;
}

static bool run_command_batch(struct sl_engine_loop *loop)
{
    if (!run_next_command(loop))
        return false;
    const uint64_t end_ns = loop->host->now_ns + SL_POLL_COMMANDS_NS;
    for (unsigned done = 1; done < SL_POLL_COMMANDS_MAX; done++) {
        if (sl_clock_now(loop->clock) >= end_ns || !run_next_command(loop))
            break;
    }
    return true;
}

void sl_engine_loop_drain_commands(struct sl_engine_loop *loop, uint64_t now_ns)
{
    advance_time(loop, now_ns);
    while (run_next_command(loop))
        continue;
}

int sl_engine_loop_run_command(struct sl_engine_loop *loop, sl_command_run_fn run,
                               const void *arguments, uint32_t bytes)
{
    advance_time(loop, sl_clock_now(loop->clock));
    loop->step.more = true;
    return run(loop->engine, loop->host->now_ns, arguments, bytes);
}

static void handle_packet(struct sl_engine_loop *loop, struct rte_mbuf *m)
{
    struct sl_packet_meta meta = *sl_packet_meta(m);
    if (meta.reason == SL_PACKET_NEIGHBOR)
        sl_neighbor_input(loop->host->ports[meta.plane].neighbors, m, &meta.l3, loop->host->now_ns);
    else if (meta.reason == SL_PACKET_ICMP)
        sl_engine_port_handle_icmp(&loop->host->ports[meta.plane], m, &meta.l3);
    else
        sl_engine_host_send(loop->host, m, &meta.to, 0);
}

static bool process_packets(struct sl_engine_loop *loop)
{
    struct rte_mbuf *packets[SL_BURST];
    unsigned n = sl_handoff_dequeue_packets(loop->handoff, packets, SL_BURST);
    for (unsigned i = 0; i < n; i++)
        handle_packet(loop, packets[i]);
    return n > 0;
}

/*
 * Process queued BFD packets, then run the BFD timers. Tell the speaker about any backlog, so that
 * a session does not time out while its packets are still queued.
 */
static bool process_bfd(struct sl_engine_loop *loop)
{
    struct sl_net_bfd_rx packets[SL_BURST];
    unsigned done = 0, n;
    do {
        n = sl_handoff_dequeue_bfd(loop->handoff, packets, SL_BURST);
        for (unsigned i = 0; i < n; i++)
            sl_bfd_speaker_input(loop->bfd, &packets[i], loop->host->now_ns);
        done += n;
    } while (n == SL_BURST && done < SL_POLL_BFD_MAX);
    bool is_behind = loop->rx_is_behind || n == SL_BURST;
    return sl_bfd_speaker_poll(loop->bfd, is_behind, loop->host->now_ns) || done > 0;
}

/*
 * Run the engine once, and wake the control thread if the member table changed. Waking it only on
 * events is not enough, because the set of up members can change without an event.
 */
static void step_engine(struct sl_engine_loop *loop, const struct sl_input *input)
{
    loop->step = sl_engine_step(loop->engine, loop->host->now_ns, input);
    const uint64_t generation = sl_engine_view_version(loop->engine);
    if (generation != loop->generation)
        sl_wake_signal(loop->host->feed->wake);
    loop->generation = generation;
}

static bool process_inputs(struct sl_engine_loop *loop)
{
    struct sl_input *inputs[SL_POLL_INPUTS_BURST];
    unsigned done = 0, n;
    do {
        n = sl_handoff_dequeue_inputs(loop->handoff, inputs, SL_POLL_INPUTS_BURST);
        for (unsigned i = 0; i < n; i++)
            step_engine(loop, inputs[i]);
        if (n > 0) {
            sl_handoff_release_inputs(loop->handoff, inputs, n);
            advance_time(loop, sl_clock_now(loop->clock));
        }
        done += n;
    } while (n == SL_POLL_INPUTS_BURST && done < SL_POLL_INPUTS_MAX);
    return done > 0;
}

static void account_traffic(struct sl_engine_loop *loop)
{
    uint64_t charged_bytes = 0, served_bytes = 0;
    loop->traffic_due_ns = loop->host->now_ns + TRAFFIC_EVERY_NS;
    for (unsigned w = 0; w < loop->worker_count; w++) {
        charged_bytes += __atomic_load_n(&loop->workers[w]->charged_bytes, __ATOMIC_RELAXED);
        served_bytes += __atomic_load_n(&loop->workers[w]->served_bytes, __ATOMIC_RELAXED);
    }
    if (charged_bytes != loop->charged_bytes || served_bytes != loop->served_bytes)
        sl_engine_charge_traffic(loop->engine, loop->host->now_ns,
                                 charged_bytes - loop->charged_bytes,
                                 served_bytes - loop->served_bytes);
    loop->charged_bytes = charged_bytes;
    loop->served_bytes = served_bytes;
}

/* The bonding driver sends LACPDUs only from a TX burst, and needs one at least every 100 ms. */
static void poll_bonds(const struct sl_engine_host *host)
{
    for (const struct sl_engine_port *p = host->ports; p < host->ports + host->port_count; p++) {
        if (p->port->is_bond && !p->port->has_external_tx && !sl_port_is_lost(p->port))
            sl_transmitter_poll_driver(p->transmitter);
    }
}

bool sl_engine_loop_poll(struct sl_engine_loop *loop, uint64_t now_ns)
{
    uint64_t sent_before = loop->host->sent;
    advance_time(loop, now_ns);
    bool did_work = run_command_batch(loop);
    did_work |= process_packets(loop);
    if (loop->bfd != NULL)
        did_work |= process_bfd(loop);
    did_work |= process_inputs(loop);
    if (loop->host->now_ns >= loop->traffic_due_ns) {
        account_traffic(loop);
        poll_bonds(loop->host);
    }
    if (loop->unannounced != 0)
        announce_addresses(loop);
    if (sl_self_watch_poll(&loop->watch, loop->host->now_ns))
        loop->step.more = true; /* run the engine, because its deadline may have changed */
    for (uint32_t plane = 0; plane < loop->host->port_count; plane++)
        loop->step.more |=
            sl_isolation_check_poll(&loop->isolation_checks[plane], loop->host->now_ns);
    if (loop->step.more || loop->host->now_ns >= loop->step.next_deadline_ns)
        step_engine(loop, NULL);
    bool sent = loop->host->sent != sent_before;
    /* Any activity may have started a neighbor resolution, which needs a timer. */
    if (sent || did_work || loop->host->now_ns >= loop->neighbor_due_ns)
        run_neighbor_timers(loop);
    return did_work || sent;
}

uint64_t sl_engine_loop_deadline(const struct sl_engine_loop *loop)
{
    if (loop->step.more)
        return loop->host->now_ns;
    uint64_t deadline_ns = SL_MIN(loop->step.next_deadline_ns, loop->neighbor_due_ns);
    if (loop->bfd != NULL)
        deadline_ns = RTE_MIN(deadline_ns, sl_bfd_speaker_deadline(loop->bfd));
    /* Isolation checks have no timers of their own. */
    if (sl_engine_all_peers_silent(loop->engine))
        deadline_ns = SL_MIN(deadline_ns, loop->host->now_ns + loop->watch.every_ns / 2);
    return deadline_ns;
}
