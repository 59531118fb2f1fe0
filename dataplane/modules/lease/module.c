/* SPDX-License-Identifier: BSD-3-Clause */
/* starlingd module for failover groups. Runs on the control thread. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/config/option_value.h"
#include "dataplane/daemon/daemon_private.h"
#include "dataplane/modules/lease/comparison.h"
#include "dataplane/modules/lease/groups.h"
#include "dataplane/modules/lease/owner_mgr.h"
#include "dataplane/modules/lease/regroup.h"
#include "dataplane/modules/lease/vip_proc/spawn.h"
#include "lib/base/macros.h"
#include "ports/os/log.h"

static struct sl_owner_mgr mgr = {.lock.fd = -1, .vip_proc.socket = -1, .vm_clock = -1};

/* A missing interface is only a warning, because it may appear after startup. */
static int check_interfaces(struct sl_daemon *d)
{
    const struct sl_options *o = d->options;
    for (uint32_t i = 0; i < o->failover.group_count; i++) {
        const char *link = sl_vip_group_find_missing_interface(&o->groups[i]);
        if (link != NULL && sl_vip_proc_is_candidate(o, i))
            SL_LOG(
                SL_LOG_WARNING,
                "[group %s]: this node cannot own the group until the host has an interface '%s'; "
                "see `ip link`",
                o->leases[i].name, link);
    }
    return 0;
}

static int open_posts(const struct sl_daemon *d)
{
    return sl_vip_proc_open_posts(d->options);
}

static int open_owner_mgr(struct sl_daemon *d)
{
    return sl_owner_mgr_open(&mgr, d->options);
}

static int list_groups(void *context, struct sl_node_owner out[SL_GROUPS_MAX])
{
    (void)context;
    return sl_owner_mgr_list_groups(&mgr, out);
}

static void register_accessors(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, lease, .owners = list_groups);
}

static int start_owner_mgr(struct sl_daemon *d)
{
    d->monitor.lease.voters = &mgr.voters;
    mgr.planes = d->planes;
    mgr.platform = &d->platforms[0];
    const int error = sl_owner_mgr_start(&mgr, &d->runtime, &d->loop, &d->reporter.alarms);
    return error != 0 || mgr.runtime == NULL ? error : sl_regroup_start(&mgr);
}

/* How long a reload waits for replies from a majority of the new voters. */
#define PROPOSAL_TIMEOUT_NS SL_SECOND_NS

static struct sl_reload *waiting_reload;
static uint64_t proposal_deadline_ns;
static void (*after_voters)(struct sl_reload *reload);

static void submit_voters(struct sl_reload *reload, sl_command_run_fn run);

static void retry_changes(struct sl_daemon *d)
{
    (void)d;
    sl_regroup_poll();
    if (waiting_reload != NULL)
        submit_voters(waiting_reload, sl_ownership_set_voters);
}

static void check_vip_proc(struct sl_daemon *d)
{
    if (mgr.has_vip_proc_ended)
        sl_daemon_handle_child_exit(d, "vip");
}

static const struct sl_group_config *group_unlike_owner;

static void compare_settings(struct sl_daemon *d)
{
    group_unlike_owner = sl_failover_compare_settings(&mgr, &d->node);
}

static const struct sl_task tasks[] = {
    {.open = start_owner_mgr,
     .every_ms = SL_DAEMON_TICK_MS,
     .run_on_wake = true,
     .run = check_vip_proc},
    {.every_ms = 1000, .run = compare_settings},
    {.every_ms = 2 * SL_DAEMON_TICK_MS, .run = retry_changes},
};

static void add_node_info(const struct sl_node_context *node, struct sl_node_info *info)
{
    (void)node;
    sl_owner_mgr_fill_info(&mgr, info);
    if (group_unlike_owner != NULL)
        snprintf(info->depends_on, sizeof(info->depends_on),
                 "the owner of group '%.48s' has other addresses (see `starling info`)",
                 group_unlike_owner->name);
}

static bool has_voters(const struct sl_reload *reload)
{
    return reload->options->config.failover != NULL && reload->fresh->config.failover != NULL;
}

static bool can_reload(const struct sl_reload *reload, const struct sl_option *option)
{
    return has_voters(reload) && strcmp(option->section, "failover") == 0 &&
           strcmp(option->key, "lease_duration") != 0;
}

