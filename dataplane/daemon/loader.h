/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The loader, a short-lived child of the broker that reads and validates all files of a reload. The
 * daemon and the check runner both get their configuration from this one reading, so they cannot
 * disagree. A hung file system or user directory blocks only the loader.
 */
#include "dataplane/daemon/reload.h"

/* Define the loader, before the broker starts. Return 0 or -errno. */
int sl_loader_init(struct sl_reload *reload);

/* Apply the loader's results from now on. Return 0 or -errno. */
int sl_loader_open(struct sl_loop *loop);
