/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The node's key ring. It follows the key file, and publishes each change to the workers and, as a
 * key note, to the members. Control thread, registered with RCU and offline.
 */
#include <limits.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "dataplane/datapath/runtime.h"
#include "lib/api/node_access.h"
#include "lib/crypto/seal/key_store.h"
#include "ports/monitor/alarms.h"
#include "ports/os/disk_thread.h"
#include "ports/os/key_file.h"

__BEGIN_DECLS

struct sl_key_mgr {
    char path[PATH_MAX]; /* empty: frames are in the clear */
    struct sl_key_follower file;
    bool is_noted; /* the engine has the note of the ring in force, or is about to get it */
    struct sl_key_store *store; /* NULL without encryption */
    struct sl_disk_thread disk; /* reads the file into the store, with the reason in `why` */
    char why[SL_KEY_FILE_WHY];
    bool hangs; /* that read is late */
};

/* Writes the path that security.key_file = `name` stands for. false: systemd has given no such
 * credential. */
bool sl_key_mgr_find_file(const char *name, char path[PATH_MAX]);

/* Loads the keys that the options name, and sets options->config.keys. group: the node's own once
 * it is up. wall_s: seconds since 1970. 0, or -errno after logging one line. */
int sl_key_mgr_open(struct sl_key_mgr *mgr, struct sl_options *options, gid_t group,
                    uint64_t wall_s);
void sl_key_mgr_close(struct sl_key_mgr *mgr);

/* Logs how frames are sealed, or that they are not. */
void sl_key_mgr_announce(const struct sl_key_mgr *mgr);

/* What the lanes seal with; NULL: nothing. */
struct sl_seal_node *sl_key_mgr_node(struct sl_key_mgr *mgr);

/* One line for people, such as "encrypted, key 52e2, AES-128-GCM by intel-ipsec-mb". */
void sl_key_mgr_describe(const struct sl_key_mgr *mgr, char *out, size_t out_bytes);

struct sl_key_stats sl_key_mgr_stats(const struct sl_key_mgr *mgr);

/* Opens keeper->disk, which the caller must close. 0, or -errno after logging one line. */
int sl_key_mgr_follow(struct sl_key_mgr *mgr);

/* Call it every SL_KEY_FILE_LOOK_MS. It puts the keys that the last look has found in force, wipes
 * the old ones, and begins the next look. A bad file is an alarm, and changes nothing. */
void sl_key_mgr_poll(struct sl_key_mgr *mgr, struct sl_runtime *runtime, struct sl_alarms *alarms);

/* Reads the file now, unless its disk is known to hang. Returns whether it is good, and has the
 * keys that are in force. */
bool sl_key_mgr_has_file(struct sl_key_mgr *mgr);

__END_DECLS
