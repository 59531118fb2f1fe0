/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Follows the facts in a file, as source.h promises. */
#include "ports/modules/authority/intake.h"

struct sl_watched_file; /* opaque */

/* `in` must outlive it. 0 or -errno. */
int sl_watched_file_open(struct sl_watched_file **out, struct sl_loop *loop, struct sl_intake *in);
void sl_watched_file_close(struct sl_watched_file *file);
