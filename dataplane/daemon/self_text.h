/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * What a node keeps for its next start, as text: what an operator announced by `starling health`,
 * and addresses of members, by which the node finds its cluster again. Pure functions.
 *
 *     service maintenance 600 1797570824    for 600 seconds, until then (seconds since 1970)
 *     member 192.0.2.1:7947
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "lib/api/service.h"
#include "lib/starling/endpoint.h"

__BEGIN_DECLS

struct sl_self_kept {
    uint32_t service; /* enum sl_service */
    uint64_t for_s;   /* the announced time; 0: without an end */
    uint64_t until_s; /* its end, in seconds since 1970 */
    uint32_t member_count;
    struct sl_endpoint members[SL_FORMER_MAX];
};

#define SL_SELF_TEXT_BYTES (64 + SL_FORMER_MAX * 64)

/* Reads a text, and skips lines that it does not know. The last of several services counts, and an
 * unterminated line is ignored, because a crash may have left parts of an older text. */
struct sl_self_kept sl_self_text_read(const char *text, size_t bytes);
/* Returns the length. */
size_t sl_self_text_write(const struct sl_self_kept *kept, char out[SL_SELF_TEXT_BYTES]);

/* What is to be announced at this time. The time left is never longer than the announced one,
 * whatever the clock shows. */
struct sl_service_command sl_self_text_service(const struct sl_self_kept *kept, uint64_t now_s);

__END_DECLS
