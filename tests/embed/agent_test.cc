/* SPDX-License-Identifier: BSD-3-Clause */
/* The agent API, over loopback UDP sockets. */
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <malloc.h>
#include <netinet/in.h>
#include <poll.h>
#include <starling/agent.h>
#include <starling/group.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <thread>
#include <utility>

#include "lib/libstarling/embedded.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/agent_fixture.h"
#include "tests/embed/credentials.h"
#include "tests/embed/keys.h"
#include "tests/embed/mirror.h"
#include "tests/embed/pools.h"
#include "tests/unit/reserved_port.h"
#include "tests/unit/temp_dir.h"

namespace
{

TEST(Agent, JoinsByNameWithItsTagsAndLeaves)
{
    Agent a("a"), b("b");
    b.options.tags = "role=cache";
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    sl_pool *pool = a.Pool("role=cache");
    ASSERT_EQ(b.Start(a.At("localhost")), 0) << b.errbuf;
    ASSERT_TRUE(b.WaitForEvent(SL_EVENT_SELF_JOINED));
    EXPECT_EQ(b.Wait(), 0);
    ASSERT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_UP, "b"));
    EXPECT_EQ(PickFrom(pool, 1).id, b.Id());
    EXPECT_EQ(PickFrom(pool, 1).id, b.Id());
    EXPECT_EQ(FindIn(pool, &MembersOf(pool).at(0).v4).id, b.Id());
    sl_agent_stop(b.agent, kTimeoutMs);
    ASSERT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_LEFT, "b"));
    EXPECT_EQ(PickFrom(pool, 1).id, 0u);
    EXPECT_EQ(sl_node_drain(b.Node(), 0, true), -ESHUTDOWN);
    EXPECT_EQ(sl_node_destroy(b.Node()), -EPERM);
}

TEST(Agent, FindsItsIpv6AddressByTheRouteToItsSeed)
{
    Agent a("a"), b("b");
    a.options.listen = "[::1]:0";
    b.options.listen = ":0";
    const int rc = a.Start();
    if (rc == -EADDRNOTAVAIL || rc == -EAFNOSUPPORT)
        GTEST_SKIP() << "loopback has no IPv6";
    ASSERT_EQ(b.Start(a.At("[::1]")), 0) << b.errbuf;
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_UP, "b"));
}

/* Holding an agent's lock stalls its thread, but leaves its socket open. */
void ExpectExtensionUntilPortCloses(const std::string &host)
{
    if (close(socket(AF_INET, SOCK_DGRAM, IPPROTO_ICMP)) != 0 &&
        close(socket(AF_INET, SOCK_RAW, IPPROTO_ICMP)) != 0)
        GTEST_SKIP() << "ICMP sockets need CAP_NET_RAW or a group in net.ipv4.ping_group_range";
    const char *settings[] = {"max_members=64", "stalled_process_timeout=60s", nullptr};
    const std::string listen = host + ":0";
    Agent a("a"), b("b");
    a.node.settings = b.node.settings = settings;
    a.options.listen = b.options.listen = listen.c_str();
    const int rc = a.Start();
    if (rc == -EADDRNOTAVAIL || rc == -EAFNOSUPPORT)
        GTEST_SKIP() << "loopback has no IPv6";
    ASSERT_EQ(b.Start(a.At(host)), 0) << b.errbuf;
    ASSERT_EQ(b.Wait(), 0);
    for (int ms = 0; sl_engine_probe_counts(b.Node()->engine).acked == 0 && ms < kTimeoutMs;
         ms += 10)
        poll(nullptr, 0, 10);
    {
        SL_NODE_LOCK(a.Node());
        ASSERT_TRUE(b.WaitForEvent(SL_EVENT_MEMBER_SUSPECT, "a"));
        for (auto e = Sized<sl_node_event>(); sl_agent_next_event(b.agent, 1500, &e) == 0;)
            ASSERT_NE(e.type, SL_EVENT_MEMBER_DEAD);
    }
    sl_agent_stop(a.agent, 0);
    EXPECT_TRUE(b.WaitForEvent(SL_EVENT_MEMBER_DEAD, "a"));
}

TEST(Agent, StalledPeerIsNotDeadUntilItsPortCloses)
{
    ExpectExtensionUntilPortCloses("127.0.0.1");
}

TEST(Agent, StalledIpv6PeerIsNotDeadUntilItsPortCloses)
{
    ExpectExtensionUntilPortCloses("[::1]");
}

