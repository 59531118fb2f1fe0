/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/key_keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include "lib/seal/life.h"
#include "ports/keys/key_file.h"
#include "ports/text/log.h"

/* Suites that this machine lacks stay without a library; only a key of such a suite is refused. */
static int open_suites(struct sl_key_keeper *k)
{
    size_t each = sl_aead_memory_bytes();
    int rc =
        sl_secret_memory_take(&k->memory, SL_SUITE_COUNT * each + 2 * sizeof(struct sl_key_ring) +
                                              sizeof(struct sl_recall));
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "room for keys: %s", strerror(-rc));
        return rc;
    }
    uint8_t *at = k->memory.at;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++, at += each)
        (void)sl_aead_init(&k->aeads[suite], (enum sl_suite)suite, at);
    k->rings = (struct sl_key_ring *)(void *)at;
    k->node.recall = (struct sl_recall *)(void *)&k->rings[2];
    k->node.aeads = k->aeads;
    return 0;
}

static int check_suite(const struct sl_key_keeper *k, uint8_t suite)
{
    if (k->aeads[suite].library != NULL)
        return 0;
    SL_LOG(SL_LOG_ERROR, "no library can do %s on this machine; make a key of another suite",
           sl_suite_name((enum sl_suite)suite));
    return -ENOPKG;
}

/* A name without a slash is that of a credential, which systemd gives to its service alone
 * (systemd.exec(5), LoadCredential=). */
static int find_file(struct sl_key_keeper *k, const char *name)
{
    const char *folder = getenv("CREDENTIALS_DIRECTORY");
    bool is_credential = strchr(name, '/') == NULL;
    if (is_credential && folder == NULL) {
        SL_LOG(SL_LOG_ERROR,
               "security.keys = %s is a systemd credential, but systemd gave this process none; "
               "write the path of a file, or LoadCredential=%s:... in the unit",
               name, name);
        return -ENOENT;
    }
    snprintf(k->path, sizeof(k->path), "%s%s%s", is_credential ? folder : "",
             is_credential ? "/" : "", name);
    return 0;
}

static int load(struct sl_key_keeper *k)
{
    char why[SL_KEY_FILE_WHY];
    struct sl_key_ring *ring = &k->rings[0];
    int rc = sl_key_file_load(k->path, ring, why, sizeof(why));
    if (rc != 0)
        SL_LOG(SL_LOG_ERROR, "%s", why);
    for (uint32_t i = 0; i < ring->count && rc == 0; i++)
        rc = check_suite(k, ring->keys[i].suite);
    if (rc != 0)
        return rc;
    k->node.ring = ring;
    k->saved = sl_key_note_of(ring, 0);
    k->file = open(k->path, O_RDWR | O_CLOEXEC);
    if (k->file < 0)
        k->file = -errno;
    return stat(k->path, &k->file_seen) == 0 ? 0 : -errno;
}

int sl_key_keeper_open(struct sl_key_keeper *k, const struct sl_options *options, uint64_t wall_s)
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
    if (options->security == SL_SECURITY_CHANGE) {
        k->clear_for_ns = options->change_for_ns;
        k->node.clear = SL_CLEAR_TAKEN | SL_CLEAR_SENT;
    }
    int rc = find_file(k, options->key_file);
    if (rc == 0)
        rc = open_suites(k);
    if (rc == 0)
        rc = load(k);
    if (rc != 0)
        sl_key_keeper_close(k);
    return rc;
}

void sl_key_keeper_close(struct sl_key_keeper *k)
{
    sl_secret_memory_free(&k->memory);
    if (k->file > 0)
        close(k->file);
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
    const struct sl_group_key *used = &ring->keys[ring->used];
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
    const struct sl_group_key *used = &ring->keys[ring->used];
    if ((k->node.clear & SL_CLEAR_SENT) != 0)
        snprintf(out, out_bytes, "in the clear, until all members have key %04x", used->id);
    else
        snprintf(out, out_bytes, "sealed, key %04x, %s by %s", used->id,
                 sl_suite_name((enum sl_suite)used->suite), sl_aead_name(&k->aeads[used->suite]));
}

struct sl_key_stats sl_key_keeper_stats(const struct sl_key_keeper *k)
{
    const struct sl_key_ring *ring = k->node.ring;
    if (ring == NULL)
        return (struct sl_key_stats){0};
    return (struct sl_key_stats){.used = ring->keys[ring->used].id, .held = ring->count};
}

/* A copy of the ring, to be changed. */
static struct sl_key_ring *begin(struct sl_key_keeper *k)
{
    struct sl_key_ring *next = &k->rings[k->node.ring == &k->rings[0]];
    *next = *k->node.ring;
    return next;
}

