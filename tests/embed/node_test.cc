/* SPDX-License-Identifier: BSD-3-Clause */
#include <starling/pool.h>
#include <starling/state.h>

#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>
#include <map>
#include <set>

#include "tests/embed/keys.h"
#include "tests/embed/network.h"

TEST(EmbeddedNode, JoinsThroughOneSeed)
{
    Network network;
    auto hosts = Cluster(network, 5);
    EXPECT_TRUE(
        network.Until([&] { return hosts[4]->Count(SL_EVENT_SELF_JOINED, hosts[4]->name) == 1; }));
    EXPECT_EQ(1u, hosts[4]->Count(SL_EVENT_MEMBER_ALIVE, "b"));
}

TEST(EmbeddedNode, ReportsOnlyCrashedMemberDeadOnce)
{
    Network network;
    auto hosts = Cluster(network, 5);
    hosts[1]->Kill();
    ASSERT_TRUE(network.Until([&] { return !hosts[0]->Sees(*hosts[1]); }, 1000));
    network.Run(2000);
    for (unsigned i : {0, 2, 3, 4}) {
        EXPECT_EQ(1u, hosts[i]->Count(SL_EVENT_MEMBER_DEAD, "b"));
        EXPECT_EQ(0u, hosts[i]->Count(SL_EVENT_MEMBER_DEAD, "c"));
    }
}

TEST(EmbeddedNode, LeavesWithoutASuspicion)
{
    Network network;
    auto hosts = Cluster(network, 3);
    ASSERT_EQ(0, sl_node_leave(hosts[2]->node, network.now_ns));
    ASSERT_TRUE(
        network.Until([&] { return hosts[2]->Count(SL_EVENT_SELF_LEFT, hosts[2]->name) == 1; }));
    hosts[2]->Kill();
    network.Run(1000);
    EXPECT_EQ(1u, hosts[0]->Count(SL_EVENT_MEMBER_LEFT, "c"));
    EXPECT_EQ(0u, hosts[0]->Count(SL_EVENT_MEMBER_SUSPECT, "c"));
}

TEST(EmbeddedNode, NodeWithDuplicateNameJoinsAfterOriginalDies)
{
    Network network;
    Host a(network, "a", 1), first(network, "b", 2), later(network, "b", 3);
    a.Start();
    first.Start({&a});
    network.Run(3000);
    later.options.unix_time_ns += 3000000000;
    later.Start();
    ASSERT_EQ(0, sl_node_join(later.node, network.now_ns, &a.endpoint, 1));
    ASSERT_TRUE(network.Until([&] { return later.Count(SL_EVENT_NAME_IN_USE, later.name) > 0; }));
    first.Kill();
    EXPECT_TRUE(network.Until([&] { return later.Sees(a); }, 60000));
}

TEST(EmbeddedNode, RefusesASeedWithoutAPort)
{
    Network network;
    Host host(network, "a", 1);
    host.Start();
    const struct sl_endpoint seeds[2] = {host.endpoint, {}};
    EXPECT_EQ(-EINVAL, sl_node_join(host.node, network.now_ns, seeds, 2));
    EXPECT_EQ(0, sl_node_join(host.node, network.now_ns, seeds, 1));
}

TEST(EmbeddedNode, DestroyAcceptsNull)
{
    sl_node_destroy(nullptr);
    sl_pool_destroy(nullptr);
}

TEST(EmbeddedNode, JoinEnforcesSeedLimit)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.Start();
    b.Start();
    std::vector<struct sl_endpoint> seeds(SL_SEEDS_MAX + 1, b.endpoint);
    seeds[SL_SEEDS_MAX - 1] = a.endpoint;
    EXPECT_EQ(-EINVAL, sl_node_join(b.node, network.now_ns, seeds.data(), SL_SEEDS_MAX + 1));
    EXPECT_EQ(0, sl_node_join(b.node, network.now_ns, seeds.data(), SL_SEEDS_MAX));
    EXPECT_TRUE(network.Until([&] { return b.Sees(a); })) << "the last one answers";
    EXPECT_EQ(0, sl_node_leave(b.node, network.now_ns));
    EXPECT_EQ(-EALREADY, sl_node_leave(b.node, network.now_ns));
    EXPECT_EQ(-ESHUTDOWN, sl_node_join(b.node, network.now_ns, seeds.data(), 1));
}

/* ---- application-supplied memory and frame buffers ---- */

#define KEYS "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"
static const uint8_t KEY[] = {0,  1,  2,  3,  4,  5,  6,  7,  8,  9,  10, 11, 12, 13, 14, 15,
                              16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31};

