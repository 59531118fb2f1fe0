/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Frame encryption and decryption (WIRE.md, "Sealed frames"). Each sender derives its own keys for
 * each key epoch, from the cluster key or, for pair keys, from a secret shared with one peer
 * (pairs.h). A struct sl_seal belongs to one lane and its thread, and handles both TX and RX.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/hash.h"
#include "lib/crypto/seal/associations.h"
#include "lib/crypto/seal/envelope.h"
#include "lib/crypto/seal/key_ring.h"
#include "lib/crypto/seal/pair_keys.h"
#include "lib/crypto/seal/pairs.h"
#include "lib/host/counters.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

/* Maximum number of frames sealed or opened per call. */
#define SL_SEAL_BURST_MAX 32

/*
 * A key epoch: the period in which a node derives its TX keys from one random salt. A new one
 * starts if the TX counters may have rolled back, so that no nonce is reused (key_epoch.h).
 */
struct sl_key_epoch {
    /*
     * Lowest key number (the TX counter's upper bits) of this epoch. It is normally the node's
     * start in Unix time, and is raised if peers have accepted a higher counter.
     */
    uint32_t count_from;
    uint32_t salt; /* low half of sl_key_epoch_salt() */
} __attribute__((aligned(8)));

/* Encryption state shared by all lanes of a node. */
struct sl_seal_node {
    const struct sl_aead *aeads;    /* constant array, indexed by enum sl_suite */
    const struct sl_key_ring *ring; /* cluster keys; published under RCU, so load with acquire */
    struct sl_key_epoch epoch;      /* replaced atomically by key_epoch.c */
    /* High half of sl_key_epoch_salt(). It is written before `epoch`. */
    uint32_t salt_high;
    /* Wall clock minus monotonic clock at the last check, or 0 before the first. */
    uint64_t wall_zero_us;
    struct sl_seal *lanes;     /* list of all lanes' states; constant once the lanes run */
    struct sl_pairs *pairs;    /* NULL if signing is off; set before creating lanes */
    bool has_two_planes;       /* doubles the replay tables; set before creating lanes */
    struct sl_hash_key secret; /* random and constant; makes salts unpredictable */
    /*
     * Rate limit for restarting the TX counters from the current time after they were pushed far
     * into the future: the number of resets so far, and the earliest Unix time of the next. Both
     * are accessed with relaxed atomics.
     */
    uint64_t reset_count;
    uint64_t next_reset_s;
};

static inline struct sl_key_epoch sl_key_epoch_load(const struct sl_seal_node *node)
{
    struct sl_key_epoch epoch;
    __atomic_load(&node->epoch, &epoch, __ATOMIC_ACQUIRE);
    return epoch;
}

/*
 * Return the value that is XORed into the boot salt during `epoch`. Its high half is loaded
 * separately and may already belong to the next epoch. That is harmless: the mixed value is just
 * another fresh salt, so no nonce is reused.
 */
static inline uint64_t sl_key_epoch_salt(const struct sl_seal_node *node, struct sl_key_epoch epoch)
{
    return (uint64_t)__atomic_load_n(&node->salt_high, __ATOMIC_RELAXED) << 32 | epoch.salt;
}

/* Number of struct sl_old_quota per lane. Senders are mapped to them by a hash. */
#define SL_OLD_QUOTAS       128
#define SL_OLD_QUOTA_FRAMES 4

/*
 * Per-sender limit on decrypting frames whose counter failed the replay check. It records the
 * counters that were already tried in the current period.
 */
struct sl_old_quota {
    uint32_t period, count;
    uint32_t counters[SL_OLD_QUOTA_FRAMES]; /* low 32 bits of each counter */
};

struct sl_seal {
    struct sl_seal_node *node;
    struct sl_seal *next; /* the node's next lane */
    uint64_t counter;     /* last TX counter used; other lanes read it with relaxed loads */
    uint8_t lane;

    /* The inputs from which the current TX keys were derived. */
    uint64_t epoch_salt;
    uint64_t boot_salt; /* salt sent in each frame header */
    uint64_t ring_number;
    uint32_t epoch_start, key_number;
    struct sl_aead_key *tx_key;    /* expanded key for frames under the cluster key */
    struct sl_aead_key *trial_key; /* scratch key for a frame that is not authenticated yet */
    uint8_t *trial_raw;            /* trial_key before key expansion */

