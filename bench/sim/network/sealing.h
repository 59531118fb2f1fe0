/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Frame encryption in the simulator. Key handling and replay protection are the real code, but the
 * cipher is a fast, insecure substitute, because a run has millions of frames.
 */
#include "lib/crypto/seal/seal.h"
#include "lib/crypto/sign/pairing.h"

__BEGIN_DECLS

struct sim_node;

/* Scenarios can install cluster keys numbered from 1 to this value. All nodes start with key 1. */
#define SIM_KEYS_MAX 9

enum sim_key_change { SIM_KEY_INSTALL, SIM_KEY_USE, SIM_KEY_RETIRE };

/* A node's key ring, which survives restarts, and its replay state, which does not. */
struct sim_sealing {
    struct sl_key_ring ring;
    struct sl_seal_node node;
    void *memory; /* NULL if the node is stopped or encryption is off */
    struct sl_seal seal;
    struct sl_pairs pairs; /* per-peer keys; used only when signing is enabled */
    struct sl_pairing pairing;
};

/* Set up encryption for a starting node, if enabled. Return 0 or -ENOMEM. */
int sim_sealing_start(struct sim_node *node, uint64_t wall_s);
void sim_sealing_stop(struct sim_node *node);

/*
 * Derive the per-peer shared secrets that the signature verification thread would have derived by
 * now. `is_idle` is true if that thread has had nothing to verify since the last engine step.
 */
void sim_sealing_derive_pair_keys(struct sim_node *node, bool is_idle);

/*
 * Install a cluster key, make it primary, or retire it, as an operator would. Errors are ignored.
 */
void sim_sealing_change_key(struct sim_node *node, enum sim_key_change change, uint32_t key);

/* Rewind the node's TX counter, as restoring a VM snapshot would. */
void sim_sealing_rewind_counter(struct sim_node *node, uint32_t frames);

/* The frame header fields that are set during encryption. */
struct sim_envelope {
    uint64_t boot_salt;
    uint8_t lane;
    uint64_t counter;
};

/*
 * Encrypt a frame that may have a spoofed sender, using this node's keys. If the envelope's lane
 * has SL_LANE_PAIR set, use the key that this node shares with `to_id`.
 */
void sim_sealing_seal_forged_frame(struct sim_node *node, const struct sim_envelope *envelope,
                                   uint8_t *frame, uint32_t length_bytes, uint64_t to_id);
/*
 * Decrypt a frame in place, bypassing replay protection. Return false if the header is malformed,
 * the node lacks the key, or authentication fails. If encryption is off, do nothing and return
 * true.
 */
bool sim_sealing_decrypt(struct sim_node *node, uint8_t *frame, uint32_t length_bytes);

__END_DECLS
