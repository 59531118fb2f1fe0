/* SPDX-License-Identifier: BSD-3-Clause */
/* HTTP request parsing. */
#include "ports/programs/web/request.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/macros.h"

const char *sl_http_target_split(const char *target, char host[SL_HTTP_HOST_BYTES])
{
    static const char scheme[] = "http://";
    host[0] = '\0';
    if (strncasecmp(target, scheme, strlen(scheme)) != 0)
        return target;
    const char *name = target + strlen(scheme), *path = strchrnul(name, '/');
    if (path - name >= SL_HTTP_HOST_BYTES)
        return target;
    snprintf(host, SL_HTTP_HOST_BYTES, "%.*s", (int)(path - name), name);
    return path[0] != '\0' ? path : "/";
}

/* Return a media type's q-value in an Accept header, or 0 if absent (RFC 9110, section 12.4.2). */
static double parse_accept_quality(const char *accept, const char *type)
{
    char copy[1024], *entries = copy, *entry, *rest;
    double best = 0;
    snprintf(copy, sizeof(copy), "%s", accept);
    while ((entry = strsep(&entries, ",")) != NULL) {
        const char *word = strtok_r(entry, "; \t", &rest);
        double quality = 1;
        if (word == NULL || strcasecmp(word, type) != 0)
            continue;
        while ((word = strtok_r(NULL, "; \t", &rest)) != NULL) {
            if (strncasecmp(word, "q=", 2) == 0)
                quality = strtod(word + 2, NULL);
        }
        best = SL_MAX(quality, best);
    }
    return best;
}

bool sl_http_wants_openmetrics(const char *accept)
{
    const double quality = parse_accept_quality(accept, "application/openmetrics-text");
    return quality > 0 && quality >= parse_accept_quality(accept, "text/plain");
}

static bool is_ip_address(const char *name)
{
    struct in6_addr address;
    return inet_pton(AF_INET, name, &address) == 1 || inet_pton(AF_INET6, name, &address) == 1;
}

bool sl_http_host_is_allowed(const char *host, const char *const *names)
{
    char name[SL_HTTP_HOST_BYTES];
    bool is_bracketed = host[0] == '[';
    size_t bytes = is_bracketed ? strcspn(++host, "]") : strcspn(host, ":");
    if (bytes >= sizeof(name))
        return false;
    memcpy(name, host, bytes);
    name[bytes] = '\0';
    if (is_bracketed || is_ip_address(name))
        return is_ip_address(name);
    for (; *names != NULL; names++) {
        if (strcasecmp(name, *names) == 0)
            return true;
    }
    return strcasecmp(name, "localhost") == 0;
}