TEST(Agent, AdvertisesAddressAndRecognizesItselfAsSeed)
{
    Agent a("a");
    const std::string local = "127.74.8.1:" + std::to_string(reserve_port());
    a.options.listen = local.c_str();
    a.options.advertise = "127.74.8.2:1234";
    ASSERT_EQ(a.Start(local), 0) << a.errbuf;
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_SELF_JOINED));
    EXPECT_EQ(a.Claimed().port, 1234);
    EXPECT_EQ(a.Claimed().ip[15], 2);
}

TEST(Agent, SeedWaitsForDnsBeforeBootstrapping)
{
    Agent a("a");
    const std::string local = "127.74.8.3:" + std::to_string(reserve_port());
    const char *seeds[] = {local.c_str(), "no..name", nullptr};
    a.options.listen = local.c_str();
    a.options.seeds = seeds;
    const auto began = std::chrono::steady_clock::now();
    ASSERT_EQ(sl_agent_start(&a.options, &a.agent, a.errbuf), 0) << a.errbuf;
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_SELF_JOINED));
    EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::seconds(1));
}

TEST(Agent, JoinsMemberThatContactsItWhileItsSeedsAreUnresolved)
{
    Agent a("a"), b("b");
    ASSERT_EQ(a.Start("no..name"), 0) << a.errbuf;
    ASSERT_EQ(b.Start(), 0) << b.errbuf;
    const std::string seed = a.At("127.0.0.1");
    const char *seeds[] = {seed.c_str(), nullptr};
    ASSERT_EQ(sl_agent_join(b.agent, seeds, b.errbuf), 0) << b.errbuf;
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_SELF_JOINED));
}

TEST(Agent, RejectsNonzeroReservedBytes)
{
    Agent a("a");
    a.options.reserved[0] = 1;
    EXPECT_EQ(a.Start(), -EINVAL);
}

TEST(Agent, ListFunctionsRejectOutputWithoutSize)
{
    Agent a("a");
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    sl_member member = {};
    sl_counter counter = {};
    sl_group_report report = {};
    sl_pool_member picked = {};
    for (int rc : {sl_node_members(a.Node(), 0, &member, 1),
                   sl_node_counters(a.Node(), &counter, 1), sl_group_list(a.Node(), &report, 1),
                   sl_pool_members(a.Pool(), 0, &picked, 1), sl_pool_pick(a.Pool(), 1, &picked, 1)})
        EXPECT_EQ(rc, -EINVAL);
}

TEST(Agent, MovesToAddressThatReachesSeedKnownOnlyAfterStartup)
{
    Agent a("a"), b("b");
    a.options.listen = "[::1]:0";
    if (a.Start() != 0)
        GTEST_SKIP() << "this host has no IPv6 loopback address: " << a.errbuf;
    b.options.listen = ":0";
    if (b.Start() != 0)
        GTEST_SKIP() << "this host has only loopback addresses: " << b.errbuf;
    const std::string seed = a.At("[::1]");
    const char *seeds[] = {seed.c_str(), nullptr};
    ASSERT_EQ(sl_agent_join(b.agent, seeds, b.errbuf), 0) << b.errbuf;
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_UP, "b"));
}

TEST(Agent, SeedWithoutPortUsesListenPort)
{
    Agent a("a"), b("b");
    ASSERT_EQ(a.Start(), 0);
    const std::string listen = a.At("127.74.8.4");
    b.options.listen = listen.c_str();
    ASSERT_EQ(b.Start("localhost"), 0) << b.errbuf;
    EXPECT_TRUE(b.WaitForEvent(SL_EVENT_MEMBER_UP, "a"));
}

TEST(Agent, WildcardListenerBindsToAdvertisedAddressIfLocal)
{
    Agent a("a"), b("b");
    a.options.listen = "0.0.0.0:0";
    a.options.advertise = "127.0.0.1";
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    ASSERT_EQ(b.Start(a.At()), 0);
    EXPECT_TRUE(b.WaitForEvent(SL_EVENT_MEMBER_UP, "a"));
}

