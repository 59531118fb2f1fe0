/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Memory for an object whose address a program keeps. After the object's end the address stays
 * readable and shows only zeros, so a call that comes too late is an error and no crash. An ended
 * handle takes address space, but no memory. */
#include <stddef.h>

/* Returns zeroed memory; NULL: there is none. */
void *sl_handle_create(size_t bytes);

void sl_handle_end(void *handle, size_t bytes);
