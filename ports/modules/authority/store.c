/* SPDX-License-Identifier: BSD-3-Clause */
/* Parsing of policy store URLs. */
#include "ports/modules/authority/store.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/macros.h"

static const char FILE_SCHEME[] = "file:";

const char *sl_store_file_path_from_url(const char *url)
{
    bool is_file = strncmp(url, FILE_SCHEME, sizeof(FILE_SCHEME) - 1) == 0;
    return is_file ? url + sizeof(FILE_SCHEME) - 1 : NULL;
}

static bool has_port(const char *host, size_t bytes)
{
    size_t digits = 0;
    while (digits < bytes && host[bytes - 1 - digits] >= '0' && host[bytes - 1 - digits] <= '9')
        digits++;
    return digits > 0 && digits <= 5 && digits + 1 < bytes && host[bytes - 1 - digits] == ':';
}

/* Accept only http[s]://HOST:PORT, with no path or user name. */
static bool is_valid_server_url(const char *text, size_t bytes)
{
    static const char *const schemes[] = {"http://", "https://"};
    for (size_t i = 0; i < SL_COUNT_OF(schemes); i++) {
        size_t head = strlen(schemes[i]);
        if (bytes > head && bytes < SL_ETCD_SERVER_BYTES && strncmp(text, schemes[i], head) == 0)
            return strcspn(text + head, "/?#@ ") >= bytes - head &&
                   has_port(text + head, bytes - head);
    }
    return false;
}

int sl_store_parse_servers(const char *url, char out[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES])
{
    int count = 0;
    for (const char *at = url;; at++) {
        size_t bytes = strcspn(at, ",");
        if (count == SL_ETCD_SERVERS || !is_valid_server_url(at, bytes))
            return -EINVAL;
        memcpy(out[count], at, bytes);
        out[count++][bytes] = '\0';
        at += bytes;
        if (*at == '\0')
            return count;
    }
}

bool sl_store_url_is_valid(const char *url)
{
    char servers[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES];
    const char *path = sl_store_file_path_from_url(url);
    return path != NULL ? path[0] == '/' : sl_store_parse_servers(url, servers) > 0;
}

void sl_store_format_key(const struct sl_authority_store *store, const char *name,
                         char out[SL_ETCD_KEY_BYTES])
{
    snprintf(out, SL_ETCD_KEY_BYTES, "%s/%s/%s", store->prefix, store->cluster, name);
}
