/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the HTTP parsing that libmicrohttpd leaves to us. The text after the first space of each
 * line is used as a request target, a Host header and an Accept header.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ports/programs/web/request.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"node.example", NULL};
    char *text = calloc(1, size + 1), *rest = text, *line, host[SL_HTTP_HOST_BYTES];
    if (size > 0)
        memcpy(text, data, size);
    while ((line = strsep(&rest, "\r\n")) != NULL) {
        strsep(&line, " ");
        if (line == NULL)
            continue;
        const char *path = sl_http_target_split(line, host);
        SL_ASSERT(path == line ? host[0] == '\0' : path[0] == '/');
        sl_http_host_is_allowed(line, names);
        sl_http_wants_openmetrics(line);
    }
    free(text);
    return 0;
}
