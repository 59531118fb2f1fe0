/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sealed frames in a simulation. Keys, windows and checks are the real ones; only the cipher is a
 * cheap stand-in, because a run has millions of frames and no enemy. */
#include "lib/crypto/seal/seal.h"
#include "lib/crypto/sign/pairing.h"

__BEGIN_DECLS

struct sim_node;

#define SIM_KEYS_MAX 9 /* keys 1 to 9 may be installed; all nodes have key 1 at first */

enum sim_key_change { SIM_KEY_INSTALL, SIM_KEY_USE, SIM_KEY_RETIRE };

/* A node's keys, which outlast its lives, and the replay state of its present life. */
struct sim_sealing {
    struct sl_key_ring ring;
    struct sl_seal_node node;
    void *memory; /* NULL: its frames are in the clear, or it does not run */
    struct sl_seal seal;
    struct sl_pairs pairs; /* if members sign */
    struct sl_pairing pairing;
};

/* At a node's start, if the scenario's frames are sealed. wall_s: what its clock shows. 0 or
 * -ENOMEM. */
int sim_sealing_start(struct sim_node *node, uint64_t wall_s);
void sim_sealing_stop(struct sim_node *node);

/* Computes the pair secrets that the signature-checking thread would have made by now. is_idle:
 * that thread was idle since the last step. */
void sim_sealing_work(struct sim_node *node, bool is_idle);

/* Installs, uses or retires a key as the node's operator would; errors are ignored. */
void sim_sealing_change(struct sim_node *node, enum sim_key_change change, uint32_t key);

/* Sets the node's counter back by `frames`, as after the return to a snapshot. */
void sim_sealing_rewind(struct sim_node *node, uint32_t frames);

/* The fields of a header that sealing sets. */
struct sim_envelope {
    uint64_t boot_salt;
    uint8_t lane;
    uint64_t counter;
};

/* Seals a frame in any name, with the keys of this node. A lane with SL_LANE_PAIR selects the key
 * that the node shares with to_id. */
void sim_sealing_forge(struct sim_node *node, const struct sim_envelope *envelope, uint8_t *frame,
                       uint32_t length_bytes, uint64_t to_id);
/* Opens any frame in place, without changing the node. false: the node lacks its key. */
bool sim_sealing_read(struct sim_node *node, uint8_t *frame, uint32_t length_bytes);

__END_DECLS
