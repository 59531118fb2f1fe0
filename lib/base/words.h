/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Copies of structs that one thread writes while others read them. Each 64-bit word is atomic, but
 * the struct as a whole is not. Its address and size must be multiples of 8.
 */
#include <stddef.h>
#include <stdint.h>

typedef uint64_t __attribute__((may_alias)) sl_any_word;

static inline void sl_words_load(void *out, const void *shared, size_t bytes)
{
    for (size_t i = 0; i < bytes / sizeof(uint64_t); i++)
        ((sl_any_word *)out)[i] =
            __atomic_load_n((const sl_any_word *)shared + i, __ATOMIC_ACQUIRE);
}

/* Store zeros if `from` is NULL. */
static inline void sl_words_store(void *shared, const void *from, size_t bytes)
{
    for (size_t i = 0; i < bytes / sizeof(uint64_t); i++)
        __atomic_store_n((sl_any_word *)shared + i,
                         from != NULL ? ((const sl_any_word *)from)[i] : 0, __ATOMIC_RELEASE);
}
