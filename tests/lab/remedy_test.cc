/* SPDX-License-Identifier: BSD-3-Clause */
/* Each test causes a fault and applies the fix that the message suggests. See REMEDIES.md. */
#include <filesystem>
#include <fstream>

#include "lib/base/hash.h"
#include "lib/base/version.h"
#include "lib/crypto/aead/aead.h"
#include "lib/wire/frame.h"
#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
class Remedy : public LabTest
{
  protected:
    void prepare() override
    {
        build(3);
        first = std::make_unique<Node>(net(), 1);
        node = std::make_unique<Node>(net(), 2);
        first->start({FAST_RETRY});
    }

    /* Performs a rolling restart. */
    void restart(const std::vector<Node *> &nodes, const Flags &flags)
    {
        for (Node *one : nodes) {
            one->process().signal(SIGTERM);
            one->expect_clean_exit();
            one->start(flags);
        }
    }

    /* Sets `count` keys. Each 900-byte value needs a frame of its own. */
    void set_values(const Node &originator, int count, const std::string &prefix = "k")
    {
        const std::string file = run_dir() + "/value";
        std::ofstream(file) << std::string(900, 'v');
        for (int i = 0; i < count; i++)
            EXPECT_EQ(originator.run_cli({"kv", "set", prefix + std::to_string(i), "--file", file})
                          ->wait_exit(),
                      0);
        std::filesystem::remove(file);
    }

    testing::AssertionResult joins(const std::string &name = "n2")
    {
        return await("n1 sees " + name, [&] { return first->status_of(name) == "alive"; });
    }

    /* Shortens the join retry interval. Alarms about a rejected node clear after six intervals. */
    const std::string FAST_RETRY = "--protocol.join_retry_max=500ms";

    /* Runs the command that the last message has between back quotes. */
    void run_suggested_command()
    {
        std::string output = node->process().err();
        size_t end = output.rfind('`'), begin = output.rfind('`', end - 1) + 1;
        ASSERT_LT(begin, end) << output;
        run(net().inside("2", {"bash", "-c", output.substr(begin, end - begin)}));
    }

    std::unique_ptr<Node> first, node;
};

TEST_F(Remedy, StartingSeedClearsNotJoined)
{
    first->crash();
    node->start();
    EXPECT_TRUE(node->logs("no seed is responding"));
    first->start();
    EXPECT_TRUE(joins());
    EXPECT_TRUE(node->logs("cleared (not-joined)"));
}

TEST_F(Remedy, SettingGatewayReachesSeedInOtherSubnet)
{
    net().bash("for network in 77 78; do\n"
               "    ip -n ${LAB}sw address add 10.$network.0.254/24 dev br0\n"
               "done\n"
               "lab_quietly ${LAB}sw sysctl -w net.ipv4.ip_forward=1");
    first->crash();
    first->start({"--port.gateway=10.77.0.254"});
    node->start({"--port.address=10.78.0.2/24"});
    EXPECT_TRUE(node->logs("is on a different subnet (10.77.0.1:7947); no gateway is set"));
    node->crash();
    node->start({"--port.address=10.78.0.2/24", "--port.gateway=10.78.0.254"});
    EXPECT_TRUE(joins());
}

TEST_F(Remedy, UdpDeviceOrDifferentIpResolvesAddressConflictWithKernel)
{
    net().bash("ip -n ${LAB}2 address add 10.77.0.2/24 dev eth0");
    node->start();
    EXPECT_EQ(node->process().wait_exit(), 1);
    EXPECT_NE(node->process().err().find("port.device = udp"), std::string::npos);
    node->start({"--port.device=udp"});
    EXPECT_TRUE(joins());
    node->crash();
    node->start({"--port.address=10.77.0.102/24"});
    EXPECT_TRUE(joins());
    EXPECT_EQ(node->process().err().find("kernel-address-conflict"), std::string::npos);
}

/* Corrects one mismatched setting at a time. The first node's alarm must name each one. */
TEST_F(Remedy, MatchingClusterNameEncryptionAndKeyAllowsJoin)
{
    const std::string other_keys = run_dir() + "/other.keys";
    run({SL_CLI_PROGRAM, "keygen", other_keys});
    const struct {
        std::string alarm, text, flag;
    } mistakes[] = {
        {"config-mismatch", "dropping packets from a cluster", "--cluster.name=other"},
        {"config-mismatch", "dropping unencrypted packets", "--security.encryption=off"},
        {"key-unknown", "dropping packets encrypted", "--security.key_file=" + other_keys}};
    for (const auto &mistake : mistakes) {
        node->start({mistake.flag});
        EXPECT_TRUE(first->await_output({"info"}, mistake.text));
        EXPECT_NE(first->alarm(mistake.alarm).find("from 10.77.0.2:7947)"), std::string::npos);
        node->crash();
    }
    node->start();
    EXPECT_TRUE(joins());
    for (const auto &mistake : mistakes)
        EXPECT_TRUE(first->await_alarm_cleared(mistake.alarm));
    std::filesystem::remove(other_keys);
}

