/* SPDX-License-Identifier: BSD-3-Clause */
/* Following the advice of a file or log alarm must clear it. See tests/REMEDIES.md. */
#include <fcntl.h>

#include "tests/dpdk/daemon/daemon_fixture.h"

namespace
{
class DaemonRemedy : public Daemon
{
  protected:
    /* Restart the daemon and return its alarms once it has formed a cluster. */
    std::string alarms_after_restart(const std::vector<std::string> &flags)
    {
        kill(child, SIGTERM);
        EXPECT_EQ(wait_for_exit(), 0) << log_text;
        log_text.clear();
        start(flags);
        EXPECT_TRUE(wait_for_log("bootstrapped cluster")) << log_text;
        std::string info = run_cli("info");
        size_t at = info.find("alarm ");
        return at != std::string::npos ? info.substr(at) : "";
    }
};

TEST_F(DaemonRemedy, WritableCacheFileClearsPolicyAlarm)
{
    run_cli("cert init-authority " + directory + "/ca.key");
    const std::vector<std::string> authority = {
        "--security.authority_key_file", directory + "/ca.key.pub", "--authority.cache_file"};
    auto flags = authority;
    flags.push_back(directory + "/no/where/facts");
    start(flags);
    EXPECT_TRUE(wait_for_log("save-failed: ")) << log_text;
    flags.back() = directory + "/facts";
    EXPECT_EQ(alarms_after_restart(flags), "");
}

TEST_F(DaemonRemedy, PolicyCacheDefaultsToStateDirectory)
{
    const std::string state = directory + "/state";
    const std::vector<std::string> flags = {"--security.authority_key_file",
                                            directory + "/ca.key.pub"};
    run_cli("cert init-authority " + directory + "/ca.key");
    setenv("STATE_DIRECTORY", (state + ":/other").c_str(), 1);
    start(flags);
    EXPECT_TRUE(wait_for_log(state + "/policy.saved: ")) << log_text;
    std::filesystem::create_directory(state);
    EXPECT_EQ(alarms_after_restart(flags), "");
    EXPECT_TRUE(std::filesystem::exists(state + "/policy.saved"));
    unsetenv("STATE_DIRECTORY");
}

TEST_F(DaemonRemedy, ReloadingRenewedCertificateClearsAlarm)
{
    const std::string authority = directory + "/ca.key", own = directory + "/node.key";
    run_cli("cert init-authority " + authority);
    std::string made = run_cli("cert keygen " + own),
                public_key = made.substr(made.find('\n') + 1, 64);
    auto sign = [&](const std::string &file, const std::string &days) {
        return run_cli("cert sign " + directory + "/" + file + " --authority " + authority +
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
                                      directory + "/node.cert"};
    sign("node.cert", "1");
    start(flags);
    EXPECT_TRUE(wait_for_log("cert-expiring: this node's certificate expires within 1 day"))
        << log_text;
    EXPECT_NE(sign("node.cert", "365").find("choose another file name"), std::string::npos);
    sign("new.cert", "365");
    std::filesystem::rename(directory + "/new.cert", directory + "/node.cert");
    EXPECT_NE(run_cli("reload").find("security.cert_file"), std::string::npos);
    EXPECT_TRUE(wait_for_log("cleared (cert-expiring)")) << log_text;
    EXPECT_EQ(run_cli("reload").find("security.cert_file"), std::string::npos);
}

/* A full pipe simulates a journal that is blocked by a full disk. */
TEST_F(DaemonRemedy, UnblockedLogReportsDroppedLinesAndClearsAlarm)
{
    start();
    ASSERT_TRUE(wait_for_log("bootstrapped cluster")) << log_text;
    ASSERT_GT(fcntl(out, F_SETPIPE_SZ, 4096), 0);
    while (run_cli("info").find("alarm        logs-dropped") == std::string::npos)
        run_cli("reload");
    EXPECT_TRUE(wait_for_log("log messages were dropped")) << log_text;
    EXPECT_TRUE(wait_for_log("cleared (logs-dropped)")) << log_text;
    EXPECT_EQ(run_cli("info").find("logs-dropped"), std::string::npos);
}
} // namespace
