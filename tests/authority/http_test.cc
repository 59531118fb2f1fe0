// SPDX-License-Identifier: BSD-3-Clause
// A hung DNS resolver must not block the requesting thread.
#include "ports/modules/authority/http.h"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include <chrono>
#include <condition_variable>
#include <cstring>
#include <mutex>

namespace
{
const char *const HANGING = "hanging.invalid";

/* Shared with the resolver's thread, which may outlive the test. */
std::mutex mutex;
std::condition_variable changed;
bool is_resolving, is_released, has_given_up;
} // namespace

/* Replaces the C library's function. Only a failing test waits until it times out. */
extern "C" int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                           struct addrinfo **out)
{
    using Function =
        int (*)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    static const Function real = (Function)dlsym(RTLD_NEXT, "getaddrinfo");
    if (name == nullptr || strcmp(name, HANGING) != 0)
        return real(name, service, hints, out);
    std::unique_lock<std::mutex> lock(mutex);
    is_resolving = true;
    changed.notify_all();
    has_given_up = !changed.wait_for(lock, std::chrono::seconds(10), [] { return is_released; });
    return EAI_AGAIN;
}

TEST(Http, CancelDoesNotWaitForDnsLookup)
{
    struct sl_loop loop;
    struct sl_http *http;
    const struct sl_http_identity nobody = {};
    struct sl_http_request request = {};
    struct sl_http_post post = {};
    std::string url = std::string("http://") + HANGING + ":1/";
    post.url = url.c_str();
    post.body = "";
    ASSERT_EQ(sl_loop_open(&loop), 0);
    if (sl_http_open(&http, &loop, &nobody) != 0)
        GTEST_SKIP() << "libcurl is not installed";
    ASSERT_EQ(sl_http_begin_post(http, &request, &post), 0);
    sl_loop_run_once(&loop, 1000);
    {
        std::unique_lock<std::mutex> lock(mutex);
        changed.wait(lock, [] { return is_resolving; });
    }
    sl_http_cancel(&request);
    sl_http_close(http);
    sl_loop_close(&loop);
    std::lock_guard<std::mutex> lock(mutex);
    EXPECT_FALSE(has_given_up);
    is_released = true;
    changed.notify_all();
}
