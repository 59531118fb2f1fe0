/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Startup errors. The daemon must print one line with the cause and the fix, and leave no files
 * behind.
 */
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
class StartupError : public LabTest
{
  protected:
    void prepare() override
    {
        build(2);
        node = std::make_unique<Node>(net(), 1);
    }

    /* Replaces a line of the configuration; returns "FILE:LINE" of it. */
    std::string edit(const std::string &line, const std::string &other)
    {
        std::ifstream in(node->config);
        std::string text((std::istreambuf_iterator<char>(in)), {});
        size_t at = text.find(line + "\n");
        EXPECT_NE(at, std::string::npos) << line;
        std::ofstream(node->config) << text.replace(at, line.size(), other);
        auto number = std::count(text.begin(), text.begin() + (long)at, '\n') + 1;
        return node->config + ":" + std::to_string(number);
    }

    void expect_refusal(int code, const std::vector<std::string> &mentioned)
    {
        auto files = list_files();
        if (!started)
            node->start({"--eal.hugepages=no"});
        EXPECT_EQ(node->process().wait_exit(), code);
        std::string output = node->process().err();
        EXPECT_EQ(std::count(output.begin(), output.end(), '\n'), 1) << output;
        for (const std::string &word : mentioned)
            EXPECT_NE(output.find(word), std::string::npos) << word << " is not in: " << output;
        EXPECT_EQ(node->process().out(), "");
        EXPECT_EQ(list_files(), files);
        node->expect_nothing_left();
    }

    static std::vector<std::string> list_files()
    {
        std::vector<std::string> names;
        for (const auto &entry : std::filesystem::directory_iterator(run_dir()))
            names.push_back(entry.path().filename());
        std::sort(names.begin(), names.end());
        return names;
    }

    std::unique_ptr<Node> node;
    bool started = false;
};

/* DPDK fails with EAGAIN if it cannot see the kernel's modules, as in some containers. */
TEST_F(StartupError, MissingSysfsFailsDpdkInit)
{
    node->start(
        {}, {"unshare", "--mount", "sh", "-c", "mount -t tmpfs none /sys && exec \"$@\"", "sh"});
    EXPECT_EQ(node->process().wait_exit(), 1);
    EXPECT_TRUE(node->logs("DPDK did not start"));
}

TEST_F(StartupError, UnknownOptionIsReportedWithLine)
{
    std::string where = edit("mtu = 1500", "color = red");
    expect_refusal(2, {where, "color"});
}

TEST_F(StartupError, InvalidValueIsReportedWithLine)
{
    std::string where = edit("max_pause = 200ms", "max_pause = soon");
    expect_refusal(2, {where, "max_pause", "soon"});
}

TEST_F(StartupError, MissingAddressPreventsStartup)
{
    edit("address = 10.77.0.1/24", "");
    expect_refusal(2, {node->config, "address"});
}

TEST_F(StartupError, MissingConfigFilePreventsStartup)
{
    std::filesystem::remove(node->config);
    expect_refusal(2, {node->config, "--config"});
}

TEST_F(StartupError, MissingInterfacePreventsStartup)
{
    std::string where = edit("device = af_packet:eth0", "device = af_packet:eth9");
    expect_refusal(1, {where, "eth9", "ip link"});
}

TEST_F(StartupError, Ipv4AddressSharedWithKernelIsRejected)
{
    net().bash("ip -n ${LAB}1 address add 10.77.0.1/16 dev eth0");
    expect_refusal(1, {node->config, "the kernel has 10.77.0.1 on eth0", "port.device = udp"});
}

TEST_F(StartupError, Ipv6AddressSharedWithKernelIsRejected)
{
    net().bash("lab_quietly ${LAB}1 sysctl -w net.ipv6.conf.all.disable_ipv6=0 "
               "net.ipv6.conf.eth0.disable_ipv6=0\n"
               "ip -n ${LAB}1 address add fd00:77::1/64 dev eth0 nodad");
    edit("mtu = 1500", "mtu = 1500\naddress6 = fd00:77::1/64");
    expect_refusal(1, {node->config, "the kernel has fd00:77::1 on eth0"});
}

TEST_F(StartupError, UnprivilegedStartNamesMissingCapability)
{
    chmod(node->config.c_str(), 0644);
    started = true;
    node->start({"--security.encryption=off"}, /* it may not read the key file either */
                {"setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"});
    expect_refusal(1, {node->config, "permission denied", "CAP_NET_RAW"});
}

TEST_F(StartupError, ControlSocketInUseIsReportedWithPid)
{
    Node other(net(), 2);
    other.start({"--control.socket=" + node->socket});
    ASSERT_TRUE(await("n2 is up", [&] { return node->phase() != ""; }));
    expect_refusal(1, {node->socket, std::to_string(other.process().pid()), "[control] socket"});
    EXPECT_NE(node->phase(), "") << "the first still answers";
    other.process().signal(SIGTERM);
    EXPECT_EQ(other.process().wait_exit(), 0);
}

TEST_F(StartupError, MissingSocketDirectoryPreventsStartup)
{
    edit("socket = " + node->socket, "socket = " + run_dir() + "/no/where/socket");
    expect_refusal(1, {"/no/where/socket", "[control] socket"});
}

TEST_F(StartupError, TooFewHugePagesPreventStartup)
{
    edit("hugepages = no", "hugepages = yes");
    edit("memory = 112MiB", "memory = 1000000MiB");
    started = true;
    node->start();
    expect_refusal(1, {"huge", "memory"});
}
} // namespace
} // namespace lab
