/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The options and error messages that all libcurl clients share. This code does not link libcurl,
 * because the daemon and the CLI load it on demand.
 */
#include <curl/curl.h>

__BEGIN_DECLS

/*
 * Set up a new handle with `setopt`, which is curl_easy_setopt(). `ca_file` has the only trusted
 * certificates; if it is NULL or empty, the system's are trusted. `errbuf` must outlive the handle.
 */
void sl_libcurl_configure(typeof(&curl_easy_setopt) setopt, CURL *handle, const char *ca_file,
                          char errbuf[CURL_ERROR_SIZE]);

/* Return true if `errbuf` describes a failed transfer better than curl_easy_strerror() does. */
bool sl_libcurl_has_details(CURLcode result, const char *errbuf);

/* Describe a response in one printable line, with its status and the start of its body. */
void sl_libcurl_describe_response(char *out, size_t out_bytes, long status, const char *body,
                                  size_t body_bytes);

__END_DECLS
