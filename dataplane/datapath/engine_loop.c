/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/engine_loop.h"

#include "ports/net/mld.h"

/*
 * Interval between MLD reports. Switches keep a multicast membership for 260 s by default, but
 * forget it when the link flaps, so report often enough that they relearn it quickly.
 */
#define MLD_INTERVAL_NS 10000000000ull

/*
 * Interval for summing the workers' byte counters. The bandwidth limit applies per second, so a
 * shorter interval would only bounce cache lines.
 */
#define TRAFFIC_EVERY_NS 1000000

/* Keep the engine's time monotonic, even if the TSCs of two CPUs differ slightly. */
static uint64_t advance_time(struct sl_engine_loop *l, uint64_t now_ns)
{
    if (now_ns > l->host->now_ns)
        l->host->now_ns = now_ns;
    l->host->date_ns = 0;
    return l->host->now_ns;
}

/*
 * Return true if the port is lost or the kernel reports its link as down. Ignore the driver's link
 * state, because some drivers always report down.
 */
static bool waits_for_link(const struct sl_port *port)
{
    return sl_port_is_lost(port) ||
           (port->trusts_kernel && sl_port_effective_link_state(port) != SL_LINK_UP);
}

/* Start duplicate address detection on each link once it is up; earlier probes would be lost. */
static void announce_addresses(struct sl_engine_loop *l)
{
    for (uint32_t plane = 0; plane < l->host->port_count; plane++) {
        const struct sl_engine_port *p = &l->host->ports[plane];
        if ((l->unannounced >> plane & 1) == 0 || waits_for_link(p->port))
            continue;
        l->unannounced &= ~(1u << plane);
        sl_neighbor_start_address_guard(p->neighbors, l->host->now_ns);
        l->neighbor_due_ns = 0;
        l->mld_due_ns[plane] = 0;
    }
}

/*
 * Send periodic MLD reports and return the next deadline. A shared address is reported by the
 * network stack that owns it.
 */
static uint64_t send_mld_reports(struct sl_engine_loop *l, uint32_t plane)
{
    struct sl_engine_port *p = &l->host->ports[plane];
    const struct sl_net *net = p->net;
    if (!net->v6.set || net->shares_address || (l->unannounced >> plane & 1) != 0)
        return UINT64_MAX;
    if (l->host->now_ns >= l->mld_due_ns[plane]) {
        const struct sl_neighbor_host host = sl_engine_port_neighbor_ops(p);
        sl_mld_send_report(net, &host, net->v6.address);
        if (memcmp(net->v6.address, net->link_local, sizeof(net->link_local)) != 0)
            sl_mld_send_report(net, &host, net->link_local);
        l->mld_due_ns[plane] = l->host->now_ns + MLD_INTERVAL_NS;
    }
    return l->mld_due_ns[plane];
}

static void run_neighbor_timers(struct sl_engine_loop *l)
{
    l->neighbor_due_ns = UINT64_MAX;
    for (uint32_t plane = 0; plane < l->host->port_count; plane++) {
        const struct sl_engine_port *p = &l->host->ports[plane];
        if (sl_port_is_lost(p->port))
            continue;
        l->neighbor_due_ns = RTE_MIN(l->neighbor_due_ns, send_mld_reports(l, plane));
        const uint64_t due_ns = sl_neighbor_tick(p->neighbors, l->host->now_ns);
        l->neighbor_due_ns = RTE_MIN(l->neighbor_due_ns, due_ns);
    }
}

void sl_engine_loop_start(struct sl_engine_loop *l, uint64_t now_ns)
{
    advance_time(l, now_ns);
    l->step.more = true;
    l->unannounced = (1u << l->host->port_count) - 1;
    announce_addresses(l);
}

static bool run_next_command(struct sl_engine_loop *l)
{
    bool did_work = sl_command_run_next(l->commands, l->engine, l->host->now_ns);
    /* Run the engine again after a command, which may have changed its next deadline. */
    l->step.more |= did_work;
    return did_work;
}

static bool run_command_batch(struct sl_engine_loop *l)
{
    if (!run_next_command(l))
        return false;
    const uint64_t end_ns = l->host->now_ns + SL_POLL_COMMANDS_NS;
    for (unsigned done = 1; done < SL_POLL_COMMANDS_MAX; done++) {
        if (sl_clock_now(l->clock) >= end_ns || !run_next_command(l))
            break;
    }
    return true;
}

void sl_engine_loop_drain_commands(struct sl_engine_loop *l, uint64_t now_ns)
{
    advance_time(l, now_ns);
    while (run_next_command(l))
        continue;
}

int sl_engine_loop_run_command(struct sl_engine_loop *l, sl_command_run_fn run,
                               const void *arguments, uint32_t bytes)
{
    advance_time(l, sl_clock_now(l->clock));
    l->step.more = true;
    return run(l->engine, l->host->now_ns, arguments, bytes);
}

