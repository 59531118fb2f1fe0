/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reads policy records from the authority's store and passes them to the engine. Only members
 * elected as relays read a shared store; a local file is always read. Runs on the control thread.
 */
#include <stdint.h>

#include "lib/base/hash.h"
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"
#include "ports/modules/authority/source.h"
#include "ports/os/files/disk_thread.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

struct sl_waiting_policy;

struct sl_authority_mgr {
    struct sl_loop *loop;
    const struct sl_node_access *node;
    struct sl_alarms *alarms;
    const struct sl_authority_store *store;
    struct sl_cluster cluster;
    struct sl_authority_source *source; /* NULL unless this node is reading the store */
    /* FIFO of records waiting to be submitted to the engine. */
    struct sl_waiting_policy *first, **end;
    uint32_t in_flight;
    uint32_t poll_count;
    bool is_refused;    /* a record was rejected since the source was opened */
    uint64_t reread_ns; /* when to reread the store after a rejection */
    bool has_heartbeat; /* `heartbeat` is to be submitted after the queued records */
    struct sl_authority_heartbeat heartbeat;
};

/* All arguments must outlive the manager. It reads nothing if the store has no location. */
void sl_authority_mgr_open(struct sl_authority_mgr *mgr, struct sl_loop *loop,
                           const struct sl_node_access *node, struct sl_alarms *alarms,
                           const struct sl_authority_store *store);

/* Return true if the engine has processed all queued records. */
static inline bool sl_authority_mgr_is_idle(const struct sl_authority_mgr *mgr)
{
    return mgr->first == NULL && mgr->in_flight == 0;
}

/*
 * Start or stop reading the store as this node's role requires, and retry queued records. Call once
 * per second.
 */
void sl_authority_mgr_poll(struct sl_authority_mgr *mgr);

/* Call after the engine has stopped. */
void sl_authority_mgr_close(struct sl_authority_mgr *mgr);

/*
 * Caches the known policy records on disk and restores them at startup. A background thread does
 * the writes.
 */
struct sl_policy_saver {
    struct sl_authority_mgr *mgr; /* NULL if the cache is disabled */
    const char *path;
    int fd;          /* the open cache file, or -errno if opening it failed */
    uint64_t digest; /* sl_authority_status.digest of the saved records */
    uint64_t due_ns; /* earliest next save */
    struct sl_disk_thread disk;
    char *text; /* contents that the disk thread is writing */
    size_t text_bytes;
    uint64_t text_digest;
};

/*
 * Pass the cached records to `mgr`. All arguments must outlive the saver. Return 0, or log the
 * error and return -errno.
 */
int sl_policy_saver_open(struct sl_policy_saver *saver, const char *path,
                         struct sl_authority_mgr *mgr);

/*
 * Collect the result of the last write, and start another if the records have changed and the rate
 * limit allows. Call after each wakeup of the loop, and once per second.
 */
void sl_policy_saver_poll(struct sl_policy_saver *saver);

/* Write any unsaved changes synchronously. The engine must still exist. */
void sl_policy_saver_close(struct sl_policy_saver *saver);

__END_DECLS
