/* SPDX-License-Identifier: BSD-3-Clause */
/* starlingd module for the authority's policy records. Runs on the control thread. */
#include <errno.h>
#include <string.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/config/state_path.h"
#include "dataplane/daemon/daemon_private.h"
#include "dataplane/modules/authority/authority_mgr.h"
#include "lib/base/macros.h"
#include "lib/modules/authority/policy.h"
#include "ports/modules/authority/http.h"
#include "ports/os/broker.h"
#include "ports/os/files/text_file.h"
#include "ports/os/log_event.h"

static struct sl_authority_mgr mgr;
static struct sl_policy_saver saver;
static uint64_t exit_deadline_ns; /* exit deadline, or 0 if this node is not revoked */

static void add_broker_jobs(const struct sl_daemon *d)
{
    const struct sl_options *o = d->options;
    sl_broker_add_job(sl_broker_open_file_job, sl_store_file_path_from_url(o->store.url), NULL);
    sl_broker_add_job(sl_broker_open_file_job, o->store.password_file, NULL);
    sl_broker_add_job(sl_http_copy_file_to_memfd_job, o->store.ca, NULL);
    sl_broker_add_job(sl_http_copy_file_to_memfd_job, o->store.certificate, NULL);
    sl_broker_add_job(sl_http_copy_file_to_memfd_job, o->store.key, NULL);
}

/* Load the authority's public key, which verifies policy records even if signing is off. */
static int load_authority_key(struct sl_daemon *d)
{
    struct sl_options *o = d->options;
    struct sl_credential authority;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    if (o->authority[0] == '\0')
        return 0;
    if (!sl_ed25519_init()) {
        SL_LOG(SL_LOG_ERROR, "cannot initialize libsodium");
        return -EIO;
    }
    const int error = sl_credential_load(o->authority, SL_CREDENTIAL_AUTHORITY, &authority, errbuf,
                                         sizeof(errbuf));
    if (error != 0) {
        SL_LOG(SL_LOG_ERROR, "%s", errbuf);
        return error;
    }
    o->store.authority = sl_credential_authority(&authority);
    memcpy(o->store.cluster, o->config.cluster_name, sizeof(o->store.cluster));
    o->config.authority = &o->store.authority;
    return 0;
}

/*
 * Check that the policy store's TLS and password files are readable. The node starts without them,
 * but then cannot read the store.
 */
static int check_credential_files(struct sl_daemon *d)
{
    const struct sl_authority_store *store = &d->options->store;
    const char *const paths[] = {store->ca, store->certificate, store->key, store->password_file};
    for (size_t i = 0; i < SL_COUNT_OF(paths); i++) {
        char reason[SL_TEXT_FILE_ERRBUF_SIZE];
        if (paths[i][0] == '\0' ||
            sl_text_file_check(paths[i], SL_PEM_FILE_BYTES, reason, sizeof(reason)) == 0)
            continue;
        SL_LOG(SL_LOG_ERROR, "[authority]: cannot read %s: %s; correct it, or run as root",
               paths[i], reason);
        return -EINVAL;
    }
    return load_authority_key(d);
}

static int list_policies(void *context, uint64_t *after, struct sl_policy *out, uint32_t count)
{
    const struct sl_node_context *node = context;
    if (node->options->config.authority == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    uint32_t found = sl_policies_list(node->runtime->loop.engine, after, out, count);
    urcu_qsbr_thread_offline();
    return (int)found;
}

static int read_status(void *context, struct sl_node_authority *out)
{
    const struct sl_node_context *node = context;
    out->store = node->options->store;
    out->is_reading = mgr.source != NULL;
    urcu_qsbr_thread_online();
    bool is_known = sl_policies_status(node->runtime->loop.engine,
                                       sl_clock_now(&node->runtime->clock), &out->status);
    urcu_qsbr_thread_offline();
    return is_known ? 0 : -EOPNOTSUPP;
}

static void fill_revocation_reason(const struct sl_node_context *node, struct sl_node_info *info)
{
    const struct sl_cluster cluster = sl_cluster_from_name(node->options->config.cluster_name);
    struct sl_policy key, policy;
    if (!sl_policy_set_member_key(&key, &cluster, info->self.name, strlen(info->self.name)) ||
        !sl_policies_get(node->runtime->loop.engine, key.key, key.key_bytes, &policy))
        return;
    size_t bytes = policy.value_bytes;
    if (bytes >= sizeof(info->revocation_reason))
        bytes = sizeof(info->revocation_reason) - 1;
    info->revocation = policy.revision;
    memcpy(info->revocation_reason, policy.value, bytes);
}

/* If this node is revoked, add the reason to `info`. */
static void add_node_info(const struct sl_node_context *node, struct sl_node_info *info)
{
    if (!info->self.revoked)
        return;
    urcu_qsbr_thread_online();
    fill_revocation_reason(node, info);
    urcu_qsbr_thread_offline();
}

static void register_accessors(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, authority, .policies = list_policies, .status = read_status);
}

