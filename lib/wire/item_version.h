/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The versions of keys, events, and the changes of a table. A version is both a counter and a
 * timestamp, so its unit is shorter than any write takes. Users see whole microseconds, which stay
 * exact in JSON. All functions are pure.
 */
#include <stdint.h>

#include "lib/base/macros.h"

__BEGIN_DECLS

#define SL_VERSIONS_PER_US UINT64_C(16)
/*
 * How far a writer runs ahead of its clock to give each change a microsecond of its own. A longer
 * lead would hide the age of an update on a fast network.
 */
#define SL_VERSION_LEAD    (8 * SL_VERSIONS_PER_US)

static inline uint64_t sl_version_from_us(uint64_t time_us)
{
    return time_us * SL_VERSIONS_PER_US;
}

static inline uint64_t sl_version_to_us(uint64_t version)
{
    return version / SL_VERSIONS_PER_US;
}

/* Return the last version of the same microsecond. */
static inline uint64_t sl_version_end_of_us(uint64_t version)
{
    return version | (SL_VERSIONS_PER_US - 1);
}

/* Return the latest microsecond that has no version above this one, or 0. */
static inline uint64_t sl_version_completed_us(uint64_t version)
{
    return SL_MAX(sl_version_to_us(version + 1), 1) - 1;
}

/* Return the version to follow `newest`. Unless changes come faster, it ends its microsecond. */
static inline uint64_t sl_version_next(uint64_t newest, uint64_t clock)
{
    const uint64_t last = sl_version_end_of_us(SL_MAX(clock, newest + 1));
    return last <= clock + SL_VERSION_LEAD ? last : newest + 1;
}

__END_DECLS