struct AllocatorHost : Host {
    using Host::Host;
    ~AllocatorHost() override
    {
        Kill();
    }
    std::map<void *, size_t> blocks;
    size_t allowed = SIZE_MAX;

    void InstallCallbacks()
    {
        options.allocate = [](void *context, size_t bytes) -> void * {
            auto *self = static_cast<AllocatorHost *>(static_cast<Host *>(context));
            if (self->blocks.size() >= self->allowed)
                return nullptr;
            return self->blocks.insert({calloc(1, bytes), bytes}).first->first;
        };
        options.release = [](void *context, void *memory) {
            auto &blocks = static_cast<AllocatorHost *>(static_cast<Host *>(context))->blocks;
            ASSERT_EQ(1u, blocks.count(memory));
            EXPECT_EQ(nullptr, memmem(memory, blocks[memory], KEY, sizeof(KEY)))
                << "the key was not wiped";
            blocks.erase(memory);
            free(memory);
        };
    }
};

TEST(EmbeddedNode, UsesCustomAllocatorWithoutLeaks)
{
    Network network;
    AllocatorHost host(network, "a", 1);
    host.InstallCallbacks();
    host.options.keys = KEYS;
    host.Start();
    EXPECT_FALSE(host.blocks.empty());
    network.Run(100);
    host.Kill();
    EXPECT_TRUE(host.blocks.empty());
}

TEST(EmbeddedNode, AllocationFailureDoesNotLeak)
{
    Network network;
    AllocatorHost host(network, "a", 1);
    host.InstallCallbacks();
    host.options.keys = KEYS;
    for (host.allowed = 0; host.allowed < 10; host.allowed++) {
        char errbuf[SL_ERRBUF_SIZE] = "";
        int rc = sl_node_create(&host.options, 1, &host.node, errbuf);
        if (rc == 0)
            break;
        EXPECT_EQ(-ENOMEM, rc);
        EXPECT_NE(nullptr, strstr(errbuf, "out of memory")) << errbuf;
        EXPECT_TRUE(host.blocks.empty());
    }
    EXPECT_GT(host.allowed, 0u);
    EXPECT_LT(host.allowed, 10u);
}

/* A host that supplies frame buffers from a pool of two. */
struct FramePoolHost : Host {
    using Host::Host;
    ~FramePoolHost() override
    {
        Kill();
    }
    std::vector<std::vector<uint8_t>> frames{std::vector<uint8_t>(SL_FRAME_BYTES),
                                             std::vector<uint8_t>(SL_FRAME_BYTES)};
    std::set<void *> in_use;
    unsigned allocated = 0, sent = 0;

    void InstallCallbacks()
    {
        options.alloc_frame = [](void *context) -> void * {
            auto *self = static_cast<FramePoolHost *>(static_cast<Host *>(context));
            for (auto &frame : self->frames) {
                if (self->in_use.insert(frame.data()).second) {
                    self->allocated++;
                    return frame.data();
                }
            }
            return nullptr;
        };
        options.free_frame = [](void *context, void *frame) {
            EXPECT_EQ(
                1u,
                static_cast<FramePoolHost *>(static_cast<Host *>(context))->in_use.erase(frame));
        };
    }
    void Send(const void *frame, size_t bytes, const struct sl_endpoint *to) override
    {
        sent += (unsigned)in_use.count(const_cast<void *>(frame));
        Host::Send(frame, bytes, to);
    }
};

TEST(EmbeddedNode, UsesCustomFrameBuffers)
{
    Network network;
    auto others = Cluster(network, 3);
    FramePoolHost host(network, "host", 9);
    host.InstallCallbacks();
    host.Start({others[0].get()});
    ASSERT_TRUE(network.Until([&] { return others[0]->Sees(host) && others[2]->Sees(host); }));
    ASSERT_EQ(0, SetNumber(host.node, network.now_ns, "load", 1, 0));
    network.Run(1000);
    EXPECT_GT(host.allocated, 0u);
    EXPECT_GT(host.sent, host.allocated) << "rumors go to several";
    EXPECT_TRUE(host.in_use.empty());
}

TEST(EmbeddedNode, EncryptedAndPlaintextNodesDoNotJoin)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), clear(network, "c", 3);
    a.options.keys = b.options.keys = KEYS;
    a.Start();
    b.Start({&a});
    clear.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
    network.Run(1000);
    EXPECT_FALSE(a.Sees(clear));
    EXPECT_FALSE(clear.Sees(a));
}

