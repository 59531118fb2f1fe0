/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reading, polling, and writing of the cluster key file (lib/crypto/seal/key_ring.h). No function
 * retains key material. Each struct must be used by one thread at a time.
 */
#include <stddef.h>
#include <sys/stat.h>

#include "lib/base/macros.h"
#include "lib/crypto/seal/key_ring.h"

__BEGIN_DECLS

#define SL_KEY_DIRECTORY        "/var/lib/starling"
#define SL_KEY_FILE             SL_KEY_DIRECTORY "/keys" /* the default key file */
#define SL_KEY_FILE_ERRBUF_SIZE 512                      /* bytes for the longest error message */
#define SL_KEY_FILE_BYTES       4096                     /* maximum file size */

#define SL_KEY_FILE_POLL_MS 250 /* interval for sl_key_file_watcher_poll() */
#define SL_KEY_FILE_SETTLE_NS \
    (500 * SL_MILLISECOND_NS) /* time a file must be unchanged before it is used */

#define SL_KEY_USER_GROUPS_MAX 64

/*
 * The user who started the node, and the node's groups. The key file must belong to this user or
 * root and be private. As an exception for Kubernetes Secrets, a root-owned file may be readable by
 * one of `groups`.
 */
struct sl_key_user {
    uid_t uid;
    uint32_t group_count;
    gid_t groups[SL_KEY_USER_GROUPS_MAX];
};

/* The effective user and the groups of this process. */
struct sl_key_user sl_key_file_current_user(void);

/* Return the permission bits that must be clear on a file that holds a node's secret. */
mode_t sl_key_file_forbidden_mode(const struct stat *file, const struct sl_key_user *user);

/*
 * Load a key file. If `user` is NULL, any owner is accepted. Return 0, or -errno with a message in
 * `errbuf`.
 */
int sl_key_file_load(const char *path, const struct sl_key_user *user, struct sl_key_ring *ring,
                     char errbuf[SL_KEY_FILE_ERRBUF_SIZE]);

/*
 * Polls a key file for changes. All access goes through `open`, which can delegate to the broker.
 * The caller sets the first four fields and zeroes the rest.
 */
struct sl_key_file_watcher {
    /*
     * Open the file with O_NONBLOCK, so that a FIFO cannot block. Return -errno, or a descriptor
     * that the follower closes.
     */
    int (*open)(void *context);
    void *context;
    const char *path; /* used only in messages */
    struct sl_key_user user;

    /* Result of the last poll, and the time at which it last changed. */
    struct stat file;
    struct sl_key_info keys;
    int error;
    uint64_t since_ns;
};

/* Load the file without waiting for it to settle. Returns the same values as sl_key_file_load(). */
int sl_key_file_watcher_read(const struct sl_key_file_watcher *follower, struct sl_key_ring *ring,
                             char errbuf[SL_KEY_FILE_ERRBUF_SIZE]);

/*
 * Like sl_key_file_watcher_read(), but return -EINPROGRESS until the file has been unchanged for
 * SL_KEY_FILE_SETTLE_NS, because a partially written file can appear valid. `now_ns` is monotonic.
 */
int sl_key_file_watcher_poll(struct sl_key_file_watcher *follower, uint64_t now_ns,
                             struct sl_key_ring *ring, char errbuf[SL_KEY_FILE_ERRBUF_SIZE]);

/* Format a key ring as the contents of a key file, and return the length. */
size_t sl_key_file_print(const struct sl_key_ring *ring, char text[SL_KEY_FILE_BYTES]);

/* Create a file with one random key. Return 0, -EEXIST if the file exists, or another -errno. */
int sl_key_file_create(const char *path, enum sl_suite suite, struct sl_cluster_key *key_out);

/*
 * Atomically replace a key file, preserving its owner, group, and mode (masked by 0740). Return 0,
 * -ELOOP for a symbolic link, or another -errno.
 */
int sl_key_file_replace(const char *path, const struct sl_key_ring *ring);

__END_DECLS
