/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node's key ring: loads it, publishes each change to the workers, and keeps the key file equal
 * to the ring. Control thread, registered with RCU and offline.
 */
#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

#include "dataplane/options/options.h"
#include "dataplane/runtime/secret_memory.h"
#include "lib/api/node_access.h"
#include "lib/rotation/rotation.h"
#include "lib/seal/recall.h"

__BEGIN_DECLS

struct sl_key_keeper {
    char path[PATH_MAX]; /* empty: frames are in the clear */
    int file;            /* or -errno; opened at the start, because the sandbox forbids it later */
    struct sl_seal_node node;
    struct sl_aead aeads[SL_SUITE_COUNT];
    struct sl_key_ring *rings; /* two: the one that workers read, and the next */
    struct sl_secret_memory memory;
    uint64_t clear_for_ns; /* how long after the start frames in the clear are accepted; 0: never */
    int file_error;        /* why the file differs from the ring; 0: it does not */
    struct stat file_seen; /* the file as this node last read or wrote it */
    struct sl_key_note saved; /* the keys in the file, which the node has after its next start */
};

/* Loads the keys that the options name. wall_s: seconds since 1970. 0, or -errno after logging one
 * line. */
int sl_key_keeper_open(struct sl_key_keeper *keeper, const struct sl_options *options,
                       uint64_t wall_s);
void sl_key_keeper_close(struct sl_key_keeper *keeper);

/* Logs how frames are sealed, or that they are not. */
void sl_key_keeper_announce(const struct sl_key_keeper *keeper);

/* What the lanes seal with; NULL: nothing. */
struct sl_seal_node *sl_key_keeper_node(struct sl_key_keeper *keeper);

/* NULL: frames are in the clear. */
static inline const struct sl_key_ring *sl_key_keeper_ring(const struct sl_key_keeper *keeper)
{
    return keeper->node.ring;
}

/* One line for people, such as "sealed, key 52e2, AES-128-GCM by intel-ipsec-mb". */
void sl_key_keeper_describe(const struct sl_key_keeper *keeper, char *out, size_t out_bytes);

struct sl_key_stats sl_key_keeper_stats(const struct sl_key_keeper *keeper);

/* Call it once a second: checks whether somebody has changed the file, and retries a failed write.
 * Sets `file_error` to ESTALE if another file is in its place, and to EKEYEXPIRED if the file has
 * an old key, to which members reply with the present key. */
void sl_key_keeper_keep_file(struct sl_key_keeper *keeper);

/* These wrap the functions of key_ring.h. The change is in force, and the old key forgotten, when
 * they return. They also save the file; if that fails, the change stays in force and `file_error`
 * is set. -ENOKEY: frames are in the clear; -ENOPKG: this machine cannot do the key's suite;
 * -ENOBUFS: the ring is full. */
int sl_key_keeper_install(struct sl_key_keeper *keeper, const struct sl_group_key *key);
int sl_key_keeper_change(struct sl_key_keeper *keeper,
                         int (*change)(struct sl_key_ring *, uint16_t), uint16_t id);
/* sl_key_ring_forget(), if there is anything to forget. */
void sl_key_keeper_forget(struct sl_key_keeper *keeper);

/* Saves how far a rotation is, for the node's next start. */
void sl_key_keeper_remember(struct sl_key_keeper *keeper, const struct sl_rotation *rotation);

__END_DECLS
