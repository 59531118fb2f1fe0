/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/curl_library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stddef.h>

struct sl_curl sl_curl;
static bool is_loaded;

/* The library's name depends on the TLS library that it was built with. */
static void *open_library(void)
{
    void *library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    return library != NULL ? library : dlopen("libcurl-gnutls.so.4", RTLD_NOW | RTLD_LOCAL);
}

static bool find_all(void *library)
{
    bool has_all = true;
#define SL_CURL_FIND(name)                                           \
    *(void **)(void *)&sl_curl.name = dlsym(library, "curl_" #name); \
    has_all &= sl_curl.name != NULL;
    SL_CURL_FUNCTIONS(SL_CURL_FIND)
#undef SL_CURL_FIND
    return has_all;
}

static void load(void)
{
    void *library = open_library();
    is_loaded =
        library != NULL && find_all(library) && sl_curl.global_init(CURL_GLOBAL_ALL) == CURLE_OK;
}

bool sl_curl_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_loaded;
}
