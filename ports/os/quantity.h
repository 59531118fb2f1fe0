/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Whole numbers with a unit, as people write them: "200ms", "1MiB". */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct sl_unit {
    const char *name;
    uint64_t factor;
};

/* Each list ends with a unit without a name. */
extern const struct sl_unit sl_time_units[]; /* h, m, s, ms, us, ns; values are nanoseconds */
extern const struct sl_unit sl_size_units[]; /* MB, KB, MiB, KiB, B or none; values are bytes */

/* Takes the digits at *text and moves it behind them; no signs or blanks, which strtoull() takes.
 * false: there are none, or the number is too large. */
bool sl_digits_parse(const char **text, uint64_t *value);

/* false: `text` is not a number and one of the units, or too large. 0 needs no unit. */
bool sl_quantity_parse(const char *text, const struct sl_unit *units, uint64_t *value);

/* Writes the value in the first unit that divides it. */
void sl_quantity_format(char *out, size_t out_bytes, uint64_t value, const struct sl_unit *units);
