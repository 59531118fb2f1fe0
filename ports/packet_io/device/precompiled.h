/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Precompiled header for -Dprecompile=true; DPDK's headers quadruple a file's compile time. Do not
 * add Starling headers, because that would hide missing includes.
 */
#include <rte_ethdev.h>
