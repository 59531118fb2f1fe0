/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/keys/key_mgr.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/platform/sandbox.h"
#include "lib/base/errorf.h"
#include "ports/management/alarms/monitor.h"
#include "ports/os/broker.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"

#define HANG_MESSAGE \
    "cannot read the key file: either its file system or starling-broker is not responding"

static int create_key_store(struct sl_key_mgr *mgr, uint64_t wall_s)
{
    struct sl_hash_key secret;
    if (getrandom(&secret, sizeof(secret), 0) != (ssize_t)sizeof(secret)) {
        const int error = errno;
        SL_LOG(SL_LOG_ERROR, "getrandom failed: %s; check whether a seccomp filter blocks it",
               strerror(error));
        return -error;
    }
    mgr->store = sl_key_store_create(secret, wall_s);
    if (mgr->store != NULL)
        return 0;
    SL_LOG(SL_LOG_ERROR, "cannot allocate the key store: %s", strerror(ENOMEM));
    return -ENOMEM;
}

static int check_cipher_suites(const struct sl_key_mgr *mgr, const struct sl_key_ring *ring,
                               char *errbuf)
{
    const char *suite = sl_key_store_missing_suite(mgr->store, ring);
    if (suite == NULL)
        return 0;
    return sl_errorf(ENOPKG, errbuf, SL_KEY_FILE_ERRBUF_SIZE,
                     "key file %s: no library on this host supports %s; generate a key for a "
                     "different cipher suite",
                     mgr->path, suite);
}

/* A name without a slash refers to a systemd credential; see LoadCredential= in systemd.exec(5). */
bool sl_key_mgr_find_file(const char *name, char path[PATH_MAX])
{
    const char *dir = getenv("CREDENTIALS_DIRECTORY");
    const bool is_credential = strchr(name, '/') == NULL;
    if (is_credential && dir == NULL)
        return false;
    snprintf(path, PATH_MAX, "%s%s%s", is_credential ? dir : "", is_credential ? "/" : "", name);
    return true;
}

static int log_missing_credential(const char *name)
{
    SL_LOG(SL_LOG_ERROR,
           "security.key_file = %s is a systemd credential, but systemd passed no credentials to "
           "this process; specify a file path, or add LoadCredential=%s:... to the unit",
           name, name);
    return -ENOENT;
}

static int open_key_file(void *path)
{
    return sl_broker_open_readonly(path);
}

static int load_initial_keys(struct sl_key_mgr *mgr, struct sl_config *config, gid_t group)
{
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    struct sl_key_ring *ring = sl_key_store_clear_inactive_ring(mgr->store);
    mgr->file = (struct sl_key_file_watcher){.open = open_key_file,
                                             .context = mgr->path,
                                             .path = mgr->path,
                                             .user = sl_key_file_current_user()};
    /* Do not trust the group of `nobody`, which other system users share. */
    if (group != SL_NOBODY && mgr->file.user.group_count < SL_KEY_USER_GROUPS_MAX)
        mgr->file.user.groups[mgr->file.user.group_count++] = group;
    int rc = sl_key_file_watcher_read(&mgr->file, ring, errbuf);
    if (rc == 0)
        rc = check_cipher_suites(mgr, ring, errbuf);
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "%s", errbuf);
        return rc;
    }
    sl_key_store_activate(mgr->store, 0);
    config->keys = sl_key_ring_fingerprints(ring);
    mgr->is_advertised = true;
    return 0;
}

int sl_key_mgr_open(struct sl_key_mgr *mgr, struct sl_options *options, gid_t group,
                    uint64_t wall_s)
{
    memset(mgr, 0, sizeof(*mgr));
    if (options->security == SL_SECURITY_OFF)
        return 0;
    int rc = sl_key_mgr_find_file(options->key_file, mgr->path)
                 ? 0
                 : log_missing_credential(options->key_file);
    if (rc == 0)
        rc = create_key_store(mgr, wall_s);
    if (rc == 0)
        rc = load_initial_keys(mgr, &options->config, group);
    if (rc != 0)
        sl_key_mgr_close(mgr);
    return rc;
}

void sl_key_mgr_close(struct sl_key_mgr *mgr)
{
    sl_key_store_destroy(mgr->store);
    memset(mgr, 0, sizeof(*mgr));
}

void sl_key_mgr_log_status(const struct sl_key_mgr *mgr)
{
    if (mgr->path[0] == '\0') {
        SL_LOG(SL_LOG_WARNING,
               "encryption is off: anyone who can reach the UDP port can read packets and declare "
               "members dead; create a key with `starling keygen`");
        return;
    }
    const struct sl_key_ring *ring = mgr->store->node.ring;
    const struct sl_cluster_key *used = &ring->keys[0];
    SL_LOG(SL_LOG_NOTICE, "packets are encrypted: key %04x from %s, cipher %s, provided by %s",
           used->id, mgr->path, sl_suite_name((enum sl_suite)used->suite),
           sl_aead_name(&mgr->store->aeads[used->suite]));
}

