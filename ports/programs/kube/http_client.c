/* SPDX-License-Identifier: BSD-3-Clause */
/* JSON over HTTP, using libcurl. */
#include "ports/programs/kube/http_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/starling/sizes.h"
#include "ports/os/files/text_file.h"
#include "ports/os/libcurl.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"

#define TIMEOUT_MS         2000l
#define RESPONSE_BYTES_MAX (16l << 20)

static size_t append_response_data(char *bytes, size_t size, size_t count, void *stream)
{
    return ftell(stream) < RESPONSE_BYTES_MAX ? fwrite(bytes, size, count, stream) : 0;
}

void sl_kube_client_set_server(struct sl_kube_client *client, const char *host, int port)
{
    snprintf(client->origin, sizeof(client->origin),
             strchr(host, ':') != NULL ? "%s://[%s]:%d" : "%s://%s:%d",
             client->token_path[0] != '\0' ? "https" : "http", host, port);
}

static int configure_api_access(struct sl_kube_client *client, const char *account)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST"), *port = getenv("KUBERNETES_SERVICE_PORT");
    if (host == NULL || port == NULL) {
        SL_LOG(SL_LOG_ERROR, "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be set; "
                             "deploy this program with the Helm chart");
        return -EINVAL;
    }
    snprintf(client->token_path, sizeof(client->token_path), "%s/token", account);
    curl_easy_setopt(client->curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    sl_kube_client_set_server(client, host, atoi(port));
    return 0;
}

int sl_kube_client_open(struct sl_kube_client *client, const char *account)
{
    char ca[PATH_MAX] = "";
    *client = (struct sl_kube_client){.curl = curl_easy_init(), .status = 200};
    if (client->curl == NULL) {
        SL_LOG(SL_LOG_ERROR, "cannot initialize libcurl; raise the container's memory limit");
        return -ENOMEM;
    }
    if (account != NULL)
        snprintf(ca, sizeof(ca), "%s/ca.crt", account);
    sl_libcurl_configure(curl_easy_setopt, client->curl, ca, client->reason);
    curl_easy_setopt(client->curl, CURLOPT_USERAGENT, "starling-kube");
    curl_easy_setopt(client->curl, CURLOPT_TIMEOUT_MS, TIMEOUT_MS);
    curl_easy_setopt(client->curl, CURLOPT_WRITEFUNCTION, append_response_data);
    return account != NULL ? configure_api_access(client, account) : 0;
}

/* Reads the token for each request, because the kubelet renews it. */
static void load_bearer_token(struct sl_kube_client *client)
{
    char token[SL_PASSWORD_FILE_BYTES + 1] = "", reason[SL_TEXT_FILE_ERRBUF_SIZE];
    if (client->token_path[0] == '\0')
        return;
    const int rc =
        sl_password_file_read(client->token_path, token, sizeof(token) - 1, reason, sizeof(reason));
    if (rc > 0)
        curl_easy_setopt(client->curl, CURLOPT_XOAUTH2_BEARER, token);
    else if (rc != client->token_result)
        SL_LOG(SL_LOG_WARNING, "%s: %s", client->token_path, reason);
    client->token_result = rc;
}

/* Set client->status and client->reason. Returns the parsed response, or NULL. */
static json_t *perform_request(struct sl_kube_client *client, const char *method,
                               const json_t *body)
{
    CURL *curl = client->curl;
    static struct curl_slist plain = {.data = "Content-Type: application/json"};
    static struct curl_slist patch = {.data =
                                          "Content-Type: application/strategic-merge-patch+json"};
    char *received = NULL;
    size_t bytes = 0;
    FILE *stream = open_memstream(&received, &bytes);
    client->status = 0;
    if (stream == NULL) {
        strcpy(client->reason, "out of memory");
        return NULL;
    }
    char *sent = json_dumps(body, JSON_COMPACT);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, sent);
    curl_easy_setopt(curl, CURLOPT_HTTPGET, (long)(sent == NULL));
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, strcmp(method, "PATCH") == 0 ? &patch : &plain);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, stream);
    const CURLcode result = curl_easy_perform(curl);
    fclose(stream);
    json_t *response = json_loadb(received, bytes, JSON_ALLOW_NUL, NULL);
    if (result == CURLE_OK) {
        const char *message = json_string_value(json_object_get(response, "message"));
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &client->status);
        sl_libcurl_describe_response(client->reason, sizeof(client->reason), client->status,
                                     message != NULL ? message : received,
                                     message != NULL ? strlen(message) : bytes);
    } else if (!sl_libcurl_has_details(result, client->reason)) {
        snprintf(client->reason, sizeof(client->reason), "%s", curl_easy_strerror(result));
    }
    free(received);
    free(sent);
    return response;
}

json_t *sl_kube_request(struct sl_kube_client *client, const char *method, json_t *body,
                        const char *path_format, ...)
{
    char url[1024], *path = stpcpy(url, client->origin);
    const long status_before = client->status;
    curl_off_t retry_after_s = 0;
    va_list arguments;
    va_start(arguments, path_format);
    vsnprintf(path, sizeof(url) - sizeof(client->origin), path_format, arguments);
    va_end(arguments);
    curl_easy_setopt(client->curl, CURLOPT_URL, url);
    load_bearer_token(client);
    json_auto_t *response = perform_request(client, method, body);
    json_decref(body);
    const bool was_malformed = client->is_malformed;
    client->is_malformed = client->status / 100 == 2 && response == NULL;
    if (client->status / 100 == 2 && !client->is_malformed)
        return json_incref(response);
    if (client->status == 409) /* conflict: another replica wrote first, which is normal */
        return NULL;
    /* Do not report a missing Node as an error, because autoscalers routinely delete Nodes. */
    if (client->status == 404 && strstr(path, "/v1/nodes/") != NULL)
        return NULL;
    curl_easy_getinfo(client->curl, CURLINFO_RETRY_AFTER, &retry_after_s);
    if (client->status == 429 || client->status >= 500)
        sl_kube_limit_pause(&client->limit, (uint64_t)retry_after_s, sl_loop_now_ns());
    __atomic_fetch_add(&client->failures, 1, __ATOMIC_RELAXED);
    if (client->status != status_before || client->is_malformed != was_malformed)
        SL_LOG(SL_LOG_WARNING,
               "%s %s: %s; if this persists, see FAILED REQUESTS in starling-kube(8)", method, url,
               client->is_malformed ? "the response is not JSON" : client->reason);
    return NULL;
}

bool sl_kube_is_node_name(const char *name)
{
    const size_t bytes = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.");
    return bytes > 0 && bytes <= SL_NAME_BYTES_MAX && name[bytes] == '\0' && name[0] != '.';
}
