/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Startup, main loop, and shutdown of the VIP process. Shutdown signals stay blocked, because this
 * process must outlive the daemon.
 */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <sys/prctl.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/modules/lease/fence/fence.h"
#include "ports/os/children.h"
#include "ports/os/clocks.h"
#include "ports/os/netlink.h"
#include "ports/os/process.h"

/*
 * Open the netlink sockets. If the node needs a fence, also open the socket for ARP and ND
 * announcements and load the fence's BPF program.
 */
static int open_descriptors(struct sl_vip_proc_child *proc, int deadlines)
{
    proc->netlink = sl_netlink_open(0);
    proc->events =
        sl_netlink_open(RTMGRP_LINK | RTMGRP_TC | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
    if (proc->netlink < 0 || proc->events < 0)
        return proc->netlink < 0 ? proc->netlink : proc->events;
    if (deadlines < 0)
        return 0;
    proc->announcer = sl_vip_link_open_announce_socket();
    return proc->announcer < 0 ? proc->announcer : sl_fence_load(&proc->fence, deadlines);
}

static uint64_t list_needed_capabilities(const struct sl_vip_proc_child *proc)
{
    uint64_t needed = proc->node.has_fence ? SL_CAP_BIT(NET_ADMIN) : 0;
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        const struct sl_options_group *o = proc->groups[i].options;
        if (o != NULL && o->file[0] != '\0')
            needed |= SL_CAP_BIT(DAC_OVERRIDE);
    }
    return needed;
}

/* Return the capabilities that are effective only while a reloaded group is installed. */
static uint64_t list_reserved_capabilities(const struct sl_vip_proc_child *proc)
{
    return SL_CAP_BIT(NET_RAW) | SL_CAP_BIT(DAC_OVERRIDE) |
           (proc->node.has_fence ? SL_CAP_BIT(BPF) : 0);
}

static void follow_reload(struct sl_vip_proc_child *proc)
{
    if (!sl_vip_proc_slots_are_due(proc))
        return;
    (void)sl_privilege_set_effective(SL_ALL_CAPABILITIES);
    sl_vip_proc_slots_update(proc);
    (void)sl_privilege_set_effective(list_needed_capabilities(proc));
}

static void start_iteration(struct sl_vip_proc_child *proc)
{
    proc->now_ns = sl_time_ns(CLOCK_BOOTTIME);
    proc->next_ns = proc->now_ns + SL_VIP_PROC_TICK_NS;
}

static bool is_group_ready(const struct sl_vip_proc_child *proc, const struct sl_vip_proc_group *g)
{
    return g->serves && (g->options->assign || g->missed_ns == 0) &&
           (sl_vip_proc_group_state(proc, g).blockers & ~(1u << SL_GROUP_BLOCKER_NO_GATEWAY)) == 0;
}

/*
 * Write the heartbeat and each group's state to the memory shared with the daemon. Return true if a
 * group's state has changed.
 */
static bool publish_state(const struct sl_vip_proc_child *proc)
{
    struct sl_vip_proc_mailbox *mailbox = proc->node.mailbox;
    bool has_changed = false;
    __atomic_store_n(&mailbox->alive_ns, sl_time_ns(CLOCK_MONOTONIC), __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        const struct sl_vip_proc_group *g = &proc->groups[i];
        bool lacks_gateway = false;
        for (uint32_t n = 0; n < g->check_count; n++)
            lacks_gateway |= sl_vip_proc_is_tracked_ip_down(g->checks[n], true);
        __atomic_store_n(&mailbox->lacks_gateway[i], lacks_gateway, __ATOMIC_RELAXED);
        __atomic_store_n(&mailbox->confirmed[i], is_group_ready(proc, g) ? g->acquisitions : 0,
                         __ATOMIC_RELEASE);
        const uint64_t word = sl_vip_proc_group_state(proc, g).word;
        has_changed |=
            __atomic_exchange_n(&mailbox->groups[i].word, word, __ATOMIC_RELEASE) != word;
        const uint64_t installed = g->options != NULL ? g->spec.fingerprint : 0;
        has_changed |=
            __atomic_exchange_n(&mailbox->installed[i], installed, __ATOMIC_RELEASE) != installed;
    }
    return has_changed;
}