/* The command in the alarm's advice must find the forging process on the reported host. */
TEST_F(Remedy, StoppingForgerClearsAuthFailed)
{
    net().bash("ip -n ${LAB}3 address add 10.77.0.3/24 dev eth0");
    ASSERT_TRUE(await("it is up", [&] { return first->phase() != ""; }));
    sl_header header = {};
    header.type = SL_FRAME_PING;
    header.suite = SL_SUITE_AES_128_GCM;
    header.key_id = (uint16_t)std::stoul(first->info("security").substr(15, 4), nullptr, 16);
    header.cluster_id = sl_cluster_from_name("demo").id;
    header.sender_id = header.counter = header.boot_salt = 1;
    uint8_t frame[SL_HEADER_BYTES + SL_PROBE_BODY_BYTES] = {};
    sl_header_write(frame, &header);
    std::string hex;
    for (uint8_t byte : frame) {
        char text[3];
        snprintf(text, sizeof(text), "%02x", byte);
        hex += text;
    }
    Process forger(
        net().inside("3", {"python3", "-c",
                           "import socket, sys, time\n"
                           "udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)\n"
                           "while True:\n"
                           "    udp.sendto(bytes.fromhex(sys.argv[1]), ('10.77.0.1', 7947))\n"
                           "    time.sleep(0.1)\n",
                           hex}));
    EXPECT_TRUE(first->await_alarm("auth-failed"));
    EXPECT_NE(first->alarm("auth-failed").find("(from 10.77.0.3:"), std::string::npos);
    std::string programs = run(net().inside("3", {"ss", "-uapn"}));
    size_t pid = programs.find("pid=");
    ASSERT_NE(pid, std::string::npos) << programs;
    EXPECT_EQ(std::stoi(programs.substr(pid + 4)), forger.pid());
    forger.signal(SIGTERM);
    EXPECT_TRUE(first->await_alarm_cleared("auth-failed"));
}

TEST_F(Remedy, DisablingGroOnPathStopsCoalescing)
{
    /* Linux enables these offloads by default, so coalesced packets reach the node unsplit. */
    net().bash("for port in p1 p2; do ip netns exec ${LAB}sw ethtool -K $port tx on rx on sg on "
               "gso on tso on gro on; done\n"
               "for node in 1 2; do ip netns exec ${LAB}$node ethtool -K eth0 tx on rx on sg on "
               "gso on tso on gro on; done\n"
               "ip netns exec ${LAB}sw bash -c '"
               "ethtool -K p2 rx-udp-gro-forwarding on\n"
               "echo 50000 >/sys/class/net/p2/gro_flush_timeout\n"
               "echo 2 >/sys/class/net/p2/napi_defer_hard_irqs'");
    node->start();
    EXPECT_TRUE(joins());
    set_values(*node, 40);
    /*
     * Coalescing is detected only for large back-to-back datagrams. Whether the node sends any
     * depends on load, so send some from its host as well.
     */
    net().bash("ip -n ${LAB}2 address add 10.77.0.102/24 dev eth0");
    ASSERT_TRUE(await("n1 receives merged frames", [&] {
        run(net().inside("2", {"bash", "-c",
                               "for i in {1..8}; do printf %900s; done >/dev/udp/10.77.0.1/7947"}));
        return !first->alarm("gro-enabled").empty();
    }));
    std::string advice = first->alarm("gro-enabled");
    size_t begin = advice.find('`') + 1;
    std::string command = advice.substr(begin, advice.find('`', begin) - begin);
    command.replace(command.find("INTERFACE"), strlen("INTERFACE"), "p2");
    net().bash("lab_quietly ${LAB}sw " + command);
    first->crash();
    first->start({FAST_RETRY, "--join.seeds=10.77.0.2"});
    EXPECT_TRUE(first->await_output({"kv", "list"}, "k39"));
    EXPECT_EQ(first->dropped("GRO_COALESCED"), 0);
}

TEST_F(Remedy, RaisingMaxMembersClearsMemberLimit)
{
    Node last(net(), 3);
    first->crash();
    for (Node *one : {first.get(), node.get()})
        one->start({FAST_RETRY, "--protocol.max_members=2"});
    ASSERT_TRUE(joins());
    last.start();
    EXPECT_TRUE(first->await_alarm("member-limit"));
    restart({first.get(), node.get()}, {"--protocol.max_members=4"});
    for (Node *one : {first.get(), node.get(), &last}) {
        EXPECT_TRUE(await(one->name + " sees all", [&] { return one->alive({"n1", "n2", "n3"}); }));
        EXPECT_TRUE(one->await_alarm_cleared("member-limit"));
    }
}

