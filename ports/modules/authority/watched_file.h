/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The file backend of the policy source (source.h). */
#include "ports/modules/authority/intake.h"

struct sl_watched_file; /* opaque */

/* Start watching the file. `in` must outlive the backend. Return 0 or -errno. */
int sl_watched_file_open(struct sl_watched_file **out, struct sl_loop *loop, struct sl_intake *in);
void sl_watched_file_close(struct sl_watched_file *file);
