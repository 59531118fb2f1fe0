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
#include "ports/monitor/monitor.h"
#include "ports/os/broker.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"

#define HANG_MESSAGE \
    "cannot read the key file: either its file system or starling-broker is not responding"

static int create_store(struct sl_key_mgr *k, uint64_t wall_s)
{
    struct sl_hash_key secret;
    if (getrandom(&secret, sizeof(secret), 0) != (ssize_t)sizeof(secret)) {
        const int error = errno;
        SL_LOG(SL_LOG_ERROR, "getrandom failed: %s; check whether a seccomp filter blocks it",
               strerror(error));
        return -error;
    }
    k->store = sl_key_store_create(secret, wall_s);
    if (k->store != NULL)
        return 0;
    SL_LOG(SL_LOG_ERROR, "cannot allocate the key store: %s", strerror(ENOMEM));
    return -ENOMEM;
}

static int check_suites(const struct sl_key_mgr *k, const struct sl_key_ring *ring, char *errbuf)
{
    const char *suite = sl_key_store_missing_suite(k->store, ring);
    if (suite == NULL)
        return 0;
    return sl_errorf(ENOPKG, errbuf, SL_KEY_FILE_ERRBUF_SIZE,
                     "key file %s: no library on this host supports %s; generate a key for a "
                     "different cipher suite",
                     k->path, suite);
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

static int open_file(void *path)
{
    return sl_broker_open_readonly(path);
}

static int load_initial_keys(struct sl_key_mgr *k, struct sl_config *config, gid_t group)
{
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    struct sl_key_ring *ring = sl_key_store_clear_spare(k->store);
    k->file = (struct sl_key_follower){
        .open = open_file, .context = k->path, .path = k->path, .user = sl_key_file_current_user()};
    /* Do not trust the group of `nobody`, which other system users share. */
    if (group != SL_NOBODY && k->file.user.group_count < SL_KEY_USER_GROUPS_MAX)
        k->file.user.groups[k->file.user.group_count++] = group;
    int rc = sl_key_follower_read(&k->file, ring, errbuf);
    if (rc == 0)
        rc = check_suites(k, ring, errbuf);
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "%s", errbuf);
        return rc;
    }
    sl_key_store_activate(k->store, 0);
    config->keys = sl_key_ring_fingerprints(ring);
    k->is_advertised = true;
    return 0;
}

int sl_key_mgr_open(struct sl_key_mgr *k, struct sl_options *options, gid_t group, uint64_t wall_s)
{
    memset(k, 0, sizeof(*k));
    if (options->security == SL_SECURITY_OFF)
        return 0;
    int rc = sl_key_mgr_find_file(options->key_file, k->path)
                 ? 0
                 : log_missing_credential(options->key_file);
    if (rc == 0)
        rc = create_store(k, wall_s);
    if (rc == 0)
        rc = load_initial_keys(k, &options->config, group);
    if (rc != 0)
        sl_key_mgr_close(k);
    return rc;
}

void sl_key_mgr_close(struct sl_key_mgr *k)
{
    sl_key_store_destroy(k->store);
    memset(k, 0, sizeof(*k));
}

void sl_key_mgr_log_status(const struct sl_key_mgr *k)
{
    if (k->path[0] == '\0') {
        SL_LOG(SL_LOG_WARNING,
               "encryption is off: anyone who can reach the UDP port can read packets and declare "
               "members dead; create a key with `starling keygen`");
        return;
    }
    const struct sl_key_ring *ring = k->store->node.ring;
    const struct sl_group_key *used = &ring->keys[0];
    SL_LOG(SL_LOG_NOTICE, "packets are encrypted: key %04x from %s, cipher %s, provided by %s",
           used->id, k->path, sl_suite_name((enum sl_suite)used->suite),
           sl_aead_name(&k->store->aeads[used->suite]));
}

struct sl_seal_node *sl_key_mgr_get_seal_state(struct sl_key_mgr *k)
{
    return k->path[0] != '\0' ? &k->store->node : NULL;
}

