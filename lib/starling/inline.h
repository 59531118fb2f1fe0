/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Marks a function that a header defines. The library exports it, too, for other languages. */
#ifndef SL_INLINE
#define SL_INLINE static inline
#endif
