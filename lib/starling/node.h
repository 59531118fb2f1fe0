/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member of a Starling cluster inside your program. The library does no input or output: you give
 * it the frames that you receive and the time, and it calls a function of yours for each frame that
 * is to be sent. It has no threads and no globals, so a program can have any number of nodes.
 * agent.h has a node that brings its own socket and thread.
 *
 * Life of a node: sl_node_create(), sl_node_join(); then sl_node_receive() for each frame, and
 * sl_node_poll() when its deadline has come; at the end sl_node_leave(), sl_node_destroy().
 *
 * Time is in nanoseconds, by a clock that never goes back, such as CLOCK_MONOTONIC.
 *
 * Threads: one at a time, the node's thread, calls the functions here. If `retire` is set, other
 * threads may read meanwhile, through members.h, pool.h, the reading functions of state.h,
 * sl_node_counters().
 *
 * Errors are -errno. No wrong call ends the program. Besides the errors that each function names:
 *
 *   -EBADF            the node or pool is NULL, was destroyed, or was inherited through fork()
 *   -EINVAL           another pointer that the function needs is NULL
 *   -EDEADLK          a function of the options, other than `event`, has called the node
 *   -ENOTRECOVERABLE  the node is switched off (`failed`)
 *
 * Functions that return no error number then do nothing, and return 0, false or NULL.
 */
#include <stddef.h>
#include <stdint.h>

#include <starling/endpoint.h>
#include <starling/event.h>
#include <starling/retire.h>
#include <starling/sizes.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sl_node;             /* opaque */
struct sl_ownership_config; /* owner.h */

#define SL_WHY_BYTES 256 /* a sentence that says what is wrong */

/* Set all to zero first, then size_bytes, cluster, name, one address and `send`. */
struct sl_node_options {
    size_t size_bytes; /* sizeof(struct sl_node_options): a later version may have more fields */

    const char *cluster; /* the cluster's name, equal at all members */
    const char *name;    /* unique in the cluster */
    const char *zone;    /* failure domain; NULL: "default" */
    /* Where others reach this node; port 0: none. Set v4, v6 or both. */
    struct sl_endpoint v4, v6;
    const char *profile; /* kind of network: "lan", "wan", "edge" or "metered"; NULL: "lan" */
    const char *keys;    /* text of the cluster's key file (starling(1), keygen); required unless
                            is_insecure is set */
    /* Texts of files that `starling cert` makes; NULL: there is none. */
    const char *node_key;  /* this node's private key, if the cluster's members sign their claims */
    const char *authority; /* the authority whose certificates and revocations this node accepts;
 while its key is changed, both texts, one after the other */
    const char *certificate; /* the authority's certificate for this node's key and name */
    uint64_t max_pause_ns;   /* longest pause that a healthy member survives, equal at all members,
                                because each judges the others by its own value; 0: the profile's */
    uint32_t max_members;  /* most members that this node can know; their memory is allocated at the
                              start; 0: 16,384 */
    uint32_t frame_bytes;  /* longest UDP payload, equal at all members, because a member with less
                              does not receive the longer values of others; 0: 1,232 */
    uint64_t unix_time_ns; /* CLOCK_REALTIME now; 0: sl_node_create() reads it */

    /* Fills `bytes` with random bytes that nobody can guess, and that differ at each start: they
     * keep keys and nonces from being used twice. Called while the node is created. NULL:
     * getrandom(2). */
    void (*random)(void *context, void *bytes, size_t count);

    /* Given to the functions of the options. Only `event` may call the node, and none may throw. */
    void *context;

    /* Sends a frame to one member as the payload of a UDP datagram. It is yours during the call
     * only. What cannot be sent is dropped: the protocol expects losses. Do not give it to another
     * node of this program at once, because that node may answer: queue it. */
    void (*send)(void *context, const void *frame, size_t frame_bytes,
                 const struct sl_endpoint *to);

    /* Set both or neither: they provide the memory for frames. `lend` returns room for frame_bytes,
     * or NULL: there is none now. `send` then gets each frame in that memory, one or more times,
     * and `take_back` gets it last. Without them the node has a buffer of its own. */
    void *(*lend)(void *context);
    void (*take_back)(void *context, void *frame);