TEST_F(Remedy, MatchingOptionsClearConfigMismatch)
{
    const auto names = [](Node &at, const std::string &member, const std::string &key) {
        const std::string text = "member '" + member + "' and this node differ in " + key;
        return await(text,
                     [&] { return at.alarm("config-mismatch").find(text) != std::string::npos; });
    };
    node->start();
    for (const std::string setting :
         {"cluster.profile=wan", "protocol.max_pause=7s", "protocol.probe_interval=40ms",
          "protocol.gossip_interval=20ms", "protocol.max_udp_payload=900"}) {
        const std::string key = setting.substr(0, setting.find('='));
        ASSERT_TRUE(joins());
        restart({node.get()}, {"--" + setting});
        EXPECT_TRUE(names(*first, "n2", key));
        EXPECT_TRUE(names(*node, "n1", key));
    }
    restart({node.get()}, {});
    EXPECT_TRUE(joins());
    EXPECT_TRUE(first->await_alarm_cleared("config-mismatch"));
    EXPECT_TRUE(first->await_output(
        {"members", "--json", "--name", "n2"},
        "\"" + std::string(sl_build_version, strcspn(sl_build_version, "-~+")) + "\""));
}

TEST_F(Remedy, LoweringMaxUdpPayloadClearsPmtuReduced)
{
    net().bash("lab_chain long\n"
               "lab_quietly ${LAB}sw nft 'add rule bridge lab long ip length > 1000 drop'");
    node->start();
    ASSERT_TRUE(joins());
    EXPECT_TRUE(await("long frames are missed", [&] {
        set_values(*node, 1);
        return first->alarm("pmtu-reduced") + node->alarm("pmtu-reduced") != "";
    }));
    restart({first.get(), node.get()}, {"--protocol.max_udp_payload=900"});
    EXPECT_TRUE(joins());
    EXPECT_EQ(node->run_cli({"kv", "set", "load", "750"})->wait_exit(), 0);
    EXPECT_TRUE(first->await_output({"kv", "get", "n2", "load"}, "750"));
    EXPECT_TRUE(first->await_alarm_cleared("pmtu-reduced"));
}

TEST_F(Remedy, RaisingBandwidthLimitStopsThrottling)
{
    const auto capped = [](const std::string &cap, const std::string &state_cap) {
        return Flags{"--protocol.bandwidth_limit=" + cap, "--protocol.join_bandwidth_limit=" + cap,
                     "--protocol.state_bandwidth_limit=" + state_cap};
    };
    first->crash();
    first->start(capped("20000", "shared"));
    node->start(capped("20000", "shared"));
    ASSERT_TRUE(joins());
    EXPECT_TRUE(await("the cap is reached", [&] {
        set_values(*node, 10, "tag/t"); // unlike other keys, tags are gossiped
        return node->alarm("bandwidth-limited") != "";
    }));
    EXPECT_TRUE(await("changes wait", [&] {
        set_values(*node, 25);
        return node->alarm("state-throttled") != "";
    }));
    restart({first.get(), node.get()}, capped("1MB", "1MB"));
    EXPECT_TRUE(joins());
    set_values(*node, 30);
    EXPECT_TRUE(first->await_output({"kv", "list"}, "k29"));
    EXPECT_EQ(node->dropped("BANDWIDTH_LIMIT"), 0);
    EXPECT_TRUE(node->await_alarm_cleared("bandwidth-limited"));
    EXPECT_TRUE(node->await_alarm_cleared("state-throttled"));
}

TEST_F(Remedy, HigherMessageLimitStopsDrops)
{
    const auto send_burst = [&](char fill) {
        for (int i = 0; i < 4; i++)
            first->run_cli({"send", "n2", std::string(500, fill)})->wait_exit();
    };
    node->start({"--protocol.message_bandwidth_limit=722"});
    ASSERT_TRUE(joins());
    EXPECT_TRUE(await("messages are dropped", [&] {
        send_burst('a');
        return node->alarm("messages-dropped") != "";
    }));
    restart({node.get()}, {"--protocol.message_bandwidth_limit=none"});
    ASSERT_TRUE(joins());
    /* Messages are not retransmitted, and n1 may not have learned of the restart yet. */
    EXPECT_TRUE(await("a burst arrives", [&] {
        send_burst('b');
        return node->run_cli({"events", "--user"})->out().find("bbbb") != std::string::npos;
    }));
    EXPECT_EQ(node->dropped("MESSAGE_RATE"), 0);
}

