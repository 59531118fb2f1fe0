/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The clock from which a table takes its versions. It is the latest time that any owner's wall
 * clock has shown, and all candidates share it, so an error in one wall clock moves it for all of
 * them and favors none. While it is ahead, it runs slightly slow until the wall clocks catch up.
 * Engine thread only.
 */
#include "lib/failover/tables/table_state.h"

__BEGIN_DECLS

/*
 * The speed is 7/8 of real time. An owner that is cut off writes for at most 0.8 lease durations,
 * so even if its wall clock stays ahead, a successor that starts after a whole one has passed it.
 */
#define SL_TABLE_CLOCK_VERSIONS_PER_US (SL_VERSIONS_PER_US / 8 * 7)

static inline uint64_t sl_table_clock_elapsed(const struct sl_engine *e)
{
    return e->now_ns / SL_MICROSECOND_NS * SL_TABLE_CLOCK_VERSIONS_PER_US;
}

static inline uint64_t sl_table_clock_read(const struct sl_engine *e, const struct sl_table *table)
{
    return sl_table_clock_elapsed(e) + table->clock_offset;
}

/* Set the clock forward to a version, unless it has passed it. */
static inline void sl_table_clock_advance(const struct sl_engine *e, struct sl_table *table,
                                          uint64_t version)
{
    if (version > sl_table_clock_read(e, table))
        table->clock_offset = version - sl_table_clock_elapsed(e);
}

/*
 * A version far beyond any clock would leave no higher ones for later owners. The limit rises with
 * the clock, so that no candidate can leave a copy whose next version the others refuse for good.
 */
static inline bool sl_table_clock_is_plausible(const struct sl_engine *e, uint64_t version)
{
    return sl_version_to_us(version) <= sl_engine_wall_us(e) + 4 * SL_ITEM_AHEAD_US;
}

__END_DECLS
