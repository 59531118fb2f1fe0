/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/etcd_login.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ports/os/opener.h"

#define PASSWORD_BYTES 256

/* Reads the file's first line into `out`, which is all zeros. */
static int read_password(const char *path, char out[PASSWORD_BYTES])
{
    const int fd = sl_opener_read(path);
    if (fd < 0)
        return fd;
    const bool is_read = read(fd, out, PASSWORD_BYTES - 1) > 0;
    close(fd);
    out[strcspn(out, "\n")] = '\0';
    return is_read ? 0 : -ENODATA;
}

int sl_etcd_login_begin(struct sl_etcd_call *call, struct sl_http *http, const char *server,
                        const struct sl_authority_store *store)
{
    char password[PASSWORD_BYTES] = "";
    int error = read_password(store->password_file, password);
    if (error == 0)
        error =
            sl_etcd_call_begin(call, http, server, "/v3/auth/authenticate", NULL,
                               json_pack("{s:s, s:s}", "name", store->user, "password", password));
    explicit_bzero(password, sizeof(password));
    return error;
}

bool sl_etcd_login_take(const json_t *answer, char token[SL_ETCD_TOKEN_BYTES])
{
    const char *text = json_string_value(json_object_get(answer, "token"));
    return text != NULL &&
           snprintf(token, SL_ETCD_TOKEN_BYTES, "%s", text) < (int)SL_ETCD_TOKEN_BYTES;
}
