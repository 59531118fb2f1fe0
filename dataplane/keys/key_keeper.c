/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/keys/key_keeper.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/platform/sandbox.h"
#include "lib/base/refuse.h"
#include "lib/crypto/seal/life.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"
#include "ports/os/opener.h"

#define HANGS "key file: its file system or the process starling-opener does not answer"

/* Suites that this machine lacks stay without a library; only a key of such a suite is refused. */
static int open_suites(struct sl_key_keeper *k)
{
    size_t each = sl_aead_memory_bytes();
    int rc =
        sl_secret_memory_take(&k->memory, SL_SUITE_COUNT * each + 3 * sizeof(struct sl_key_ring));
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "room for keys: %s", strerror(-rc));
        return rc;
    }
    uint8_t *at = k->memory.at;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++, at += each)
        (void)sl_aead_init(&k->aeads[suite], (enum sl_suite)suite, at);
    k->rings = (struct sl_key_ring *)(void *)at;
    k->node.aeads = k->aeads;
    return 0;
}

static int check_suites(const struct sl_key_keeper *k, const struct sl_key_ring *ring, char *why)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        const enum sl_suite suite = (enum sl_suite)ring->keys[i].suite;
        if (k->aeads[suite].library == NULL)
            return sl_refuse(
                ENOPKG, why, SL_KEY_FILE_WHY,
                "key file %s: no library can do %s on this machine; make a key of another suite",
                k->path, sl_suite_name(suite));
    }
    return 0;
}

/* A name without a slash is that of a credential, which systemd gives to its service alone
 * (systemd.exec(5), LoadCredential=). */
bool sl_key_keeper_find_file(const char *name, char path[PATH_MAX])
{
    const char *folder = getenv("CREDENTIALS_DIRECTORY");
    const bool is_credential = strchr(name, '/') == NULL;
    if (is_credential && folder == NULL)
        return false;
    snprintf(path, PATH_MAX, "%s%s%s", is_credential ? folder : "", is_credential ? "/" : "", name);
    return true;
}

static int refuse_credential(const char *name)
{
    SL_LOG(SL_LOG_ERROR,
           "security.keys = %s is a systemd credential, but systemd gave this process none; "
           "write the path of a file, or LoadCredential=%s:... in the unit",
           name, name);
    return -ENOENT;
}

static int open_file(void *path)
{
    return sl_opener_read(path);
}

static int load(struct sl_key_keeper *k, struct sl_config *config, gid_t group)
{
    char why[SL_KEY_FILE_WHY];
    struct sl_key_ring *ring = &k->rings[0];
    k->file = (struct sl_key_follower){
        .open = open_file, .context = k->path, .path = k->path, .user = sl_key_user_of_process()};
    /* Other users of the system are in the group of nobody. */
    if (group != SL_NOBODY && k->file.user.group_count < SL_KEY_USER_GROUPS_MAX)
        k->file.user.groups[k->file.user.group_count++] = group;
    int rc = sl_key_follower_read(&k->file, ring, why);
    if (rc == 0)
        rc = check_suites(k, ring, why);
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "%s", why);
        return rc;
    }
    k->node.ring = ring;
    config->keys = sl_key_ring_note(ring);
    k->is_noted = true;
    return 0;
}

int sl_key_keeper_open(struct sl_key_keeper *k, struct sl_options *options, gid_t group,
                       uint64_t wall_s)
{
    memset(k, 0, sizeof(*k));
    if (options->security == SL_SECURITY_OFF)
        return 0;
    k->node.life = sl_life_at(wall_s);
    if (getrandom(&k->node.secret, sizeof(k->node.secret), 0) != (ssize_t)sizeof(k->node.secret)) {
        const int error = errno;
        SL_LOG(SL_LOG_ERROR, "getrandom: %s; is the system call filtered?", strerror(error));
        return -error;
    }
    int rc = sl_key_keeper_find_file(options->key_file, k->path)
                 ? 0
                 : refuse_credential(options->key_file);
    if (rc == 0)
        rc = open_suites(k);
    if (rc == 0)
        rc = load(k, &options->config, group);
    if (rc != 0)
        sl_key_keeper_close(k);
    return rc;
}

void sl_key_keeper_close(struct sl_key_keeper *k)
{
    sl_secret_memory_free(&k->memory);
    memset(k, 0, sizeof(*k));
}

void sl_key_keeper_announce(const struct sl_key_keeper *k)
{
    if (k->path[0] == '\0') {
        SL_LOG(SL_LOG_WARNING,
               "security is off: whoever reaches the port can read frames and declare members "
               "dead; `starling keygen` makes a key");
        return;
    }
    const struct sl_key_ring *ring = k->node.ring;
    const struct sl_group_key *used = &ring->keys[0];
    SL_LOG(SL_LOG_NOTICE, "frames are sealed: key %04x of %s, %s by %s", used->id, k->path,
           sl_suite_name((enum sl_suite)used->suite), sl_aead_name(&k->aeads[used->suite]));
}