struct sl_seal_node *sl_key_mgr_get_encryption_state(struct sl_key_mgr *mgr)
{
    return mgr->path[0] != '\0' ? &mgr->store->node : NULL;
}

void sl_key_mgr_describe(const struct sl_key_mgr *mgr, char *out, size_t out_bytes)
{
    if (mgr->store == NULL) {
        snprintf(out, out_bytes, "off");
        return;
    }
    const struct sl_cluster_key *used = &mgr->store->node.ring->keys[0];
    snprintf(out, out_bytes, "encrypted, key %04x, %s by %s", used->id,
             sl_suite_name((enum sl_suite)used->suite),
             sl_aead_name(&mgr->store->aeads[used->suite]));
}

struct sl_key_stats sl_key_mgr_stats(const struct sl_key_mgr *mgr)
{
    return sl_key_store_stats(mgr->store);
}

/* ---- Key file changes ---- */

static void publish_key_ring(struct sl_key_mgr *mgr, const struct sl_key_ring *found,
                             uint64_t now_ns)
{
    char ids[5 * SL_RING_KEYS_MAX + 1] = "";
    struct sl_key_ring *next =
        memcpy(sl_key_store_clear_inactive_ring(mgr->store), found, sizeof(*found));
    sl_key_store_activate(mgr->store, now_ns);
    urcu_qsbr_synchronize_rcu();
    sl_key_store_clear_inactive_ring(mgr->store);
    mgr->is_advertised = false;
    for (size_t i = 0; i < next->count && i < SL_RING_KEYS_MAX; i++)
        snprintf(ids + 5 * i, sizeof(ids) - 5 * i, " %04x", next->keys[i].id);
    SL_LOG(SL_LOG_NOTICE, "key file %s has changed: this node encrypts with %04x, and accepts%s",
           mgr->path, next->keys[0].id, ids);
}

static void on_keys_advertised(void *context, uint64_t token, int result)
{
    struct sl_key_mgr *mgr = context;
    (void)token;
    mgr->is_advertised &= result == 0;
}

/* Have the engine gossip this node's key fingerprints. If that fails, the next poll retries. */
static void advertise_keys(struct sl_key_mgr *mgr, struct sl_runtime *runtime)
{
    const struct sl_key_info info = sl_key_ring_fingerprints(mgr->store->node.ring);
    const struct sl_command command = {.run = sl_engine_advertise_keys,
                                       .arguments = &info,
                                       .bytes = sizeof(info),
                                       .done = on_keys_advertised,
                                       .context = mgr};
    mgr->is_advertised = sl_command_submit(&runtime->commands, &command) == 0;
}

/* Poll the key file for changes and validate its cipher suites. Runs on the disk thread. */
static int poll_key_file(void *context)
{
    struct sl_key_mgr *mgr = context;
    const int rc =
        sl_key_file_watcher_poll(&mgr->file, sl_loop_now_ns(), &mgr->store->file_ring, mgr->errbuf);
    if (rc == -EINPROGRESS)
        sl_wake_signal(mgr->on_change);
    return rc != 0 ? rc : check_cipher_suites(mgr, &mgr->store->file_ring, mgr->errbuf);
}

int sl_key_mgr_start_watching(struct sl_key_mgr *mgr, struct sl_wake *on_change)
{
    mgr->on_change = on_change;
    mgr->disk = (struct sl_disk_thread){.job = poll_key_file, .context = mgr};
    return sl_disk_thread_open(&mgr->disk);
}

void sl_key_mgr_poll(struct sl_key_mgr *mgr, struct sl_runtime *runtime, struct sl_alarms *alarms)
{
    int rc = -EINPROGRESS;
    if (mgr->store == NULL)
        return;
    mgr->is_read_overdue = sl_disk_thread_poll_result(&mgr->disk, &rc) && mgr->disk.began_ns != 0;
    if (rc == 0 && !sl_key_ring_equal(&mgr->store->file_ring, mgr->store->node.ring))
        publish_key_ring(mgr, &mgr->store->file_ring, sl_clock_now(&runtime->clock));
    if (rc == 0)
        sl_monitor_report_key_file(alarms, NULL);
    else if (rc != -EINPROGRESS)
        sl_monitor_report_key_file(alarms, mgr->is_read_overdue ? HANG_MESSAGE : mgr->errbuf);
    if (mgr->disk.began_ns == 0)
        sl_disk_thread_submit(&mgr->disk);
    if (!mgr->is_advertised)
        advertise_keys(mgr, runtime);
}

bool sl_key_mgr_matches_file(struct sl_key_mgr *mgr)
{
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    struct sl_key_ring *on_disk = sl_key_store_clear_inactive_ring(mgr->store);
    const bool is_equal = !mgr->is_read_overdue &&
                          sl_key_file_watcher_read(&mgr->file, on_disk, errbuf) == 0 &&
                          sl_key_ring_equal(on_disk, mgr->store->node.ring);
    explicit_bzero(on_disk, sizeof(*on_disk));
    return is_equal;
}
