/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * This node's part in a rotation of keys (lib/rotation/rotation.h): reads all members' key notes,
 * changes this node's ring when it is time, and publishes that in its own note. Control thread,
 * registered with RCU and offline.
 *
 * A survey takes 0.1 us per member. It runs once a second, and only while keys change.
 */
#include "dataplane/daemon/key_keeper.h"
#include "dataplane/runtime/runtime.h"
#include "lib/api/node_keys.h"
#include "lib/rotation/rotation.h"

__BEGIN_DECLS

/* How long after a rotation a member that missed it is still sent the new key under the old key. */
#define SL_KEY_FORMER_S (30ull * 86400)

/* The change from frames in the clear to sealed ones (key_rotator_clear.c). */
struct sl_clear_change {
    uint64_t started_ns;
    uint64_t frames;   /* frames accepted in the clear, as of the last check */
    uint64_t heard_ns; /* when `frames` last grew */
    uint64_t all_ns;   /* since when all members have had the key; 0: some lack it */
    bool is_over;      /* from now on this node always seals its frames */
};

struct sl_key_rotator {
    struct sl_key_keeper *keeper;
    struct sl_runtime *runtime;
    uint32_t cluster_id;
    struct sl_rotation rotation;
    struct sl_key_offer offer; /* this node's offer for offered_target */
    uint64_t offered_target;
    uint64_t refused_target, refused_ring; /* a key that did not fit, and the ring's number */
    /* Since when a recalled key is tried (key_rotator_recall.c); 0: none is. */
    uint64_t trial_since_ns;
    uint64_t alone_since_ns; /* 0: the node has reached another member */
    uint64_t own_key_ns;     /* the time that a node is alone before it tries a recalled key */
    struct sl_clear_change clear;
    uint64_t notes_seen;       /* count at the last poll */
    struct sl_node_keys shown; /* as of the last look */
    /* The note that was last published. */
    uint32_t told_bytes; /* 0: nothing */
    bool told_lasts;     /* the note lasts until it is replaced; else it expires */
    uint8_t told[SL_KEY_NOTE_BYTES_MAX];
};

void sl_key_rotator_open(struct sl_key_rotator *rotator, struct sl_key_keeper *keeper,
                         struct sl_runtime *runtime, const char *cluster_name);

/* Call it once a second. now_s: since 1970. */
void sl_key_rotator_poll(struct sl_key_rotator *rotator, uint64_t now_s);

/* May the operator use or retire this key by hand? 0; -ESRCH: members lack it; -EUSERS: members
 * seal their frames with it. */
int sl_key_rotator_may_use(const struct sl_key_rotator *rotator, uint16_t id);
int sl_key_rotator_may_retire(const struct sl_key_rotator *rotator, uint16_t id);

/* The operator has changed the ring by hand. */
void sl_key_rotator_yield(struct sl_key_rotator *rotator);

/* Returns how long the node will still accept frames in the clear, in ns (security.mode = change).
 * 0: it accepts none. */
uint64_t sl_key_rotator_clear_left(const struct sl_key_rotator *rotator);

/* Implements `keys_rotate` of struct sl_node_access. now_s: seconds since 1970. */
int sl_key_rotator_begin(struct sl_key_rotator *rotator, uint64_t now_s);

/* Implements `keys` of struct sl_node_access. */
void sl_key_rotator_show(const struct sl_key_rotator *rotator, struct sl_node_keys *out);

__END_DECLS
