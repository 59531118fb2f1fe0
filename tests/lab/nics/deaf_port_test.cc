/* SPDX-License-Identifier: BSD-3-Clause */
/* A device that stops working without an event. deaf_watch_test.cc covers the rules. */
#include "tests/lab/nics/model_fixture.h"

namespace lab
{
namespace
{
class NicDeaf : public ModelNic
{
  protected:
    /* The node keeps sending, because it looks for a seed that does not exist. */
    void start_and_break(Node &node, const std::string &trait)
    {
        start_on_nic(node, trait, {"--join.seeds=10.77.0.2"});
        ASSERT_TRUE(answers("10.77.0.1"));
        set_cable(node, "down");
        ASSERT_TRUE(node.await_alarm("link-down"));
        set_cable(node, "up");
    }
};

TEST_F(NicDeaf, PortIsRestartedWhileDaemonKeepsRunning)
{
    Node node(net(), 1);
    start_and_break(node, "silent-reset");
    ASSERT_TRUE(node.logs("restarted the device"));
    EXPECT_TRUE(answers("10.77.0.1"));
    stop(node);
}

TEST_F(NicDeaf, DaemonExitsIfRestartingPortDoesNotHelp)
{
    Node node(net(), 1);
    start_and_break(node, "silent-hang");
    EXPECT_EQ(node.process().wait_exit(AWAIT_SECONDS), 1);
    EXPECT_TRUE(has_logged(node, "restarted the device"));
    EXPECT_TRUE(has_logged(node, "the device still sends and receives nothing"));
}
} // namespace
} // namespace lab
