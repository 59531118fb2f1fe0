/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/lease/regroup.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/modules/lease/groups.h"
#include "lib/libstarling/group_memory.h"
#include "ports/os/log.h"
#include "ports/os/netlink.h"

/* How long a reload waits for a drain or an earlier change. `starling reload` waits longer. */
constexpr uint64_t PATIENCE_NS = 2 * SL_SECOND_NS;

static const struct sl_node_options heap;

/* The change in progress. The engine thread has it while a command is pending. */
static struct {
    struct sl_owner_mgr *mgr;
    const struct sl_options *next;
    struct sl_group_change change;
    uint64_t fingerprints[SL_GROUPS_MAX];
    struct sl_reload *reload;
    void (*done)(struct sl_reload *reload);
    uint64_t deadline_ns;
    bool is_postponed;
} plan;

/* ---- Planning ---- */

static void list_aliases(const struct sl_options_group *g, struct sl_group_extras *extras)
{
    extras->alias_count = sl_vip_group_alias_count(g);
    for (uint32_t i = 0; i < extras->alias_count; i++) {
        const uint8_t *v4 = sl_vip_group_address(g, false, i + 1);
        const uint8_t *v6 = sl_vip_group_address(g, true, i + 1);
        if (v4 != nullptr)
            memcpy(extras->aliases[i].address4, v4, sizeof(extras->aliases[i].address4));
        if (v6 != nullptr)
            memcpy(extras->aliases[i].address6, v6, sizeof(extras->aliases[i].address6));
    }
}

static bool is_served_differently(const struct sl_options *now, const struct sl_options *next,
                                  uint32_t i)
{
    return plan.fingerprints[i] != plan.mgr->vip_proc.mailbox->wanted[i] ||
           sl_vip_proc_is_candidate(now, i) != sl_vip_proc_is_candidate(next, i) ||
           now->groups[i].planes != next->groups[i].planes;
}

static void make_plan(struct sl_owner_mgr *mgr, const struct sl_options *next, bool is_forced)
{
    plan.mgr = mgr;
    plan.next = next;
    memset(&plan.change, 0, sizeof(plan.change));
    plan.change.count = next->failover.group_count;
    plan.change.is_forced = is_forced;
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        struct sl_vip_spec spec;
        sl_vip_spec_init(&spec, next, i);
        plan.fingerprints[i] = spec.fingerprint;
        plan.change.groups[i] = next->leases[i];
        plan.change.groups[i].blockers = 0;
        list_aliases(&next->groups[i], &plan.change.extras[i]);
        plan.change.extras[i].ends_term = is_served_differently(mgr->options, next, i);
        /* The group stays blocked until the host has set it up, and found its real blockers. */
        const bool is_renamed = strcmp(mgr->options->leases[i].name, next->leases[i].name) != 0;
        if (sl_vip_proc_is_candidate(next, i) && (is_renamed || plan.change.extras[i].ends_term))
            plan.change.extras[i].blockers = 1u << SL_GROUP_BLOCKER_NO_FENCE;
    }
}

/* ---- The engine's thread ---- */

static void complete_group(struct sl_engine *engine, uint32_t i)
{
    struct sl_owner_mgr *mgr = plan.mgr;
    const struct sl_options_group *g = &plan.next->groups[i];
    sl_ownership_set_planes(engine, i, g->planes);
    sl_ownership_set_tracking_delay(engine, i, sl_vip_proc_tracking_delay_ns(g));
    if (!sl_vip_proc_is_candidate(plan.next, i))
        return;
    if (sl_group_is_fenced(g)) {
        sl_ownership_set_prober(engine, i, sl_vip_proc_prober(&mgr->vip_proc));
        return;
    }
    for (const struct sl_options_vip *vip = g->vips.all; vip < g->vips.all + g->vips.count; vip++)
        sl_port_prober_add(&mgr->port_prober, engine, i,
                           sl_options_make_endpoint(vip->address, vip->is_v6));
    if (g->vips.count > 0 && mgr->runtime->net.served == nullptr)
        __atomic_store_n(&mgr->runtime->net.served, &mgr->served, __ATOMIC_RELEASE);
}