static bool is_file(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_dev == b->st_dev;
}

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return is_file(a, b) && a->st_size == b->st_size && a->st_mode == b->st_mode &&
           a->st_mtim.tv_sec == b->st_mtim.tv_sec && a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* Writes the key file, unless somebody else has replaced or changed it. */
static void save(struct sl_key_keeper *k, const struct sl_key_ring *ring)
{
    struct stat ours, there;
    if (k->file < 0)
        k->file_error = -k->file;
    else if (fstat(k->file, &ours) != 0 || stat(k->path, &there) != 0)
        k->file_error = errno;
    else if (!is_file(&ours, &there) || !is_unchanged(&there, &k->file_seen))
        k->file_error = k->file_error == EKEYEXPIRED ? EKEYEXPIRED : ESTALE;
    else
        k->file_error = -sl_key_file_write(k->file, ring);
    if (k->file_error == 0) {
        k->saved = sl_key_note_of(ring, 0);
        k->file_error = fstat(k->file, &k->file_seen) == 0 ? 0 : errno;
    }
}

/* The old ring is wiped once no worker reads it. */
static void publish(struct sl_key_keeper *k, struct sl_key_ring *next)
{
    struct sl_key_ring *old = &k->rings[next == &k->rings[0]];
    __atomic_store_n(&k->node.ring, next, __ATOMIC_RELEASE);
    urcu_qsbr_synchronize_rcu();
    explicit_bzero(old, sizeof(*old));
    save(k, next);
}

/* Checks whether the node could talk to the others after a restart with this file. Returns 0, or
 * the reason as an errno. */
static int judge_file(const struct sl_key_keeper *k, struct sl_key_ring *there)
{
    const struct sl_key_ring *ring = k->node.ring;
    char why[SL_KEY_FILE_WHY];
    int error = -sl_key_file_load(k->path, there, why, sizeof(why));
    uint16_t id = there->keys[0].id;
    if (error == 0 && id != ring->keys[ring->used].id)
        error = sl_key_ring_find_former(ring, id) != NULL ? EKEYEXPIRED : ESTALE;
    explicit_bzero(there, sizeof(*there));
    return error;
}

/* Somebody wrote the key in use into the file. This adds the ring's other keys, without which a
 * rotation cannot go on. */
static void complete_file(struct sl_key_keeper *k, const struct stat *there)
{
    struct stat ours;
    k->file_seen = *there;
    if (k->node.ring->count > 1 && k->file >= 0 && fstat(k->file, &ours) == 0 &&
        is_file(&ours, there))
        save(k, k->node.ring);
}

void sl_key_keeper_keep_file(struct sl_key_keeper *k)
{
    struct stat there;
    if (k->node.ring == NULL)
        return;
    if (stat(k->path, &there) != 0) {
        k->file_error = errno;
    } else if (!is_unchanged(&there, &k->file_seen)) {
        k->file_error = judge_file(k, &k->rings[k->node.ring == &k->rings[0]]);
        if (k->file_error == 0)
            complete_file(k, &there);
    } else if (k->file_error != 0) {
        save(k, k->node.ring);
    }
}

static int end(struct sl_key_keeper *k, struct sl_key_ring *next, int error)
{
    if (error == 0)
        publish(k, next);
    else
        explicit_bzero(next, sizeof(*next));
    return error;
}

int sl_key_keeper_install(struct sl_key_keeper *k, const struct sl_group_key *key)
{
    if (k->node.ring == NULL)
        return -ENOKEY;
    int error = check_suite(k, key->suite);
    if (error != 0)
        return error;
    struct sl_key_ring *next = begin(k);
    error = sl_key_ring_install(next, key);
    return end(k, next, error == -ENOSPC ? -ENOBUFS : error);
}

int sl_key_keeper_change(struct sl_key_keeper *k, int (*change)(struct sl_key_ring *, uint16_t),
                         uint16_t id)
{
    if (k->node.ring == NULL)
        return -ENOKEY;
    struct sl_key_ring *next = begin(k);
    return end(k, next, change(next, id));
}

void sl_key_keeper_forget(struct sl_key_keeper *k)
{
    const struct sl_key_ring *ring = k->node.ring;
    bool has_any = ring->former_count > 0;
    for (uint32_t i = 0; i < ring->count; i++)
        has_any |= ring->keys[i].standing == SL_KEY_REPLACED;
    if (!has_any)
        return;
    struct sl_key_ring *next = begin(k);
    sl_key_ring_forget(next);
    publish(k, next);
}

void sl_key_keeper_remember(struct sl_key_keeper *k, const struct sl_rotation *rotation)
{
    const struct sl_key_ring *ring = k->node.ring;
    if (ring->rotation_target == rotation->target && ring->rotation_done == rotation->done)
        return;
    struct sl_key_ring *next = begin(k);
    next->rotation_target = rotation->target;
    next->rotation_done = rotation->done;
    publish(k, next);
}