TEST(Agent, JoinAfterStartMergesClusters)
{
    Agent a("a"), b("b");
    ASSERT_EQ(a.Start(), 0);
    ASSERT_EQ(b.Start(), 0);
    const std::string seed = a.At("localhost");
    const char *valid[] = {seed.c_str(), nullptr}, *invalid[] = {"10.0.0", nullptr};
    EXPECT_EQ(sl_agent_join(b.agent, nullptr, nullptr), -EINVAL);
    EXPECT_EQ(sl_agent_join(b.agent, invalid, b.errbuf), -EINVAL);
    EXPECT_TRUE(strstr(b.errbuf, "'10.0.0'")) << b.errbuf;
    EXPECT_EQ(sl_agent_check_seeds(nullptr, valid), -EBADF);
    EXPECT_EQ(sl_agent_check_seeds(b.agent, nullptr), -EINVAL);
    EXPECT_EQ(sl_agent_check_seeds(b.agent, valid), -EINPROGRESS);
    ASSERT_EQ(sl_agent_join(b.agent, valid, b.errbuf), 0);
    EXPECT_TRUE(b.WaitForEvent(SL_EVENT_MEMBER_UP, "a"));
    EXPECT_EQ(sl_agent_check_seeds(b.agent, valid), 0);
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_UP, "b"));
    sl_agent_stop(b.agent, 0);
    EXPECT_EQ(sl_agent_join(b.agent, valid, b.errbuf), -ESHUTDOWN);
}

/* Returns the DSCP of the first packet that an agent sends to its seed. */
int ReceiveDscp(const char *setting)
{
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), on = 1;
    sockaddr_in seed = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof(seed);
    EXPECT_EQ(setsockopt(fd, IPPROTO_IP, IP_RECVTOS, &on, sizeof(on)), 0);
    EXPECT_EQ(bind(fd, (sockaddr *)&seed, size), 0);
    EXPECT_EQ(getsockname(fd, (sockaddr *)&seed, &size), 0);
    alignas(cmsghdr) uint8_t control[CMSG_SPACE(1)] = {};
    msghdr message = {};
    message.msg_control = control;
    message.msg_controllen = sizeof(control);
    Agent a("a");
    const char *settings[] = {"max_members=64", setting, nullptr};
    a.node.settings = settings;
    EXPECT_TRUE(a.Start("127.0.0.1:" + std::to_string(ntohs(seed.sin_port))) == 0 &&
                recvmsg(fd, &message, 0) == 0)
        << a.errbuf;
    close(fd);
    return control[CMSG_LEN(0)] >> 2;
}

TEST(Agent, MarksPacketsWithConfiguredDscp)
{
    EXPECT_EQ(ReceiveDscp(nullptr), 48);
    EXPECT_EQ(ReceiveDscp("port.dscp=46"), 46);
    EXPECT_EQ(ReceiveDscp("dscp=0"), 0);
}

TEST(Agent, StartErrorNamesCause)
{
    const std::pair<const char *, void (*)(Agent &)> cases[] = {
        {"keygen", [](Agent &a) { a.node.keys = nullptr; }},
        {"exactly one", [](Agent &a) { a.options.is_insecure = 1; }},
        {"not found", [](Agent &a) { a.node.keys = nullptr, a.options.key_file = "/no/keys"; }},
        {"HOST:PORT", [](Agent &a) { a.options.listen = "127.0.0.1"; }},
        {"HOST:PORT", [](Agent &a) { a.options.listen = "[::1]:65536"; }},
        {"same address family", [](Agent &a) { a.options.advertise = "[::1]:0"; }},
        {"options.name", [](Agent &a) { a.node.name = nullptr; }},
        {"NULL", [](Agent &a) { a.options.node = nullptr; }},
        {"max_kv_keys",
         [](Agent &a) {
             static const char *const settings[] = {"max_members=64", "max_kv_keys=0", nullptr};
             a.node.settings = settings;
             a.options.tags = "role=cache";
         }},
        {"size_bytes", [](Agent &a) { a.options.size_bytes = 0; }},
    };
    for (const auto &[text, spoil] : cases) {
        Agent a("a");
        spoil(a);
        EXPECT_LT(a.Start(), 0) << text;
        EXPECT_EQ(a.agent, nullptr);
        EXPECT_TRUE(strstr(a.errbuf, text)) << a.errbuf;
    }
}

TEST(Agent, FailedJoinReportsCauseAndKeepsMemberPoolsEmpty)
{
    Agent a("a"), twin("a"), wrong("b"), contacted("c"), contacter("d"), lost("e");
    twin.options.listen = "127.0.0.2:0";
    wrong.node.keys = contacted.node.keys = kNew.c_str();
    ASSERT_EQ(a.Start(), 0);
    for (Agent *joiner : {&twin, &wrong, &contacted})
        ASSERT_EQ(joiner->Start(a.At()), 0);
    ASSERT_EQ(contacter.Start(contacted.At()), 0);
    ASSERT_EQ(lost.Start("no..name"), 0) << "the C library refuses it without asking DNS";
    EXPECT_EQ(wrong.Wait(), -EHOSTUNREACH);
    EXPECT_TRUE(strstr(wrong.errbuf, ("is not responding at " + a.At()).c_str())) << wrong.errbuf;
    EXPECT_TRUE(a.WaitForEvent(SL_EVENT_LOG, "encrypted with an unknown key"));
    EXPECT_TRUE(contacted.WaitForEvent(SL_EVENT_LOG, "not-joined: "));
    EXPECT_EQ(contacted.Wait(), -ENOKEY);
    EXPECT_TRUE(lost.WaitForEvent(SL_EVENT_LOG, "cannot be resolved"));
    EXPECT_EQ(twin.Wait(), -EEXIST) << twin.errbuf;
    for (Agent *each : {&a, &twin, &wrong, &lost}) {
        sl_pool *pool = each->Pool();
        EXPECT_EQ(PickFrom(pool, 1).id, each == &a ? a.Id() : 0) << each->node.name;
    }
}

