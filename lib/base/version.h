/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

#include <sys/cdefs.h>

__BEGIN_DECLS

/*
 * The output of scripts/version, such as "1.2.0" or "1.2.0+63.g5e6f7a8b". It is a variable rather
 * than a macro so that a new commit recompiles only one file.
 */
extern const char sl_build_version[];

__END_DECLS