    struct sl_associations rx_sas;
    uint64_t rx_ring_number; /* version of the ring that the cached RX keys came from */

    /* Used only with pair keys. */
    struct sl_associations pair_rx_sas; /* associations for frames under pair keys */
    struct sl_pair_keys pair_keys;
    uint32_t pair_changes; /* sl_pairs.changes when the caches were last invalidated */

    /*
     * Number of frames that may still be decrypted although they failed the replay check, in order
     * to detect a sender whose counters rolled back. The limit bounds the CPU cost of a replay
     * flood. The lane refills it.
     */
    uint32_t old_frame_budget;
    uint32_t old_period; /* current quota period; incrementing it resets old_quotas */
    struct sl_old_quota *old_quotas;
};

/* Per-frame arguments and results of sl_seal_encrypt_burst() and sl_seal_decrypt_burst(). */
struct sl_sealed {
    uint8_t *frame;
    uint32_t length_bytes;
    /* RX result: the drop reason, or SL_DROP_COUNT if the frame was accepted. */
    enum sl_drop drop_reason;
    const struct sl_header *header; /* RX: the parsed header */
    uint64_t to_id;                 /* TX: peer whose pair key to use, or 0 for the cluster key */
    uint8_t plane;                  /* TX: the plane in which the frame is sent, 0 or 1 */
    /*
     * For SL_DROP_OLD_KEY_EPOCH, SL_DROP_REPLAYED, and SL_DROP_TOO_LATE: the counter that the
     * sender must exceed, or 0 if no OLD_COUNTER should be sent, as for an unauthenticated frame.
     */
    uint64_t newest;
};

/*
 * Create a lane's state and link it to `node`. The key ring must be nonempty before the lane is
 * used, and may contain only suites that `node` supports. Returns false during a sizing dry run or
 * if the arena is too small.
 */
bool sl_seal_create(struct sl_seal *seal, struct sl_arena *arena, struct sl_seal_node *node,
                    uint32_t max_members, uint8_t lane);

/* Invalidate the cached pair keys if any secret has changed. Requires node->pairs. */
static inline void sl_seal_refresh_pairs(struct sl_seal *seal)
{
    const uint32_t changes = __atomic_load_n(&seal->node->pairs->changes, __ATOMIC_ACQUIRE);
    if (__builtin_expect(seal->pair_changes == changes, 1))
        return;
    seal->pair_changes = changes;
    sl_pair_keys_invalidate(&seal->pair_keys);
    sl_associations_invalidate_keys(&seal->pair_rx_sas);
}

/*
 * Encrypt frames in place, setting their lane, counter, and boot salt. Call inside an RCU read-side
 * critical section.
 *
 * A frame with a to_id falls back to the cluster key if the pair secret is missing; the payload
 * of a private message is then erased. A PING with SL_PROBE_HAS_PAIR_KEY always uses the cluster
 * key.
 */
void sl_seal_encrypt_burst(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count);

/* Encrypt a single frame. See struct sl_sealed for `to_id` and `plane`. */
void sl_seal_encrypt(struct sl_seal *seal, uint8_t *frame, uint32_t length_bytes, uint64_t to_id,
                     uint16_t plane);

/*
 * The lane number of crash notices. No other frame advances its replay window, so a notice stays
 * acceptable however many frames and key epochs follow it.
 */
#define SL_LANE_CRASH_NOTICE SL_LANE_NUMBER_MASK

/*
 * Encrypt a frame for SL_LANE_CRASH_NOTICE under the cluster key. It uses up one of this lane's
 * counters, so the nonce is unique as long as only one lane of a node calls this.
 */
void sl_seal_encrypt_crash_notice(struct sl_seal *seal, uint8_t *frame, uint32_t length_bytes);

/*
 * Return whether this lane's cache shows that the peer has used the pair key in the key epoch
 * that `boot_salt` identifies. This proves that the peer has derived the key.
 */
bool sl_seal_peer_has_pair_key(const struct sl_seal *seal, uint64_t member_id, uint64_t boot_salt);

/*
 * Authenticate and decrypt frames in place. The cleartext part of the header is unchanged. The rest
 * of a dropped frame is undefined. Call inside an RCU read-side critical section.
 */
void sl_seal_decrypt_burst(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count);

__END_DECLS
