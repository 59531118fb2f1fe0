/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/* Returns why a command was refused, for the log. strerror() would mislead: "No space left on
 * device" would send an operator to the disk. `error` is positive. */
const char *sl_control_refusal(int error);
