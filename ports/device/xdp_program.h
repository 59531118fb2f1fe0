/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The XDP program on an interface, which has room for one. Control thread. */
#include <stdbool.h>
#include <stdint.h>

/** Return the ID of the XDP program on the interface with this @p index, or 0 if there is none. */
uint32_t sl_xdp_program_id(unsigned index);

/* Returns the word by which `ip link set` takes off the XDP program of another program: "xdp",
 * "xdpgeneric" or "xdpoffload". Returns NULL if a node can start here: there is no XDP program, a
 * killed node left it, or `is_shared` is false and it is the one of AF_XDP's library. */
const char *sl_xdp_program_foreign(const char *interface, bool is_shared);

/* Takes off the XDP program that a killed node left on a shared interface, and no other one. Only
 * the holder of the interface's lock may call this, because a node that lives has its program
 * there, too. Returns 0 or -errno. */
int sl_xdp_program_remove_left(const char *interface);
