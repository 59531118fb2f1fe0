/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/host.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "ports/web/request.h"

static bool is_address(const char *name)
{
    struct in6_addr address;
    return inet_pton(AF_INET, name, &address) == 1 || inet_pton(AF_INET6, name, &address) == 1;
}

bool sl_http_host_is_known(const char *host, const char *const *names)
{
    char name[SL_HTTP_HOST_BYTES];
    bool is_bracketed = host[0] == '[';
    size_t bytes = is_bracketed ? strcspn(++host, "]") : strcspn(host, ":");
    if (bytes >= sizeof(name))
        return false;
    memcpy(name, host, bytes);
    name[bytes] = '\0';
    if (is_bracketed || is_address(name))
        return is_address(name);
    for (; *names != NULL; names++) {
        if (strcasecmp(name, *names) == 0)
            return true;
    }
    return strcasecmp(name, "localhost") == 0;
}
