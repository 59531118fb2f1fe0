/* SPDX-License-Identifier: BSD-3-Clause */
/* Alarms of a daemon's own files and of its log, each ended as its advice says. tests/REMEDIES.md
 * lists them. */
#include <fcntl.h>

#include "tests/dpdk/daemon/daemon_fixture.h"

namespace
{
class DaemonRemedy : public Daemon
{
  protected:
    /* Starts again, and returns the alarms once it is a member. */
    std::string alarms_after_restart(const std::vector<std::string> &flags)
    {
        kill(child, SIGTERM);
        EXPECT_EQ(ends(), 0) << said;
        said.clear();
        start(flags);
        EXPECT_TRUE(says("bootstrapped cluster")) << said;
        std::string info = ask("info");
        size_t at = info.find("alarm ");
        return at != std::string::npos ? info.substr(at) : "";
    }
};

TEST_F(DaemonRemedy, PoliciesAreSavedOnceTheFileCanBeWritten)
{
    ask("cert init-authority " + folder + "/ca.key");
    const std::vector<std::string> authority = {"--security.authority_key_file",
                                                folder + "/ca.key.pub", "--authority.cache_file"};
    auto flags = authority;
    flags.push_back(folder + "/no/where/facts");
    start(flags);
    EXPECT_TRUE(says("policy-save-failed: ")) << said;
    flags.back() = folder + "/facts";
    EXPECT_EQ(alarms_after_restart(flags), "");
}

TEST_F(DaemonRemedy, ACertificateThatEndsSoonIsReplacedByANewOne)
{
    const std::string authority = folder + "/ca.key", own = folder + "/node.key";
    ask("cert init-authority " + authority);
    std::string made = ask("cert keygen " + own), public_key = made.substr(made.find('\n') + 1, 64);
    auto sign = [&](const std::string &file, const std::string &days) {
        return ask("cert sign " + folder + "/" + file + " --authority " + authority +
                   " --cluster test --name self --days " + days + " --key " + public_key);
    };
    std::vector<std::string> flags = {"--security.signing",
                                      "yes",
                                      "--security.node_key_file",
                                      own,
                                      "--security.authority_key_file",
                                      authority + ".pub",
                                      "--authority.cache_file",
                                      "",
                                      "--security.cert_file",
                                      folder + "/node.cert"};
    sign("node.cert", "1");
    start(flags);
    EXPECT_TRUE(says("cert-expiring: this node's certificate expires within 1 day")) << said;
    EXPECT_NE(sign("node.cert", "365").find("choose another name"), std::string::npos);
    sign("new.cert", "365");
    std::filesystem::rename(folder + "/new.cert", folder + "/node.cert");
    EXPECT_NE(ask("reload").find("security.cert_file"), std::string::npos);
    EXPECT_TRUE(says("cleared (cert-expiring)")) << said;
    EXPECT_EQ(ask("reload").find("security.cert_file"), std::string::npos);
}

/* A full pipe stands for a journal on a full disk. */
TEST_F(DaemonRemedy, TheLogGoesOnAndSaysWhatIsMissingOnceItsReaderReads)
{
    start();
    ASSERT_TRUE(says("bootstrapped cluster")) << said;
    ASSERT_GT(fcntl(out, F_SETPIPE_SZ, 4096), 0);
    while (ask("info").find("alarm        logs-dropped") == std::string::npos)
        ask("reload");
    EXPECT_TRUE(says("log messages were dropped")) << said;
    EXPECT_TRUE(says("cleared (logs-dropped)")) << said;
    EXPECT_EQ(ask("info").find("logs-dropped"), std::string::npos);
}
} // namespace
