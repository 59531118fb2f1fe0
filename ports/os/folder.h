/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/* Error text for a directory where a file was expected, which usually results from a bind mount. */
#define SL_IS_A_FOLDER                                                                            \
    "this is a folder, which containers create for a file that is missing on their host; remove " \
    "it there, and put the file in its place"
