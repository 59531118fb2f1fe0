/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Files with keys and certificates (lib/crypto/sign/credential.h). Private keys are only in files
 * that only their owner may read; a node's key may also be a Secret (key_file.h). Control thread.
 */
#include "lib/crypto/sign/certified.h"
#include "lib/crypto/sign/credential.h"

__BEGIN_DECLS

/* Reads a file of this kind. 0, or -errno and one line in `errbuf`: what is wrong, what to do. */
int sl_credential_load(const char *path, enum sl_credential_kind kind, struct sl_credential *out,
                       char *errbuf, size_t why_bytes);
/* Creates a file. 0; -EEXIST: there is one, which is left as it is; or another -errno. */
int sl_credential_save(const char *path, const struct sl_credential *credential);

/* Reads the files that a node's configuration names, and calls sl_node_credentials_take().
 * paths->authority is "" if there is none. Returns 0, or -errno and one line in `errbuf`. */
int sl_node_credentials_load(const struct sl_credential_names *paths,
                             const struct sl_config *config, uint64_t wall_s,
                             struct sl_node_credentials *out, char *errbuf, size_t why_bytes);

/**
 * Read a running node's certificate again, through the opener, and check that it is that node's.
 *
 * @return
 *   0 on success, or a negative errno value with a message in @p errbuf.
 */
int sl_certificate_reload(const char *path, const struct sl_config *config,
                          struct sl_certificate *out, char *errbuf, size_t why_bytes);

__END_DECLS
