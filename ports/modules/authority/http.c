/* SPDX-License-Identifier: BSD-3-Clause */
/* HTTP client based on libcurl's multi-socket API. */
#include "ports/modules/authority/http.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/os/broker.h"
#include "ports/os/files/text_file.h"
#include "ports/os/libcurl.h"

#define URL_BYTES_MAX      1024
#define SOCKETS_MAX        16
#define CONNECT_TIMEOUT_MS 3000l

/* A memfd copy of a TLS file that this process cannot open. */
struct tls_copy {
    int fd; /* 0 until a copy is needed */
    char path[32];
};

struct sl_http {
    struct sl_loop *loop;
    CURLM *multi;
    struct sl_http_identity identity;
    struct tls_copy copies[3];
    struct sl_source timer;
    struct sl_source sockets[SOCKETS_MAX]; /* a slot is free if its context is NULL */
};

/* ---- Loading libcurl ---- */

#define FUNCTIONS(X)       \
    X(global_init)         \
    X(easy_init)           \
    X(easy_cleanup)        \
    X(easy_setopt)         \
    X(easy_getinfo)        \
    X(easy_perform)        \
    X(easy_pause)          \
    X(easy_strerror)       \
    X(multi_init)          \
    X(multi_cleanup)       \
    X(multi_setopt)        \
    X(multi_assign)        \
    X(multi_add_handle)    \
    X(multi_remove_handle) \
    X(multi_info_read)     \
    X(multi_socket_action) \
    X(slist_append)        \
    X(slist_free_all)

static struct {
#define FIELD(name) typeof(&curl_##name) name;
    FUNCTIONS(FIELD)
#undef FIELD
} libcurl; /* valid after sl_http_load_libcurl() has succeeded */
static bool is_loaded;

/* Try both names of libcurl, which differ between its OpenSSL and GnuTLS builds. */
static void *open_library(void)
{
    void *library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    return library != NULL ? library : dlopen("libcurl-gnutls.so.4", RTLD_NOW | RTLD_LOCAL);
}

static bool resolve_symbols(void *library)
{
    bool has_all = true;
#define FIND(name)                                                   \
    *(void **)(void *)&libcurl.name = dlsym(library, "curl_" #name); \
    has_all &= libcurl.name != NULL;
    FUNCTIONS(FIND)
#undef FIND
    return has_all;
}

static void load_libcurl(void)
{
    void *library = open_library();
    is_loaded = library != NULL && resolve_symbols(library) &&
                libcurl.global_init(CURL_GLOBAL_ALL) == CURLE_OK;
}

/*
 * Load libcurl once, from any thread. It is loaded on demand because it depends on thirty other
 * libraries, which take twice as long to load as a typical `starling` command takes to run.
 */
bool sl_http_load_libcurl(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load_libcurl);
    return is_loaded;
}

static const char *describe_failure(CURLcode result, const char *errbuf)
{
    if (result == CURLE_OK)
        return NULL;
    return sl_libcurl_has_details(result, errbuf) ? errbuf : libcurl.easy_strerror(result);
}

/* ---- Blocking requests ---- */

/* Keep the start of the body in a zeroed buffer of SL_HTTP_ERRBUF_SIZE bytes. */
static size_t keep_body_start(char *bytes, size_t size, size_t count, void *body)
{
    strncat(body, bytes, SL_MIN(size * count, SL_HTTP_ERRBUF_SIZE - 1 - strlen(body)));
    return size * count;
}

/*
 * Put get->host in the URL, from which libcurl takes the TLS name, but connect to the original
 * host. Return a list to free after the request, or NULL on failure.
 */
static struct curl_slist *override_host(CURL *handle, const struct sl_http_get *get)
{
    char text[URL_BYTES_MAX];
    const char *authority = strchr(get->url, '/') + 2;
    const char *at = memrchr(authority, '@', strcspn(authority, "/?#"));
    const char *host = at != NULL ? at + 1 : authority, *end = host + strcspn(host, ":/?#");
    if (host[0] == '[' && strchr(host, ']') != NULL)
        end = strchr(host, ']') + 1;
    snprintf(text, sizeof(text), "%.*s%s%s", (int)(host - get->url), get->url, get->host, end);
    libcurl.easy_setopt(handle, CURLOPT_URL, text);
    snprintf(text, sizeof(text), "::%.*s:", (int)(end - host), host);
    struct curl_slist *target = libcurl.slist_append(NULL, text);
    libcurl.easy_setopt(handle, CURLOPT_CONNECT_TO, target);
    return target;
}

