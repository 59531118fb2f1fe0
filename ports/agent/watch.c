/* SPDX-License-Identifier: BSD-3-Clause */
/* Reloads an agent's key file, and derives its join status from events and alarms. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/api/certificates.h"
#include "lib/gossip/node/core.h"
#include "ports/agent/agent_private.h"

static int open_file(void *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    return fd < 0 ? -errno : fd;
}

/* Check the key file for changes. Runs on the disk thread, because the read can block. */
static int poll_key_file(void *agent)
{
    struct sl_agent *a = agent;
    return sl_key_follower_poll(&a->key_file, sl_loop_now_ns(), &a->file_keys, a->key_file_errbuf);
}

int sl_agent_watch_keys(struct sl_agent *a, const char *path, char keys[SL_KEY_FILE_BYTES],
                        char *errbuf)
{
    /* Make the path absolute in case of a later chdir(). Keep symlinks, which may be replaced. */
    char cwd[PATH_MAX];
    const bool is_relative = path[0] != '/' && getcwd(cwd, sizeof(cwd)) != NULL;
    if (snprintf(a->key_path, PATH_MAX, "%s%s%s", is_relative ? cwd : "", is_relative ? "/" : "",
                 path) >= PATH_MAX)
        return -ENAMETOOLONG;
    a->key_file = (struct sl_key_follower){.open = open_file,
                                           .context = a->key_path,
                                           .path = a->key_path,
                                           .user = sl_key_file_current_user()};
    int rc = sl_key_follower_read(&a->key_file, &a->file_keys, a->key_file_errbuf);
    if (rc != 0)
        return sl_errorf(-rc, errbuf, SL_ERRBUF_SIZE, "%s", a->key_file_errbuf);
    sl_key_file_print(&a->file_keys, keys);
    a->disk = (struct sl_disk_thread){.job = poll_key_file, .context = a};
    rc = sl_disk_thread_open(&a->disk);
    a->has_disk_thread = rc == 0;
    return rc;
}

static void reload_keys(struct sl_agent *a)
{
    char keys[SL_KEY_FILE_BYTES];
    int rc = -EINPROGRESS;
    const bool is_hung = sl_disk_thread_poll_result(&a->disk, &rc) && a->disk.began_ns != 0;
    if (rc == 0 &&
        (a->must_retry_keys || !sl_key_ring_equal(&a->file_keys, a->node->sealing->node.ring))) {
        sl_key_file_print(&a->file_keys, keys);
        rc = sl_node_set_keys(a->node, keys, a->key_file_errbuf);
        explicit_bzero(keys, sizeof(keys));
        a->must_retry_keys = rc != 0;
        if (rc == 0)
            SL_LOG(SL_LOG_NOTICE, "key file %s has changed; the primary key is %04x", a->key_path,
                   a->file_keys.keys[0].id);
    }
    const char *error =
        is_hung ? "key file: its file system is not responding" : a->key_file_errbuf;
    if (rc != -EINPROGRESS && rc != -EAGAIN)
        sl_monitor_report_key_file(&a->node->monitor->reporter.alarms, rc != 0 ? error : NULL);
    if (a->disk.began_ns == 0)
        sl_disk_thread_submit(&a->disk);
}

/* Return why no seed replies, from the most specific alarm, or 0 if the join is not stuck. */
static int explain_join_failure(struct sl_agent *a)
{
    const struct sl_alarms *alarms = &a->node->monitor->reporter.alarms;
    const struct sl_alarm *joining = sl_alarms_first_of_kind(alarms, SL_ALARM_NOT_JOINED);
    const struct sl_alarm *seed = sl_alarms_first_of_kind(alarms, SL_ALARM_SEED_UNREACHABLE);
    const struct sl_alarm *key = a->node->engine->stats.key_mismatch != 0
                                     ? joining
                                     : sl_alarms_first_of_kind(alarms, SL_ALARM_KEY_UNKNOWN);
    if (joining == NULL)
        return 0;
    if (key != NULL)
        return sl_errorf(ENOKEY, a->join_errbuf, SL_ERRBUF_SIZE,
                         "%s; copy the key file from a running member", key->text);
    if (seed != NULL)
        return sl_errorf(EHOSTUNREACH, a->join_errbuf, SL_ERRBUF_SIZE, "seed %s; %s", seed->text,
                         seed->advice);
    return sl_errorf(EHOSTUNREACH, a->join_errbuf, SL_ERRBUF_SIZE, "%s", joining->text);
}

/*
 * Return true if this node is not a seed, has no live peer, and has dropped ALIVE records as not
 * properly signed. The engine reports a successful join even then.
 */
static bool has_rejected_all_members(const struct sl_engine *e)
{
    return !e->is_seed && sl_view_summary(e->view)->live_count <= 1 &&
           e->counters.drops[SL_DROP_CLAIM_UNSIGNED] > 0;
}

void sl_agent_handle_event(struct sl_agent *a, const struct sl_node_event *event)
{
    sl_reporter_poll_events(&a->node->monitor->reporter, a->node->own->now_ns);
    if (event->type == SL_EVENT_SELF_JOINED && sl_endpoint_is_set(&event->endpoint) &&
        has_rejected_all_members(a->node->engine)) {
        a->join_error = sl_errorf(EKEYREJECTED, a->join_errbuf, SL_ERRBUF_SIZE,
                                  "this node rejected the membership records of all other members; "
                                  "enable signing on every member, using the same authority");
    } else if (event->type == SL_EVENT_SELF_JOINED ||
               (a->join_error == -EKEYREJECTED && !has_rejected_all_members(a->node->engine))) {
        a->join_error = 0;
    } else if (event->type == SL_EVENT_NAME_IN_USE) {
        a->join_error = sl_errorf(
            EEXIST, a->join_errbuf, SL_ERRBUF_SIZE,
            "the member at %s already has the name '%s'; stop it, or give this node another name",
            sl_endpoint_text(&event->endpoint).text, a->node->engine->config.name);
    }
}

void sl_agent_run_periodic_checks(struct sl_agent *a)
{
    sl_node_monitor_poll(a->node);
    if (a->node->engine->phase >= SL_PHASE_LEAVING || sl_guard_is_tripped(&a->node->guard))
        return;
    if (a->has_disk_thread)
        reload_keys(a);
    if (a->send_error != a->logged_send_error)
        SL_LOG(SL_LOG_WARNING,
               "cannot send packets: %s; check the routes, the firewall, and the MTU",
               strerror(a->send_error));
    a->logged_send_error = a->send_error;
    /* Keep -EEXIST and -EKEYREJECTED, which sl_agent_handle_event() sets and clears. */
    if (a->join_error != -EEXIST && a->join_error != -EKEYREJECTED)
        a->join_error = explain_join_failure(a);
    /*
     * Wake sl_agent_wait_joined(). It may be waiting for the first incoming probe, which generates
     * no event.
     */
    if (a->join_error != 0 || sl_engine_is_unsigned_among_signers(a->node->engine))
        pthread_cond_broadcast(&a->changed);
}
