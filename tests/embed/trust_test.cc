/* SPDX-License-Identifier: BSD-3-Clause */
/* Member signing, and revocation of members by the authority. */
#include <gtest/gtest.h>

#include "lib/libstarling/embedded.h"
#include "lib/modules/authority/policy.h"
#include "lib/modules/authority/policy_api.h"
#include "tests/embed/credentials.h"
#include "tests/embed/network.h"
#include "tests/embed/pools.h"

static const uint32_t NOW_S = 1800000000;

struct Certified : Host {
    Certified(Network &network, const std::string &host_name, uint8_t number)
        : Host(network, host_name, number), credentials(host_name, number, NOW_S)
    {
        credentials.ApplyTo(options);
    }

    Credentials credentials;
};

TEST(EmbeddedTrust, SigningMembersRejectUnsignedNode)
{
    Network network;
    Certified a(network, "a", 1), b(network, "b", 2);
    Host stranger(network, "c", 3);
    a.Start();
    b.Start({&a});
    stranger.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
    network.Run(1000);
    EXPECT_FALSE(a.Sees(stranger));
    b.Kill();
    EXPECT_TRUE(network.Until([&] { return !a.Sees(b); })) << "accusations are signed, too";
}

TEST(EmbeddedTrust, PermissiveModeAcceptsUnsignedNode)
{
    Network network;
    Certified a(network, "a", 1);
    Host other(network, "b", 2);
    a.options.unsigned_for_ns = 60000000000;
    a.Start();
    other.Start({&a});
    EXPECT_TRUE(network.Until([&] { return a.Sees(other) && other.Sees(a); }));
}

TEST(EmbeddedTrust, RevocationPropagatesAndRemovesMemberFromFrozenPool)
{
    Network network;
    Certified a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    a.Start();
    b.Start({&a});
    c.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && a.Sees(c) && b.Sees(c); }));
    struct sl_pool *pool;
    ASSERT_EQ(0, sl_pool_create(b.node, nullptr, &pool));
    ASSERT_EQ(1, Refresh(pool));
    const sl_cluster cluster = sl_cluster_from_name("test");
    const uint64_t id = sl_node_member_id(b.node, "c");
    sl_policy policy = {};
    policy.revision = 1;
    policy.operation = SL_POLICY_REVOKE;
    ASSERT_TRUE(sl_policy_set_member_key(&policy, &cluster, "c", 1));
    ASSERT_TRUE(sl_policy_sign(&policy, &cluster, &a.credentials.authority_key));
    uint8_t record[SL_STATE_BYTES_MAX];
    const uint32_t bytes = sl_policy_write(record, sizeof(record), &cluster, &policy);
    EXPECT_FALSE(sl_node_is_revoked(b.node, id));
    /* Inject the record as starlingd does after reading it from the authority's store. */
    ASSERT_EQ(0, sl_policies_put(a.node->engine, network.now_ns, record, bytes));
    ASSERT_TRUE(network.Until([&] { return sl_node_is_revoked(b.node, id); }));
    EXPECT_FALSE(b.Sees(c));
    auto member = Sized<sl_member>();
    EXPECT_TRUE(sl_node_member(b.node, id, &member) && member.is_revoked);
    EXPECT_EQ(1u, b.Count(SL_EVENT_REVOKED, "c"));
    a.Kill();
    network.Run(3000);
    Refresh(pool);
    EXPECT_TRUE(sl_pool_is_held(pool));
    EXPECT_EQ(0u, FindIn(pool, &c.endpoint).id);
    sl_pool_destroy(pool);
}

TEST(EmbeddedTrust, ErrorNamesInvalidCredential)
{
    struct InvalidCase {
        const char *message;
        std::function<void(Certified &host)> change;
    };
    const InvalidCase cases[] = {
        {"options.node_key: ", [](Certified &h) { h.options.node_key = "nonsense"; }},
        {"options.authority_key: found a credential of kind 'node key', expected 'authority'",
         [](Certified &h) { h.options.authority_key = h.options.node_key; }},
        {"options.certificate also needs", [](Certified &h) { h.options.node_key = nullptr; }},
        {"options.certificate also needs", [](Certified &h) { h.options.authority_key = nullptr; }},
        {"certificate is for name 'a', but this node uses 'z'",
         [](Certified &h) { h.options.name = "z"; }},
    };
    Network network;
    for (const InvalidCase &wrong : cases) {
        Certified host(network, "a", 1);
        char errbuf[SL_ERRBUF_SIZE] = "";
        wrong.change(host);
        EXPECT_EQ(-EINVAL, sl_node_create(&host.options, 1, &host.node, errbuf));
        EXPECT_NE(std::string::npos, std::string(errbuf).find(wrong.message)) << errbuf;
        EXPECT_EQ(-EINVAL, sl_node_create(&host.options, 1, &host.node, nullptr));
    }
}
