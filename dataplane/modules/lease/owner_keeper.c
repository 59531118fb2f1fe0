/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/lease/owner_keeper.h"

#include <string.h>
#include <unistd.h>

#include "dataplane/modules/lease/owner_report.h"
#include "dataplane/platform/vm_clock.h"
#include "ports/modules/lease/gate/sweep.h"
#include "ports/os/clocks.h"
#include "ports/os/log.h"

#define TICK_NS        200000000ull
#define MOVER_HANGS_NS (3 * SL_MOVER_TICK_NS)
#define ANNOUNCEMENTS  4 /* on the node's own port, each with a renewal of the lease */
#define ANNOUNCE_NS    20000000ull
#define REANNOUNCE_NS  4000000000ull /* after these, for hosts that were cut off during the move */
/* Most obstacles on their way to the engine, so that other commands, such as a leave, find room. */
#define COMMANDS_MAX   16

/* ---- the engine's thread ---- */

static uint64_t read_clock(void *context)
{
    (void)context;
    return sl_time_ns(CLOCK_BOOTTIME);
}

static void announce(struct sl_owner_keeper *k, uint32_t group)
{
    const struct sl_neighbour_host host = sl_engine_port_neighbours(&k->runtime->host.ports[0]);
    k->announcements[group].left -= k->announcements[group].left > 0;
    k->announcements[group].next_ns =
        k->runtime->host.now_ns + (k->announcements[group].left > 0 ? ANNOUNCE_NS : REANNOUNCE_NS);
    for (uint32_t i = 0; i < k->served.count; i++) {
        const struct sl_served_address *one = &k->served.all[i];
        struct rte_mbuf *m =
            one->until_ns == &k->mover.until_ns[group] ? host.allocate(host.context) : NULL;
        if (m == NULL)
            continue;
        sl_served_announce(&k->runtime->net, m, &one->at);
        host.transmit(host.context, m);
    }
}

static void set_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    struct sl_owner_keeper *k = context;
    if (sl_mover_set_deadline(&k->mover, group, until_ns) && k->served.count > 0) {
        k->announcements[group].left = ANNOUNCEMENTS;
        k->announcements[group].next_ns = 0;
    }
    if (k->served.count > 0 && until_ns > read_clock(k) &&
        k->runtime->host.now_ns >= k->announcements[group].next_ns)
        announce(k, group);
}

/* ---- the control thread ---- */

bool sl_owner_keeper_lacks_mover(const struct sl_owner_keeper *k)
{
    if (k->mover.socket < 0)
        return false;
    const uint64_t alive_ns = __atomic_load_n(&k->mover.board->alive_ns, __ATOMIC_RELAXED);
    return k->has_mover_ended || sl_loop_now_ns() > alive_ns + MOVER_HANGS_NS;
}

static uint32_t obstacles_of(const struct sl_owner_keeper *k, uint32_t group, bool lacks_mover)
{
    const union sl_mover_state state = {
        .word = __atomic_load_n(&k->mover.board->groups[group].word, __ATOMIC_ACQUIRE)};
    const bool is_stranded = lacks_mover && sl_mover_has_group(k->options, group);
    return state.obstacles | (is_stranded ? 1u << SL_OWNER_NO_GATE : 0);
}

static void finish_obstacle(void *context, uint64_t token, int result)
{
    struct sl_owner_keeper *k = context;
    (void)token;
    (void)result;
    k->commands--;
}

/* New obstacles go first, so that the node is not eligible between two of them. Returns false if
 * the engine takes no more commands now. */
static bool send_obstacles(struct sl_owner_keeper *k, uint32_t group, uint32_t wanted)
{
    while (k->obstacles[group] != wanted) {
        const uint32_t added = wanted & ~k->obstacles[group];
        const uint32_t why = (uint32_t)__builtin_ctz(added ? added : k->obstacles[group] & ~wanted);
        const struct sl_owner_obstacle obstacle = {group, why, added != 0};
        const struct sl_command command = {.run = sl_ownership_set_obstacle,
                                           .arguments = &obstacle,
                                           .bytes = sizeof(obstacle),
                                           .done = finish_obstacle,
                                           .context = k};
        if (k->commands == COMMANDS_MAX || sl_command_submit(&k->runtime->commands, &command) != 0)
            return false;
        k->commands++;
        k->obstacles[group] ^= 1u << why;
    }
    return true;
}

