/* SPDX-License-Identifier: BSD-3-Clause */
/* Precompiled header for tests that use DPDK. */
#include "plain.h"

#include <rte_ethdev.h>
