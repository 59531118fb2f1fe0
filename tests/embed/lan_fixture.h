/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Encrypted nodes with the `lan` profile that can be restarted. The parameter enables signing. */
#include <gtest/gtest.h>

#include <map>

#include "lib/libstarling/embedded.h"
#include "tests/embed/credentials.h"
#include "tests/embed/network.h"
#include "tests/embed/pools.h"

class LanCluster : public testing::TestWithParam<bool>
{
  protected:
    static constexpr uint32_t kEpochS = 1800000000;
    static constexpr uint64_t kSecondNs = 1000000000;

    struct Node : Host {
        Node(Network &network, uint8_t number)
            : Host(network, "n" + std::to_string(number), number),
              credentials(name, number, kEpochS)
        {
        }
        Credentials credentials;
        bool has_left = false; /* as in the daemon's saved state */
        uint32_t clock_lag_s = 0;
    };

    Node &At(int number)
    {
        auto [entry, is_new] = nodes.try_emplace(number, network, (uint8_t)number);
        Node &host = entry->second;
        if (is_new) {
            host.options.profile = "lan";
            host.options.keys = key.c_str();
            if (GetParam())
                host.credentials.ApplyTo(host.options);
        }
        return host;
    }

    /* Creates the node without joining, after crashing it if it is running. */
    void Create(int number, const std::vector<int> &saved)
    {
        Node &host = At(number);
        char errbuf[SL_ERRBUF_SIZE] = "";
        host.Kill();
        host.events.clear();
        host.options.unix_time_ns = (kEpochS - host.clock_lag_s) * kSecondNs + network.now_ns;
        ASSERT_EQ(0, sl_node_create(&host.options, network.now_ns, &host.node, errbuf)) << errbuf;
        if (host.has_left) {
            ASSERT_EQ(0, sl_engine_disable_rejoin(host.node->engine, network.now_ns, nullptr, 0));
        }
        if (!saved.empty()) {
            ASSERT_EQ(0, sl_engine_add_former_peers(host.node->engine, network.now_ns,
                                                    Endpoints(saved).data(),
                                                    saved.size() * sizeof(sl_endpoint)));
        }
    }

    void Join(int number, const std::vector<int> &seeds)
    {
        ASSERT_EQ(0, sl_node_join(At(number).node, network.now_ns, Endpoints(seeds).data(),
                                  seeds.size()));
    }

    void Start(int number, const std::vector<int> &seeds, const std::vector<int> &saved = {})
    {
        ASSERT_NO_FATAL_FAILURE(Create(number, saved));
        Join(number, seeds);
    }

    void Form(int count, const std::vector<int> &seeds)
    {
        for (int number = 1; number <= count; number++)
            Start(number, seeds);
        ASSERT_TRUE(MergesWithin(5000));
        network.Run(5000);
    }

    bool MergesWithin(uint64_t timeout_ms)
    {
        return network.Until([&] { return AllAreUp(); }, timeout_ms);
    }

    unsigned PoolSize(int number)
    {
        sl_pool *pool;
        EXPECT_EQ(0, CreatePool(At(number).node, &pool, nullptr, true));
        Refresh(pool);
        const unsigned count = CountOf(pool);
        sl_pool_destroy(pool);
        return count;
    }

    const std::string key = "AES-128-GCM " + std::string(64, '1') + "\n";
    Network network;
    std::map<int, Node> nodes;

  private:
    std::vector<sl_endpoint> Endpoints(const std::vector<int> &numbers)
    {
        std::vector<sl_endpoint> endpoints;
        for (int number : numbers)
            endpoints.push_back(At(number).endpoint);
        return endpoints;
    }

    bool AllAreUp() const
    {
        for (const auto &[i, viewer] : nodes) {
            for (const auto &[k, member] : nodes) {
                if (viewer.node != nullptr && member.node != nullptr && !viewer.Sees(member))
                    return false;
            }
        }
        return true;
    }
};