long sl_http_get_status(const struct sl_http_get *get, char outcome[SL_HTTP_ERRBUF_SIZE])
{
    char errbuf[CURL_ERROR_SIZE] = "", body[SL_HTTP_ERRBUF_SIZE] = "";
    long status = 0;
    CURL *handle = sl_http_load_libcurl() ? libcurl.easy_init() : NULL;
    if (handle == NULL) {
        strcpy(outcome, "cannot load libcurl");
        return 0;
    }
    sl_libcurl_configure(libcurl.easy_setopt, handle, get->ca_file, errbuf);
    /* Some servers speak only HTTP/2, which is safe on a connection that is used once. */
    libcurl.easy_setopt(handle, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2TLS);
    libcurl.easy_setopt(handle, CURLOPT_URL, get->url);
    const bool has_host = get->host[0] != '\0';
    struct curl_slist *target = has_host ? override_host(handle, get) : NULL;
    if (get->skips_verification) {
        libcurl.easy_setopt(handle, CURLOPT_SSL_VERIFYPEER, 0l);
        libcurl.easy_setopt(handle, CURLOPT_SSL_VERIFYHOST, 0l);
    }
    libcurl.easy_setopt(handle, CURLOPT_WRITEFUNCTION, keep_body_start);
    libcurl.easy_setopt(handle, CURLOPT_WRITEDATA, body);
    const CURLcode result =
        has_host && target == NULL ? CURLE_OUT_OF_MEMORY : libcurl.easy_perform(handle);
    if (result == CURLE_OK) {
        libcurl.easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
        sl_libcurl_describe_response(outcome, SL_HTTP_ERRBUF_SIZE, status, body, strlen(body));
    } else {
        snprintf(outcome, SL_HTTP_ERRBUF_SIZE, "%s", describe_failure(result, errbuf));
    }
    libcurl.easy_cleanup(handle);
    libcurl.slist_free_all(target);
    return status;
}

/* ---- Event loop integration ---- */

static void dispatch_completions(const struct sl_http *http)
{
    const CURLMsg *message;
    int left;
    while ((message = libcurl.multi_info_read(http->multi, &left)) != NULL) {
        struct sl_http_request *request;
        CURLcode result = message->data.result;
        long status = 0;
        libcurl.easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &request);
        libcurl.easy_getinfo(message->easy_handle, CURLINFO_RESPONSE_CODE, &status);
        sl_http_cancel(request);
        request->end(request->context, status, describe_failure(result, request->error));
    }
}

static void handle_socket_event(struct sl_source *source, short ready)
{
    const struct sl_http *http = source->context;
    int events = ((ready & (POLLIN | POLLHUP)) != 0 ? CURL_CSELECT_IN : 0) |
                 ((ready & POLLOUT) != 0 ? CURL_CSELECT_OUT : 0) |
                 ((ready & (POLLERR | POLLNVAL)) != 0 ? CURL_CSELECT_ERR : 0);
    int running;
    libcurl.multi_socket_action(http->multi, source->fd, events, &running);
    dispatch_completions(http);
}

static void handle_timer(struct sl_source *source, short ready)
{
    const struct sl_http *http = source->context;
    int running;
    (void)ready;
    source->due_ns = UINT64_MAX;
    libcurl.multi_socket_action(http->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    dispatch_completions(http);
}

static int set_timer(CURLM *multi, long timeout_ms, void *context)
{
    struct sl_http *http = context;
    (void)multi;
    http->timer.due_ns =
        timeout_ms < 0 ? UINT64_MAX : sl_loop_now_ns() + (uint64_t)timeout_ms * SL_MILLISECOND_NS;
    return 0;
}

/* Register a libcurl socket with the loop. Return NULL if no slot is free. */
static struct sl_source *add_socket(struct sl_http *http, curl_socket_t fd)
{
    struct sl_source *source = http->sockets;
    while (source < http->sockets + SOCKETS_MAX && source->context != NULL)
        source++;
    if (source == http->sockets + SOCKETS_MAX)
        return NULL;
    *source = (struct sl_source){
        .fd = fd, .due_ns = UINT64_MAX, .run = handle_socket_event, .context = http};
    if (sl_loop_add(http->loop, source) != 0) {
        source->context = NULL;
        return NULL;
    }
    libcurl.multi_assign(http->multi, fd, source);
    return source;
}

/* libcurl calls this with a socket and the events that it waits for. */
static int update_socket_events(CURL *handle, curl_socket_t fd, int what, void *context,
                                void *assigned)
{
    struct sl_http *http = context;
    struct sl_source *source = assigned;
    (void)handle;
    if (source == NULL && what != CURL_POLL_REMOVE)
        source = add_socket(http, fd);
    if (source == NULL)
        return what == CURL_POLL_REMOVE ? 0 : -1;
    source->events = (short)(((what & CURL_POLL_IN) != 0 ? POLLIN : 0) |
                             ((what & CURL_POLL_OUT) != 0 ? POLLOUT : 0));
    if (what == CURL_POLL_REMOVE) {
        sl_loop_remove(http->loop, source);
        source->context = NULL;
    }
    return 0;
}

/* The connections belong to the multi handle, and libcurl has no other way to close them. */
int sl_http_reset(struct sl_http *http)
{
    CURLM *multi = libcurl.multi_init();
    if (multi == NULL)
        return -ENOMEM;
    libcurl.multi_cleanup(http->multi);
    http->multi = multi;
    libcurl.multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, update_socket_events);
    libcurl.multi_setopt(multi, CURLMOPT_SOCKETDATA, http);
    libcurl.multi_setopt(multi, CURLMOPT_TIMERFUNCTION, set_timer);
    libcurl.multi_setopt(multi, CURLMOPT_TIMERDATA, http);
    return 0;
}