/* n2 learns of n3 through n1, which stores no tags. */
TEST_F(Remedy, RestoringPathToMemberClearsTagsMissing)
{
    first->crash();
    first->start({"--protocol.max_kv_keys=0"});
    Node tagged(net(), 3);
    tagged.start({"--node.tags=role=web,rack=7"});
    ASSERT_TRUE(joins("n3"));
    net().bash("lab_loss 2 3 100 && lab_loss 3 2 100");
    node->start({});
    ASSERT_TRUE(node->await_alarm("tags-missing"));
    EXPECT_NE(node->alarm("tags-missing").find("not arrived: n3;"), std::string::npos);
    EXPECT_TRUE(await("it is ready", [&] { return node->phase() == "member"; }));
    EXPECT_EQ(node->status_of("n3"), "pending");
    EXPECT_EQ(node->process().err().find("no seed is responding"), std::string::npos);
    net().bash("lab_loss 2 3 0 && lab_loss 3 2 0");
    EXPECT_TRUE(node->await_alarm_cleared("tags-missing"));
    EXPECT_TRUE(await("n3 is up", [&] { return node->status_of("n3") == "alive"; }));
}

TEST_F(Remedy, RaisingEventAndKeyLimitsClearsStateFull)
{
    node->start({FAST_RETRY, "--protocol.max_events=8"});
    ASSERT_TRUE(joins());
    EXPECT_EQ(first->run_cli({"send-event", "deploy", std::string(500, 'p')})->wait_exit(), 0);
    EXPECT_TRUE(node->await_alarm("state-full"));
    restart({node.get()}, {FAST_RETRY, "--protocol.max_kv_member_keys=2"});
    ASSERT_TRUE(joins());
    EXPECT_EQ(first->run_cli({"send-event", "scale", std::string(500, 'p')})->wait_exit(), 0);
    EXPECT_TRUE(node->await_output({"events", "--user"}, "scale"));
    EXPECT_EQ(node->alarm("state-full"), "");
    set_values(*first, 5);
    EXPECT_TRUE(node->await_alarm("state-full"));
    restart({node.get()}, {FAST_RETRY});
    for (const char *key : {"k0", "k1", "k2", "k3", "k4"})
        EXPECT_TRUE(node->await_output({"kv", "list"}, key));
    EXPECT_EQ(node->alarm("state-full"), "");
}

TEST_F(Remedy, RaisingMemlockLimitAllowsStartup)
{
    auto start = [&](const std::string &limit) {
        node->start({}, {"bash", "-c",
                         "ulimit -l " + limit +
                             " && exec setpriv --bounding-set=-ipc_lock --inh-caps=-all \"$@\"",
                         "bash"});
    };
    start("64");
    EXPECT_EQ(node->process().wait_exit(), 1);
    EXPECT_TRUE(node->logs("`ulimit -l unlimited`"));
    start("hard");
    EXPECT_TRUE(joins());
}

TEST_F(Remedy, UnloadingForeignXdpProgramOrUsingAfPacketAllowsStartup)
{
    if (Process({"clang-22", "--version"}).wait_exit() != 0)
        GTEST_SKIP() << "clang compiles the program";
    std::string file = run_dir() + "/pass";
    std::ofstream(file + ".c") << "__attribute__((section(\"xdp\"), used)) int pass(void *c) "
                                  "{ return 2; }\n";
    run({"clang-22", "-O2", "-g", "-target", "bpf", "-c", file + ".c", "-o", file + ".o"});
    net().bash("ip -n ${LAB}2 link set dev eth0 xdp obj " + file + ".o sec xdp");
    for (const char *port : {"af_xdp:eth0,shared", "af_xdp:eth0"}) {
        node->start({std::string("--port.device=") + port});
        EXPECT_EQ(node->process().wait_exit(), 1);
    }
    node->start();
    EXPECT_TRUE(joins()) << "over af_packet";
    node->crash();
    node->start({"--port.device=af_xdp:eth0"});
    EXPECT_EQ(node->process().wait_exit(), 1) << "the other program is still there";
    run_suggested_command();
    std::filesystem::remove(file + ".c");
    std::filesystem::remove(file + ".o");
    node->start({"--port.device=af_xdp:eth0"});
    EXPECT_TRUE(node->logs("is up on af_xdp:eth0"));
    EXPECT_TRUE(node->logs("joined"));
}

TEST_F(Remedy, SettingHostnameAllowsJoin)
{
    node->start({"--node.name="},
                {"unshare", "--uts", "bash", "-c", "hostname localhost; exec \"$@\"", "bash"});
    EXPECT_TRUE(node->logs("still 'localhost'"));
    run({"nsenter", "--uts", "--target", std::to_string(node->process().pid()), "hostname", "box"});
    EXPECT_TRUE(joins("box"));
    std::filesystem::remove(run_dir() + "/demo.box.saved");
}
} // namespace
} // namespace lab
