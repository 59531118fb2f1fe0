/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Keys and their values, draining, messages, and user events.
 *
 * Each member publishes its own keys, and all members can read them. Values are eventually
 * consistent: the latest write wins, and a member's keys are deleted with the member. The key
 * `tag/NAME` is a tag.
 *
 * A key can contain any bytes, such as a 5-tuple, except that a tag's key must be UTF-8 without
 * control characters. Start binary keys with a fixed byte, so that they never begin with `tag/` or
 * `starling/`. Values are bytes too; `starling kv aggregate` reads them as decimal integers.
 *
 * @par Thread safety
 * Any reader thread can call the functions that take a const node. The others must be called from
 * the node's thread. See node.h, which also lists the errors that all functions can return.
 */
#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Publish a value.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param key
 *   The key.
 * @param key_bytes
 *   Length of the key: 1 to #SL_KEY_BYTES_MAX bytes.
 * @param value
 *   The value, which is copied. May be NULL if the length is 0.
 * @param value_bytes
 *   Length of the value, up to #SL_VALUE_BYTES_MAX bytes.
 * @param ttl_ns
 *   Time until the key expires, in nanoseconds, up to 24 days. If 0, it does not expire.
 * @return
 *   0 on success, or a negative errno value:
 *   - -EINVAL: The key is malformed, or the value or TTL is too long.
 *   - -EPERM: The key starts with the reserved prefix `starling/`.
 *   - -EDQUOT: This node has reached its quota of keys.
 *   - -ENOSPC: The table of all members' keys is full.
 *   - -EMSGSIZE: The value does not fit in a frame.
 *   - -EAGAIN: There is temporarily no space.
 *   - -EOPNOTSUPP: Keys are disabled, because protocol.max_kv_keys is 0.
 *   - -ESHUTDOWN: The node is leaving.
 */
int sl_node_set(struct sl_node *node, uint64_t now_ns, const void *key, size_t key_bytes,
                const void *value, size_t value_bytes, uint64_t ttl_ns);

/**
 * Delete one of this node's keys. This also succeeds if it does not exist: it may have expired.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param key
 *   The key.
 * @param key_bytes
 *   Length of the key: 1 to #SL_KEY_BYTES_MAX bytes.
 * @return
 *   0 on success, or an error of sl_node_set().
 */
int sl_node_delete(struct sl_node *node, uint64_t now_ns, const void *key, size_t key_bytes);

/**
 * Read a member's value from the local view.
 *
 * @param node
 *   Node handle.
 * @param member_id
 *   Member ID, or the ID of a table.
 * @param key
 *   The key.
 * @param key_bytes
 *   Length of the key: 1 to #SL_KEY_BYTES_MAX bytes.
 * @param[out] value
 *   Receives the value, truncated to fit and not NUL-terminated. May be NULL if the capacity is
 *   0.
 * @param capacity_bytes
 *   Size of the buffer, in bytes.
 * @return
 *   The full length of the value, in bytes, or a negative errno value:
 *   - -ENOENT: The key does not exist.
 *   - -EINVAL: The key is empty or too long.
 */
int sl_node_get(const struct sl_node *node, uint64_t member_id, const void *key, size_t key_bytes,
                void *value, size_t capacity_bytes);

/** A key. */
struct sl_key {
    /** Set to `sizeof(struct sl_key)`; see version.h. */
    size_t size_bytes;
    /** A hash of the key and its writer, by which lists are sorted. */
    uint64_t id;
    /** Length of the key, in bytes. */
    uint8_t length_bytes;
    /** The key, followed by a NUL so that text can be used as a string. */
    char bytes[SL_KEY_BYTES_MAX + 1];
    /** Padding. */
    uint8_t reserved[7];
};

/**
 * List the keys of a member or table in ascending order of ID. Reserved keys are omitted.
 *
 * @param node
 *   Node handle.
 * @param member_id
 *   Member ID, or the ID of a table.
 * @param after_id
 *   0 to start, or the last ID of the previous page to continue.
 * @param[in,out] keys
 *   Receives the keys; see "Lists" in node.h.
 * @param capacity
 *   Number of elements in the output array.
 * @return
 *   The number of keys, or a negative errno value.
 */