int sl_http_open(struct sl_http **out, struct sl_loop *loop,
                 const struct sl_http_identity *identity)
{
    if (!sl_http_load_libcurl())
        return -ELIBACC;
    struct sl_http *http = calloc(1, sizeof(*http));
    if (http == NULL)
        return -ENOMEM;
    http->loop = loop;
    http->identity = *identity;
    http->timer =
        (struct sl_source){.fd = -1, .due_ns = UINT64_MAX, .run = handle_timer, .context = http};
    int error = sl_http_reset(http) != 0 ? -ENOMEM : sl_loop_add(loop, &http->timer);
    if (error != 0) {
        libcurl.multi_cleanup(http->multi);
        free(http);
        return error;
    }
    *out = http;
    return 0;
}

void sl_http_close(struct sl_http *http)
{
    if (http == NULL)
        return;
    libcurl.multi_cleanup(http->multi);
    sl_loop_remove(http->loop, &http->timer);
    for (size_t i = 0; i < SL_COUNT_OF(http->copies); i++) {
        if (http->copies[i].fd != 0)
            close(http->copies[i].fd);
    }
    free(http);
}

/* ---- Requests ---- */

static size_t handle_body_data(char *bytes, size_t size, size_t count, void *context)
{
    const struct sl_http_request *request = context;
    long status = 0;
    libcurl.easy_getinfo(request->handle, CURLINFO_RESPONSE_CODE, &status);
    return request->data(request->context, status, bytes, size * count) ? size * count : 0;
}

static size_t fill_upload_buffer(char *out, size_t size, size_t count, void *context)
{
    struct sl_http_request *request = context;
    size_t left = request->upload_bytes - request->upload_at;
    size_t bytes = SL_MIN(left, size * count);
    request->is_paused = bytes == 0;
    if (bytes == 0)
        return CURL_READFUNC_PAUSE;
    memcpy(out, request->upload + request->upload_at, bytes);
    request->upload_at += bytes;
    return bytes;
}

static const char *null_if_empty(const char *text)
{
    return text != NULL && text[0] != '\0' ? text : NULL;
}

/* "Expect: 100-continue" lets an HTTP/1.1 server respond while the request is still streaming. */
static int set_headers(struct sl_http_request *request, const struct sl_http_post *post)
{
    struct curl_slist *list = libcurl.slist_append(NULL, "Content-Type: application/json");
    if (post->stays_open) {
        list = libcurl.slist_append(list, "Transfer-Encoding: chunked");
        list = libcurl.slist_append(list, "Expect: 100-continue");
        /* Make etcd end the stream if the server has no leader. */
        list = libcurl.slist_append(list, "Grpc-Metadata-hasleader: true");
    } else {
        list = libcurl.slist_append(list, "Expect:");
    }
    if (null_if_empty(post->token) != NULL) {
        char *header;
        if (asprintf(&header, "Authorization: %s", post->token) < 0) {
            libcurl.slist_free_all(list);
            return -ENOMEM;
        }
        list = libcurl.slist_append(list, header);
        free(header);
    }
    request->headers = list;
    libcurl.easy_setopt(request->handle, CURLOPT_HTTPHEADER, list);
    return list != NULL ? 0 : -ENOMEM;
}

int sl_http_copy_file_to_memfd_job(const char *path, const void *unused)
{
    const int file = sl_broker_open_file_job(path, unused);
    if (file < 0)
        return file;
    const int copy = memfd_create("copy", MFD_CLOEXEC);
    const int error = copy < 0 || sendfile(copy, file, NULL, SL_PEM_FILE_BYTES) < 0 ? -errno : 0;
    close(file);
    if (error != 0 && copy >= 0)
        close(copy);
    return error != 0 ? error : copy;
}

