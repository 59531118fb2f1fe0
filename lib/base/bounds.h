/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Settings and their bounds, and the sentence that refuses one. */
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

enum sl_bound_unit { SL_BOUND_COUNT, SL_BOUND_TIME };

struct sl_bound {
    const char *key; /* its name in a configuration file */
    uint64_t value, least, most;
    enum sl_bound_unit unit;
    const char *why; /* reason of a bound that depends on other settings; else NULL */
};

/* Writes a time as a whole number of the largest unit that fits. */
void sl_bound_write(char *out, size_t out_bytes, uint64_t value, enum sl_bound_unit unit);
/* Returns 0, or -EINVAL and a sentence in `why` about the first value that is out of bounds. */
int sl_bounds_check(const struct sl_bound *bounds, size_t count, char *why, size_t why_bytes);

__END_DECLS
