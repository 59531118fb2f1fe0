/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The key that authenticates BFD packets between this node and its configured neighbours. Control
 * thread. */
#include "dataplane/config/options.h"
#include "lib/modules/bfd/auth.h"

#define SL_BFD_PASSWORD_KEY "bfd.password_file"

/* The opener's job (ports/os/opener.h) for SL_BFD_PASSWORD_KEY. arguments: those of starlingd. */
int sl_bfd_password_open(const char *key, const void *arguments);

/* Reads the password's file, if there is to be authentication. 0, or -errno after logging one line
 * that says what to do; `out` is then as before. */
int sl_bfd_password_read(const struct sl_options_bfd *options, struct sl_bfd_auth *out);