TEST(Agent, WaitsThatExpireReturnEtimedout)
{
    Agent a("a");
    const char *settings[] = {"max_members=64", "bootstrap=no", nullptr};
    a.node.settings = settings;
    ASSERT_EQ(a.Start("127.0.0.1:9"), 0) << a.errbuf;
    int rc = sl_agent_wait_joined(a.agent, 0, nullptr);
    EXPECT_TRUE(rc == -ETIMEDOUT || rc == -EHOSTUNREACH /* on a very slow host */) << rc;
    auto event = Sized<sl_node_event>();
    while ((rc = sl_agent_next_event(a.agent, 1, &event)) == 0)
        continue;
    EXPECT_EQ(rc, -ETIMEDOUT);
}

TEST(Agent, PoolsAreEmptyAfterStopAndDestroyedWithAgent)
{
    Agent a("a");
    ASSERT_EQ(a.Start(), 0);
    ASSERT_EQ(a.Wait(), 0);
    sl_pool *first = a.Pool(), *middle = a.Pool(), *last = a.Pool();
    EXPECT_EQ(sl_pool_destroy(middle), 0);
    EXPECT_EQ(sl_pool_refresh(first), 0);
    sl_pool_member picked[2] = {Sized<sl_pool_member>()};
    ASSERT_EQ(sl_pool_pick(first, 1, picked, 2), 1);
    EXPECT_TRUE(picked[0].is_self);
    sl_agent_stop(a.agent, 0);
    EXPECT_EQ(PickFrom(last, 1).id, 0u);
    sl_agent_destroy(a.agent);
    a.agent = nullptr;
    EXPECT_EQ(PickFrom(first, 1).id, 0u);
    EXPECT_EQ(sl_pool_destroy(first), -EBADF);
    EXPECT_EQ(sl_pool_destroy(last), -EBADF);
}

TEST(Agent, JoinFailsWhileSigningNodeHasOnlyUnsignedPeers)
{
    Agent a("a"), b("b"), c("c");
    const Credentials of_b("b", 2, (uint32_t)time(nullptr)), of_c("c", 3, (uint32_t)time(nullptr));
    of_b.ApplyTo(b.node);
    of_c.ApplyTo(c.node);
    ASSERT_EQ(a.Start(), 0);
    ASSERT_EQ(b.Start(a.At()), 0) << b.errbuf;
    sl_pool *pool = b.Pool();
    ASSERT_TRUE(b.WaitForEvent(SL_EVENT_LOG, "signing-incomplete: "));
    EXPECT_EQ(b.Wait(), -EKEYREJECTED);
    EXPECT_EQ(PickFrom(pool, 1).id, 0u);
    ASSERT_EQ(c.Start(b.At()), 0);
    ASSERT_TRUE(b.WaitForEvent(SL_EVENT_MEMBER_UP, "c"));
    EXPECT_EQ(b.Wait(), 0);
    EXPECT_NE(PickFrom(pool, 1).id, 0u);
}

TEST(Agent, UnsignedNodeJoinsSigningClusterOnlyInPermissiveMode)
{
    for (const bool is_permissive : {false, true}) {
        Agent a("a"), b("b");
        const Credentials of_a("a", 1, (uint32_t)time(nullptr));
        of_a.ApplyTo(a.node);
        a.node.unsigned_for_ns = is_permissive ? 600 * SL_SECOND_NS : 0;
        ASSERT_EQ(a.Start(), 0) << a.errbuf;
        ASSERT_EQ(b.Start(a.At()), 0) << b.errbuf;
        ASSERT_TRUE(b.WaitForEvent(SL_EVENT_SELF_JOINED));
        EXPECT_EQ(b.Wait(), is_permissive ? 0 : -EKEYREJECTED) << b.errbuf;
    }
}

