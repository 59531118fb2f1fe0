/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A run's curves as SVG, by gnuplot. */
#include "bench/sim/report/curve.h"

#define SIM_PLOT_SCRIPT "plot.gnuplot" /* in the folder */

/* The command, whose arguments begin with its name; returns the exit code. */
int sim_plot_main(int argc, char **argv);
