/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A run's curves as SVG, by gnuplot. */
#include "bench/sim/curve.h"

#define SIM_PLOT_LINES 4 /* in one picture, each of another colour */

struct sim_plot_line {
    const struct sim_curve *curve;
    const char *name;
    uint32_t colour; /* less than SIM_PLOT_LINES */
};

/* plot_script.c: writes gnuplot's input into a folder of its own. */
void sim_plot_lines(const struct sim_plot_line *lines, uint32_t count, const char *title,
                    const char *folder, const char *svg);
/* Each writes gnuplot's input for one run, or returns false if the run has no data for it. */
bool sim_plot_convergence(const struct sim_world *world, const char *folder, const char *svg);
bool sim_plot_detection(const struct sim_world *world, const char *folder, const char *svg);
#define SIM_PLOT_SCRIPT "plot.gnuplot" /* in the folder */

#define SIM_PLOT_FOLDER_BYTES 1024

/* Makes the folder; ends the program if that fails. */
void sim_plot_begin(char folder[SIM_PLOT_FOLDER_BYTES]);
/* Runs gnuplot on the folder's script. Returns false after a line about what went wrong. */
bool sim_plot_draw(const char *folder);
void sim_plot_end(const char *folder);
/* Prints where a picture is. */
void sim_plot_say(const char *svg);

/* The command, whose arguments begin with its name; returns the exit code. */
int sim_plot_main(int argc, char **argv);
