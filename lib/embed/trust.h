/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The credentials of an embedder's node, and its checks of signatures. Made at set-up; then used by
 * the node's thread. */
#include "lib/base/secret_memory.h"
#include "lib/crypto/sign/certified.h"
#include "lib/crypto/sign/check.h"
#include "lib/crypto/sign/pairing.h"
#include "lib/starling/node.h"

struct sl_node_trust {
    struct sl_secret_memory memory;         /* holds this struct */
    struct sl_node_credentials credentials; /* all zero: members do not sign */
    struct sl_authority_keys authority;
    struct sl_sign_check check;
    struct sl_pairing pairing;
    /* A ring of inputs that await verification. */
    uint8_t *queue;
    size_t slot_bytes;
    uint32_t capacity, head, count;
};

/* Reads the credentials of the options and names them in the configuration. *out: NULL if there are
 * none. 0; -EINVAL, and a sentence in `errbuf`, which may be NULL; -ENOMEM. After an error *out is
 * to be released as well, unless it is NULL. */
int sl_node_trust_create(const struct sl_node_options *options, struct sl_config *config,
                         struct sl_node_trust **out, char *errbuf);
void sl_node_trust_destroy(const struct sl_node_options *options, struct sl_node_trust *trust);

/* Prepares the checks of signatures in the node's own thread. 0 or -ENOMEM. */
int sl_node_trust_open(const struct sl_node_options *options, struct sl_node_trust *trust,
                       const struct sl_config *config);

/** Parse a certificate that is to replace the one in `config`. Return 0, or -errno and set
 * `errbuf`.
 */
int sl_node_trust_parse_renewal(const struct sl_config *config, const char *text,
                                struct sl_certificate *out, char errbuf[SL_ERRBUF_SIZE]);

/* Call it once the engine exists. pairs: NULL: there are none. */
void sl_node_trust_begin(struct sl_node_trust *trust, const struct sl_view *view,
                         struct sl_pairs *pairs);

/** Replace the empty queue with one for @p capacity inputs. Return 0 or -ENOMEM. */
int sl_node_trust_resize(const struct sl_node_options *options, struct sl_node_trust *trust,
                         uint32_t capacity);

/** Copy an input to the queue. Return false if that is full. */
bool sl_node_trust_enqueue(struct sl_node_trust *trust, const struct sl_input *input);

/* Checks the oldest input and returns it without its refused records; NULL: none waits. unix_ns:
 * the time. */
const struct sl_input *sl_node_trust_next(struct sl_node_trust *trust, uint64_t unix_ns);
