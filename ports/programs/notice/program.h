/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Locates the companion's executable (docs/embedding.md, "Announce crashes"). */
#include <limits.h>

#define SL_NOTICE_PROGRAM "starling-notice"

/* Return the path to run, which need not exist. The result may point to the buffer `path`. */
const char *sl_notice_find_program(char path[PATH_MAX]);
