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
        sl_secret_memory_take(&k->memory, SL_SUITE_COUNT * each + 2 * sizeof(struct sl_key_ring));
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
    return 0;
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