static void complete_reset_groups(struct sl_engine *engine)
{
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        if (plan.change.is_reset[i])
            sl_probe_table_remove_group(&plan.mgr->port_prober.table, i);
    }
    for (uint32_t i = 0; i < plan.change.count; i++) {
        if (plan.change.is_reset[i])
            complete_group(engine, i);
    }
}

static int run_change(struct sl_engine *engine, uint64_t now_ns, const void *, uint32_t)
{
    const int error = sl_ownership_set_groups(engine, now_ns, &plan.change);
    if (error != 0)
        return error;
    complete_reset_groups(engine);
    sl_vip_proc_request_groups(&plan.mgr->vip_proc, plan.fingerprints);
    return 0;
}

/* ---- Startup ---- */

int sl_regroup_start(struct sl_owner_mgr *mgr)
{
    make_plan(mgr, mgr->options, true);
    struct sl_engine *engine = mgr->runtime->loop.engine;
    const int error = sl_ownership_set_groups(engine, mgr->runtime->host.now_ns, &plan.change);
    if (error != 0) {
        SL_LOG(SL_LOG_ERROR, "[group]: %s", plan.change.errbuf);
        return error;
    }
    for (uint32_t i = 0; i < plan.change.count; i++)
        complete_group(engine, i);
    return 0;
}

/* ---- A reload ---- */

static bool changes_ipv6_vip_of_port()
{
    bool has_changed = false;
    for (uint32_t i = 0; i < plan.change.count; i++) {
        const struct sl_options_group *g = &plan.next->groups[i];
        has_changed |= plan.change.is_reset[i] && !sl_group_is_fenced(g) &&
                       sl_group_find_vip(g, true, nullptr) != nullptr;
    }
    return has_changed;
}

static void adopt_groups(struct sl_owner_mgr *mgr)
{
    for (uint32_t plane = 0; plane < mgr->runtime->host.port_count; plane++) {
        struct sl_options *o = mgr->planes[plane];
        memcpy(o->leases, plan.next->leases, sizeof(o->leases));
        memcpy(o->groups, plan.next->groups, sizeof(o->groups));
        o->failover.group_count = plan.next->failover.group_count;
    }
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        if (plan.change.is_new[i])
            mgr->blockers[i] = 0;
        mgr->blockers[i] |= plan.change.extras[i].blockers;
    }
    if (changes_ipv6_vip_of_port())
        sl_platform_update_filters(mgr->platform);
}

/*
 * The [check] sections have been applied, so a group must follow a check that was renamed. A group
 * that the file deletes keeps its list, because its index is vacant there or has another group.
 */
static void adopt_check_lists(struct sl_options *o, const struct sl_options *next)
{
    for (uint32_t i = 0; i < o->failover.group_count; i++) {
        if (sl_group_is_continued(next, o, i) &&
            sl_check_find_undefined(&next->checks, &o->groups[i].checks) != nullptr)
            o->groups[i].checks = next->groups[i].checks;
    }
}

static void refuse(struct sl_reload *reload, const char *cause)
{
    adopt_check_lists(reload->options, reload->fresh);
    sl_reload_report_error(reload, "the groups were not changed: %s", cause);
}

static void submit_change();

static void handle_result(void *, uint64_t, int result)
{
    if (result == -ENOBUFS && (result = sl_group_memory_supply(&heap, &plan.change)) == 0) {
        submit_change();
        return;
    }
    plan.is_postponed = result == -EAGAIN && sl_loop_now_ns() < plan.deadline_ns;
    if (plan.is_postponed)
        return;
    if (result == 0) {
        adopt_groups(plan.mgr);
        sl_reload_append_option(plan.reload->result.applied, "group", "*");
    } else {
        refuse(plan.reload, plan.change.errbuf[0] != '\0' ? plan.change.errbuf : strerror(-result));
    }
    sl_group_memory_discard(&heap, &plan.change);
    plan.mgr->is_regrouping = false;
    plan.mgr->source.due_ns = 0;
    plan.done(plan.reload);
}