    /* Called for each event, before the node's function that led to it returns. It may also destroy
     * the node. NULL: read events by sl_node_next_event(). */
    void (*event)(void *context, const struct sl_node_event *event);

    /* Needed if other threads read. These may still hold what the node or a pool has replaced: call
     * sl_retire_done(ticket) when each of them holds nothing that it had read before, for example
     * by call_rcu() of liburcu. Called by the node's thread, and by the threads that refresh its
     * pools. NULL: only the node's thread reads. */
    void (*retire)(void *context, struct sl_retire_ticket *ticket);

    /* Set both or neither. `allocate` returns zeroed memory, aligned for any type; `release` frees
     * it. Called when a node or pool is created and destroyed. Without them: calloc() and
     * free(). Keys are kept in separate mappings, which are excluded from core dumps. */
    void *(*allocate)(void *context, size_t bytes);
    void (*release)(void *context, void *memory);

    uint64_t unsigned_for_ns; /* with node_key: how long after its start the node also accepts
                                 unsigned claims, while a running cluster changes to signed claims
                                 node by node; 0: never */

    /* Called once if the node finds an impossible state in itself. The node is then switched off:
     * it sends and receives nothing, so the others declare it dead. Members and pools can still be
     * read, and stay as they were. Destroy the node later, and create another. Any thread may be
     * the caller, and the hook must not call the node. Call abort() here to get a core dump. NULL:
     * `why` is printed to stderr. */
    void (*failed)(void *context, const char *why);

    /* Fast neighbours: up to 256 members that this node probes every few milliseconds. When one
     * stops answering, sl_node_is_up() and pools show that at once, and NEIGHBOUR_DOWN is reported.
     * The neighbours need no setting for this. */
    const char *const *neighbours;  /* their names, with NULL after the last; NULL: none */
    const char *neighbour_tag;      /* also all members with this tag, such as "role=hop" */
    uint64_t neighbour_interval_ns; /* time between two probes, 3 to 50 ms; 0: 10 ms */
    uint64_t neighbour_multiplier;  /* silent intervals until one is down, 2 to 50; 0: 3 */

    /* Groups and witnesses (owner.h). It is not copied: it and its groups must stay unchanged until
     * the node has ended. NULL: this node is neither candidate nor witness. */
    const struct sl_ownership_config *ownership;

    /* This node's address in a second network, IPv4 or IPv6; port 0: none. A member is up while it
     * answers in either network. `send` must then send by the socket of to->plane, and each frame
     * that arrives at this address must be passed on with from->plane set to 1. */
    struct sl_endpoint second;
    uint8_t reserved[4];

    /* Sends copies of the later tries of a probe, for networks that choose one of several equal
     * paths by the UDP ports. Send each from one of two further sockets of to->plane, which may
     * have any UDP ports. `spare` is 0 or 1, and says which. Pass what arrives there to
     * sl_node_receive(), too. The frame is not in the memory of `lend`. NULL: there are no copies.
     * */
    void (*send_spare)(void *context, const void *frame, size_t frame_bytes,
                       const struct sl_endpoint *to, unsigned spare);

    /* Changes of members' keys that begin with this text are events of type VALUE: "tag/" for tags,
     * "" for all keys. NULL: none are. */
    const char *watch;

    /* The local address, if a router translates it to v4 or v6; port 0: none. */
    struct sl_endpoint bound;
    uint8_t reserved2[4];

    /* Set to 1 to allow `keys` to be NULL. Packets are then neither encrypted nor authenticated. An
     * agent uses the field in its own options instead. */
    uint64_t is_insecure;
};

/* Makes a node that is alone. 0; -EINVAL: an option is wrong; -ENOMEM. After an error *node is
 * NULL, and `why`, which may be NULL, has a sentence about it. */
int sl_node_create(const struct sl_node_options *options, uint64_t now_ns, struct sl_node **node,
                   char why[SL_WHY_BYTES]);

/* Destroys the node without a leave, so the others will declare it dead. NULL is ignored. No other
 * thread may read it any more. If `event` calls this, the node ends when the function that led to
 * the event returns. 0; -EBUSY: a `retire` is pending, and the node stays: with liburcu, call
 * rcu_barrier() first; -EPERM: the node belongs to an agent or a DPDK port. */
