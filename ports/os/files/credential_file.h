/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Signing key and certificate files (lib/crypto/sign/credential.h). Private keys must be accessible
 * only to their owner, except that a node key may be a Kubernetes Secret (key_file.h). Runs on the
 * control thread.
 */
#include "lib/crypto/sign/certified.h"
#include "lib/crypto/sign/credential.h"

__BEGIN_DECLS

/* Load a credential of the given kind. Return 0, or -errno with a message in `errbuf`. */
int sl_credential_load(const char *path, enum sl_credential_kind kind, struct sl_credential *out,
                       char *errbuf, size_t errbuf_size);
/* Write a credential to a new file. Return 0, -EEXIST if the file exists, or another -errno. */
int sl_credential_save(const char *path, const struct sl_credential *credential);

/*
 * Load and validate a node's credentials. paths->authority is empty if no authority is configured.
 * Return 0, or -errno with a message in `errbuf`.
 */
int sl_node_credentials_load(const struct sl_credential_names *paths,
                             const struct sl_config *config, struct sl_node_credentials *out,
                             char *errbuf, size_t errbuf_size);

/**
 * Reread a running node's certificate, with the broker's restrictions on symbolic links.
 *
 * @return
 *   0 on success, or a negative errno value with a message in @p errbuf.
 */
int sl_certificate_reload(const char *path, struct sl_credential *out, char *errbuf,
                          size_t errbuf_size);

__END_DECLS
