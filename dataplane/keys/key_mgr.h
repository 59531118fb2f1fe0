/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Key ring manager. Watches the key file, publishes each new ring to the workers with RCU, and
 * advertises the key fingerprints in this node's ALIVE record. Runs on the control thread,
 * registered with RCU and offline.
 */
#include <limits.h>
#include <stdint.h>

#include "dataplane/config/options.h"
#include "dataplane/datapath/runtime.h"
#include "lib/crypto/seal/key_store.h"
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"
#include "ports/os/files/disk_thread.h"
#include "ports/os/files/key_file.h"

__BEGIN_DECLS

struct sl_key_mgr {
    char path[PATH_MAX]; /* empty if encryption is off */
    struct sl_key_file_watcher file;
    bool is_advertised;         /* the current fingerprints have been submitted to the engine */
    struct sl_key_store *store; /* NULL without encryption */
    struct sl_disk_thread disk; /* reads the key file and reports errors in `errbuf` */
    struct sl_wake *on_change;  /* keeps the control loop polling quickly while the file changes */
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    bool is_read_overdue; /* the disk thread's read of the key file is overdue */
};

/*
 * Resolve security.key_file to a path. Return false if it names a systemd credential but this
 * process has no credentials directory.
 */
bool sl_key_mgr_find_file(const char *name, char path[PATH_MAX]);

/*
 * Load the key file and set options->config.keys. `group` is the daemon's group after it drops
 * privileges, and `wall_s` is the Unix time. Return 0, or log the error and return -errno.
 */
int sl_key_mgr_open(struct sl_key_mgr *mgr, struct sl_options *options, gid_t group,
                    uint64_t wall_s);
void sl_key_mgr_close(struct sl_key_mgr *mgr);

/* Log the active key and cipher, or warn that encryption is off. */
void sl_key_mgr_log_status(const struct sl_key_mgr *mgr);

/* Return the encryption state shared by the workers, or NULL if encryption is off. */
struct sl_seal_node *sl_key_mgr_get_encryption_state(struct sl_key_mgr *mgr);

/* Format a one-line summary of the active key and cipher for `starling info`. */
void sl_key_mgr_describe(const struct sl_key_mgr *mgr, char *out, size_t out_bytes);

struct sl_key_stats sl_key_mgr_stats(const struct sl_key_mgr *mgr);

/*
 * Start the mgr->disk thread, which the caller must close. Return 0, or log the error and return
 * -errno.
 */
int sl_key_mgr_start_watching(struct sl_key_mgr *mgr, struct sl_wake *on_change);

/*
 * Activate the keys from the last read, wipe the old ones, and start the next read. An invalid file
 * raises an alarm and changes nothing. Call every SL_KEY_FILE_POLL_MS.
 */
void sl_key_mgr_poll(struct sl_key_mgr *mgr, struct sl_runtime *runtime, struct sl_alarms *alarms);

/*
 * Read the key file synchronously and return true if it matches the active ring. Return false
 * without reading if the disk is known to hang.
 */
bool sl_key_mgr_matches_file(struct sl_key_mgr *mgr);

__END_DECLS
