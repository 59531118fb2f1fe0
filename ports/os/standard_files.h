/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/* Opens those of the descriptors 0 to 2 that are closed, so that no file that the program opens
 * later gets the number to which errors are written. main() calls this before anything else. */
void sl_standard_files_fill(void);
