/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling-kube --prune`. */
#include "ports/programs/kube/prune.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/management/control/client.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"

/*
 * Interval between scans for dead members. It is well below the one minute after which the
 * Prometheus alert StarlingMemberFailed fires.
 */
#define SCAN_INTERVAL_S    5
/* Average number of pods in the cluster that scan per interval, which bounds API server load. */
#define SCANS_PER_INTERVAL 3
#define CONTROL_TIMEOUT_MS 5000

/*
 * Decide at random whether this pod scans for dead members in this interval. A few pods suffice,
 * because removals are gossiped.
 */
static bool should_scan_dead_members(const json_t *info)
{
    const json_t *counts = json_object_get(info, "members");
    return sl_json_get_u64(counts, "dead") > 0 &&
           arc4random_uniform((uint32_t)sl_json_get_u64(counts, "alive")) < SCANS_PER_INTERVAL;
}

/*
 * Remove a member if its Node no longer exists. The daemon refuses if the member has recovered.
 * Returns 0, or a negative errno value if the control connection failed.
 */
static int prune_member(struct sl_kube_client *api, struct sl_control_client *control,
                        const char *name)
{
    if (!sl_kube_is_node_name(name))
        return 0;
    json_decref(sl_kube_request(api, "GET", NULL, "/api/v1/nodes/%s", name));
    if (api->status != 404)
        return 0;
    const int error =
        sl_control_transact(control, "remove", json_pack("{s:s}", "name", name), NULL, NULL);
    if (error != 0)
        return error;
    if (control->refusal != 0)
        SL_LOG(SL_LOG_WARNING,
               "%s: the Kubernetes Node was deleted, but its Starling member cannot be removed: %s",
               name, control->errbuf);
    else
        SL_LOG(SL_LOG_NOTICE, "%s: removed the dead member because its Kubernetes Node was deleted",
               name);
    return 0;
}

/*
 * Check the dead members in random order, so that those that still have a Node cannot keep the
 * others from being pruned.
 */
static int scan_dead_members(struct sl_kube_client *api, struct sl_control_client *control)
{
    json_auto_t *info = NULL;
    json_auto_t *dead = json_array();
    int error = sl_control_transact(control, "info", NULL, NULL, &info);
    if (error != 0 || !should_scan_dead_members(info))
        return error;
    error = sl_control_transact(
        control, "members", json_pack("{s:s, s:s}", "status", "dead", "form", "name"), dead, NULL);
    sl_kube_limit_begin_round(&api->limit, sl_loop_now_ns());
    while (error == 0 && json_array_size(dead) > 0 &&
           sl_kube_limit_try_acquire(&api->limit, sl_loop_now_ns())) {
        const size_t index = arc4random_uniform((uint32_t)json_array_size(dead));
        error = prune_member(api, control, sl_json_get_text(json_array_get(dead, index), "name"));
        json_array_remove(dead, index);
    }
    return error;
}

void sl_kube_prune_run(struct sl_kube_client *api, const char *socket_path)
{
    /* Start with -ENOENT so that a missing socket is not logged while the daemon is starting. */
    int last_error = -ENOENT;
    for (;;) {
        struct sl_control_client control;
        int error = sl_control_client_open(&control, socket_path, CONTROL_TIMEOUT_MS);
        if (error == 0)
            error = scan_dead_members(api, &control);
        sl_control_client_close(&control);
        if (error != 0 && error != last_error)
            SL_LOG(SL_LOG_WARNING,
                   "cannot query starlingd at %s: %s; if this persists, check its log", socket_path,
                   strerror(-error));
        last_error = error;
        sleep(SCAN_INTERVAL_S);
    }
}
