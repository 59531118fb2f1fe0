/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Range checks for configuration options. */
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

enum sl_bound_unit { SL_BOUND_COUNT, SL_BOUND_TIME };

struct sl_bound {
    const char *key; /* option name in the configuration file */
    uint64_t value, min, max;
    enum sl_bound_unit unit;
    const char *reason; /* explains a range that depends on other options; may be NULL */
};

/* Format a count or a duration. A duration uses the largest unit that divides it evenly. */
void sl_bound_format(char *out, size_t out_bytes, uint64_t value, enum sl_bound_unit unit);
/* Return 0, or -EINVAL with a message in `errbuf` about the first value that is out of range. */
int sl_bounds_check(const struct sl_bound *bounds, size_t count, char *errbuf, size_t errbuf_size);

__END_DECLS