struct sl_seal_node *sl_key_keeper_node(struct sl_key_keeper *k)
{
    return k->path[0] != '\0' ? &k->node : NULL;
}

void sl_key_keeper_describe(const struct sl_key_keeper *k, char *out, size_t out_bytes)
{
    const struct sl_key_ring *ring = k->node.ring;
    if (ring == NULL) {
        snprintf(out, out_bytes, "off");
        return;
    }
    const struct sl_group_key *used = &ring->keys[0];
    snprintf(out, out_bytes, "sealed, key %04x, %s by %s", used->id,
             sl_suite_name((enum sl_suite)used->suite), sl_aead_name(&k->aeads[used->suite]));
}

struct sl_key_stats sl_key_keeper_stats(const struct sl_key_keeper *k)
{
    const struct sl_key_ring *ring = k->node.ring;
    if (ring == NULL)
        return (struct sl_key_stats){0};
    return (struct sl_key_stats){.used = ring->keys[0].id, .held = ring->count};
}

/* ---- changes of the file ---- */

/* The ring that no worker reads. It is zero between calls. */
static struct sl_key_ring *spare_ring(const struct sl_key_keeper *k)
{
    return &k->rings[k->node.ring == &k->rings[0]];
}

static void publish(struct sl_key_keeper *k, const struct sl_key_ring *found, uint64_t now_ns)
{
    char ids[5 * SL_RING_KEYS_MAX + 1] = "";
    struct sl_key_ring *next = memcpy(spare_ring(k), found, sizeof(*found));
    sl_key_ring_succeed(next, k->node.ring, now_ns);
    __atomic_store_n(&k->node.ring, next, __ATOMIC_RELEASE);
    urcu_qsbr_synchronize_rcu();
    explicit_bzero(spare_ring(k), sizeof(*next));
    k->is_noted = false;
    for (size_t i = 0; i < next->count && i < SL_RING_KEYS_MAX; i++)
        snprintf(ids + 5 * i, sizeof(ids) - 5 * i, " %04x", next->keys[i].id);
    SL_LOG(SL_LOG_NOTICE, "key file %s has changed: this node seals with %04x, and accepts%s",
           k->path, next->keys[0].id, ids);
}

static void finish_note(void *context, uint64_t token, int result)
{
    struct sl_key_keeper *k = context;
    (void)token;
    k->is_noted &= result == 0;
}

/* After a failure the next poll tries again. */
static void note_keys(struct sl_key_keeper *k, struct sl_runtime *runtime)
{
    const struct sl_key_note note = sl_key_ring_note(k->node.ring);
    const struct sl_command command = {.run = sl_engine_note_keys,
                                       .arguments = &note,
                                       .bytes = sizeof(note),
                                       .done = finish_note,
                                       .context = k};
    k->is_noted = sl_command_submit(&runtime->commands, &command) == 0;
}

/* The disk thread's job. */
static int look_at_file(void *keeper)
{
    struct sl_key_keeper *k = keeper;
    const int rc = sl_key_follower_look(&k->file, sl_loop_now_ns(), &k->rings[2], k->why);
    return rc != 0 ? rc : check_suites(k, &k->rings[2], k->why);
}

int sl_key_keeper_follow(struct sl_key_keeper *k)
{
    k->disk = (struct sl_disk_thread){.job = look_at_file, .context = k};
    return sl_disk_thread_open(&k->disk);
}

void sl_key_keeper_poll(struct sl_key_keeper *k, struct sl_runtime *runtime,
                        struct sl_alarms *alarms)
{
    int rc = -EINPROGRESS;
    if (k->node.ring == NULL)
        return;
    k->hangs = sl_disk_thread_take(&k->disk, &rc) && k->disk.began_ns != 0;
    if (rc == 0 && !sl_key_ring_equal(&k->rings[2], k->node.ring))
        publish(k, &k->rings[2], sl_clock_now(&runtime->clock));
    if (rc == 0)
        sl_alarms_clear(alarms, SL_ALARM_KEY_FILE, NULL);
    else if (rc != -EINPROGRESS)
        sl_alarms_raise(alarms, SL_ALARM_KEY_FILE, "", 0,
                        "mend the file, or copy a member's over it; until then this node keeps "
                        "its keys, but could not start again",
                        "%s", k->hangs ? HANGS : k->why);
    if (k->disk.began_ns == 0)
        sl_disk_thread_begin(&k->disk);
    if (!k->is_noted)
        note_keys(k, runtime);
}

bool sl_key_keeper_has_file(struct sl_key_keeper *k)
{
    char why[SL_KEY_FILE_WHY];
    struct sl_key_ring *there = spare_ring(k);
    const bool is_equal = !k->hangs && sl_key_follower_read(&k->file, there, why) == 0 &&
                          sl_key_ring_equal(there, k->node.ring);
    explicit_bzero(there, sizeof(*there));
    return is_equal;
}