/*
 * Return the path by which libcurl can open a TLS file, or NULL if there is no file. One that only
 * the broker can read is copied to a memfd. Its descriptor number stays the same, because libcurl
 * reuses a connection only if the paths match.
 */
static const char *expose_tls_file(const char *path, struct tls_copy *copy)
{
    if (null_if_empty(path) == NULL)
        return NULL;
    const bool needs_copy =
        sl_broker_has_job(sl_http_copy_file_to_memfd_job, path) && access(path, R_OK) != 0;
    const int fresh =
        needs_copy ? sl_broker_run_job(sl_http_copy_file_to_memfd_job, path, NULL) : -1;
    if (fresh > 0 && copy->fd != 0) {
        dup3(fresh, copy->fd, O_CLOEXEC);
        close(fresh);
    } else if (fresh > 0) {
        copy->fd = fresh;
        snprintf(copy->path, sizeof(copy->path), "/proc/self/fd/%d", fresh);
    }
    return fresh > 0 ? copy->path : path;
}

static int set_body(struct sl_http_request *request, const struct sl_http_post *post)
{
    CURL *handle = request->handle;
    size_t bytes = strlen(post->body);
    libcurl.easy_setopt(handle, CURLOPT_POST, 1l);
    if (!post->stays_open) {
        libcurl.easy_setopt(handle, CURLOPT_POSTFIELDSIZE, (long)bytes);
        return libcurl.easy_setopt(handle, CURLOPT_COPYPOSTFIELDS, post->body) == CURLE_OK
                   ? 0
                   : -ENOMEM;
    }
    libcurl.easy_setopt(handle, CURLOPT_READFUNCTION, fill_upload_buffer);
    libcurl.easy_setopt(handle, CURLOPT_READDATA, request);
    request->upload_at = request->upload_bytes = 0;
    return sl_http_send(request, post->body) ? 0 : -EMSGSIZE;
}

static void set_transport_options(struct sl_http_request *request, const struct sl_http_post *post)
{
    CURL *handle = request->handle;
    const struct sl_http_identity *files = &request->http->identity;
    struct tls_copy *copies = request->http->copies;
    sl_libcurl_configure(libcurl.easy_setopt, handle, expose_tls_file(files->ca, &copies[0]),
                         request->error);
    libcurl.easy_setopt(handle, CURLOPT_SSLCERT, expose_tls_file(files->certificate, &copies[1]));
    libcurl.easy_setopt(handle, CURLOPT_SSLKEY, expose_tls_file(files->key, &copies[2]));
    libcurl.easy_setopt(handle, CURLOPT_URL, post->url);
    /* A stream has no timeout, so it would not notice that an idle connection has died. */
    libcurl.easy_setopt(handle, CURLOPT_FRESH_CONNECT, (long)post->stays_open);
    libcurl.easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS);
    libcurl.easy_setopt(handle, CURLOPT_TIMEOUT_MS, post->timeout_ms);
    libcurl.easy_setopt(handle, CURLOPT_WRITEFUNCTION, handle_body_data);
    libcurl.easy_setopt(handle, CURLOPT_WRITEDATA, request);
    libcurl.easy_setopt(handle, CURLOPT_PRIVATE, request);
}

int sl_http_begin_post(struct sl_http *http, struct sl_http_request *request,
                       const struct sl_http_post *post)
{
    request->http = http;
    request->handle = libcurl.easy_init();
    request->headers = NULL;
    request->is_paused = false;
    request->error[0] = '\0';
    if (request->handle == NULL)
        return -ENOMEM;
    set_transport_options(request, post);
    int error = set_headers(request, post);
    if (error == 0)
        error = set_body(request, post);
    if (error == 0 && libcurl.multi_add_handle(http->multi, request->handle) != CURLM_OK)
        error = -ENOMEM;
    if (error != 0)
        sl_http_cancel(request);
    return error;
}

bool sl_http_send(struct sl_http_request *request, const char *text)
{
    size_t bytes = strlen(text);
    if (request->upload_at != request->upload_bytes || bytes > sizeof(request->upload))
        return false;
    memcpy(request->upload, text, bytes);
    request->upload_at = 0;
    request->upload_bytes = bytes;
    if (request->is_paused)
        libcurl.easy_pause(request->handle, CURLPAUSE_CONT);
    return true;
}

void sl_http_cancel(struct sl_http_request *request)
{
    if (request->handle == NULL)
        return;
    libcurl.multi_remove_handle(request->http->multi, request->handle);
    libcurl.easy_cleanup(request->handle);
    libcurl.slist_free_all(request->headers);
    request->handle = NULL;
}
