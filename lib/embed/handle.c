/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/embed/handle.h"

#include <string.h>
#include <sys/mman.h>

#define ANONYMOUS (MAP_PRIVATE | MAP_ANONYMOUS)

void *sl_handle_create(size_t bytes)
{
    void *handle = mmap(NULL, bytes, PROT_READ | PROT_WRITE, ANONYMOUS, -1, 0);
    return handle != MAP_FAILED ? handle : NULL;
}

void sl_handle_end(void *handle, size_t bytes)
{
    if (mmap(handle, bytes, PROT_READ, ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED)
        memset(handle, 0, bytes);
}
