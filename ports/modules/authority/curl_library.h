/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* libcurl, loaded on first use. It pulls in thirty other libraries, and loading them takes twice as
 * long as a `starling` command takes to run. Commands that do not use etcd avoid that cost. */
#include <curl/curl.h>
#include <stdbool.h>

#define SL_CURL_FUNCTIONS(X) \
    X(global_init)           \
    X(easy_init)             \
    X(easy_cleanup)          \
    X(easy_setopt)           \
    X(easy_getinfo)          \
    X(easy_pause)            \
    X(easy_strerror)         \
    X(multi_init)            \
    X(multi_cleanup)         \
    X(multi_setopt)          \
    X(multi_assign)          \
    X(multi_add_handle)      \
    X(multi_remove_handle)   \
    X(multi_info_read)       \
    X(multi_socket_action)   \
    X(slist_append)          \
    X(slist_free_all)

struct sl_curl {
#define SL_CURL_FIELD(name) __typeof__(&curl_##name) name;
    SL_CURL_FUNCTIONS(SL_CURL_FIELD)
#undef SL_CURL_FIELD
};

/* Valid after sl_curl_load() has succeeded. */
extern struct sl_curl sl_curl;

/* Returns false if libcurl is not installed. Any thread may call it. */
bool sl_curl_load(void);
