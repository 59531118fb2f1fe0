/* SPDX-License-Identifier: BSD-3-Clause */
/* The sources that the control thread serves, one row each. */
#include "dataplane/daemon/daemon_private.h"
#include "dataplane/daemon/signals.h"
#include "dataplane/keys/signing_watch.h"
#include "dataplane/modules/authority/authority_watch.h"
#include "dataplane/platform/machine.h"
#include "ports/os/log.h"
#include "ports/telemetry/telemetry.h"

struct row {
    int (*open)(struct sl_daemon *d); /* 0, or -errno after logging one line; may add sources of its
                                         own; NULL: nothing is to be opened */
    int (*fd)(const struct sl_daemon *d); /* readable when there is something to do; or NULL */
    uint32_t every_ms;                    /* longest time between two runs; 0: no timer */
    bool wants_news;                      /* runs when the engine's thread wakes the loop */
    void (*run)(struct sl_daemon *d);     /* NULL: `open` has added what runs */
    void (*close)(struct sl_daemon *d);   /* after the workers have stopped; or NULL */
};

static void deliver_results(struct sl_daemon *d)
{
    sl_command_deliver(&d->runtime.commands);
}

static void keep_clock(struct sl_daemon *d)
{
    sl_clock_keep(&d->runtime.clock);
}

static int open_life(struct sl_daemon *d)
{
    sl_life_keeper_open(&d->life, SL_VM_CLOCK_PATH);
    return 0;
}

static void close_life(struct sl_daemon *d)
{
    sl_life_keeper_close(&d->life);
}

/* Both clocks run at one rate, but somebody may set the wall clock. Differences below this limit
 * come from reading one clock after the other. */
#define WALL_DIFFERS_US 1000

static void keep_wall(struct sl_daemon *d)
{
    struct sl_seal_node *sealing = sl_key_keeper_node(&d->keys);
    uint64_t zero_us = sl_daemon_realtime_ns() / 1000 - sl_clock_now(&d->runtime.clock) / 1000;
    const struct sl_command command = {
        .run = sl_engine_set_wall, .arguments = &zero_us, .bytes = sizeof(zero_us)};
    if (zero_us - d->wall_zero_us + WALL_DIFFERS_US > 2 * WALL_DIFFERS_US &&
        sl_command_submit(&d->runtime.commands, &command) == 0)
        d->wall_zero_us = zero_us;
    if (sealing != NULL)
        sl_life_keeper_poll(&d->life, sealing, zero_us);
}

static int signals_fd(const struct sl_daemon *d)
{
    return d->signals;
}

static void count_members(struct sl_daemon *d)
{
    sl_census_poll(&d->context.inspection.census, &d->runtime, d->node.submit, d->node.context);
    sl_reporter_note_overdue(&d->reporter, d->context.inspection.census.overdue);
    sl_setup_watch_report(&d->context.inspection.census.setup, &d->reporter.troubles);
}

static void take_signals(struct sl_daemon *d)
{
    struct sl_signals taken = sl_signals_take(d->signals);
    d->signals_seen += taken.ends;
    if (taken.reloads > 0)
        sl_reload(&d->reload);
    if (taken.ends > 0)
        sl_daemon_leave(d);
}

static int open_ports(struct sl_daemon *d)
{
    int rc = 0;
    for (uint32_t i = 0; i < d->plane_count && rc == 0; i++)
        rc = sl_port_keeper_open(&d->keepers[i], d->planes[i], &d->options->config,
                                 &d->platforms[i], &d->runtime, &d->reporter.troubles);
    return rc;
}

static int port_fd(const struct sl_daemon *d)
{
    return sl_port_keeper_fd(&d->keepers[0]);
}

static int second_port_fd(const struct sl_daemon *d)
{
    return d->plane_count > 1 ? sl_port_keeper_fd(&d->keepers[1]) : -1;
}

static void keep_ports(struct sl_daemon *d)
{
    int rc = 0;
    for (uint32_t i = 0; i < d->plane_count && rc == 0; i++)
        rc = sl_port_keeper_poll(&d->keepers[i], &d->joiner);
    if (rc != 0 || sl_daemon_join(d) != 0) {
        d->status = SL_EXIT_FAILED;
        d->has_ended = true;
    }
}

static void close_ports(struct sl_daemon *d)
{
    for (uint32_t i = 0; i < d->plane_count; i++)
        sl_port_keeper_close(&d->keepers[i]);
}

