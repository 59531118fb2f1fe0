/* SPDX-License-Identifier: BSD-3-Clause */
/* The web dashboard in a real browser, connected to a real cluster. */
#include <signal.h>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
const std::string ALL_ALIVE = "All 3 members are alive.";

long long now_ms()
{
    using namespace std::chrono;
    return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

/* Runs starling-web and a browser in a namespace with a private loopback interface. */
class WebDashboard : public LabTest
{
  protected:
    /* Stop the browser with SIGTERM, so that it can terminate its child processes. */
    void TearDown() override
    {
        if (browser) {
            EXPECT_FALSE(HasFailure()) << "the browser:\n"
                                       << browser->out() << browser->err() << "starling-web:\n"
                                       << web->err();
            browser->signal(SIGTERM);
            browser->wait_exit();
            web.reset();
            EXPECT_TRUE(await("the browser's processes have ended", [&] {
                return run({"ip", "netns", "pids", net().name_of("sw")}).empty();
            }));
        }
        LabTest::TearDown();
    }

    void watch(const Node &node)
    {
        const std::string script = SL_SOURCE_ROOT "/tests/page/watch.mjs";
        run({"ip", "-n", net().name_of("sw"), "link", "set", "lo", "up"});
        web.emplace(net().inside("sw", {SL_WEB_PROGRAM, "--socket", node.socket}));
        ASSERT_TRUE(await("starling-web listens", [&] {
            return Process(net().inside("sw", {"bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/7980"}))
                       .wait_exit() == 0;
        }));
        browser.emplace(net().inside("sw", {"node", script, "http://127.0.0.1:7980/"}));
        ASSERT_TRUE(await("a page, or no browser",
                          [&] { return shown_ms(ALL_ALIVE) != 0 || !browser->running(); }));
        if (browser->wait_exit(0) == 77)
            GTEST_SKIP() << browser->out();
        ASSERT_TRUE(browser->running());
    }

    /* Returns when the page last showed this headline, in Unix milliseconds, or 0 if never. */
    long long shown_ms(const std::string &headline) const
    {
        const std::string all = browser->out();
        size_t at = all.rfind(" " + headline + "\n");
        return at == std::string::npos ? 0 : std::stoll(all.substr(all.rfind('\n', at) + 1));
    }

    std::optional<Process> web, browser;
};

TEST_F(WebDashboard, ShowsCrashAndRecovery)
{
    build(3);
    Cluster cluster = start_cluster(net(), 3);
    ASSERT_TRUE(formed(cluster));
    ASSERT_NO_FATAL_FAILURE(watch(*cluster[0]));
    if (IsSkipped())
        return;

    long long killed_ms = now_ms();
    cluster[2]->crash();
    ASSERT_TRUE(await("the crash on the page", [&] { return shown_ms("n3 is dead.") != 0; }));
    RecordProperty("shown_after_ms", std::to_string(shown_ms("n3 is dead.") - killed_ms));

    long long started_ms = now_ms();
    cluster[2]->start();
    ASSERT_TRUE(await("the return on the page", [&] { return shown_ms(ALL_ALIVE) >= started_ms; }));
}

TEST_F(WebDashboard, ShowsIndirectlyReachableMember)
{
    build(3);
    Cluster cluster = start_cluster(net(), 3, SLOW_PROBES);
    ASSERT_TRUE(formed(cluster));
    ASSERT_NO_FATAL_FAILURE(watch(*cluster[0]));
    if (IsSkipped())
        return;

    net().block("10.77.0.1", "10.77.0.2");
    EXPECT_TRUE(await("the member on the page",
                      [&] { return shown_ms("n2 is unreachable from this node.") != 0; }));
}
} // namespace
} // namespace lab
