/* SPDX-License-Identifier: BSD-3-Clause */
/* Restoring a VM snapshot, which rolls back a node's memory and clock. */
#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>
#include <map>

#include "lib/base/arena.h"
#include "lib/libstarling/embedded.h"
#include "tests/embed/network.h"

#define KEYS "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"

namespace
{

using Bytes = std::vector<uint8_t>;

class VirtualMachine : public Host
{
  public:
    VirtualMachine(Network &network, const std::string &host_name, uint8_t number)
        : Host(network, host_name, number), network_(network)
    {
        options.keys = KEYS;
        options.allocate = [](void *context, size_t bytes) {
            void *memory = calloc(1, bytes);
            static_cast<VirtualMachine *>(static_cast<Host *>(context))
                ->blocks_[memory]
                .resize(bytes);
            return memory;
        };
        options.release = [](void *, void *memory) { free(memory); };
    }

    void Save()
    {
        saved_ns_ = network_.now_ns;
        for (const sl_secret_memory &keys : {node->sealing->memory, node->sealing->lane_memory})
            blocks_[keys.addr].resize(keys.bytes);
        for (auto &block : blocks_) {
#ifdef __SANITIZE_ADDRESS__
            ASAN_UNPOISON_MEMORY_REGION(block.first, block.second.size());
#endif
            memcpy(block.second.data(), block.first, block.second.size());
        }
    }

    void Restore()
    {
        behind_ns = network_.now_ns - saved_ns_;
        for (auto &block : blocks_)
            memcpy(block.first, block.second.data(), block.second.size());
    }

    /* Nonce reuse count per boot salt. Header bytes 4 to 31 determine the key and nonce. */
    std::map<uint64_t, unsigned> reused;
    uint64_t salt = 0; /* of the last frame */

  protected:
    void Send(const void *frame, size_t bytes, const struct sl_endpoint *to) override
    {
        const uint8_t *at = static_cast<const uint8_t *>(frame);
        memcpy(&salt, at + 16, sizeof(salt));
        const Bytes whole(at, at + bytes);
        const auto first = sent_.insert({Bytes(at + 4, at + 32), whole}).first;
        reused[salt] += first->second != whole;
        Host::Send(frame, bytes, to);
    }

  private:
    Network &network_;
    uint64_t saved_ns_ = 0;
    std::map<void *, Bytes> blocks_;
    std::map<Bytes, Bytes> sent_;
};

/* A node that is snapshotted and restored, and two peers that receive its frames. */
struct VmSnapshot : ::testing::Test {
    Network network;
    Host a{network, "a", 1}, b{network, "b", 2};
    VirtualMachine c{network, "c", 3};

    void SetUp() override
    {
        a.options.keys = b.options.keys = KEYS;
        a.Start();
        b.Start({&a});
        c.Start({&a});
        ASSERT_TRUE(
            network.Until([&] { return a.Sees(c) && b.Sees(c) && c.Sees(a) && c.Sees(b); }));
        c.Save();
        network.Run(60000);
    }

    unsigned suspicions() const
    {
        return a.Count(SL_EVENT_MEMBER_SUSPECT, "c") + b.Count(SL_EVENT_MEMBER_SUSPECT, "c");
    }
};

TEST_F(VmSnapshot, RestoredNodeIsNotSuspected)
{
    for (int time = 0; time < 3; time++) {
        const uint64_t salt = c.salt;
        c.Restore();
        ASSERT_TRUE(network.Until([&] { return c.salt != salt; }));
        network.Run(60000);
        EXPECT_EQ(0u, suspicions());
        EXPECT_EQ(0u, c.reused[c.salt]) << "after the first sign";
    }
}

TEST_F(VmSnapshot, SettingTimeAfterRestorePreventsNonceReuse)
{
    c.Restore();
    const uint64_t unix_time_ns = c.options.unix_time_ns + network.now_ns;
    ASSERT_EQ(0, sl_node_set_unix_time(c.node, network.now_ns - c.behind_ns, unix_time_ns));
    network.Run(60000);
    EXPECT_EQ(0u, suspicions());
    for (const auto &epoch : c.reused)
        EXPECT_EQ(0u, epoch.second);
}

} // namespace
