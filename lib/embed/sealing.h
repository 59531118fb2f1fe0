/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The keys and state that open and seal the frames of an embedder's node. Set-up. */
#include "lib/api/config.h"
#include "lib/api/node_access.h"
#include "lib/crypto/seal/seal.h"
#include "lib/starling/node.h"

struct sl_node_sealing {
    struct sl_aead aeads[SL_SUITE_COUNT];
    struct sl_key_ring rings[2];    /* `node` uses one of them */
    struct sl_retire_ticket ticket; /* retires the other ring */
    struct sl_seal_node node;
    struct sl_pairs pairs;
    struct sl_seal seal;
    void *libraries, *memory; /* the allocations of the AEADs and of `seal` */
};

/* Sets config->keys. *out: NULL without keys in the options. 0; -EINVAL, and a sentence in `why`,
 * which may be NULL; -ENOMEM. After an error *out is to be destroyed as well, unless it is NULL. */
int sl_node_sealing_create(const struct sl_node_options *options, struct sl_config *config,
                           struct sl_node_sealing **out, char why[SL_WHY_BYTES]);
/* Makes `seal`, for a node with one lane, and `pairs` if members sign. 0 or -ENOMEM. */
int sl_node_sealing_open(const struct sl_node_options *options, struct sl_node_sealing *sealing,
                         const struct sl_config *config);
/* Reads the text of another ring, and makes the lanes use it. 0; -EINVAL, and a sentence in `why`,
 * which may be NULL: nothing has changed. No ticket may be open. */
int sl_node_sealing_set(struct sl_node_sealing *sealing, const char *keys, uint64_t now_ns,
                        char *why);
/* Any thread that reads the node. */
struct sl_key_stats sl_node_sealing_stats(const struct sl_node_sealing *sealing);
void sl_node_sealing_destroy(const struct sl_node_options *options,
                             struct sl_node_sealing *sealing);