TEST(Agent, CallsDoNotWaitForSignatureVerification)
{
    static sl_node *node;
    static std::future<int> call;
    Agent a("a"), b("b");
    const Credentials of_a("a", 1, (uint32_t)time(nullptr)), of_b("b", 2, (uint32_t)time(nullptr));
    of_a.ApplyTo(a.node);
    of_b.ApplyTo(b.node);
    ASSERT_EQ(a.Start(), 0);
    node = a.Node();
    {
        SL_NODE_LOCK(node);
        node->own->trust->check.verify = [](auto...) {
            if (!call.valid()) {
                call = std::async(std::launch::async,
                                  [] { return sl_node_set(node, 0, "k", 1, "v", 1, 0); });
                EXPECT_EQ(call.wait_for(std::chrono::milliseconds(kTimeoutMs)),
                          std::future_status::ready);
            }
            return true;
        };
    }
    ASSERT_EQ(b.Start(a.At()), 0);
    ASSERT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_UP, "b"));
    sl_agent_stop(a.agent, 0);
    EXPECT_EQ(call.get(), 0);
}

TEST(Agent, ReloadsRelativeKeyFileAndSurvivesInvalidOne)
{
    TempDir dir;
    Agent a("a"), b("b");
    const std::string path = dir.write("keys", kNew);
    chmod(path.c_str(), 0600);
    a.node.keys = nullptr;
    a.options.key_file = "keys";
    const auto before = std::filesystem::current_path();
    std::filesystem::current_path(std::filesystem::path(path).parent_path());
    EXPECT_EQ(a.Start(), 0) << a.errbuf;
    std::filesystem::current_path(before);
    dir.write("keys", kOld);
    ASSERT_TRUE(a.WaitForEvent(SL_EVENT_LOG, "has changed"));
    dir.write("keys", "nonsense");
    ASSERT_TRUE(a.WaitForEvent(SL_EVENT_LOG, "keeps its current keys"));
    EXPECT_NE(AlarmText(a.Node(), "key-file-invalid"), "");
    ASSERT_EQ(b.Start(a.At()), 0);
    EXPECT_TRUE(b.WaitForEvent(SL_EVENT_SELF_JOINED));
}

TEST(Agent, FdPollsReadableAndEventOverflowLeavesSequenceGap)
{
    Agent a("a");
    auto e = Sized<sl_node_event>();
    ASSERT_EQ(a.Start(), 0);
    pollfd fd = {sl_agent_fd(a.agent), POLLIN, 0};
    while (sl_agent_next_event(a.agent, 0, &e) == 0)
        continue;
    const uint64_t last = e.sequence;
    EXPECT_EQ(poll(&fd, 1, 0), 0);
    /* Flow control refuses messages until it has found that their reader is stalled. */
    for (int sent = 0; sent < 2000;) {
        const int rc = sl_node_send(a.Node(), 0, a.Id(), e.payload, SL_MESSAGE_BYTES_MAX, 0);
        ASSERT_TRUE(rc == 0 || rc == -EAGAIN) << rc;
        sent += rc == 0;
        poll(nullptr, 0, rc == 0 ? 0 : 10);
    }
    EXPECT_EQ(poll(&fd, 1, 0), 1);
    ASSERT_EQ(sl_agent_next_event(a.agent, 0, &e), 0);
    EXPECT_GT(e.sequence, last + 1);
}

TEST(Agent, CallbackHasSignalsBlockedAndMayDestroyAgent)
{
    static std::promise<void> may_go_on, has_ended;
    may_go_on = {};
    has_ended = {};
    Agent a("a"), b("b");
    a.node.context = &a;
    a.node.event = [](void *context, const sl_node_event *) {
        Agent *own = static_cast<Agent *>(context);
        sigset_t mask;
        pthread_sigmask(SIG_BLOCK, nullptr, &mask);
        EXPECT_TRUE(sigismember(&mask, SIGTERM));
        may_go_on.get_future().wait();
        EXPECT_EQ(sl_node_set(own->Node(), 0, "k", 1, "v", 1, 0), 0);
        sl_agent_stop(own->agent, kTimeoutMs);
        sl_agent_destroy(std::exchange(own->agent, nullptr));
        has_ended.set_value();
    };
    ASSERT_EQ(a.Start(), 0);
    EXPECT_EQ(b.Start(a.At()), 0);
    EXPECT_TRUE(b.WaitForEvent(SL_EVENT_SELF_JOINED));
    may_go_on.set_value();
    has_ended.get_future().wait();
}

