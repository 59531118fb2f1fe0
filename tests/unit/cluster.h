// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A single-threaded test cluster in virtual time, with real engines and fast paths on an in-memory
// network.
#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bench/prng.h"
#include "lib/crypto/sign/check.h"
#include "lib/crypto/sign/ed25519.h"
#include "lib/fastpath/lane.h"
#include "lib/host/engine.h"
#include "lib/host/fast.h"
#include "lib/host/profile.h"
#include "lib/host/word.h"
#include "lib/store/view/published.h"
#include "lib/store/view/view.h"
#include "tests/unit/durations.h"

struct ClusterPacket {
    sl_endpoint from, to;
    std::vector<uint8_t> bytes;
};

class ClusterNode;

// Protocol entry points of a node. Override them to run another version of the library.
struct ClusterVersion {
    decltype(&sl_engine_create) create = sl_engine_create;
    decltype(&sl_engine_step) step = sl_engine_step;
    decltype(&sl_fast_process_frame) frame = sl_fast_process_frame;
};

// A node's signing keys.
struct ClusterKeys {
    sl_private_key key;
    sl_credentials credentials;
};

class Cluster
{
  public:
    explicit Cluster(const char *profile = "lan", uint64_t seed = 1);
    ~Cluster();

    // Starts a node at address 10.0.0.<number>. Seeds are given as node numbers.
    ClusterNode &start(int number, const std::vector<int> &seeds, const char *name = nullptr);
    // Simulates a crash: the node stops without leaving.
    void kill(int number);
    void pause(int number);
    void resume(int number);
    void run(uint64_t duration_ns);
    // Runs until the condition holds. Returns false on timeout.
    bool run_until(const std::function<bool()> &condition, uint64_t limit_ns);
    // Returns true if every node's view has exactly the running nodes, with their current words.
    bool converged() const;
    ClusterNode &node(int number);
    uint64_t now() const
    {
        return now_ns_;
    }

    uint64_t grace_ns = 5 * kMs; // RCU grace period
    uint64_t delay_ns = kMs / 2;
    uint32_t loss_percent = 0;
    // If this is not 0, each node sends through an unbounded queue that drains at this rate.
    uint64_t uplink_bytes_per_s = 0;
    // Path MTU in bytes. Longer frames are dropped.
    std::function<uint32_t(int from, int to)> mtu = [](int, int) { return UINT32_MAX; };
    uint64_t wall_s = 500; // wall clock for new nodes; below the puppets' default generation
    // Return false to drop the packet.
    std::function<bool(int from, int to)> reachable = [](int, int) { return true; };
    // Like `reachable`, for one of two planes.
    std::function<bool(int from, int to, int plane)> plane_reachable = [](int, int, int) {
        return true;
    };
    std::function<void(sl_config &)> configure = [](sl_config &) {};
    // Returns a node's signing keys, which must outlive the cluster, or NULL to disable signing.
    std::function<const ClusterKeys *(int)> keys = [](int) { return nullptr; };
    // Returns the peers that a node remembers from its previous run.
    std::function<std::vector<int>(int)> former = [](int) { return std::vector<int>(); };
    std::function<ClusterVersion(int)> version = [](int) { return ClusterVersion(); };
    std::map<int, std::unique_ptr<ClusterNode>> nodes;

    void send(const sl_endpoint &from, const sl_endpoint &to, const uint8_t *bytes,
              uint32_t length);

    static sl_endpoint address_of(int number);
    // Called for every packet sent, including those that are then dropped.
    std::function<void(const ClusterPacket &)> tap = [](const ClusterPacket &) {};
    // Packet handlers of scripted peers (see puppet.h), by node number.
    std::map<int, std::function<void(const ClusterPacket &)>> puppets;

  private:
    void deliver(const ClusterPacket &packet);

    std::string profile_;
    std::map<int, uint64_t> uplink_free_ns_;
    sl_prng prng_;
    uint64_t now_ns_ = 1000 * kS;
    std::multimap<uint64_t, ClusterPacket> wire_;
};

struct SeenEvent {
    uint64_t at_ns;
    sl_event_type type;
    uint64_t id, word, previous_word;
    std::string name, zone; // of the event's cold record
    std::string accuser;
};

// Starts nodes 1..count with node 1 as their seed and waits until they are members that know each
// other.
void form(Cluster &cluster, int count);

// Returns true if all other running nodes see the member with this status.
bool all_peers_see(Cluster &cluster, const std::string &name, sl_status status);

class ClusterNode
{
  public:
    ClusterNode(Cluster &cluster, int number, const sl_config &config, uint64_t seed,
                uint64_t wall_s, const ClusterKeys *keys = nullptr);
    ~ClusterNode();

    void step(const sl_input *input);
    void receive(const ClusterPacket &packet);
    // Look up a member by name. The state word of an unknown member is 0.
    uint64_t id_of(const std::string &name) const;
    uint64_t word_of(const std::string &name) const;
    sl_status status_of(const std::string &name) const
    {
        return sl_word_status(word_of(name));
    }
    // Returns true if an operator has removed the member.
    bool is_removed(const std::string &name) const;
    uint64_t word() const
    {
        return sl_engine_self_word(engine);
    }
    uint32_t live_count() const
    {
        return sl_view_summary(sl_engine_view(engine))->live_count;
    }
    const struct sl_engine_stats &stats() const
    {
        return *sl_engine_stats(engine);
    }
    // Returns the fast-path counters.
    const sl_counters &counters() const
    {
        return counters_;
    }
    size_t count_events(sl_event_type type, const std::string &name = "") const;

    Cluster &cluster;
    int number;
    sl_config config;
    sl_endpoint endpoint;
    sl_engine *engine = nullptr;
    uint64_t deadline_ns = 0;
    bool paused = false;
    bool has_buffers = true; // clear to make TX buffer allocation fail
    // Treat received frames as sealed with the cluster key, so the sender is not authenticated.
    bool rx_cluster_key = false;
    std::vector<ClusterPacket> backlog; // arrived while paused
    std::vector<SeenEvent> events;
    uint64_t sent_bytes = 0;

  private:
    static bool alloc_frame(void *context, sl_buffer *buffer);
    static void send(void *context, sl_buffer *buffer, uint32_t length, sl_class traffic,
                     const sl_endpoint *to, uint32_t count, uint64_t to_id);
    static void event(void *context, const sl_event *event);
    static void retire(void *context, sl_retire_ticket *ticket);
    static void check(void *context, const sl_input *input);
    static void sign(void *context, const uint8_t *message, size_t bytes, uint8_t *signature);

    void send_to(const sl_endpoint &to, const uint8_t *bytes, uint32_t length);
    void check_next();
    void end_grace_periods();

    std::deque<std::pair<uint64_t, sl_retire_ticket *>> retired_; // with the time of retirement
    void *memory_ = nullptr;
    std::vector<uint8_t> buffer_, input_;
    const ClusterVersion version_;
    const uint64_t started_ns_, wall_s_;
    const ClusterKeys *keys_;
    std::unique_ptr<sl_sign_check> check_; // set only if the node has keys or an authority
    std::deque<std::vector<uint8_t>> unchecked_;
    sl_counters counters_ = {};
    sl_lane lane_ = {};
};
