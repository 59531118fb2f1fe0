/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Files with keys and certificates (lib/crypto/sign/credential.h). Private keys are only in files
 * that only their owner may read. Control thread. */
#include "lib/crypto/sign/credential.h"

__BEGIN_DECLS

/* Reads a file of this kind. 0, or -errno and one line in `why`: what is wrong, what to do. */
int sl_credential_load(const char *path, enum sl_credential_kind kind, struct sl_credential *out,
                       char *why, size_t why_bytes);
/* Creates a file. 0; -EEXIST: there is one, which is left as it is; or another -errno. */
int sl_credential_save(const char *path, const struct sl_credential *credential);

__END_DECLS