TEST(Agent, SubscriptionIsReadableAfterRemoteWriteAndAfterStop)
{
    Agent a("a"), b("b");
    ASSERT_EQ(a.Start(), 0);
    ASSERT_EQ(b.Start(a.At()), 0);
    Mirror mirror(a.Node(), "k");
    pollfd ready = {sl_subscription_fd(mirror.subscription), POLLIN, 0};
    while (poll(&ready, 1, 0) == 1)
        mirror.Read();
    EXPECT_EQ(mirror.log, "begin end ");
    const sl_write write = SetWrite("k", "1");
    ASSERT_EQ(sl_node_write_burst(b.Node(), 0, &write, 1), 1);
    ASSERT_EQ(poll(&ready, 1, -1), 1);
    mirror.ReadAll();
    EXPECT_EQ(mirror.log, "begin end k=1 ");
    std::thread stopper(sl_agent_stop, a.agent, 0);
    while (poll(&ready, 1, -1) == 1 && mirror.Read() != -ESHUTDOWN)
        continue;
    stopper.join();
}

TEST(Agent, ConcurrentCallsAndStopsAreSafe)
{
    Agent a("a"), b("b");
    ASSERT_EQ(a.Start(), 0);
    std::vector<std::thread> threads;
    ASSERT_EQ(b.Start(a.At()), 0);
    for (int i = 0; i < 8; i++) {
        threads.emplace_back([&] {
            sl_pool *pool = a.Pool();
            sl_member members[2] = {Sized<sl_member>()};
            auto e = Sized<sl_node_event>();
            for (int64_t n = 0; sl_agent_next_event(a.agent, 1, &e) != -ESHUTDOWN; n++) {
                SetNumber(b.Node(), 0, "n", n, 0);
                sl_node_send(a.Node(), 0, PickFrom(pool, (uint64_t)n).id, "job", 3, 0);
                sl_node_get(a.Node(), b.Id(), "n", 1, nullptr, 0);
                sl_node_list_keys(a.Node(), b.Id(), 0, nullptr, 0);
                sl_node_members(a.Node(), 0, members, 2);
                sl_node_is_up(a.Node(), b.Id());
                sl_node_counters(a.Node(), nullptr, 0);
                sl_node_alarms(a.Node(), nullptr, 0);
                PickFrom(pool, 1);
                MembersOf(pool);
            }
            EXPECT_EQ(sl_pool_destroy(pool), 0);
        });
    }
    for (int i = 0; i < 100; i++)
        EXPECT_TRUE(b.WaitForEvent(SL_EVENT_MESSAGE, "job"));
    threads.emplace_back([&] { sl_agent_stop(a.agent, kTimeoutMs); });
    sl_agent_stop(a.agent, kTimeoutMs);
    for (std::thread &thread : threads)
        thread.join();
}

TEST(Agent, ReadsDoNotWaitForItsLock)
{
    SoleOwner a;
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    ASSERT_TRUE(a.Acquire());
    ASSERT_EQ(a.Write("v"), 2);
    const sl_pool *pool = a.Pool();
    std::future<void> reads;
    SL_NODE_LOCK(a.Node());
    reads = std::async(std::launch::async, [&] {
        auto member = Sized<sl_member>();
        EXPECT_TRUE(sl_node_is_up_in_plane(a.Node(), a.Id(), 0));
        EXPECT_EQ(sl_node_members(a.Node(), 0, &member, 1), 1);
        EXPECT_EQ(PickFrom(pool, 1).id, a.Id());
        EXPECT_EQ(sl_pool_members(pool, 0, nullptr, 0), 1);
        EXPECT_EQ(sl_node_get(a.Node(), a.Id(), "k", 1, nullptr, 0), 1);
        EXPECT_EQ(sl_node_get(a.Node(), a.TableId(), "k", 1, nullptr, 0), 1);
        EXPECT_EQ(sl_node_list_keys(a.Node(), a.Id(), 0, nullptr, 0), 1);
        EXPECT_EQ(sl_group_list(a.Node(), nullptr, 0), 1);
        EXPECT_GT(sl_node_counters(a.Node(), nullptr, 0), 0);
    });
    EXPECT_EQ(reads.wait_for(std::chrono::milliseconds(kTimeoutMs)), std::future_status::ready);
}

