/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Library version and ABI compatibility.
 *
 * A program runs with the library version that it was built against, and with any later version
 * that has the same soname. Later versions may add functions, enumerators, and trailing structure
 * fields, so be prepared for enumerators that you do not know.
 *
 * @par Structure sizes
 * Every extensible structure that you allocate starts with `size_bytes`. Zero-initialize the
 * structure and set this field before you pass it to the library, whether as input or as output:
 * @code
 * struct sl_member member = {.size_bytes = sizeof(member)};
 * @endcode
 *
 * In an array, the size in the first element applies to all elements. The library never accesses
 * more bytes than that, and uses defaults for the fields that your program does not have. A size
 * that is too small, or larger than the library's own, is an invalid argument. Fields named
 * `reserved` must be zero.
 *
 * The value types that other structures embed have no size field and will never change:
 * sl_endpoint, sl_dpdk_route, sl_group_candidate, sl_failover_voters, and sl_table_copy.
 * Nor will the structures of burst.h.
 */
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Major version of these headers. */
#define SL_VERSION_MAJOR 1
/** Minor version of these headers. */
#define SL_VERSION_MINOR 0
/** Patch level of these headers. */
#define SL_VERSION_PATCH 0

/** Combine @p major, @p minor, and @p patch into a number that increases with each release. */
#define SL_MAKE_VERSION(major, minor, patch) (1000000u * (major) + 1000u * (minor) + (patch))

/**
 * Version of these headers. It can be compared with SL_MAKE_VERSION() in preprocessor conditions.
 */
#define SL_API_VERSION SL_MAKE_VERSION(SL_VERSION_MAJOR, SL_VERSION_MINOR, SL_VERSION_PATCH)

/**
 * Get the version of the library that the program is running with. Thread-safe.
 *
 * @return
 *   The value of #SL_API_VERSION when the library was built.
 */
uint32_t sl_version(void);

#ifdef __cplusplus
}
#endif
