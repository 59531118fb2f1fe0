/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reads the authority's store while this node should, and hands what it brings to the engine. Few
 * members read a store that all can reach; a file is this machine's own, so it is always read.
 * Control thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/node_access.h"
#include "lib/base/hash.h"
#include "ports/modules/authority/source.h"
#include "ports/monitor/alarms.h"
#include "ports/os/disk_thread.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

struct sl_waiting_policy;

struct sl_authority_mgr {
    struct sl_loop *loop;
    const struct sl_node_access *node;
    struct sl_alarms *alarms;
    const struct sl_authority_store *store;
    struct sl_cluster cluster;
    struct sl_authority_source *source; /* NULL: others read the store */
    /* Facts on their way to the engine, oldest first. */
    struct sl_waiting_policy *first, **end;
    uint32_t under_way;
    uint32_t turn;                           /* counts the polls */
    bool is_refused;                         /* a fact found no room since the source was opened */
    uint64_t again_ns;                       /* when all facts are read again after a refusal */
    bool has_heartbeat;                      /* a heartbeat waits behind the queued facts */
    struct sl_authority_heartbeat heartbeat; /* the latest heartbeat */
};

/* All arguments must outlive the keeper. If the store's `place` is empty, nothing is read. */
void sl_authority_mgr_open(struct sl_authority_mgr *mgr, struct sl_loop *loop,
                           const struct sl_node_access *node, struct sl_alarms *alarms,
                           const struct sl_authority_store *store);

/* Has the engine taken all facts that it was given? */
static inline bool sl_authority_mgr_is_idle(const struct sl_authority_mgr *mgr)
{
    return mgr->first == NULL && mgr->under_way == 0;
}

/* Call it once a second: starts or stops reading the store. */
void sl_authority_mgr_poll(struct sl_authority_mgr *mgr);

/* After the engine has ended. */
void sl_authority_mgr_close(struct sl_authority_mgr *mgr);

/* Saves the facts that this node knows, and brings them back at its next start. The file is written
 * in a thread of its own. */
struct sl_policy_saver {
    struct sl_authority_mgr *mgr; /* NULL: nothing is saved */
    const char *path;
    int fd;          /* or -errno */
    uint64_t digest; /* sl_authority_status.digest of the facts in the file */
    uint64_t due_ns; /* earliest next save */
    struct sl_disk_thread disk;
    char *text; /* what `disk` writes, with its length and its digest */
    size_t text_bytes;
    uint64_t text_digest;
};

/* Hands the saved facts to the keeper. All arguments must outlive the saver. path: empty if nothing
 * is to be saved. 0, or -errno after logging one line. */
int sl_policy_saver_open(struct sl_policy_saver *saver, const char *path,
                         struct sl_authority_mgr *mgr);

/* Takes the result of the last save, and begins the next if the facts have changed and the pause
 * is over. Call it after each wake of the keeper's loop, and once a second. */
void sl_policy_saver_poll(struct sl_policy_saver *saver);

/* Saves what is new, while the engine is still there, and waits until it is written. */
void sl_policy_saver_close(struct sl_policy_saver *saver);

__END_DECLS
