/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shared by the commands' argument lists. */
#include <stdint.h>

/* Returns the flag's value, or exits with 2 if `text` is NULL or no whole number. */
uint64_t sim_argument_number(const char *flag, const char *text);

/* Prints the usage and ends the program with 0 if --help is among the arguments. */
void sim_argument_help(int argc, char **argv, const char *usage);

/* Ends the program with 2, after one line that says what is wrong and which --help to read. */
void sim_argument_refuse(const char *command, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));

/* Exits with 2 unless `folder` is writable. */
void sim_argument_check_folder(const char *folder);

/* Returns real time in ms, from an arbitrary origin. */
uint64_t sim_wall_ms(void);
