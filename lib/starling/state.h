/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Soft state: keys and values that each member sets for itself, and that all members read. The
 * latest value wins; a member's keys are forgotten with the member. Keys are UTF-8, up to
 * SL_KEY_BYTES_MAX bytes long. A key tag/NAME is a tag, by which operators describe a member.
 *
 * Functions that take a const node only read, and may be called like those of members.h.
 */
#include <stddef.h>
#include <stdint.h>

#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Set a key of this node. ttl_ns: the value is forgotten after this time, at most 24 days; 0: it
 * stays. 0; -EINVAL: the key is malformed, or the value or time too long; -EPERM: keys that begin
 * with starling/ are reserved; -EDQUOT, -ENOSPC: this node, or all members, have reached the limit
 * of keys; -EMSGSIZE: longer than a frame; -EAGAIN: there is no room just now; -ESHUTDOWN: leaving.
 */
int sl_node_set(struct sl_node *node, uint64_t now_ns, const char *key, const void *value,
                size_t value_bytes, uint64_t ttl_ns);
int sl_node_set_number(struct sl_node *node, uint64_t now_ns, const char *key, int64_t value,
                       uint64_t ttl_ns);

/* Deletes a key of this node. 0; -ENOENT: there is no such key; or an error of sl_node_set(). */
int sl_node_unset(struct sl_node *node, uint64_t now_ns, const char *key);

/* Copies the first room_bytes bytes of the value of a member's key. Returns its whole length;
 * -ENOENT: there is no value, or it is a number. */
int sl_node_get(const struct sl_node *node, uint64_t member_id, const char *key, void *value,
                size_t room_bytes);

/* Reads the number that a member's key has. 0; -ENOENT: there is no value, or it is not a
 * number. */
int sl_node_get_number(const struct sl_node *node, uint64_t member_id, const char *key,
                       int64_t *value);

/* Copies the first `count` of a member's keys, in no particular order, and returns how many it has.
 * Reserved keys are left out. */
unsigned sl_node_list_keys(const struct sl_node *node, uint64_t member_id,
                           char (*keys)[SL_KEY_BYTES_MAX + 1], unsigned count);

/**
 * Start or stop draining. A draining node stays a member, but is not up and is in no pool.
 *
 * An eligible candidate of a group (owner.h) drains only once another candidate serves that group.
 * The call does not wait for this. To drain regardless, first make the node ineligible with
 * sl_owner_set_obstacle().
 *
 * @param node
 *   The node.
 * @param now_ns
 *   The node's current time.
 * @param drains
 *   true to drain; false to serve again, or to cancel a drain that is in progress.
 * @return
 *   0 on success, an error of sl_node_set(), or, on candidates only:
 *   - -EINPROGRESS: The handover is in progress. Keep the node running and repeat the call; a
 *     request that is not repeated within 4 s is canceled.
 *   - -EBUSY: No other candidate can serve one of the groups. The node keeps serving.
 */
int sl_node_drain(struct sl_node *node, uint64_t now_ns, bool drains);

/* Sends up to SL_MESSAGE_BYTES_MAX bytes to one member, maybe this one, which reports them
 * (event.h, MESSAGE). It is one datagram: nothing confirms it, and it may be lost or overtaken.
 * A recorded one can be replayed to a receiver that has restarted.
 * With the profile "lan" a node sends up to 18 KB of them a second, and drops those that arrive
 * while its traffic is above 25 KB/s. Each counts 84 bytes more than its payload.
 *
 * The sender's name is proven, and other members cannot read the message, only where members sign
 * and have keys. Elsewhere any holder of the cluster's key can send in any name.
 *
 * 0: it was sent; -EAGAIN: try again in some milliseconds, because the budget is used up, this node
 * is joining, or the member's address has not answered yet and is now asked; -ENXIO: there is no
 * such member; -EHOSTUNREACH: it is gone or revoked, or has no address of this node's family;
 * -EMSGSIZE: longer than the limit; -ESHUTDOWN: leaving. */
int sl_node_send(struct sl_node *node, uint64_t now_ns, uint64_t member_id, const void *payload,
                 size_t payload_bytes);

/* Sends an event with a name and some bytes, which every member reports once (event.h, USER). 0;
 * -EINVAL: the name is malformed, or the payload longer than SL_USER_EVENT_BYTES_MAX; -EDQUOT,
 * -ENOSPC: this node, or all members, have sent too many lately; or an error of sl_node_set(). */
int sl_node_announce(struct sl_node *node, uint64_t now_ns, const char *name, const void *payload,
                     size_t payload_bytes);

#ifdef __cplusplus
}
#endif
