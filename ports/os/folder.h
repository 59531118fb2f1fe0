/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/* The advice for a folder in a file's place, which the user has rarely made on purpose. */
#define SL_IS_A_FOLDER                                                                            \
    "this is a folder, which containers create for a file that is missing on their host; remove " \
    "it there, and put the file in its place"