void sl_key_mgr_describe(const struct sl_key_mgr *k, char *out, size_t out_bytes)
{
    if (k->store == NULL) {
        snprintf(out, out_bytes, "off");
        return;
    }
    const struct sl_group_key *used = &k->store->node.ring->keys[0];
    snprintf(out, out_bytes, "encrypted, key %04x, %s by %s", used->id,
             sl_suite_name((enum sl_suite)used->suite),
             sl_aead_name(&k->store->aeads[used->suite]));
}

struct sl_key_stats sl_key_mgr_stats(const struct sl_key_mgr *k)
{
    return sl_key_store_stats(k->store);
}

/* ---- Key file changes ---- */

static void publish_key_ring(struct sl_key_mgr *k, const struct sl_key_ring *found, uint64_t now_ns)
{
    char ids[5 * SL_RING_KEYS_MAX + 1] = "";
    struct sl_key_ring *next = memcpy(sl_key_store_clear_spare(k->store), found, sizeof(*found));
    sl_key_store_activate(k->store, now_ns);
    urcu_qsbr_synchronize_rcu();
    sl_key_store_clear_spare(k->store);
    k->is_advertised = false;
    for (size_t i = 0; i < next->count && i < SL_RING_KEYS_MAX; i++)
        snprintf(ids + 5 * i, sizeof(ids) - 5 * i, " %04x", next->keys[i].id);
    SL_LOG(SL_LOG_NOTICE, "key file %s has changed: this node encrypts with %04x, and accepts%s",
           k->path, next->keys[0].id, ids);
}

static void on_keys_advertised(void *context, uint64_t token, int result)
{
    struct sl_key_mgr *k = context;
    (void)token;
    k->is_advertised &= result == 0;
}

/* Have the engine gossip this node's key fingerprints. If that fails, the next poll retries. */
static void advertise_keys(struct sl_key_mgr *k, struct sl_runtime *runtime)
{
    const struct sl_key_info info = sl_key_ring_fingerprints(k->store->node.ring);
    const struct sl_command command = {.run = sl_engine_advertise_keys,
                                       .arguments = &info,
                                       .bytes = sizeof(info),
                                       .done = on_keys_advertised,
                                       .context = k};
    k->is_advertised = sl_command_submit(&runtime->commands, &command) == 0;
}

/* Poll the key file for changes and validate its cipher suites. Runs on the disk thread. */
static int poll_key_file(void *mgr)
{
    struct sl_key_mgr *k = mgr;
    const int rc =
        sl_key_follower_poll(&k->file, sl_loop_now_ns(), &k->store->file_ring, k->errbuf);
    return rc != 0 ? rc : check_suites(k, &k->store->file_ring, k->errbuf);
}

int sl_key_mgr_start_watching(struct sl_key_mgr *k)
{
    k->disk = (struct sl_disk_thread){.job = poll_key_file, .context = k};
    return sl_disk_thread_open(&k->disk);
}

void sl_key_mgr_poll(struct sl_key_mgr *k, struct sl_runtime *runtime, struct sl_alarms *alarms)
{
    int rc = -EINPROGRESS;
    if (k->store == NULL)
        return;
    k->hangs = sl_disk_thread_poll_result(&k->disk, &rc) && k->disk.began_ns != 0;
    if (rc == 0 && !sl_key_ring_equal(&k->store->file_ring, k->store->node.ring))
        publish_key_ring(k, &k->store->file_ring, sl_clock_now(&runtime->clock));
    if (rc == 0)
        sl_monitor_report_key_file(alarms, NULL);
    else if (rc != -EINPROGRESS)
        sl_monitor_report_key_file(alarms, k->hangs ? HANG_MESSAGE : k->errbuf);
    if (k->disk.began_ns == 0)
        sl_disk_thread_submit(&k->disk);
    if (!k->is_advertised)
        advertise_keys(k, runtime);
}

bool sl_key_mgr_matches_file(struct sl_key_mgr *k)
{
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    struct sl_key_ring *on_disk = sl_key_store_clear_spare(k->store);
    const bool is_equal = !k->hangs && sl_key_follower_read(&k->file, on_disk, errbuf) == 0 &&
                          sl_key_ring_equal(on_disk, k->store->node.ring);
    explicit_bzero(on_disk, sizeof(*on_disk));
    return is_equal;
}
