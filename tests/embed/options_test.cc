/* SPDX-License-Identifier: BSD-3-Clause */
#include <gtest/gtest.h>

#include <cstring>
#include <ctime>

#include "tests/embed/network.h"

/* One byte too long. */
#define TOO_LONG "0123456789012345678901234567890123456789012345678901234567890123"

struct InvalidOption {
    const char *what, *message;
    void (*change)(struct sl_node_options *options);
};

TEST(EmbeddedOptions, ErrorNamesInvalidOption)
{
    const InvalidOption cases[] = {
        {"no size", "size_bytes", [](struct sl_node_options *o) { o->size_bytes = 0; }},
        {"neighbors' tag", "neighbor_tag",
         [](struct sl_node_options *o) { o->neighbor_tag = "hop"; }},
        {"neighbors' interval", "interval",
         [](struct sl_node_options *o) {
             o->neighbor_tag = "a=b";
             o->neighbor_interval_ns = 1;
         }},
        {"too small a size", "size_bytes",
         [](struct sl_node_options *o) {
             o->size_bytes = offsetof(struct sl_node_options, send_ecmp);
         }},
        {"later version", "later version", [](struct sl_node_options *o) { o->size_bytes += 8; }},
        {"reserved byte", "reserved", [](struct sl_node_options *o) { o->reserved[6] = 1; }},
        {"no cluster", "cluster", [](struct sl_node_options *o) { o->cluster = nullptr; }},
        {"long cluster", "cluster", [](struct sl_node_options *o) { o->cluster = TOO_LONG; }},
        {"long name", "name", [](struct sl_node_options *o) { o->name = TOO_LONG; }},
        {"long zone", "zone", [](struct sl_node_options *o) { o->zone = TOO_LONG; }},
        {"no name", "name", [](struct sl_node_options *o) { o->name = nullptr; }},
        {"no address", "address", [](struct sl_node_options *o) { o->v4.port = 0; }},
        {"no host's address", "options.v4 or v6",
         [](struct sl_node_options *o) { o->v4 = sl_endpoint_v4((const uint8_t[4]){0}, 1); }},
        {"the other family's address", "options.v4 or v6",
         [](struct sl_node_options *o) { std::swap(o->v4, o->v6); }},
        {"a line in a name", "options.name", [](struct sl_node_options *o) { o->name = "a\nb"; }},
        {"Latin-1 in a zone", "options.zone",
         [](struct sl_node_options *o) { o->zone = "M\xfcnchen"; }},
        {"a comment", "options.cluster has a stray ';'",
         [](struct sl_node_options *o) { o->cluster = "lab ; new"; }},
        {"quotes", "options.name has a stray '\"'",
         [](struct sl_node_options *o) { o->name = "\"a\""; }},
        {"a no-break space", "options.zone has an invisible character (U+00A0)",
         [](struct sl_node_options *o) { o->zone = "east\u00a0"; }},
        {"brackets", "options.neighbor_tag has a stray ']'",
         [](struct sl_node_options *o) { o->neighbor_tag = "role=[hop]"; }},
        {"a space", "options.neighbors has a leading or trailing space",
         [](struct sl_node_options *o) {
             static const char *const names[] = {"b", " c", nullptr};
             o->neighbors = names;
         }},
        {"no such profile", "lan, wan, fast, or metered",
         [](struct sl_node_options *o) { o->profile = "moon"; }},
        {"no way to send", "options.send", [](struct sl_node_options *o) { o->send = nullptr; }},
        {"half a lender", "free_frame",
         [](struct sl_node_options *o) {
             o->alloc_frame = [](void *) -> void * { return nullptr; };
         }},
        {"half an allocator", "release",
         [](struct sl_node_options *o) {
             o->allocate = [](void *, size_t) -> void * { return nullptr; };
         }},
        {"no key", "options.keys: line 1", [](struct sl_node_options *o) { o->keys = "secret"; }},
        {"implicit plaintext", "is_insecure",
         [](struct sl_node_options *o) { o->is_insecure = 0; }},
        {"tiny frames", "max_udp_payload",
         [](struct sl_node_options *o) {
             static const char *const settings[] = {"max_udp_payload=100", nullptr};
             o->settings = settings;
         }},
    };
    Network network;
    for (const InvalidOption &wrong : cases) {
        Host host(network, "a", 1);
        char errbuf[SL_ERRBUF_SIZE] = "";
        wrong.change(&host.options);
        EXPECT_EQ(-EINVAL, sl_node_create(&host.options, 1, &host.node, errbuf)) << wrong.what;
        EXPECT_NE(nullptr, strstr(errbuf, wrong.message)) << wrong.what << ": " << errbuf;
        EXPECT_EQ(-EINVAL, sl_node_create(&host.options, 1, &host.node, nullptr)) << wrong.what;
        EXPECT_EQ(nullptr, host.node);
    }
}

