/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Blocking JSON client for the Kubernetes API server and starling-web. Requests time out after 2 s.
 * Not thread-safe.
 */
#include <curl/curl.h>
#include <jansson.h>
#include <limits.h>

#include "ports/programs/kube/rules.h"

struct sl_kube_client {
    CURL *curl;
    char origin[128];
    char token_path[PATH_MAX];  /* bearer token file; empty to send no token */
    int token_result;           /* of the last read, so that a lasting error is logged once */
    struct sl_kube_limit limit; /* rate limiter for callers; paused on 429 and 5xx */
    long status;                /* HTTP status of the last request, or 0 if the transfer failed */
    bool is_malformed;          /* the last response had a 2xx status but was not JSON */
    char reason[2 * CURL_ERROR_SIZE]; /* describes the last response or failed transfer */
    uint64_t failures;                /* failed requests; also read by the metrics thread */
};

/**
 * Initialize a client. Clients never use DNS, because it may run on the failed node.
 *
 * @param client
 *   The client to initialize.
 * @param account
 *   The directory with ca.crt and token, for a client of the API server. Use NULL for a plain HTTP
 *   client, and call sl_kube_client_set_server() before its first request.
 * @return
 *   0 on success, or a negative errno value after logging the error:
 *   - -EINVAL: The environment lacks the address of the API server.
 *   - -ENOMEM: libcurl could not be initialized.
 */
int sl_kube_client_open(struct sl_kube_client *client, const char *account);

/**
 * Set the destination of later requests.
 *
 * @param client
 *   An initialized client.
 * @param host
 *   An IPv4 or IPv6 address, which is copied.
 * @param port
 *   The TCP port.
 */
void sl_kube_client_set_server(struct sl_kube_client *client, const char *host, int port);

/*
 * Send a request and free `body`, which is NULL for GET. Returns the response, which the caller
 * must free, or NULL if the transfer fails, the status is not 2xx, or the response is not JSON.
 *
 * Status 409, and 404 for a Node, are expected, so they are neither counted nor logged. Other
 * failed requests are counted, and logged unless the previous one failed in the same way.
 */
json_t *sl_kube_request(struct sl_kube_client *client, const char *method, json_t *body,
                        const char *path_format, ...) __attribute__((format(printf, 4, 5)));

/**
 * Check that a member's name, which the member chooses itself, is safe to use in a URL.
 *
 * @param name
 *   The member's name.
 * @return
 *   True if a Node could have this name.
 */
bool sl_kube_is_node_name(const char *name);
