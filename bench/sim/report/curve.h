/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Convergence curves: the fraction of viewers (observing nodes) that know of an incident, over
 * time.
 */
#include <stdio.h>

#include "bench/sim/world/world.h"

__BEGIN_DECLS

#define SIM_CURVE_POINTS 400 /* maximum points per curve; enough for a smooth plot */

enum sim_curve_kind {
    SIM_CURVE_DEATHS,  /* nodes that have detected a crash */
    SIM_CURVE_UPDATES, /* nodes that have received an update */
    SIM_CURVE_JOINS,   /* started nodes that have joined */
    SIM_CURVE_VIEWS,   /* correct views after the last action, if sampled */
    SIM_CURVE_KINDS,
};

struct sim_point {
    uint64_t after_ns;
    uint32_t millionths; /* fraction reached by that time */
};

struct sim_curve {
    uint64_t events; /* number of incidents; 1 for SIM_CURVE_VIEWS */
    uint64_t total;  /* number of observations that corresponds to 100% */
    uint32_t count;
    struct sim_point points[SIM_CURVE_POINTS];
};

const char *sim_curve_name(enum sim_curve_kind kind);

/* Build the curve of the given kind. Return false if it has no points. */
bool sim_curve_make(const struct sim_world *world, enum sim_curve_kind kind,
                    struct sim_curve *curve);
/* Return the curve's value at time `after_ns`, in ppm. */
uint32_t sim_curve_value_at_time(const struct sim_curve *curve, uint64_t after_ns);

/*
 * Return a sorted array of the times from each crash until `millionths` of the observing nodes knew
 * of it. Crashes that never reached that share are left out. The caller frees the array.
 */
uint64_t *sim_detection_latencies(const struct sim_world *world, uint32_t millionths,
                                  uint32_t *count);

/* Print the first nonempty curve of deaths, updates or joins as a bar chart. */
void sim_curve_print(const struct sim_world *world, FILE *out);

__END_DECLS