TEST(EmbeddedOptions, AcceptsMaximumLengthNames)
{
    Network network;
    Host host(network, &TOO_LONG[1], 1);
    host.options.cluster = host.options.zone = host.options.name;
    host.Start();
    auto member = Sized<sl_member>();
    ASSERT_EQ(1, sl_node_members(host.node, 0, &member, 1));
    EXPECT_EQ(host.name, member.name);
    EXPECT_EQ(host.name, member.zone);
}

/* Records every frame that it sends. */
struct Recorder : Host {
    using Host::Host;
    std::string sent;
    void Send(const void *frame, size_t bytes, const struct sl_endpoint *to) override
    {
        sent.append(static_cast<const char *>(frame), bytes);
        Host::Send(frame, bytes, to);
    }
};

/* Returns everything that a node sends from its start until it detects its peer's crash. */
static std::string RecordTraffic(void (*change)(struct sl_node_options *options))
{
    Network network;
    Recorder a(network, "a", 1);
    Host b(network, "b", 2);
    change(&a.options);
    b.Start();
    a.Start({&b});
    EXPECT_TRUE(network.Until([&] { return a.Sees(b); }));
    b.Kill();
    EXPECT_TRUE(network.Until([&] { return !a.Sees(b); }));
    return a.sent;
}

TEST(EmbeddedOptions, DefaultsToLanProfileAndSystemRandom)
{
    const std::string lan = RecordTraffic([](struct sl_node_options *o) { o->profile = "lan"; });
    EXPECT_EQ(lan, RecordTraffic([](struct sl_node_options *o) { o->profile = nullptr; }));
    EXPECT_NE(lan, RecordTraffic([](struct sl_node_options *o) { o->profile = "wan"; }));
    auto draws = [](struct sl_node_options *o) { o->random = nullptr; };
    EXPECT_NE(RecordTraffic(draws), RecordTraffic(draws));
}

TEST(EmbeddedOptions, UnixTimeDefaultsToSystemClock)
{
    Network network;
    Host dated(network, "a", 1), now(network, "b", 2);
    auto member = Sized<sl_member>();
    dated.Start();
    ASSERT_TRUE(sl_node_member(dated.node, sl_node_member_id(dated.node, "a"), &member));
    EXPECT_EQ(dated.options.unix_time_ns / 1000000000, member.generation);
    now.options.unix_time_ns = 0;
    const time_t before = time(nullptr);
    now.Start();
    ASSERT_TRUE(sl_node_member(now.node, sl_node_member_id(now.node, "b"), &member));
    EXPECT_NEAR((double)before, (double)member.generation, 3600);
}

TEST(EmbeddedOptions, MaxMembersIsEnforced)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    a.max_members = 2;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    c.Start({&a});
    EXPECT_TRUE(network.Until([&] { return a.Count(SL_EVENT_MEMBER_LIMIT, a.name) > 0; }));
    EXPECT_FALSE(a.Sees(c));
}
