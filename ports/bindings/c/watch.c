/* SPDX-License-Identifier: BSD-3-Clause */
/* Reloads an agent's key file, and derives its join status from events and alarms. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/gossip/node/core.h"
#include "lib/host/certificates.h"
#include "ports/bindings/c/agent_private.h"

static int open_file(void *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    return fd < 0 ? -errno : fd;
}

/* Check the key file for changes. Runs on the disk thread, because the read can block. */
static int poll_key_file(void *context)
{
    struct sl_agent *agent = context;
    return sl_key_file_watcher_poll(&agent->key_file, sl_loop_now_ns(), &agent->file_keys,
                                    agent->key_file_errbuf);
}

int sl_agent_make_absolute(const char *path, char out[PATH_MAX])
{
    char cwd[PATH_MAX];
    const bool is_relative = path[0] != '/' && getcwd(cwd, sizeof(cwd)) != NULL;
    const int length =
        snprintf(out, PATH_MAX, "%s%s%s", is_relative ? cwd : "", is_relative ? "/" : "", path);
    return length < PATH_MAX ? 0 : -ENAMETOOLONG;
}

int sl_agent_watch_keys(struct sl_agent *agent, const char *path, char keys[SL_KEY_FILE_BYTES],
                        char *errbuf)
{
    if (sl_agent_make_absolute(path, agent->key_path) != 0)
        return -ENAMETOOLONG;
    agent->key_file = (struct sl_key_file_watcher){.open = open_file,
                                                   .context = agent->key_path,
                                                   .path = agent->key_path,
                                                   .user = sl_key_file_current_user()};
    int rc = sl_key_file_watcher_read(&agent->key_file, &agent->file_keys, agent->key_file_errbuf);
    if (rc != 0)
        return sl_errorf(-rc, errbuf, SL_ERRBUF_SIZE, "%s", agent->key_file_errbuf);
    sl_key_file_print(&agent->file_keys, keys);
    agent->disk = (struct sl_disk_thread){.job = poll_key_file, .context = agent};
    rc = sl_disk_thread_open(&agent->disk);
    agent->has_disk_thread = rc == 0;
    return rc;
}

static void reload_keys(struct sl_agent *agent)
{
    char keys[SL_KEY_FILE_BYTES];
    int rc = -EINPROGRESS;
    const bool is_hung = sl_disk_thread_poll_result(&agent->disk, &rc) && agent->disk.began_ns != 0;
    if (rc == 0 && (agent->must_retry_keys ||
                    !sl_key_ring_equal(&agent->file_keys, agent->node->sealing->node.ring))) {
        sl_key_file_print(&agent->file_keys, keys);
        rc = sl_node_set_cluster_keys(agent->node, keys, agent->key_file_errbuf);
        explicit_bzero(keys, sizeof(keys));
        agent->must_retry_keys = rc != 0;
        if (rc == 0)
            SL_LOG(SL_LOG_NOTICE, "key file %s has changed; the primary key is %04x",
                   agent->key_path, agent->file_keys.keys[0].id);
    }
    const char *error =
        is_hung ? "key file: its file system is not responding" : agent->key_file_errbuf;
    if (rc != -EINPROGRESS && rc != -EAGAIN)
        sl_monitor_report_key_file(&agent->node->monitor->reporter.alarms, rc != 0 ? error : NULL);
    if (agent->disk.began_ns == 0)
        sl_disk_thread_submit(&agent->disk);
}

/*
 * If the join is failing, describe the cause in join_errbuf and return a negative errno value.
 * Otherwise return 0.
 */
static int explain_join_failure(struct sl_agent *agent)
{
    const struct sl_alarms *alarms = &agent->node->monitor->reporter.alarms;
    const struct sl_alarm *joining = sl_alarms_first_of_kind(alarms, SL_ALARM_NOT_JOINED);
    const struct sl_alarm *seed = sl_alarms_first_of_kind(alarms, SL_ALARM_SEED_UNREACHABLE);
    const struct sl_alarm *key = agent->node->engine->has_key_mismatch
                                     ? joining
                                     : sl_alarms_first_of_kind(alarms, SL_ALARM_KEY_UNKNOWN);
    if (sl_engine_has_rejected_member(agent->node->engine))
        return sl_errorf(EKEYREJECTED, agent->join_errbuf, SL_ERRBUF_SIZE,
                         "this node rejects the membership records of the members that reply; "
                         "enable signing on every member, using the same authority");
    if (joining == NULL)
        return 0;
    if (key != NULL)
        return sl_errorf(ENOKEY, agent->join_errbuf, SL_ERRBUF_SIZE,
                         "%s; copy the key file from a running member", key->text);
    if (agent->node->engine->config.is_bootstrap_forbidden)
        return sl_errorf(EHOSTUNREACH, agent->join_errbuf, SL_ERRBUF_SIZE, "%s; %s", joining->text,
                         joining->advice);
    if (seed != NULL)
        return sl_errorf(EHOSTUNREACH, agent->join_errbuf, SL_ERRBUF_SIZE, "seed %s; %s",
                         seed->text, seed->advice);
    return sl_errorf(EHOSTUNREACH, agent->join_errbuf, SL_ERRBUF_SIZE, "%s", joining->text);
}

void sl_agent_handle_event(struct sl_agent *agent, const struct sl_node_event *event)
{
    sl_reporter_poll_events(&agent->node->monitor->reporter, agent->node->own->now_ns);
    if (event->type == SL_EVENT_SELF_JOINED) {
        agent->join_error = 0;
    } else if (event->type == SL_EVENT_NAME_IN_USE) {
        agent->join_error = sl_errorf(
            EEXIST, agent->join_errbuf, SL_ERRBUF_SIZE,
            "the member at %s already has the name '%s'; stop it, or give this node another name",
            sl_endpoint_text(&event->endpoint).text, agent->node->engine->config.name);
    }
}

void sl_agent_run_periodic_checks(struct sl_agent *agent)
{
    sl_node_monitor_poll(agent->node);
    if (agent->node->engine->phase >= SL_PHASE_LEAVING || sl_guard_is_tripped(&agent->node->guard))
        return;
    if (agent->has_disk_thread)
        reload_keys(agent);
    if (agent->send_error != agent->logged_send_error)
        SL_LOG(SL_LOG_WARNING,
               "cannot send packets: %s; check the routes, the firewall, and the MTU",
               strerror(agent->send_error));
    agent->logged_send_error = agent->send_error;
    /* Keep -EEXIST, which sl_agent_handle_event() sets and clears. */
    if (agent->join_error != -EEXIST)
        agent->join_error = explain_join_failure(agent);
    /*
     * Wake sl_agent_wait_joined(). It may be waiting for the first incoming probe, which generates
     * no event.
     */
    if (agent->join_error != 0 || sl_engine_is_unsigned_among_signers(agent->node->engine))
        pthread_cond_broadcast(&agent->changed);
}
