/* SPDX-License-Identifier: BSD-3-Clause */
/* Cluster key rotation and wiping. */
#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>

#include "lib/libstarling/embedded.h"
#include "tests/embed/network.h"

#define OLD_KEY "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"
#define NEW_KEY "AES-256-GCM 202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f\n"

TEST(EmbeddedKeys, RotationCausesNoSuspicion)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), old(network, "c", 3);
    a.options.keys = b.options.keys = old.options.keys = OLD_KEY;
    a.Start();
    b.Start({&a});
    old.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a) && a.Sees(old); }));
    for (const char *keys : {OLD_KEY NEW_KEY, NEW_KEY OLD_KEY, NEW_KEY}) {
        for (Host *host : {&a, &b}) {
            ASSERT_EQ(0, sl_node_set_cluster_keys(host->node, keys, nullptr));
            network.Run(500);
        }
    }
    EXPECT_TRUE(a.Sees(b) && b.Sees(a));
    EXPECT_EQ(0u, a.Count(SL_EVENT_MEMBER_SUSPECT, "b") + b.Count(SL_EVENT_MEMBER_SUSPECT, "a"));
    EXPECT_TRUE(network.Until([&] { return !a.Sees(old); })) << "it has the old key only";
}

TEST(EmbeddedKeys, InvalidUpdateKeepsCurrentKeys)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), clear(network, "c", 3);
    char errbuf[SL_ERRBUF_SIZE] = "";
    a.options.keys = b.options.keys = OLD_KEY;
    a.Start();
    b.Start({&a});
    clear.Start();
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
    EXPECT_EQ(-EINVAL, sl_node_set_cluster_keys(a.node, NEW_KEY "secret", errbuf));
    EXPECT_EQ(0, strncmp("keys: line 2", errbuf, 12)) << errbuf;
    EXPECT_EQ(-EINVAL, sl_node_set_cluster_keys(clear.node, OLD_KEY, errbuf))
        << "others could not read it";
    network.Run(2000);
    EXPECT_TRUE(a.Sees(b) && b.Sees(a));
}

TEST(EmbeddedKeys, SecondKeyUpdateReturnsEagainUntilRcuGracePeriodEnds)
{
    Network network;
    Host a(network, "a", 1);
    a.options.keys = OLD_KEY;
    a.HoldMemory();
    a.Start();
    a.ReleaseMemory();
    EXPECT_EQ(0, sl_node_set_cluster_keys(a.node, NEW_KEY, nullptr));
    EXPECT_EQ(-EAGAIN, sl_node_set_cluster_keys(a.node, OLD_KEY, nullptr));
    EXPECT_EQ(-EBUSY, sl_node_destroy(a.node));
    a.ReleaseMemory();
    EXPECT_EQ(0, sl_node_set_cluster_keys(a.node, OLD_KEY, nullptr));
}

/* Secrets that must not be in memory that a node frees, and how often they were found there. */
static std::vector<std::vector<uint8_t>> secrets;
static unsigned found;

static void *Allocate(void *, size_t bytes)
{
    size_t *memory = static_cast<size_t *>(calloc(1, bytes + 2 * sizeof(size_t)));
    *memory = bytes;
    return memory + 2;
}

static void Release(void *, void *memory)
{
    size_t *begin = static_cast<size_t *>(memory) - 2;
    for (const auto &secret : secrets)
        found += memmem(memory, *begin, secret.data(), secret.size()) != nullptr;
    free(begin);
}

TEST(EmbeddedKeys, AreWipedBeforeFree)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.options.keys = b.options.keys = OLD_KEY;
    a.options.allocate = Allocate;
    a.options.release = Release;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
    const sl_seal &seal = a.node->sealing->seal;
    for (const void *prepared : {(const void *)seal.tx_key, (const void *)seal.rx_sas.keys}) {
        const uint8_t *first = static_cast<const uint8_t *>(prepared);
        secrets.emplace_back(first, first + 128);
        ASSERT_NE(secrets.back(), std::vector<uint8_t>(128));
    }
    a.Kill();
    EXPECT_EQ(0u, found);
}
