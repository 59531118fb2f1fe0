/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* An example of a module: one line of text for the whole cluster. The greatest word wins. All
 * functions run on the engine's thread. */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_BANNER_BYTES_MAX 80

struct sl_engine;

/* Takes each new record, also this node's own. */
void sl_banner_take(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes);

/* 0; -EMSGSIZE: the text is too long. */
int sl_banner_set(struct sl_engine *e, uint64_t now_ns, const void *text, uint32_t bytes);

/* arguments: a pointer to SL_BANNER_BYTES_MAX + 1 bytes, which get the text. Returns 0. */
int sl_banner_copy(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes);

__END_DECLS