static void handle_packet(struct sl_engine_loop *l, struct rte_mbuf *m)
{
    struct sl_packet_meta meta = *sl_packet_meta(m);
    if (meta.reason == SL_PACKET_NEIGHBOR)
        sl_neighbor_input(l->host->ports[meta.plane].neighbors, m, &meta.l3, l->host->now_ns);
    else
        sl_engine_host_send(l->host, m, &meta.to, 0);
}

static bool process_packets(struct sl_engine_loop *l)
{
    struct rte_mbuf *packets[SL_BURST];
    unsigned n = sl_handoff_dequeue_packets(l->handoff, packets, SL_BURST);
    for (unsigned i = 0; i < n; i++)
        handle_packet(l, packets[i]);
    return n > 0;
}

/*
 * Process queued BFD packets, then run the BFD timers. Tell the speaker about any backlog, so that
 * a session does not time out while its packets are still queued.
 */
static bool process_bfd(struct sl_engine_loop *l)
{
    struct sl_net_bfd_rx packets[SL_BURST];
    unsigned done = 0, n;
    do {
        n = sl_handoff_dequeue_bfd(l->handoff, packets, SL_BURST);
        for (unsigned i = 0; i < n; i++)
            sl_bfd_speaker_input(l->bfd, &packets[i], l->host->now_ns);
        done += n;
    } while (n == SL_BURST && done < SL_POLL_BFD_MAX);
    bool is_behind = l->rx_is_behind || n == SL_BURST;
    return sl_bfd_speaker_poll(l->bfd, is_behind, l->host->now_ns) || done > 0;
}

/*
 * Step the engine, and wake the control thread if the view's version changed. Events alone are not
 * enough, because some changes to the set of up members raise none.
 */
static void step_engine(struct sl_engine_loop *l, const struct sl_input *input)
{
    l->step = sl_engine_step(l->engine, l->host->now_ns, input);
    const uint64_t generation = sl_engine_view_version(l->engine);
    if (generation != l->generation)
        sl_wake_signal(l->host->feed->wake);
    l->generation = generation;
}

static bool process_inputs(struct sl_engine_loop *l)
{
    struct sl_input *inputs[SL_POLL_INPUTS_BURST];
    unsigned done = 0, n;
    do {
        n = sl_handoff_dequeue_inputs(l->handoff, inputs, SL_POLL_INPUTS_BURST);
        for (unsigned i = 0; i < n; i++)
            step_engine(l, inputs[i]);
        if (n > 0) {
            sl_handoff_release_inputs(l->handoff, inputs, n);
            advance_time(l, sl_clock_now(l->clock));
        }
        done += n;
    } while (n == SL_POLL_INPUTS_BURST && done < SL_POLL_INPUTS_MAX);
    return done > 0;
}

static void account_traffic(struct sl_engine_loop *l)
{
    uint64_t charged_bytes = 0, served_bytes = 0;
    l->traffic_due_ns = l->host->now_ns + TRAFFIC_EVERY_NS;
    for (unsigned w = 0; w < l->worker_count; w++) {
        charged_bytes += __atomic_load_n(&l->workers[w]->charged_bytes, __ATOMIC_RELAXED);
        served_bytes += __atomic_load_n(&l->workers[w]->served_bytes, __ATOMIC_RELAXED);
    }
    if (charged_bytes != l->charged_bytes || served_bytes != l->served_bytes)
        sl_engine_charge_traffic(l->engine, l->host->now_ns, charged_bytes - l->charged_bytes,
                                 served_bytes - l->served_bytes);
    l->charged_bytes = charged_bytes;
    l->served_bytes = served_bytes;
}

bool sl_engine_loop_poll(struct sl_engine_loop *l, uint64_t now_ns)
{
    uint64_t sent_before = l->host->sent;
    advance_time(l, now_ns);
    bool did_work = run_command_batch(l);
    did_work |= process_packets(l);
    if (l->bfd != NULL)
        did_work |= process_bfd(l);
    did_work |= process_inputs(l);
    if (l->host->now_ns >= l->traffic_due_ns)
        account_traffic(l);
    if (l->unannounced != 0)
        announce_addresses(l);
    if (sl_self_watch_poll(&l->watch, l->host->now_ns))
        l->step.more = true; /* run the engine, because its deadline may have changed */
    for (uint32_t plane = 0; plane < l->host->port_count; plane++)
        l->step.more |= sl_isolation_check_poll(&l->isolation_checks[plane], l->host->now_ns);
    if (l->step.more || l->host->now_ns >= l->step.next_deadline_ns)
        step_engine(l, NULL);
    bool sent = l->host->sent != sent_before;
    /* Any activity may have started a neighbor resolution, which needs a timer. */
    if (sent || did_work || l->host->now_ns >= l->neighbor_due_ns)
        run_neighbor_timers(l);
    return did_work || sent;
}

uint64_t sl_engine_loop_deadline(const struct sl_engine_loop *l)
{
    if (l->step.more)
        return l->host->now_ns;
    uint64_t bfd_ns = l->bfd != NULL ? sl_bfd_speaker_deadline(l->bfd) : UINT64_MAX;
    return RTE_MIN(bfd_ns, RTE_MIN(l->step.next_deadline_ns, l->neighbor_due_ns));
}
