/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Example module that disseminates one line of text to the cluster. The highest version wins.
 * All functions run on the engine thread. */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_BANNER_BYTES_MAX 80

struct sl_engine;

/* Handles each new BANNER record, including this node's own. */
void sl_banner_receive(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes);

/* Publishes a banner. Returns 0, or -EMSGSIZE if the text is too long. */
int sl_banner_set(struct sl_engine *e, uint64_t now_ns, const void *text, uint32_t bytes);

/* Copies the banner to a buffer of SL_BANNER_BYTES_MAX + 1 bytes. `arguments` points to the
 * address of that buffer. Returns 0. */
int sl_banner_copy(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes);

__END_DECLS
