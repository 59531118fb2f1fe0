/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Many nodes in one region of memory, in turns. A node is only the list of 32-byte pieces in which
 * its memory differs from a common base: some 12 KB, where its own copy would take megabytes.
 *
 * The compiler finds the pieces. This program's copy of lib/ is compiled as for the kernel's
 * address sanitizer, which calls a function before each store, and the linker redirects memcpy(),
 * memmove() and memset(). Other code may not write to the region during a node's turn. One thread.
 */
#include <stddef.h>
#include <stdint.h>

struct pieces {
    struct piece *all;
    uint32_t count, room;
};

/* Returns zeroed memory that is never freed, or ends the program. */
void *pieces_map(size_t bytes);

/* Makes the region, once, and returns it. */
uint8_t *pieces_create(size_t bytes);

/* What the region holds now becomes the base. No node may have its turn. */
void pieces_set_base(void);

/* Begins a node's turn: the region holds its memory. */
void pieces_enter(struct pieces *node);

/* Ends the turn. The node keeps its changes of the region's first `kept_bytes`. */
void pieces_leave(size_t kept_bytes);
