/* SPDX-License-Identifier: BSD-3-Clause */
/* The control socket of a real node: which users may use it, and a stopped daemon. */
#include <grp.h>
#include <signal.h>
#include <sys/stat.h>

#include <filesystem>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
class ControlSocket : public LabTest
{
  protected:
    void prepare() override
    {
        build(1);
        node = std::make_unique<Node>(net(), 1);
    }

    std::unique_ptr<Node> node;
};

TEST_F(ControlSocket, HasConfiguredGroupAndMode)
{
    node->start({"--control.group=daemon", "--control.mode=0640"});
    ASSERT_TRUE(await("an answer", [&] { return node->phase() != ""; }));
    struct stat file;
    ASSERT_EQ(stat(node->socket.c_str(), &file), 0);
    EXPECT_EQ(file.st_mode & 0777, 0640u);
    EXPECT_EQ(file.st_gid, getgrnam("daemon")->gr_gid);
    node->process().signal(SIGTERM);
    node->expect_clean_exit();
}

/* Runs `starling COMMAND...` as user nobody, with one supplementary group. */
Process as_nobody(const Node &node, const std::string &group, const Process::Command &command)
{
    Process::Command whole = {"setpriv", "--reuid=65534", "--regid=65534", "--groups=" + group};
    whole.insert(whole.end(), {run_dir() + "/starling", "--socket", node.socket});
    whole.insert(whole.end(), command.begin(), command.end());
    return Process(whole);
}

TEST_F(ControlSocket, IsReadOnlyForUsersOutsideAdminGroup)
{
    /* Other users may not have access to the build directory. */
    std::filesystem::copy_file(SL_CLI_PROGRAM, run_dir() + "/starling");
    node->start({"--control.mode=0666", "--control.admin_group=4711"});
    ASSERT_TRUE(await("an answer", [&] { return node->phase() != ""; }));
    EXPECT_EQ(as_nobody(*node, "4712", {"members"}).wait_exit(), 0);
    Process refused = as_nobody(*node, "4712", {"kv", "set", "load", "1"});
    EXPECT_EQ(refused.wait_exit(), 1);
    EXPECT_NE(refused.err().find("you have read-only access; run as root or as a member of"),
              std::string::npos)
        << refused.err();
    Process leaves = as_nobody(*node, "4712", {"leave"});
    EXPECT_EQ(leaves.wait_exit(), 1);
    Process allowed = as_nobody(*node, "4711", {"kv", "set", "load", "1"});
    EXPECT_EQ(allowed.wait_exit(), 0) << allowed.err();
    EXPECT_TRUE(node->logs("leave by uid 65534"));
    node->process().signal(SIGTERM);
    node->expect_clean_exit();
    std::filesystem::remove(run_dir() + "/starling");
}

TEST_F(ControlSocket, RequestsToSuspendedDaemonTimeOut)
{
    node->start();
    ASSERT_TRUE(await("an answer", [&] { return node->phase() != ""; }));
    node->process().signal(SIGSTOP);
    for (const char *command : {"info", "members", "stats", "leave"}) {
        auto reply = node->run_cli({command, "--timeout", "200ms"});
        EXPECT_EQ(reply->wait_exit(), 3) << command;
        EXPECT_NE(reply->err().find("timed out; check whether"), std::string::npos) << reply->err();
    }
    node->process().signal(SIGCONT);
    ASSERT_TRUE(await("an answer", [&] { return node->phase() != ""; }));
    node->process().signal(SIGTERM);
    node->expect_clean_exit();
}
} // namespace
} // namespace lab
