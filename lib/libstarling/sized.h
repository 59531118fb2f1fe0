/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Access to structs that the application allocates. It may have been built against older headers,
 * so its structs can be shorter than ours (lib/starling/version.h). Never index or assign them
 * directly.
 *
 * To extend such a struct, append fields whose zero value is the default, and pad it explicitly to
 * a multiple of 8 bytes. Do not change the `last` arguments of the macros below.
 */
#include <limits.h>
#include <stddef.h>
#include <string.h>

#include "lib/base/macros.h"

__BEGIN_DECLS

/** Get the size that `*p` declares, or 0 if it is invalid or `p` is NULL. `last` is the last field
 * that the struct had when it was first released. */
#define SL_SIZE_OF(p, last) \
    sl_sized_get_valid_size(p, offsetof(typeof(*(p)), last) + sizeof((p)->last), sizeof(*(p)))

/** Copy element `index` of the application's array to `*copy`, and zero the fields that it lacks.
 * Evaluates to false if the array is NULL or its size is invalid. */
#define SL_SIZED_LOAD(copy, array, index, last) \
    sl_sized_load(copy, sizeof(*(copy)), array, SL_SIZE_OF(array, last), index)

/** Like SL_SIZED_LOAD(), but also evaluate to false unless the field `reserved` is zero, so that a
 * later version can give it a meaning. */
#define SL_SIZED_LOAD_PADDED(copy, array, index, last) \
    (SL_SIZED_LOAD(copy, array, index, last) &&        \
     memcmp((copy)->reserved, &(uint64_t){0}, sizeof((copy)->reserved)) == 0)

size_t sl_sized_get_valid_size(const void *object, size_t min_size, size_t max_size);
bool sl_sized_load(void *copy, size_t copy_size, const void *array, size_t size, size_t index);

/** Copy `value` to element `index` of the application's array. `size` is from SL_SIZE_OF(). */
static inline void sl_sized_store(void *array, size_t size, size_t index, const void *value)
{
    char *element = (char *)array + index * size;
    memcpy(element, value, size);
    memcpy(element, &size, sizeof(size));
}

/** The output of a function that returns a list; see "Lists" in lib/starling/node.h. */
struct sl_listing {
    void *array; /* NULL if the elements are only counted */
    size_t size;
    unsigned capacity, count;
};

/** Start a list in the application's array. Evaluates to false if that array is invalid. */
#define SL_LISTING_BEGIN(listing, array, capacity, last) \
    sl_listing_begin(listing, array, (capacity) > 0 ? SL_SIZE_OF(array, last) : 0, capacity)

static inline bool sl_listing_begin(struct sl_listing *listing, void *array, size_t size,
                                    unsigned capacity)
{
    listing->array = array;
    listing->size = size;
    listing->capacity = array != NULL ? capacity : INT_MAX;
    listing->count = 0;
    return capacity == 0 || size != 0;
}

static inline bool sl_listing_is_full(const struct sl_listing *listing)
{
    return listing->count == listing->capacity;
}

/** Append an element, unless the array is full. */
static inline void sl_listing_add(struct sl_listing *listing, const void *element)
{
    if (sl_listing_is_full(listing))
        return;
    if (listing->array != NULL)
        sl_sized_store(listing->array, listing->size, listing->count, element);
    listing->count++;
}

/** The error message for an invalid size. Both arguments are string literals. */
#define SL_SIZE_ERROR(path, type) \
    path "size_bytes is not sizeof(struct " type "), or is from a later version"

/** The error message for a failure of SL_SIZED_LOAD_PADDED(). */
#define SL_PADDED_ERROR(path, type) SL_SIZE_ERROR(path, type) ", or a reserved field is not zero"

__END_DECLS