/* If the queue is full, the next poll tries again. */
static void submit_change()
{
    const struct sl_command command = {.run = run_change, .done = handle_result};
    plan.is_postponed = sl_command_submit(&plan.mgr->runtime->commands, &command) != 0;
}

void sl_regroup_poll()
{
    if (plan.is_postponed)
        submit_change();
}

/* Return why the groups can change only with a restart, or NULL. */
static const char *find_need_for_restart(const struct sl_owner_mgr *mgr,
                                         const struct sl_reload *reload)
{
    const struct sl_options *now = reload->options, *next = reload->fresh;
    if (now->config.failover == nullptr || next->config.failover == nullptr)
        return "the node takes up or gives up failover.voters";
    if (strcmp(now->config.name, next->config.name) != 0 ||
        strcmp(now->port.text, next->port.text) != 0)
        return "node.name or port.device has changed too";
    if (sl_vip_proc_needs_fence(next) && !mgr->vip_proc.has_fence)
        return "the node has started without a VIP on a kernel interface";
    if (sl_vip_proc_is_needed(next) && mgr->vip_proc.socket < 0)
        return "the node has started without any interface, state_file, or track_ip";
    return nullptr;
}

/* A mistyped interface would block the group on every candidate. */
static int check_interfaces(const struct sl_vip_spec *spec, char errbuf[SL_OPTIONS_ERRBUF_SIZE])
{
    const char *missing = sl_vip_group_find_missing_interface(&spec->host);
    if (missing == nullptr || plan.change.is_forced)
        return 0;
    snprintf(errbuf, SL_OPTIONS_ERRBUF_SIZE,
             "[group %s]: the host has no interface '%s'; see `ip link`, or force the change if it "
             "will appear later",
             spec->name, missing);
    return -ENODEV;
}

/* The VIP process checks this too, but by then the group would have ended its term. */
static int check_new_addresses(char errbuf[SL_OPTIONS_ERRBUF_SIZE])
{
    const int netlink = sl_netlink_open(0);
    int error = 0;
    for (uint32_t i = 0; i < plan.change.count && error == 0; i++) {
        struct sl_vip_spec spec;
        sl_vip_spec_init(&spec, plan.next, i);
        if (!plan.change.extras[i].ends_term)
            continue;
        error = check_interfaces(&spec, errbuf);
        if (error == 0)
            error = sl_vip_spec_check_addresses(&spec, netlink, errbuf);
    }
    close(netlink);
    return error;
}

/* Return false if there is nothing to submit. */
static bool prepare_reload(struct sl_owner_mgr *mgr, struct sl_reload *reload)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    sl_groups_arrange(reload->fresh, reload->options);
    if (sl_groups_are_equal(reload->options, reload->fresh))
        return false;
    const char *cause = find_need_for_restart(mgr, reload);
    if (cause != nullptr) {
        SL_LOG(SL_LOG_NOTICE, "reload: the groups need a restart, because %s", cause);
        sl_reload_append_option(reload->result.waiting, "group", "*");
        adopt_check_lists(reload->options, reload->fresh);
        return false;
    }
    make_plan(mgr, reload->fresh, reload->is_forced);
    if (check_new_addresses(errbuf) == 0)
        return true;
    refuse(reload, errbuf);
    return false;
}

void sl_regroup_reload(struct sl_owner_mgr *mgr, struct sl_reload *reload,
                       void (*done)(struct sl_reload *reload))
{
    if (!prepare_reload(mgr, reload)) {
        done(reload);
        return;
    }
    plan.reload = reload;
    plan.done = done;
    plan.deadline_ns = sl_loop_now_ns() + PATIENCE_NS;
    mgr->is_regrouping = true;
    submit_change();
}
