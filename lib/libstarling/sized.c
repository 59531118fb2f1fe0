/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/libstarling/sized.h"

#include "lib/starling/version.h"

uint32_t sl_version(void)
{
    return SL_API_VERSION;
}

size_t sl_sized_get_valid_size(const void *object, size_t min_size, size_t max_size)
{
    const size_t size = object != NULL ? *(const size_t *)object : 0;
    return size >= min_size && size <= max_size && size % sizeof(size) == 0 ? size : 0;
}

bool sl_sized_load(void *copy, size_t copy_size, const void *array, size_t size, size_t index)
{
    memset(copy, 0, copy_size);
    if (size == 0)
        return false;
    memcpy(copy, (const char *)array + index * size, size);
    memcpy(copy, &copy_size, sizeof(copy_size));
    return true;
}
