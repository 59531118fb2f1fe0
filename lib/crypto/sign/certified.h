/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's own key, its authority and its certificate, and the check that they fit together.
 * Set-up, any thread. */
#include "lib/api/config.h"
#include "lib/crypto/sign/credential.h"

__BEGIN_DECLS

struct sl_node_credentials {
    struct sl_credentials known;    /* the public part */
    struct sl_private_key node_key; /* zeroise it at the end */
};

/* The source of each credential, for messages. */
struct sl_credential_names {
    const char *node_key, *authority, *certificate;
};

struct sl_credential_set {
    struct sl_credential_names names;
    struct sl_credential node_key;
    /* Without an authority, the first key seen for a name belongs to that name. */
    bool has_authority;
    struct sl_credential authority, certificate;
};

/* The certificate must be the node's: of this cluster, name and zone, and valid now. 0;
 * -EKEYREJECTED, and one line in `errbuf`: what is wrong, and what to do. */
int sl_node_credentials_take(const struct sl_credential_set *set, const struct sl_config *config,
                             uint64_t wall_s, struct sl_node_credentials *out, char *errbuf,
                             size_t why_bytes);

/**
 * Check that a certificate matches a running node's authority, key, cluster, name, and zone.
 *
 * @param source
 *   Where the certificate came from, for the error message.
 * @return
 *   0 on success, or -EKEYREJECTED with a message in @p errbuf.
 */
int sl_certificate_check_renewal(const char *source, const struct sl_credential *certificate,
                                 const struct sl_config *config, char *errbuf, size_t why_bytes);

__END_DECLS
