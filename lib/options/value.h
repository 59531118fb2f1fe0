/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Parsers for the values of options: numbers, sizes ("1MiB"), durations ("200ms"), and choices. */
#include <stddef.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_unit {
    const char *name;
    uint64_t factor;
};

/* Each list is terminated by an entry with a NULL name. */
extern const struct sl_unit sl_time_units[]; /* h, m, s, ms, us, ns; values are nanoseconds */
extern const struct sl_unit sl_size_units[]; /* KB to GB, KiB to GiB, B or none; values are bytes */
extern const struct sl_unit sl_rate_units[]; /* the size units, with an optional "/s" */

/*
 * Parse decimal digits and advance *text. Unlike strtoull(), reject signs and leading spaces.
 * Return false if there are no digits or on overflow.
 */
bool sl_digits_parse(const char **text, uint64_t *value);

/*
 * Parse a number and one of `units`. The value 0 needs no unit. Return false if the text is
 * malformed or the result overflows.
 */
bool sl_quantity_parse(const char *text, const struct sl_unit *units, uint64_t *value);

/* Format the value using the first of `units` that divides it evenly. */
void sl_quantity_format(char *out, size_t out_bytes, uint64_t value, const struct sl_unit *units);

enum sl_syntax_type {
    SL_SYNTAX_NUMBER,     /**< uint32_t */
    SL_SYNTAX_SIZE,       /**< uint32_t bytes */
    SL_SYNTAX_RATE_LIMIT, /**< uint32_t bytes per second, or SL_BANDWIDTH_UNLIMITED */
    SL_SYNTAX_DURATION,   /**< uint64_t nanoseconds */
    SL_SYNTAX_CHOICE,     /**< uint32_t index into `choices` */
};

struct sl_value_syntax {
    enum sl_syntax_type type;
    uint64_t min, max; /**< Bounds of a number or size. */
    /** For example, "no|yes". For a rate limit, the word that is stored as 0, or NULL. */
    const char *choices;
};

/** Parse @p text into @p field. Return 0, or -EINVAL with a message to follow "name = value: ". */
int sl_value_parse(struct sl_value_syntax syntax, const char *text, void *field, char *errbuf,
                   size_t errbuf_size);

__END_DECLS