TEST(EmbeddedNode, RecoversFromFrameAllocationFailure)
{
    Network network;
    Host other(network, "b", 2);
    FramePoolHost host(network, "a", 1);
    host.InstallCallbacks();
    const std::vector<std::vector<uint8_t>> frames = std::move(host.frames);
    host.frames.clear();
    other.Start();
    host.Start({&other});
    network.Run(1000);
    EXPECT_FALSE(other.Sees(host));
    host.frames = frames;
    EXPECT_TRUE(network.Until([&] { return host.Sees(other) && other.Sees(host); }));
}

/* This prevents nonce reuse after a restart with the same key (lib/wire/WIRE.md). */
TEST(EmbeddedNode, TxCounterStartsFromUnixTime)
{
    static std::string sent;
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.options.keys = KEYS;
    a.options.send = [](void *, const void *frame, size_t bytes, const struct sl_endpoint *) {
        sent.assign(static_cast<const char *>(frame), bytes);
    };
    a.Start({&b});
    ASSERT_TRUE(network.Until([&] { return !sent.empty(); }));
    EXPECT_EQ(std::string("\x6b\x49\xd2\x00", 4), sent.substr(25, 4)) << "1,800,000,000 s";
}

/* ---- events ---- */

TEST(EmbeddedNode, QueuesEventsWithoutCallback)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.options.event = nullptr;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    std::vector<std::string> names;
    for (auto event = Sized<sl_node_event>(); sl_node_next_event(a.node, &event) == 0;)
        names.push_back(sl_event_name(event.type) + std::string(" ") + event.name);
    EXPECT_EQ((std::vector<std::string>{"up a", "joined a", "alive b", "up b"}), names);
}

TEST(EmbeddedNode, ReportsEveryDeathOfFlappingMember)
{
    Network network;
    auto hosts = Cluster(network, 3);
    Host &a = *hosts[0], &c = *hosts[2];
    const auto is_live = [&] {
        auto member = Sized<sl_member>();
        return sl_node_member(a.node, sl_node_member_id(a.node, "c"), &member) &&
               (member.status == SL_MEMBER_ALIVE || member.status == SL_MEMBER_SUSPECT);
    };
    for (int death = 0; death < 4; death++) {
        const uint64_t before = sl_node_view_version(a.node);
        c.Kill();
        ASSERT_TRUE(network.Until([&] { return !is_live(); }));
        EXPECT_NE(before, sl_node_view_version(a.node));
        c.Start({&a});
        ASSERT_TRUE(network.Until(is_live));
        EXPECT_TRUE(network.Until([&] { return a.Sees(c); }));
    }
    EXPECT_EQ(4u, a.Count(SL_EVENT_MEMBER_DEAD, "c"));
}

/* The field is described in lib/wire/WIRE.md. Daemons compare it with their own settings. */
TEST(EmbeddedNode, AliveRecordAdvertisesProfileAndSettings)
{
    struct Recorder : Host {
        using Host::Host;
        void Send(const void *frame, size_t bytes, const struct sl_endpoint *to) override
        {
            sent.append(static_cast<const char *>(frame), bytes);
            Host::Send(frame, bytes, to);
        }
        std::string sent;
    };
    Network network;
    Host a(network, "a", 1);
    Recorder b(network, "b", 2);
    b.options.profile = "wan";
    /* 251 * 1000000 + 6, and 4 * 251 + 8 */
    static const char *const settings[] = {"max_pause=251000006ns", "max_udp_payload=1012",
                                           nullptr};
    b.options.settings = settings;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    const size_t at = b.sent.find("b\6\11");
    ASSERT_NE(at, std::string::npos);
    EXPECT_EQ(b.sent.substr(at + 6, 3), std::string({2, 1 + 6, 1 + 8}));
}

/* The event callback may call the node, but must not be invoked recursively. */
TEST(EmbeddedNode, EventCallbackIsNotReentered)
{
    static int depth, deepest;
    static bool announced;
    static Network *network;
    Network own;
    network = &own;
    depth = deepest = 0;
    Host a(own, "a", 1), b(own, "b", 2);
    a.options.event = [](void *context, const struct sl_node_event *event) {
        struct sl_node *node = static_cast<Host *>(context)->node;
        deepest = std::max(deepest, ++depth);
        if (event->type == SL_EVENT_MEMBER_ALIVE) /* Sending also generates a local event. */
            announced = sl_node_send_event(node, network->now_ns, "here", nullptr, 0) == 0;
        depth--;
    };
    ASSERT_EQ(0, sl_node_create(&a.options, own.now_ns, &a.node, nullptr));
    b.Start({&a});
    ASSERT_TRUE(own.Until([&] { return a.Sees(b); }));
    EXPECT_TRUE(announced);
    EXPECT_EQ(1, deepest);
}
