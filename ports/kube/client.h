/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* JSON over HTTP, with the API server or starling-web. A request blocks for up to 2 s. One thread.
 */
#include <curl/curl.h>
#include <jansson.h>
#include <limits.h>

#include "ports/kube/rules.h"

struct sl_kube_client {
    CURL *curl;
    char origin[128];
    char token_path[PATH_MAX];  /* empty: no token is sent */
    struct sl_kube_limit limit; /* the client pauses it; the caller takes from it */
    long status;                /* of the last request; 0: there was no complete answer */
    uint64_t failures;          /* written by the client's thread, read by that of the metrics */
};

/* Finds a Service by the variables that the kubelet sets, because the DNS may run on the dead
 * machine. service: their prefix, such as KUBERNETES. account: the folder with ca.crt and token, or
 * NULL for plain HTTP. 0, or -errno after logging one line. */
int sl_kube_client_open(struct sl_kube_client *client, const char *service, const char *account);

/* Returns the answer, which the caller frees, or NULL unless the status is 2xx. Logs a failure
 * unless the last one was alike. Frees `body`, which is NULL for GET. */
json_t *sl_kube_request(struct sl_kube_client *client, const char *method, json_t *body,
                        const char *path_format, ...) __attribute__((format(printf, 4, 5)));
