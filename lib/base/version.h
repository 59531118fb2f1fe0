/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

#include <sys/cdefs.h>

__BEGIN_DECLS

/* What scripts/version printed for this build, such as "1.2.0" or "1.2.0+63.g5e6f7a8b". It is no
 * macro, so that a new commit compiles only one file again. */
extern const char sl_build_version[];

__END_DECLS
