/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/libcurl.h"

#include <ctype.h>

#include "ports/os/plain_text.h"

/* Connections idle for longer than this are not reused, because their path may have failed. */
#define IDLE_S 5L

void sl_libcurl_configure(typeof(&curl_easy_setopt) setopt, CURL *handle, const char *ca_file,
                          char errbuf[CURL_ERROR_SIZE])
{
    setopt(handle, CURLOPT_PROTOCOLS_STR, "http,https");
    setopt(handle, CURLOPT_PROXY, ""); /* ignore proxy environment variables */
    /* With HTTP/2, libcurl would reuse a connection after a request on it has timed out. */
    setopt(handle, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    setopt(handle, CURLOPT_MAXAGE_CONN, IDLE_S);
    setopt(handle, CURLOPT_TCP_KEEPALIVE, 1L);
    setopt(handle, CURLOPT_NOSIGNAL, 1L);
    setopt(handle, CURLOPT_QUICK_EXIT, 1L); /* do not wait for DNS on cleanup */
    setopt(handle, CURLOPT_ERRORBUFFER, errbuf);
    if (ca_file == NULL || ca_file[0] == '\0')
        return;
    setopt(handle, CURLOPT_CAINFO, ca_file);
    setopt(handle, CURLOPT_CAPATH, NULL);         /* the default is the system's directory */
    setopt(handle, CURLOPT_CA_CACHE_TIMEOUT, 0L); /* the file may be replaced */
}

/* The details of connection failures and timeouts include an elapsed time, which varies. */
bool sl_libcurl_has_details(CURLcode result, const char *errbuf)
{
    return result != CURLE_COULDNT_CONNECT && result != CURLE_OPERATION_TIMEDOUT &&
           errbuf[0] != '\0';
}

void sl_libcurl_describe_response(char *out, size_t out_bytes, long status, const char *body,
                                  size_t body_bytes)
{
    size_t used = (size_t)snprintf(out, out_bytes, "HTTP status %ld", status);
    const char *separator = ": ";
    for (size_t i = 0; i < body_bytes && used < out_bytes; i++) {
        if (!isspace((unsigned char)body[i])) {
            used += (size_t)snprintf(out + used, out_bytes - used, "%s%c", separator, body[i]);
            separator = "";
        } else if (separator[0] == '\0') {
            separator = " ";
        }
    }
    sl_utf8_sanitize(out, out_bytes, out);
}
