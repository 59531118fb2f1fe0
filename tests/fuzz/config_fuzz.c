/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the parsing and validation of starlingd's configuration file. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "dataplane/config/options.h"
#include "dataplane/config/options_load.h"
#include "lib/base/assert.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct sl_options options;
    static char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    char path[64];
    char *argv[] = {"starlingd", "--config", path, NULL};
    int fd = memfd_create("config", 0);
    SL_ASSERT(fd >= 0);
    SL_ASSERT(write(fd, data, size) == (ssize_t)size);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    FILE *out = fopen("/dev/null", "w");
    SL_ASSERT(out != NULL);
    errbuf[0] = '\0';
    int error = sl_options_load(&options, 3, argv, out, errbuf, sizeof(errbuf));
    /* The error must be one line, and not empty. */
    SL_ASSERT(error >= 0 || errbuf[0] != '\0');
    SL_ASSERT(strchr(errbuf, '\n') == NULL);
    fclose(out);
    close(fd);
    return 0;
}
