/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * An agent is a node that runs by itself. It has a UDP socket and threads, looks up the names of
 * its seeds, follows its key file, and joins. A program can have several. Errors are as in node.h.
 *
 * Threads: any thread may call any function at any time, also from `event`; only
 * sl_agent_destroy() must be the last call. Do not cancel a thread that is inside a call.
 * Signals: the agent's threads block all except those of faults. Call nothing from a handler.
 * Fork: a child has no agent. Its calls behave as if the agent were NULL, so most return -EBADF. It
 * holds the UDP port until it calls exec or ends.
 */
#include <starling/members.h>
#include <starling/state.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SL_AGENT_POOLS_MAX 16

struct sl_agent; /* opaque */

/* Set all to zero first. The agent copies what it needs, except node->ownership. */
struct sl_agent_options {
    size_t size_bytes; /* sizeof(struct sl_agent_options): a later version may have more fields */

    /* Needs only size_bytes, cluster and name. Its addresses must be zero, and of its functions
     * only `event` is used. A thread of its own calls that, so a slow one does not delay the node.
     */
    const struct sl_node_options *node;

    /* The one local address, as HOST:PORT or [IPV6]:PORT; NULL: ":7947". Port 0: any free one.
     * Without a host, or with 0.0.0.0 or [::], it is the address from which this machine reaches
     * the first seed that is written as an address, or else its default router. */
    const char *listen;
    /* Where others reach the node, if a router translates its address; in the same form and family.
     * Port 0: the local one. NULL: at the local address. */
    const char *advertise;
    /* Addresses or DNS names of members, each with or without :PORT, and NULL after the last. A
     * node bootstraps a cluster if it has none, or if it is one of them and has tried all others
     * for at least 1 s. */
    const char *const *seeds;
    /* Path of the file that `starling keygen` makes. Changes are in force within about a second.
     * Set exactly one of key_file, node->keys and is_insecure. */
    const char *key_file;
    const char *tags;     /* such as "role=cache,rack=7"; NULL: none */
    uint64_t is_insecure; /* 1: frames are neither encrypted nor authenticated */
};

/* Starts a node, and returns before it has joined. 0, or -errno and a sentence in `why`, which may
 * be NULL. *agent is set before `event` is first called, and is NULL after an error. */
int sl_agent_start(const struct sl_agent_options *options, struct sl_agent **agent,
                   char why[SL_WHY_BYTES]);

/* Waits until the node has joined (0), or knows why it cannot, at most timeout_ms (-1: no limit).
 * `why`, which may be NULL, gets a sentence. The node keeps trying until it is stopped.
 *
 *   -EHOSTUNREACH  nobody has answered for 3 s. Members are silent to a wrong key or cluster name
 *   -ENOKEY        nobody has answered, and frames come in under a key that this node lacks
 *   -EEXIST        a member that answers has this node's name
 *   -EKEYREJECTED  this node signs, and the members do not, or under another authority
 *   -EINPROGRESS   timeout_ms has passed
 *   -ESHUTDOWN     the agent was stopped, or its node leaves */
int sl_agent_wait_joined(struct sl_agent *agent, int timeout_ms, char why[SL_WHY_BYTES]);

/* The node, for members.h, state.h, owner.h, sl_node_counters(), sl_node_set_keys(),
 * sl_node_set_certificate(), sl_node_join() and sl_node_leave(). These take the agent's lock, and
 * ignore their now_ns. The other functions of node.h are the agent's. A key file overrules
 * sl_node_set_keys(). For pools, call sl_agent_pool(). */
struct sl_node *sl_agent_node(const struct sl_agent *agent);

/* Copies the next event, and waits for one at most timeout_ms (-1: no limit). Log lines are events
 * of type LOG. If more than 256 KB of events wait, the oldest are lost: `sequence` then has a gap,
 * and you should read members and values again. Do not call it if `event` is set. 0; -EAGAIN: there
 * is none; -ESHUTDOWN: the agent was stopped, and all events were read. */
int sl_agent_next_event(struct sl_agent *agent, int timeout_ms, struct sl_node_event *event);

/* A descriptor for poll(). It is readable from a new event or the stop, until sl_agent_next_event()
 * returns -EAGAIN. Neither read nor close it. */
int sl_agent_fd(const struct sl_agent *agent);

/* Makes a pool (pool.h) that the agent keeps up to date until its end. with_self: this node may be
 * in it, once it has joined. Returns the pool's number; -EMFILE: there are SL_AGENT_POOLS_MAX; or
 * an error of sl_pool_create(). */
int sl_agent_pool(struct sl_agent *agent, const char *zone, const char *tag, bool with_self);

/* The id of the pool's member for a key, as by sl_pool_pick(). 0: the pool is empty, there is no
 * such pool, or the agent was stopped. */
uint64_t sl_agent_pick(struct sl_agent *agent, int pool, uint64_t key);

/* Leaves the cluster, which takes some tenths of a second, but at most leave_ms (0: it does not
 * leave, so the others declare it dead). Then closes the socket, and wakes all calls that wait.
 * Afterwards the node can still be read, and changes return -ESHUTDOWN. It may be called again. */
void sl_agent_stop(struct sl_agent *agent, int leave_ms);

/* Stops the agent without a leave, waits until `event` has had the last event, and frees all. If
 * `event` is the caller, it is not called again. NULL is ignored. */
void sl_agent_destroy(struct sl_agent *agent);

#ifdef __cplusplus
}
#endif