static void look_for_snapshot(struct sl_owner_keeper *k)
{
    const struct sl_command command = {.run = sl_ownership_note_snapshot};
    const uint64_t generation = sl_vm_clock_generation(k->vm_clock);
    if (generation != k->vm_generation && sl_command_submit(&k->runtime->commands, &command) == 0)
        k->vm_generation = generation;
}

static void run(struct sl_source *source, short ready)
{
    struct sl_owner_keeper *k = source->context;
    bool is_sent = true;
    if (ready != 0 && !sl_mover_take_news(&k->mover)) {
        k->has_mover_ended = true;
        source->fd = -1;
    }
    const bool lacks_mover = sl_owner_keeper_lacks_mover(k);
    for (uint32_t i = 0; i < k->options->ownership.group_count && is_sent; i++)
        is_sent = send_obstacles(k, i, obstacles_of(k, i, lacks_mover));
    source->due_ns = sl_loop_now_ns() + (is_sent ? TICK_NS : SL_LOOP_NEWS_NS);
    look_for_snapshot(k);
    (void)sl_address_lock_refused(&k->lock); /* makes room in its queue */
    sl_owner_report_troubles(k);
}

/* ---- start and end ---- */

/* Another node's gate stays, because its machine may still have the addresses. */
static void remove_old_gate(const struct sl_options *o)
{
    struct sl_process_name holder;
    if (sl_gate_has_mark(sl_mover_mark(o)) && !sl_address_lock_has_gate(&holder) &&
        sl_gate_sweep(NULL, 0) > 0)
        SL_LOG(SL_LOG_NOTICE, "no group needs the gate any more: it is removed from the kernel");
}

/* A second start must fail before its mover touches anything of the running node. */
static int lock_groups(struct sl_owner_keeper *k)
{
    const struct sl_options *o = k->options;
    if (sl_mover_has_gate(o))
        return sl_address_lock_take_gate(&k->lock, &o->port);
    remove_old_gate(o);
    for (uint32_t i = 0; i < o->ownership.group_count; i++) {
        if (sl_mover_is_candidate(o, i) && o->groups[i].file[0] != '\0')
            return sl_address_lock_take_file(&k->lock, &o->port, o->groups[i].file);
    }
    return 0;
}

static void add_served(struct sl_owner_keeper *k, uint32_t group)
{
    const struct sl_options_group *g = &k->options->groups[group];
    for (int is_v6 = 0; is_v6 < 2 && g->interface[0] == '\0'; is_v6++) {
        const struct sl_options_family *f = is_v6 ? &g->v6 : &g->v4;
        if (f->set && sl_mover_is_candidate(k->options, group))
            k->served.all[k->served.count++] = (struct sl_served_address){
                sl_options_endpoint(f->address, is_v6), &k->mover.until_ns[group]};
    }
}

int sl_owner_keeper_open(struct sl_owner_keeper *k, struct sl_options *o)
{
    *k = (struct sl_owner_keeper){.options = o,
                                  .lock.fd = -1,
                                  .mover.socket = -1,
                                  .vm_clock = -1,
                                  .witnesses = o->ownership.witnesses};
    int error = lock_groups(k);
    if (error == 0 && o->config.ownership != NULL)
        error = sl_mover_start(&k->mover, o);
    for (uint32_t i = 0; i < o->ownership.group_count && error == 0; i++) {
        o->leases[i].obstacles = k->obstacles[i] = obstacles_of(k, i, false);
        add_served(k, i);
    }
    o->ownership.context = k;
    o->ownership.read_clock = read_clock;
    o->ownership.set_deadline = set_deadline;
    return error;
}

int sl_owner_keeper_serve(struct sl_owner_keeper *k, struct sl_runtime *runtime,
                          struct sl_loop *loop, struct sl_troubles *troubles)
{
    if (k->options->config.ownership == NULL)
        return 0;
    k->runtime = runtime;
    k->troubles = troubles;
    k->started_ns = read_clock(k);
    k->vm_clock = sl_vm_clock_open(SL_VM_CLOCK_PATH);
    k->vm_generation = sl_vm_clock_generation(k->vm_clock);
    runtime->net.served = k->served.count > 0 ? &k->served : NULL;
    k->source =
        (struct sl_source){.fd = k->mover.socket, .events = POLLIN, .run = run, .context = k};
    return sl_loop_add(loop, &k->source);
}

void sl_owner_keeper_close(struct sl_owner_keeper *k)
{
    sl_mover_stop(&k->mover);
    sl_address_lock_release(&k->lock);
    if (k->vm_clock >= 0)
        close(k->vm_clock);
}
