/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Block layout of the cold pool (cold_pool.h). Private to this directory. */

/* Minimum block size, in 8-byte units. It fits a free block's header and its trailing size. */
#define SL_COLD_UNITS_MIN 4