/* Return true if the running groups, unlike those in the file, need more than the new voters. */
static bool lacks_voters_for_running_groups(const struct sl_reload *reload)
{
    struct sl_failover_config next = reload->options->failover;
    char errbuf[SL_ERRBUF_SIZE];
    next.voters = reload->fresh->failover.voters;
    return sl_ownership_check(&next, UINT32_MAX, errbuf, sizeof(errbuf)) != 0;
}

static const char *voter_change_advice(const struct sl_reload *reload, int refusal)
{
    if (refusal == -EINVAL && lacks_voters_for_running_groups(reload))
        return "a running group requires a quorum, which needs 3 voters; first set require_quorum "
               "= no and reload each node, then remove the voter";
    if (refusal == -EINVAL)
        return "add or remove only one voter at a time, and raise voters_version by 1; you must "
               "restart a node that has skipped a version";
    if (refusal == -EHOSTUNREACH)
        return "too few voters are responding; to add a voter, start it with the new list, wait 4 "
               "seconds, and reload again; to remove a voter, make sure that a majority is "
               "reachable without it";
    return "all candidates and a majority of voters must use the current voter list for 4 seconds "
           "before it can change again; reload those nodes first, then reload this node again";
}

static void on_voters_applied(void *context, uint64_t token, int result)
{
    struct sl_reload *reload = context;
    (void)token;
    if (result == -EHOSTUNREACH && sl_loop_now_ns() < proposal_deadline_ns) {
        waiting_reload = reload;
        return;
    }
    if (result == 0) {
        mgr.voters = reload->fresh->failover.voters;
        sl_reload_append_option(reload->result.applied, "failover", "voters");
    } else {
        sl_reload_report_error(reload, "the new voter list was not applied: %s",
                               voter_change_advice(reload, result));
    }
    after_voters(reload);
}

static void submit_voters(struct sl_reload *reload, sl_command_run_fn run)
{
    const struct sl_failover_voters *fresh = &reload->fresh->failover.voters;
    const struct sl_command command = {.run = run,
                                       .arguments = fresh,
                                       .bytes = sizeof(*fresh),
                                       .done = on_voters_applied,
                                       .context = reload};
    waiting_reload = NULL;
    int rc = reload->node->submit(reload->node->context, &command);
    if (rc != 0)
        on_voters_applied(reload, 0, rc);
}

static void reload_voters(struct sl_reload *reload, void (*done)(struct sl_reload *reload))
{
    const struct sl_failover_voters *fresh = &reload->fresh->failover.voters;
    if (!has_voters(reload) || memcmp(fresh, &mgr.voters, sizeof(*fresh)) == 0) {
        done(reload);
        return;
    }
    after_voters = done;
    proposal_deadline_ns = sl_loop_now_ns() + PROPOSAL_TIMEOUT_NS;
    submit_voters(reload, sl_ownership_propose_voters);
}

static void finish_with_voters(struct sl_reload *reload)
{
    reload_voters(reload, sl_reload_continue);
}

static void finish_with_groups(struct sl_reload *reload)
{
    sl_regroup_reload(&mgr, reload, sl_reload_continue);
}

/* Each step must leave enough voters for the groups that require a quorum. */
static void reload_options(struct sl_reload *reload)
{
    if (has_voters(reload) && lacks_voters_for_running_groups(reload))
        sl_regroup_reload(&mgr, reload, finish_with_voters);
    else
        reload_voters(reload, finish_with_groups);
}

/* The startup rejects such a file too. Once applied, it would leave its group without an owner. */
static bool check_state_files(struct sl_reload *reload)
{
    for (uint32_t i = 0; i < reload->fresh->failover.group_count; i++) {
        struct sl_vip_spec spec;
        sl_vip_spec_init(&spec, reload->fresh, i);
        if (sl_vip_spec_check_state_file(&spec, reload->files.error) != 0)
            return false;
    }
    return true;
}

static void send_groups_to_vip_proc(const struct sl_reload *reload)
{
    if (!sl_vip_proc_post_groups(reload->fresh))
        _exit(1); /* the broker starts the loader again */
}

static void close_module(void)
{
    sl_owner_mgr_close(&mgr);
}

const struct sl_daemon_module sl_lease_daemon_module = {
    .check = check_interfaces,
    .add_children = open_posts,
    .prepare = open_owner_mgr,
    .expose = register_accessors,
    .tasks = tasks,
    .task_count = SL_COUNT_OF(tasks),
    .describe = add_node_info,
    .can_reload = can_reload,
    .load = check_state_files,
    .commit = send_groups_to_vip_proc,
    .reload = reload_options,
    .close = close_module,
};