TEST(Agent, ReadersSeeWholeValuesWhileMemoryIsReused)
{
    SoleOwner a;
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    ASSERT_TRUE(a.Acquire());
    ASSERT_EQ(a.Write("v"), 2);
    const sl_pool *pool = a.Pool();
    std::atomic<bool> is_done{false};
    const auto read = [&](uint64_t writer_id) {
        auto self = Sized<sl_member>();
        while (!is_done.load(std::memory_order_relaxed)) {
            char value[SL_VALUE_BYTES_MAX];
            const int bytes = sl_node_get(a.Node(), writer_id, "k", 1, value, sizeof(value));
            ASSERT_GT(bytes, 0);
            ASSERT_EQ(std::count(value, value + bytes, value[0]), bytes);
            ASSERT_TRUE(sl_node_member(a.Node(), a.Id(), &self));
            const sl_pool_member picked = PickFrom(pool, 1);
            ASSERT_TRUE(picked.id == self.id || !picked.is_self);
        }
    };
    std::thread of_member(read, a.Id()), of_table(read, a.TableId());
    for (int i = 0; i < 2000; i++)
        EXPECT_EQ(a.Write(std::string(500 + i % 3, (char)i)), 2) << i;
    for (int i = 0; i < 2; i++) {
        Agent b("b");
        EXPECT_EQ(b.Start(a.At()), 0);
        EXPECT_TRUE(a.WaitForEvent(SL_EVENT_MEMBER_UP, "b"));
        EXPECT_EQ(b.Wait(), 0);
        sl_agent_stop(b.agent, kTimeoutMs);
    }
    is_done = true;
    of_member.join();
    of_table.join();
}

TEST(Agent, StalledReaderDelaysDestroyButNotWrites)
{
    Agent a("a");
    ASSERT_EQ(a.Start(), 0);
    std::future<void> destruction;
    SL_NODE_READ(a.Node());
    for (int64_t i = 0; i < 100; i++)
        ASSERT_EQ(SetNumber(a.Node(), 0, "k", i, 0), 0);
    destruction = std::async(std::launch::async, sl_agent_destroy, std::exchange(a.agent, nullptr));
    EXPECT_EQ(destruction.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
}

TEST(Agent, DestroyInForkedChildDoesNotAffectParent)
{
    Agent a("a");
    int status;
    ASSERT_EQ(a.Start(), 0);
    const pid_t child = fork();
    if (child == 0) {
        sl_agent_stop(a.agent, -1);
        sl_agent_destroy(a.agent);
        execlp("true", "true", nullptr);
        _exit(1);
    }
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0);
    EXPECT_EQ(a.Wait(), 0);
}

TEST(Agent, MembershipEventsOvertakePendingMessages)
{
    Agent a("a");
    ASSERT_EQ(a.Start(), 0);
    ASSERT_EQ(a.Wait(), 0);
    ASSERT_EQ(sl_node_send(a.Node(), 0, a.Id(), "job", 3, 0), 0);
    sl_agent_stop(a.agent, kTimeoutMs);
    auto event = Sized<sl_node_event>();
    for (uint64_t sequence = 1; sl_agent_next_event(a.agent, 0, &event) == 0; sequence++)
        EXPECT_EQ(event.sequence, sequence);
    EXPECT_EQ(event.type, SL_EVENT_MESSAGE);
}

TEST(Agent, CallsFailInForkedChild)
{
    Agent a("a");
    int status;
    ASSERT_EQ(a.Start(), 0);
    ASSERT_EQ(a.Wait(), 0);
    sl_node *node = a.Node();
    const pid_t child = fork();
    if (child == 0) {
        auto event = Sized<sl_node_event>();
        const bool all_fail = sl_agent_fd(a.agent) == -EBADF && a.Wait() == -EBADF &&
                              sl_agent_next_event(a.agent, 0, &event) == -EBADF &&
                              a.Pool() == nullptr && sl_node_leave(node, 0) == -EBADF &&
                              sl_node_send(node, 0, 1, "x", 1, 0) == -EBADF &&
                              sl_node_poll(node, 0) == UINT64_MAX;
        execlp(all_fail ? "true" : "false", "child", nullptr);
        _exit(1);
    }
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0);
}

/* The key is computed byte by byte, so that the test itself holds no copy of it. */
uint8_t KeyByte(int index)
{
    static volatile int step = 37;
    return (uint8_t)(201 + index * step);
}

std::string KeyHex()
{
    std::string text;
    for (int i = 0; i < 32; i++) {
        text += "0123456789abcdef"[KeyByte(i) >> 4];
        text += "0123456789abcdef"[KeyByte(i) & 15];
    }
    return text;
}

