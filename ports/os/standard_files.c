/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/standard_files.h"

#include <fcntl.h>

void sl_standard_files_fill(void)
{
    /* A closed standard error stays silent. Reading standard input or writing to standard output
     * still fails, like on a closed descriptor. */
    static const int ways[] = {O_WRONLY, O_RDONLY, O_WRONLY};
    for (int fd = 0; fd < 3; fd++) {
        /* The kernel gives the lowest free number, which is `fd`. A jail may have no /dev. */
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", ways[fd]) < 0)
            open("/", O_RDONLY | O_DIRECTORY);
    }
}
