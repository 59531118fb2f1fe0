/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The file with the keys of a cluster (lib/seal/key_text.h). Only its owner may read it.
 * Control thread. */
#include <stddef.h>

#include "lib/seal/key_ring.h"

__BEGIN_DECLS

#define SL_KEY_FOLDER     "/var/lib/starling"
#define SL_KEY_FILE       SL_KEY_FOLDER "/keys" /* the default key file */
#define SL_KEY_FILE_WHY   512                   /* bytes for the longest error message */
#define SL_KEY_FILE_BYTES 4096                  /* longest file */

/* Reads a file. 0, or -errno and one line in `why` that says what is wrong and what to do. */
int sl_key_file_load(const char *path, struct sl_key_ring *ring, char *why, size_t why_bytes);

/* Creates a file with one new random key. 0; -EEXIST: there is a file; or another -errno. */
int sl_key_file_create(const char *path, enum sl_suite suite, struct sl_group_key *made);

__END_DECLS
