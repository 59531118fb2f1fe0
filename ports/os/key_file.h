/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The file with the keys of a cluster (lib/crypto/seal/key_ring.h): how a node reads and follows
 * it, and how tools write it. No function keeps a secret. One thread for each struct.
 */
#include <stddef.h>
#include <sys/stat.h>

#include "lib/crypto/seal/key_ring.h"

__BEGIN_DECLS

#define SL_KEY_FOLDER     "/var/lib/starling"
#define SL_KEY_FILE       SL_KEY_FOLDER "/keys" /* the default key file */
#define SL_KEY_FILE_WHY   512                   /* bytes for the longest error message */
#define SL_KEY_FILE_BYTES 4096                  /* longest file */

#define SL_KEY_FILE_LOOK_MS   250          /* how often a host calls sl_key_follower_look() */
#define SL_KEY_FILE_SETTLE_NS 500000000ull /* how long a file must be unchanged */

#define SL_KEY_USER_GROUPS_MAX 64

/* The user who has started a node, and the groups that it has then or later. Its key file is that
 * user's or root's, and nobody else may read it; but one of `groups` may read a file of root's, as
 * with a Kubernetes Secret. */
struct sl_key_user {
    uid_t uid;
    uint32_t group_count;
    gid_t groups[SL_KEY_USER_GROUPS_MAX];
};

/* The effective user and the groups of this process. */
struct sl_key_user sl_key_user_of_process(void);

/* Returns the bits that the mode of a file with a node's secret must not have. */
mode_t sl_key_file_forbidden_mode(const struct stat *file, const struct sl_key_user *user);

/* Reads a file once. user: NULL: the file may be any user's, as for a tool that root runs. 0, or
 * -errno and one line in `errbuf` that says what is wrong and what to do. */
int sl_key_file_load(const char *path, const struct sl_key_user *user, struct sl_key_ring *ring,
                     char errbuf[SL_KEY_FILE_WHY]);

/* Follows a key file, however that is replaced. It gets at the file through `open` alone, so
 * another process may open it. The host sets the first four fields, and zeroes the others. */
struct sl_key_follower {
    /* Returns a new descriptor of the file that the path names now, or -errno. It must not wait
     * for a pipe's writer (O_NONBLOCK). The follower closes the descriptor. */
    int (*open)(void *context);
    void *context;
    const char *path; /* for messages alone */
    struct sl_key_user user;

    /* What the last look saw, and since when it has been so. */
    struct stat file;
    struct sl_key_note keys;
    int error;
    uint64_t since_ns;
};

/* Reads the file now, even if somebody is changing it. Returns like sl_key_file_load(). */
int sl_key_follower_read(const struct sl_key_follower *follower, struct sl_key_ring *ring,
                         char errbuf[SL_KEY_FILE_WHY]);

/* Reads the file, and returns like sl_key_file_load() if it has been unchanged for
 * SL_KEY_FILE_SETTLE_NS; else -EINPROGRESS, because a part of a file can be a valid file, too.
 * now_ns: by a clock that never goes back. */
int sl_key_follower_look(struct sl_key_follower *follower, uint64_t now_ns,
                         struct sl_key_ring *ring, char errbuf[SL_KEY_FILE_WHY]);

/* Writes the text of a file with these keys, and returns its length. */
size_t sl_key_file_print(const struct sl_key_ring *ring, char text[SL_KEY_FILE_BYTES]);

/* Creates a file with one new random key. 0; -EEXIST: there is a file; or another -errno. */
int sl_key_file_create(const char *path, enum sl_suite suite, struct sl_group_key *made);

/* Puts a file with these keys in the place of an existing one, in one step, with the same owner,
 * group and mode. 0; -ELOOP: the path is a symbolic link; or another -errno. */
int sl_key_file_replace(const char *path, const struct sl_key_ring *ring);

__END_DECLS
