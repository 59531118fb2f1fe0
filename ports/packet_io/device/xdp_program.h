/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Inspection and cleanup of the XDP program on an interface. Call on the control thread. */
#include <stdint.h>

/** Return the ID of the XDP program on the interface with this @p index, or 0 if there is none. */
uint32_t sl_xdp_program_id(unsigned index);

/*
 * If another application's XDP program is attached, return its `ip link set` keyword: "xdp",
 * "xdpgeneric", or "xdpoffload". Return NULL if there is no program, it cannot be identified, or it
 * is Starling's. Unless `is_shared` is set, also return NULL for libxdp's default program and
 * dispatcher.
 */
const char *sl_xdp_program_find_foreign(const char *interface, bool is_shared);

/*
 * Detach the XDP program that a killed node left on a shared interface; leave any other. The caller
 * must hold the device lock, or it could detach a running node's program. Returns 0 or -errno.
 */
int sl_xdp_program_remove_stale(const char *interface);
