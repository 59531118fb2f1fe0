/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/store.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/macros.h"

static const char OF_FILE[] = "file:";

const char *sl_store_path(const char *place)
{
    bool is_file = strncmp(place, OF_FILE, sizeof(OF_FILE) - 1) == 0;
    return is_file ? place + sizeof(OF_FILE) - 1 : NULL;
}

static bool has_port(const char *host, size_t bytes)
{
    size_t digits = 0;
    while (digits < bytes && host[bytes - 1 - digits] >= '0' && host[bytes - 1 - digits] <= '9')
        digits++;
    return digits > 0 && digits <= 5 && digits + 1 < bytes && host[bytes - 1 - digits] == ':';
}

/* A server is http://HOST:PORT; neither a path nor a user follows. */
static bool is_server(const char *text, size_t bytes)
{
    static const char *const kinds[] = {"http://", "https://"};
    for (size_t i = 0; i < SL_COUNT_OF(kinds); i++) {
        size_t head = strlen(kinds[i]);
        if (bytes > head && bytes < SL_ETCD_SERVER_BYTES && strncmp(text, kinds[i], head) == 0)
            return strcspn(text + head, "/?#@ ") >= bytes - head &&
                   has_port(text + head, bytes - head);
    }
    return false;
}

int sl_store_servers(const char *place, char out[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES])
{
    int count = 0;
    for (const char *at = place;; at++) {
        size_t bytes = strcspn(at, ",");
        if (count == SL_ETCD_SERVERS || !is_server(at, bytes))
            return -EINVAL;
        memcpy(out[count], at, bytes);
        out[count++][bytes] = '\0';
        at += bytes;
        if (*at == '\0')
            return count;
    }
}

bool sl_store_is_valid(const char *place)
{
    char servers[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES];
    const char *path = sl_store_path(place);
    return path != NULL ? path[0] == '/' : sl_store_servers(place, servers) > 0;
}

void sl_store_key(const struct sl_authority_store *store, const char *name,
                  char out[SL_ETCD_KEY_BYTES])
{
    snprintf(out, SL_ETCD_KEY_BYTES, "%s/%s/%s", store->prefix, store->cluster, name);
}
