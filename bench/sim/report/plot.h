/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The `plot` command, which renders a run's curves as SVG with gnuplot. */
#include "bench/sim/report/curve.h"

#define SIM_PLOT_SCRIPT "plot.gnuplot" /* created in a temporary directory */

/* Run the command and return its exit status. argv[0] is the command name. */
int sim_plot_main(int argc, char **argv);
