/* SPDX-License-Identifier: BSD-3-Clause */
/* Any bytes as the requests of an HTTP client; aborts if a field does not end, or if a head means
 * something else with more behind it. */
#include <string.h>

#include "lib/base/assert.h"
#include "ports/web/host.h"
#include "ports/web/request.h"
#include "tests/fuzz/fuzz.h"

#define ENDS(field) (memchr(field, '\0', sizeof(field)) != NULL)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"node.example", NULL};
    const char *at = (const char *)data;
    struct sl_http_request request, again;
    for (int used = 1; used > 0 && size > 0; at += used, size -= (size_t)used) {
        used = sl_http_request_parse(&request, at, size);
        SL_ASSERT(used <= (int)size && used <= SL_HTTP_REQUEST_BYTES);
        SL_ASSERT(ENDS(request.path) && ENDS(request.host) && ENDS(request.last_event_id));
        if (used <= 0)
            break;
        SL_ASSERT(sl_http_request_parse(&again, at, (size_t)used) == used);
        SL_ASSERT(memcmp(&request, &again, sizeof(request)) == 0);
        SL_ASSERT(request.path[0] == '/');
        sl_http_host_is_known(request.host, names);
    }
    return 0;
}