static int open_authority(struct sl_daemon *d)
{
    static char cache_path[PATH_MAX];
    sl_authority_mgr_open(&mgr, &d->loop, &d->node, &d->reporter.alarms, &d->options->store);
    if (d->options->config.authority == NULL || d->options->policies_file[0] == '\0')
        return 0;
    sl_state_path_resolve(d->options, d->options->policies_file, cache_path);
    return sl_policy_saver_open(&saver, cache_path, &mgr);
}

static void poll_authority(struct sl_daemon *d)
{
    (void)d;
    sl_authority_mgr_poll(&mgr);
}

static void save_policies(struct sl_daemon *d)
{
    (void)d;
    sl_policy_saver_poll(&saver);
}

static void close_authority(struct sl_daemon *d)
{
    (void)d;
    sl_policy_saver_close(&saver);
    sl_authority_mgr_close(&mgr);
}

/*
 * A revoked node exits after EXIT_DELAY_NS, so that event subscribers can see the revocation. A
 * node that has not joined yet waits longer: its cached record may be outdated, and it needs time
 * to learn whether the revocation was lifted.
 */
#define EXIT_DELAY_NS         (10 * SL_SECOND_NS)
#define STARTUP_EXIT_DELAY_NS (60 * SL_SECOND_NS)

static void exit_if_revoked(struct sl_daemon *d)
{
    static const struct sl_log_event event = {.id = SL_LOG_ID_REVOKED_EXIT};
    if (d->options->on_revoked != SL_REVOKED_EXIT)
        return;
    const struct sl_engine *engine = d->runtime.loop.engine;
    uint64_t now_ns = sl_loop_now_ns();
    bool is_new = sl_node_phase(&d->runtime) != SL_PHASE_MEMBER;
    urcu_qsbr_thread_online();
    bool is_revoked = sl_engine_is_revoked(engine, sl_engine_self_id(engine));
    urcu_qsbr_thread_offline();
    if (!is_revoked)
        exit_deadline_ns = 0;
    else if (exit_deadline_ns == 0)
        exit_deadline_ns = now_ns + (is_new ? STARTUP_EXIT_DELAY_NS : EXIT_DELAY_NS);
    else if (now_ns > exit_deadline_ns) {
        sl_log_event_line(SL_LOG_ERROR, &event,
                          "the authority has revoked node '%s': exiting (authority.on_revoked); "
                          "run `starling policy unrevoke %s` before restarting the node",
                          d->options->config.name, d->options->config.name);
        d->status = SL_EXIT_REVOKED;
        d->should_exit = true;
    }
}

static const struct sl_task tasks[] = {
    {.open = open_authority, .every_ms = 1000, .run = poll_authority, .close = close_authority},
    {.every_ms = 1000,
     .run_on_wake = true,
     .run = save_policies}, /* runs on every wakeup, so that revocations are saved promptly */
    {.every_ms = SL_DAEMON_TICK_MS, .run_on_wake = true, .run = exit_if_revoked},
};

const struct sl_daemon_module sl_authority_daemon_module = {
    .check = check_credential_files,
    .add_jobs = add_broker_jobs,
    .open = load_authority_key,
    .expose = register_accessors,
    .tasks = tasks,
    .task_count = SL_COUNT_OF(tasks),
    .describe = add_node_info,
};