int sl_node_list_keys(const struct sl_node *node, uint64_t member_id, uint64_t after_id,
                      struct sl_key *keys, unsigned capacity);

/**
 * Check whether this node has fetched the keys that live members had when it joined. Until then,
 * a key that is missing locally may exist in the cluster. Tables have their own status.
 *
 * A node that starts a new cluster is synchronized at once. If it later finds other members, or one
 * that died during the transfer returns, the result is false again while it fetches their keys.
 *
 * One member delays the result for at most 30 seconds, plus a second for each 250 of its keys
 * that have arrived. From the tenth second until all have, the `state-incomplete` alarm names it.
 *
 * @param node
 *   Node handle.
 * @return
 *   true if the node is synchronized; false otherwise, or if it is NULL or destroyed.
 */
bool sl_node_is_synchronized(const struct sl_node *node);

/**
 * Start or stop draining. A draining node stays a member, but is not up and is in no pool.
 *
 * An eligible candidate of a failover group (group.h) drains only once another candidate serves
 * that group. The call does not wait for this. To drain regardless, first make the node ineligible
 * with sl_group_set_blocker().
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
 *   - -EBUSY: No other candidate can serve one of the groups, or catch up with its table within
 *     2 s. The node keeps serving.
 *   - -ESHUTDOWN: The node is leaving.
 */
int sl_node_drain(struct sl_node *node, uint64_t now_ns, bool drains);

/**
 * Send a message to one member, possibly this node, which receives #SL_EVENT_MESSAGE.
 *
 * A message is sent once, so it can be lost or reordered. Under load, it waits up to 0.25 ms to
 * share a packet with others. The setting protocol.message_bandwidth_limit limits the rate, by
 * default to 10 MB/s with the "lan" profile, and so does a recipient that reads its events more
 * slowly.
 *
 * @warning The sender is verified, and the payload hidden from other members, only if the cluster
 * uses both signing and encryption. Otherwise, any holder of the cluster key can send under any
 * name. See sl_node_event::is_sender_verified.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param member_id
 *   Member ID.
 * @param payload
 *   Payload, which is copied. May be NULL if the length is 0.
 * @param payload_bytes
 *   Length of the payload, in bytes.
 * @param flags
 *   Must be 0. No flags are defined yet.
 * @return
 *   0 if the message was accepted, or a negative errno value:
 *   - -EAGAIN: Retry in a few milliseconds. The rate limit is reached, this node is joining, or the
 *     member is behind, has just started, or its address is still being validated.
 *   - -ENXIO: The member is unknown.
 *   - -EHOSTUNREACH: The member is dead, has left, is revoked, has an expired certificate, or
 *     shares no address family with this node.
 *   - -EMSGSIZE: The payload exceeds #SL_MESSAGE_BYTES_MAX.
 *   - -EINVAL: An unknown flag is set.
 *   - -ESHUTDOWN: The node is leaving.
 */
int sl_node_send(struct sl_node *node, uint64_t now_ns, uint64_t member_id, const void *payload,
                 size_t payload_bytes, uint32_t flags);

/**
 * Broadcast a user event, which every running member receives once as #SL_EVENT_USER.
 *
 * @param node
 *   Node handle.
 * @param now_ns
 *   Current time on the node's clock, in nanoseconds.
 * @param name
 *   Name of the event: 1 to #SL_NAME_BYTES_MAX bytes of UTF-8.
 * @param payload
 *   Payload, which is copied. May be NULL if the length is 0.
 * @param payload_bytes
 *   Length of the payload, in bytes.
 * @return
 *   0 on success, or an error of sl_node_set(), in particular:
 *   - -EINVAL: The name is malformed, or the payload exceeds #SL_USER_EVENT_BYTES_MAX.
 *   - -EDQUOT: This node has sent too many events recently.
 *   - -ENOSPC: The cluster has sent too many events recently.
 *   - -EOPNOTSUPP: User events are disabled, because protocol.max_events is 0.
 */
int sl_node_send_event(struct sl_node *node, uint64_t now_ns, const char *name, const void *payload,
                       size_t payload_bytes);

#ifdef __cplusplus
}
#endif