static void keep_addresses(struct sl_daemon *d)
{
    for (uint32_t i = 0; i < d->plane_count; i++)
        sl_address_keeper_poll(&d->addresses[i], &d->reporter.troubles, &d->node, &d->runtime.host);
}

static int open_keys(struct sl_daemon *d)
{
    return sl_key_keeper_follow(&d->keys);
}

static void close_keys(struct sl_daemon *d)
{
    sl_disk_thread_close(&d->keys.disk);
}

static void keep_keys(struct sl_daemon *d)
{
    sl_key_keeper_poll(&d->keys, &d->runtime, &d->reporter.troubles);
}

static void keep_signing(struct sl_daemon *d)
{
    sl_certificate_watch_poll(&d->reporter.troubles, d->options->config.credentials);
    sl_signing_keeper_poll(&d->signing, d->runtime.loop.engine, &d->reporter.troubles,
                           d->options->config.unsigned_for_ns);
}

static int open_authority(struct sl_daemon *d)
{
    sl_authority_keeper_open(&d->authority, &d->loop, &d->node, &d->reporter.troubles,
                             &d->options->store);
    if (d->options->config.authority == NULL)
        return 0;
    return sl_fact_saver_open(&d->fact_saver, d->options->facts_file, &d->authority);
}

static void keep_authority(struct sl_daemon *d)
{
    sl_authority_keeper_poll(&d->authority);
    sl_authority_watch_poll(&d->reporter.troubles, &d->node);
}

static void save_facts(struct sl_daemon *d)
{
    sl_fact_saver_poll(&d->fact_saver);
}

static void close_authority(struct sl_daemon *d)
{
    sl_fact_saver_close(&d->fact_saver);
    sl_authority_keeper_close(&d->authority);
}

static int open_self(struct sl_daemon *d)
{
    return sl_self_saver_open(&d->self_saver, d->options, &d->node, &d->reporter.troubles,
                              &d->loop.wake);
}

static void finish_self(struct sl_daemon *d)
{
    sl_self_saver_finish(&d->self_saver);
}

static void save_self(struct sl_daemon *d)
{
    sl_self_saver_poll(&d->self_saver);
}

static void close_self(struct sl_daemon *d)
{
    sl_self_saver_close(&d->self_saver);
}

static void look_at_hook(struct sl_daemon *d)
{
    if (d->leave_until_ns == 0) /* a service manager ends the hook together with the node */
        sl_hook_poll(&d->hook, &d->reporter.troubles);
}

static int open_owners(struct sl_daemon *d)
{
    return sl_owner_keeper_serve(&d->owners, &d->runtime, &d->loop, &d->reporter.troubles);
}

static void look_at_firewall(struct sl_daemon *d)
{
    sl_firewall_report_poll(&d->firewall, &d->reporter);
}

static int open_bfd(struct sl_daemon *d)
{
    return sl_bfd_keeper_start(&d->bfd, &d->runtime);
}

static void keep_bfd(struct sl_daemon *d)
{
    sl_bfd_keeper_poll(&d->bfd);
    sl_bfd_refusals_report(&d->bfd.refusals, d->bfd.options, &d->reporter.troubles);
}

static int open_bfdd(struct sl_daemon *d)
{
    return sl_bfd_keeper_serve(&d->bfd, &d->loop);
}

static void report(struct sl_daemon *d)
{
    sl_reporter_poll(&d->reporter, sl_loop_now_ns(), sl_daemon_realtime_ns());
}

static void inform_service_manager(struct sl_daemon *d)
{
    sl_service_report_poll(&d->service, sl_loop_now_ns());
}

static int open_joiner(struct sl_daemon *d)
{
    return sl_joiner_open(&d->joiner, &d->loop, &d->node, &d->options->config,
                          (uint16_t)d->options->udp_port);
}

static void look_at_seeds(struct sl_daemon *d)
{
    static struct sl_seed_state states[SL_SEEDS_MAX]; /* larger than a stack should hold */
    uint32_t count = sl_resolver_states(d->joiner.resolver, states);
    d->seeds.key_id = (uint16_t)sl_key_keeper_stats(&d->keys).used;
    const struct sl_view_summary *view = sl_view_summary(sl_engine_view(d->runtime.loop.engine));
    d->seeds.has_view =
        !(__atomic_load_n(&view->unsettled, __ATOMIC_RELAXED) & SL_UNSETTLED_JOINING);
    d->seeds.has_met_nobody = d->reporter.knows_nobody && !d->reporter.alone;
    sl_seed_watch_poll(&d->seeds, &d->reporter.troubles, sl_node_phase(&d->runtime), states, count,
                       sl_loop_now_ns());
    sl_joiner_note_alone(&d->joiner, d->reporter.knows_nobody);
}

