/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/bounds.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/macros.h"

void sl_bound_format(char *out, size_t out_bytes, uint64_t value, enum sl_bound_unit unit)
{
    static const struct {
        const char *name;
        uint64_t ns;
    } units[] = {{"h", 3600 * SL_SECOND_NS},
                 {"m", 60 * SL_SECOND_NS},
                 {"s", SL_SECOND_NS},
                 {"ms", SL_MILLISECOND_NS},
                 {"us", 1000},
                 {"ns", 1}};
    size_t i = 0;
    if (unit == SL_BOUND_COUNT || value == 0) {
        snprintf(out, out_bytes, "%" PRIu64, value);
        return;
    }
    while (value % units[i].ns != 0)
        i++;
    snprintf(out, out_bytes, "%" PRIu64 "%s", value / units[i].ns, units[i].name);
}

int sl_bounds_check(const struct sl_bound *bounds, size_t count, char *errbuf, size_t errbuf_size)
{
    for (size_t i = 0; i < count; i++) {
        const struct sl_bound *b = &bounds[i];
        char value[32], min[32], max[32];
        if (b->value >= b->min && b->value <= b->max)
            continue;
        sl_bound_format(value, sizeof(value), b->value, b->unit);
        sl_bound_format(min, sizeof(min), b->min, b->unit);
        sl_bound_format(max, sizeof(max), b->max, b->unit);
        snprintf(errbuf, errbuf_size, "%s is %s, must be between %s and %s%s%s", b->key, value, min,
                 max, b->reason == NULL ? "" : ": ", b->reason == NULL ? "" : b->reason);
        return -EINVAL;
    }
    return 0;
}