static int init_process(struct sl_vip_proc_child *proc, const struct sl_options *options,
                        int deadlines)
{
    int error = open_descriptors(proc, deadlines);
    if (error != 0)
        return sl_vip_proc_log_fence_error(error);
    start_iteration(proc);
    sl_vip_proc_conflicts_init(proc);
    error = sl_vip_proc_slots_open(proc, options);
    if (error != 0)
        return error;
    error = sl_vip_proc_conflicts_update_listeners(proc);
    if (error != 0)
        return sl_vip_proc_log_fence_error(error);
    error = sl_vip_proc_links_start(proc);
    return error != 0 ? error : sl_vip_proc_groups_start(proc);
}

static void wait_for_event_or_deadline(const struct sl_vip_proc_child *proc, struct pollfd *fds,
                                       uint32_t count)
{
    const uint64_t now_ns = sl_time_ns(CLOCK_BOOTTIME);
    const uint64_t left_ns = proc->next_ns > now_ns ? proc->next_ns - now_ns : 0;
    const struct timespec left = {(time_t)(left_ns / SL_SECOND_NS), (long)(left_ns % SL_SECOND_NS)};
    ppoll(fds, count, &left, NULL);
}

/*
 * Apply the leases until the daemon exits. Check for its exit at the start of each iteration,
 * because a restarted daemon may already have installed a new fence. The socket stays open if a
 * compromised daemon has passed it on, so check the parent too.
 */
static void run_main_loop(struct sl_vip_proc_child *proc)
{
    struct pollfd fds[2 + SL_VIP_PROC_CHECKS_MAX] = {{proc->node.socket, POLLIN, 0},
                                                     {proc->events, POLLIN, 0}};
    while (sl_vip_proc_drain_wakeups(&proc->node) && getppid() == proc->daemon_pid) {
        start_iteration(proc);
        sl_vip_proc_links_read_events(proc);
        sl_vip_proc_links_poll(proc);
        sl_vip_proc_groups_poll(proc, true);
        follow_reload(proc);
        sl_vip_proc_poll_tracked_ips(proc);
        sl_vip_proc_conflicts_poll(proc);
        if (publish_state(proc))
            sl_vip_proc_wake_peer(&proc->node);
        wait_for_event_or_deadline(proc, fds, 2 + sl_vip_proc_get_ping_fds(proc, fds + 2));
    }
}

/*
 * Keep the fence after a crash, or if another program manages a VIP. Otherwise remove it, so that
 * it does not block an address added manually while no node is running.
 */
static bool may_remove_fence(const struct sl_vip_proc_child *proc)
{
    return __atomic_load_n(&proc->node.mailbox->is_ending, __ATOMIC_ACQUIRE) != 0 &&
           proc->node.has_fence && !proc->guards_foreign_vips;
}

/*
 * After a crash, keep the VIPs until their leases expire, since no other node can take over sooner.
 */
static void clean_up_after_daemon(struct sl_vip_proc_child *proc)
{
    for (start_iteration(proc); sl_vip_proc_groups_poll(proc, false) > 0; start_iteration(proc))
        wait_for_event_or_deadline(proc, NULL, 0);
    if (may_remove_fence(proc))
        sl_fence_remove_vips_and_filters(NULL, 0);
    /*
     * Restore the interface settings only once all VIPs are gone. With promote_secondaries off,
     * removing a leftover primary VIP would also delete the host's addresses in that subnet.
     */
    if (__atomic_load_n(&proc->node.mailbox->is_ending, __ATOMIC_ACQUIRE) != 0 &&
        proc->node.has_fence && sl_address_remove_all(proc->netlink) == 0)
        sl_vip_proc_links_restore(proc);
}

void sl_vip_proc_run(const struct sl_vip_proc *node, const struct sl_options *options,
                     int deadlines)
{
    static struct sl_vip_proc_child proc; /* too large for the stack */
    proc.daemon_pid = getppid();
    proc.node = *node;
    proc.fence.mark = sl_vip_proc_fence_mark(options);
    const int kept[] = {node->socket, deadlines, node->posts->reader.memory,
                        node->posts->reader.bell};
    sl_process_close_fds_except(kept, SL_COUNT_OF(kept));
    prctl(PR_SET_NAME, "starling-vip");
    if (init_process(&proc, options, deadlines) != 0)
        _exit(1);
    (void)sl_privilege_drop_keep_permitted(list_needed_capabilities(&proc),
                                           list_reserved_capabilities(&proc));
    publish_state(&proc);
    sl_vip_proc_wake_peer(&proc.node);
    run_main_loop(&proc);
    clean_up_after_daemon(&proc);
    _exit(0);
}