int sl_node_destroy(struct sl_node *node);

/* Asks these addresses until the node has joined. One that answers is enough. 0; -EINVAL: more than
 * SL_SEEDS_MAX, or one without a port; -ESHUTDOWN: leaving. */
int sl_node_join(struct sl_node *node, uint64_t now_ns, const struct sl_endpoint *seeds,
                 unsigned count);

/* Takes a frame that has arrived. The answer is written over it: `room_bytes` bytes may be changed,
 * which must be at least frame_bytes of the options. */
void sl_node_receive(struct sl_node *node, uint64_t now_ns, void *frame, size_t frame_bytes,
                     size_t room_bytes, const struct sl_endpoint *from);

/* Reports whether one of two networks has its link, if the program knows that: frames then go by
 * the other one at once, and not only after probes have found it silent. 0; -EINVAL: there is no
 * such plane, or only one. */
int sl_node_set_link(struct sl_node *node, uint64_t now_ns, unsigned plane, bool has_link);

/* Does what is due. Returns when to call it again at the latest; UINT64_MAX: never, because the
 * node was destroyed or is switched off. */
uint64_t sl_node_poll(struct sl_node *node, uint64_t now_ns);

/* When to call sl_node_poll() at the latest; each function here may change it. */
uint64_t sl_node_deadline(const struct sl_node *node);

/* Passes the time of CLOCK_REALTIME to the node. Call it after the clock was set, or now and then.
 * While it shows 1970, the node does not accept the keys and values of others. A jump may mean that
 * a virtual machine was restored from a snapshot, so frames are sealed under new keys from then on.
 * Returns 0. */
int sl_node_set_unix_time(struct sl_node *node, uint64_t now_ns, uint64_t unix_time_ns);

/* Replaces the cluster's keys by those of another text, as in the options: frames are accepted
 * under all of them, and sent under the first. To change a key, first add the new one behind the
 * old one at all members, then put it first, then remove the old one. The node announces which keys
 * it has, so `starling keyring` at any member shows when the next step is safe. 0; -EINVAL, and a
 * sentence in `why`, which may be NULL: the keys stay; -EAGAIN: call it again later, because the
 * last call's `retire` is still pending, or the node has no room for its announcement now. */
int sl_node_set_keys(struct sl_node *node, const char *keys, char why[SL_WHY_BYTES]);

/**
 * Renew the node's certificate without a restart, before or after the current one expires.
 *
 * The threading rules of sl_node_set_keys() apply. Passing the current certificate has no effect.
 *
 * @param node
 *   A node that was created with a certificate.
 * @param certificate
 *   The text that `starling cert sign` writes, for the node's key, cluster, name, and zone. It is
 *   not used after the call returns.
 * @param why
 *   Receives the error message for -EINVAL. May be NULL.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The certificate is malformed, not this node's, or not valid now.
 *   - -ESHUTDOWN: The node is leaving the cluster.
 *   - -EBADF: The node is NULL or has been destroyed.
 */
int sl_node_set_certificate(struct sl_node *node, const char *certificate, char why[SL_WHY_BYTES]);

/* Announces to all members that this node leaves, and then reports the event SELF_LEFT. 0;
 * -EALREADY. */
int sl_node_leave(struct sl_node *node, uint64_t now_ns);

/* One of the node's counters and current values, as `starling stats` (starling(1)) shows them. */
struct sl_counter {
    const char *name; /* such as "probes.failed" or "drops.count" */
    const char *item; /* which of several with this name, such as "CHECKSUM"; empty: there is one */
    uint64_t value;
};

/* Copies the first `count` counters, and returns how many there are. Any thread, like the functions
 * of members.h. */
unsigned sl_node_counters(const struct sl_node *node, struct sl_counter *out, unsigned count);

/* The event after the last one that this function returned; NULL: there is none. Valid until the
 * next call. If more than a few hundred events wait, the oldest are lost. Do not use it if the
 * option `event` is set. */
const struct sl_node_event *sl_node_next_event(struct sl_node *node);

#ifdef __cplusplus
}
#endif
