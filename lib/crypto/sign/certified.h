/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Validation of a node's private key, authority, and certificate against each other and the
 * configuration. Thread-safe.
 */
#include "lib/crypto/sign/credential.h"
#include "lib/host/config.h"

__BEGIN_DECLS

struct sl_node_credentials {
    struct sl_credentials pub;      /* public key, certificate, and authority keys */
    struct sl_private_key node_key; /* must be zeroized after use */
};

/* Where each credential was loaded from, for error messages. */
struct sl_credential_names {
    const char *node_key, *authority, *certificate;
};

struct sl_credential_set {
    struct sl_credential_names names;
    struct sl_credential node_key;
    /* Without an authority, member keys are trusted on first use. */
    bool has_authority;
    struct sl_credential authority, certificate;
};

/*
 * Derive the node's key pair and, if there is an authority, verify that the certificate is
 * for this key, cluster, name, and zone. Its validity period is left to the engine, so that a node
 * can start during a mass expiry or before its clock is set. Returns 0, or -EKEYREJECTED with a
 * message in `errbuf`.
 */
int sl_node_credentials_init(const struct sl_credential_set *set, const struct sl_config *config,
                             struct sl_node_credentials *out, char *errbuf, size_t errbuf_size);

/* Return 0 if the certificate is valid at `wall_s`, or -EKEYREJECTED with a message in `errbuf`. */
int sl_certificate_check_period(const char *path, const struct sl_certificate *c, uint64_t wall_s,
                                char *errbuf, size_t errbuf_size);

/**
 * Check that a certificate matches a running node's authority, key, cluster, name, and zone.
 *
 * @param source
 *   Where the certificate came from, for the error message.
 * @return
 *   0 on success, or -EKEYREJECTED with a message in @p errbuf.
 */
int sl_certificate_check_renewal(const char *source, const struct sl_credential *certificate,
                                 const struct sl_config *config, char *errbuf, size_t errbuf_size);

__END_DECLS
