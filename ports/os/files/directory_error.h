/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once

/* Error text for a directory where a file was expected, which usually results from a bind mount. */
#define SL_EISDIR_TEXT                                                                             \
    "is a directory; container runtimes create one when a mounted file is missing, so replace it " \
    "with the file on the host"