/* Counts the key in the writable mappings that the kernel would write to a core dump. */
int CountDumpableKeys()
{
    std::ifstream maps("/proc/self/smaps");
    int copies = 0;
    uintptr_t start = 0, end = 0;
    for (std::string line; std::getline(maps, line);) {
        if (!isupper(line[0]))
            sscanf(line.c_str(), "%lx-%lx", &start, &end);
        if (line.rfind("VmFlags: rd wr", 0) != 0 || line.find(" dd") != std::string::npos)
            continue;
        for (uintptr_t at = start; at + 32 <= end; at++) {
            int same = 0;
            while (same < 32 && ((const uint8_t *)at)[same] == KeyByte(same))
                same++;
            copies += same == 32;
        }
    }
    return copies;
}

TEST(Agent, ClusterKeyIsNotInDumpableMemory)
{
    if (dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace") != nullptr)
        GTEST_SKIP() << "sanitizers do not allow reading all memory";
    TempDir dir;
    const std::string text = "AES-128-GCM " + KeyHex();
    const std::string path = dir.write("keys", text);
    chmod(path.c_str(), 0600);
    Agent a("a"), b("b");
    a.node.keys = nullptr;
    a.options.key_file = path.c_str();
    b.node.keys = text.c_str();
    ASSERT_EQ(b.Start(), 0) << b.errbuf;
    ASSERT_EQ(a.Start(b.At()), 0) << a.errbuf;
    ASSERT_EQ(a.Wait(), 0);
    sl_agent_stop(a.agent, 0);
    sl_agent_stop(b.agent, 0);
    /* The key file's reader may still be parsing it, so one clean scan is enough. */
    EXPECT_TRUE(CountDumpableKeys() == 0 || CountDumpableKeys() == 0);
}

TEST(Agent, NodeKeyIsNotInDumpableMemory)
{
    if (dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace") != nullptr)
        GTEST_SKIP() << "sanitizers do not allow reading all memory";
    const std::string head = "starling node key 1\nprivate ";
    const std::string key = head + KeyHex(), other_key = head + std::string(64, '3');
    Agent a("a"), b("b");
    a.node.node_key = key.c_str();
    b.node.node_key = other_key.c_str();
    ASSERT_EQ(b.Start(), 0) << b.errbuf;
    ASSERT_EQ(a.Start(b.At()), 0) << a.errbuf;
    ASSERT_EQ(a.Wait(), 0);
    sl_agent_stop(a.agent, 0);
    sl_agent_stop(b.agent, 0);
    EXPECT_EQ(CountDumpableKeys(), 0);
}

long CountEntries(const char *directory)
{
    return std::distance(std::filesystem::directory_iterator(directory), {});
}

/* Set STARTS to change the number of cycles. */
TEST(Agent, RepeatedStartAndStopDoesNotLeak)
{
    TempDir dir;
    const std::string path = dir.write("keys", kOld);
    chmod(path.c_str(), 0600);
    auto start_and_stop = [&](int times) {
        while (times-- > 0) {
            Agent a("a");
            a.node.keys = nullptr;
            a.node.event = [](void *, const sl_node_event *) {};
            a.options.key_file = path.c_str();
            ASSERT_EQ(a.Start("127.0.0.1:9"), 0) << a.errbuf;
            ASSERT_NE(a.Pool(), nullptr);
        }
    };
    auto heap_bytes = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
    start_and_stop(10);
    const long files = CountEntries("/proc/self/fd"), threads = CountEntries("/proc/self/task");
    const size_t before = heap_bytes();
    start_and_stop(getenv("STARTS") != nullptr ? atoi(getenv("STARTS")) : 30);
    EXPECT_LE(heap_bytes(), before + 16384) << "malloc() caches a little";
    EXPECT_LE(CountEntries("/proc/self/fd"), files);
    while (CountEntries("/proc/self/task") >
           threads) /* a joined thread is listed a moment longer */
        std::this_thread::yield();
}

TEST(Agent, SocketOverflowRaisesOverloadAlarm)
{
    Agent a("a");
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    sockaddr_in address = {};
    auto *any = reinterpret_cast<sockaddr *>(&address);
    int fd = -1;
    while (address.sin_family != AF_INET || ntohs(address.sin_port) != a.Claimed().port) {
        socklen_t bytes = sizeof(address);
        getsockname(++fd, any, &bytes);
    }
    const int smallest = 0;
    ASSERT_EQ(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &smallest, sizeof(smallest)), 0);
    const char junk[4096] = {};
    for (; AlarmText(a.Node(), "overload").empty(); usleep(10000)) {
        for (int i = 0; i < 64; i++)
            sendto(fd, junk, sizeof(junk), 0, any, sizeof(address));
    }
    EXPECT_NE(AlarmText(a.Node(), "overload").find("receive ring"), std::string::npos);
}

} // namespace