static int open_control(struct sl_daemon *d)
{
    return sl_control_server_create(&d->server, &d->loop, &d->control, SL_CONTROL_PATIENCE,
                                    &d->node);
}

static int open_telemetry(struct sl_daemon *d)
{
    return d->options->telemetry != 0 ? sl_telemetry_open(&d->loop, &d->node) : 0;
}

/* Sources run in this order, and close in reverse. To add a source, write its file and a row. */
static const struct row rows[] = {
    {.wants_news = true, .run = deliver_results},
    {.every_ms = SL_DAEMON_TICK_MS, .run = keep_clock},
    {.open = open_life, .every_ms = 1000, .run = keep_wall, .close = close_life},
    {.open = open_ports,
     .fd = port_fd,
     .every_ms = SL_DAEMON_TICK_MS,
     .run = keep_ports,
     .close = close_ports},
    {.fd = second_port_fd, .run = keep_ports},
    {.fd = signals_fd, .run = take_signals},
    {.every_ms = 1000, .run = keep_addresses},
    {.open = open_keys, .every_ms = SL_KEY_FILE_LOOK_MS, .run = keep_keys, .close = close_keys},
    {.every_ms = 1000, .run = keep_signing},
    {.open = open_bfd, .every_ms = 1000, .wants_news = true, .run = keep_bfd},
    {.open = open_bfdd},
    {.every_ms = SL_DAEMON_TICK_MS, .wants_news = true, .run = count_members},
    {.open = open_authority, .every_ms = 1000, .run = keep_authority, .close = close_authority},
    {.every_ms = 1000, .wants_news = true, .run = save_facts}, /* a revocation is saved at once */
    {.every_ms = 1000, .run = look_at_hook},
    {.every_ms = SL_DAEMON_TICK_MS, .wants_news = true, .run = report},
    {.open = open_owners},
    {.every_ms = SL_DAEMON_TICK_MS, .run = inform_service_manager},
    {.every_ms = 1000, .run = look_at_firewall},
    {.open = open_joiner},
    {.every_ms = 1000, .run = look_at_seeds},
    {.open = open_control},
    {.open = open_telemetry},
    /* Last, because a node that cannot start must leave no file. */
    {.open = open_self, .every_ms = 1000, .run = save_self, .close = close_self},
    {.every_ms = SL_DAEMON_TICK_MS, .wants_news = true, .run = finish_self},
    {.every_ms = SL_DAEMON_TICK_MS, .wants_news = true, .run = sl_daemon_look_at_end},
};

#define ROWS (sizeof(rows) / sizeof(rows[0]))

static struct sl_source sources[ROWS];

static void run_row(struct sl_source *source, short ready)
{
    const struct row *row = &rows[source - sources];
    struct sl_daemon *d = source->context;
    uint64_t now_ns = sl_loop_now_ns(), every_ns = row->every_ms * 1000000ull;
    (void)ready;
    if (every_ns != 0) /* counted from the start, so that one wake-up serves several rows */
        source->due_ns = now_ns + every_ns - (now_ns - d->context.started_ns) % every_ns;
    row->run(d);
}

static void close_row(struct sl_source *source)
{
    const struct row *row = &rows[source - sources];
    if (row->close != NULL)
        row->close(source->context);
}

int sl_sources_open(struct sl_daemon *d)
{
    int rc = 0;
    for (size_t i = 0; i < ROWS && rc == 0; i++) {
        const struct row *row = &rows[i];
        if (row->open != NULL)
            rc = row->open(d);
        if (rc != 0 || row->run == NULL)
            continue;
        sources[i] = (struct sl_source){.fd = row->fd != NULL ? row->fd(d) : -1,
                                        .events = POLLIN,
                                        .wants_news = row->wants_news,
                                        .due_ns = row->every_ms != 0 ? 0 : UINT64_MAX,
                                        .run = run_row,
                                        .close = close_row,
                                        .context = d};
        rc = sl_loop_add(&d->loop, &sources[i]);
    }
    return rc;
}
