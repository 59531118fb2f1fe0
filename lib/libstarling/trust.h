/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Credentials and signature verification for an embedded node. Used on the node's thread. */
#include "lib/base/secret_memory.h"
#include "lib/crypto/sign/certified.h"
#include "lib/crypto/sign/check.h"
#include "lib/crypto/sign/pairing.h"
#include "lib/starling/node.h"

struct sl_node_trust {
    struct sl_secret_memory memory;         /* the allocation that contains this struct */
    struct sl_node_credentials credentials; /* all zero if signing is off */
    struct sl_authority_keys authority;
    struct sl_sign_check check;
    struct sl_pairing pairing;
    /* A ring of inputs that await verification. */
    uint8_t *queue;
    size_t slot_bytes;
    uint32_t capacity, head, count;
};

/*
 * Parse the credentials in the options and point `config` to them. Without any, *out is unchanged.
 * Return 0, -ENOMEM, or -EINVAL with a message in `errbuf`, which may be NULL. The caller must
 * destroy a non-NULL *out even on failure.
 */
int sl_node_trust_create(const struct sl_node_options *options, struct sl_config *config,
                         struct sl_node_trust **out, char *errbuf);
void sl_node_trust_destroy(const struct sl_node_options *options, struct sl_node_trust *trust);

/* Set up signature verification on the node's thread. Return 0 or -ENOMEM. */
int sl_node_trust_init_verifier(const struct sl_node_options *options, struct sl_node_trust *trust,
                                const struct sl_config *config);

/**
 * Parse a certificate that is to replace the one in `config`. Return 0, or -errno and set
 * `errbuf`.
 */
int sl_node_trust_parse_renewal(const struct sl_config *config, const char *text,
                                struct sl_certificate *out, char errbuf[SL_ERRBUF_SIZE]);

/* Attach to the engine's view, once it exists. `pairs` may be NULL. */
void sl_node_trust_attach(struct sl_node_trust *trust, const struct sl_view *view,
                          struct sl_pairs *pairs);

/** Replace the empty queue with one for @p capacity inputs. Return 0 or -ENOMEM. */
int sl_node_trust_resize_queue(const struct sl_node_options *options, struct sl_node_trust *trust,
                               uint32_t capacity);

/** Copy an input to the verification queue. Return false if the queue is full. */
bool sl_node_trust_enqueue(struct sl_node_trust *trust, const struct sl_input *input);

/*
 * Dequeue and verify the oldest input, removing rejected records. Return NULL if the queue is
 * empty.
 */
const struct sl_input *sl_node_trust_verify_next(struct sl_node_trust *trust, uint64_t unix_ns);
