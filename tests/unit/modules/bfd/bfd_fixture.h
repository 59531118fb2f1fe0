// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A BFD session table in virtual time that records the packets it sends.
#include <gtest/gtest.h>

#include <cstring>
#include <functional>
#include <vector>

#include "lib/modules/bfd/sessions.h"
#include "tests/unit/arena_memory.h"

constexpr uint64_t BFD_MS = 1000000;
constexpr uint64_t BFD_SECOND = 1000 * BFD_MS;

struct BfdSent {
    uint64_t at_ns;
    std::vector<uint8_t> bytes;
    sl_bfd_packet packet;
    uint16_t source_port;
    sl_bfd_path path;
};

struct BfdEcho {
    uint64_t at_ns;
    std::vector<uint8_t> bytes;
    uint8_t neighbor; // the last byte of its address
    sl_bfd_echo_head head;
};

// Returns the path with local address 10.0.0.<from> and remote address 10.0.0.<to>.
inline sl_bfd_path bfd_path(uint8_t from, uint8_t to)
{
    sl_bfd_path path = {};
    path.local[10] = path.local[11] = path.remote[10] = path.remote[11] = 0xff;
    path.local[12] = path.remote[12] = 10;
    path.local[15] = from;
    path.remote[15] = to;
    path.interface = 7;
    return path;
}

// 50 ms and a multiplier of 3 in both directions.
inline sl_bfd_config bfd_config(uint8_t from, uint8_t to, uint32_t discriminator)
{
    sl_bfd_config config = {};
    config.path = bfd_path(from, to);
    config.discriminator = discriminator;
    config.min_tx_us = config.min_rx_us = 50000;
    config.detect_multiplier = 3;
    config.min_ttl = SL_BFD_TTL_DIRECT;
    return config;
}

class BfdHost
{
  public:
    explicit BfdHost(uint32_t capacity = 4, uint64_t seed = 1) : memory(bytes_for(capacity))
    {
        sl_bfd_host host = {this, alloc_frame, send, send_echo, changed, on_transition};
        table = sl_bfd_sessions_create(memory.arena(), capacity, &host, {seed, 0});
        EXPECT_NE(table, nullptr);
    }

    int set(const sl_bfd_config &config)
    {
        return sl_bfd_add_or_update_session(table, &config, now_ns);
    }

    // Advances time, firing each timer at its deadline.
    void run(uint64_t for_ns)
    {
        uint64_t end_ns = now_ns + for_ns;
        while (sl_bfd_deadline_ns(table) <= end_ns) {
            now_ns = std::max(now_ns, sl_bfd_deadline_ns(table));
            sl_bfd_run_timers(table, now_ns);
        }
        now_ns = end_ns;
    }

    sl_bfd_drop receive(const std::vector<uint8_t> &bytes, const sl_bfd_path &path,
                        uint8_t ttl = SL_BFD_TTL_DIRECT)
    {
        return sl_bfd_receive(table, bytes.data(), static_cast<uint32_t>(bytes.size()), &path, ttl,
                              now_ns);
    }

    sl_bfd_drop receive_echo(const std::vector<uint8_t> &bytes, const sl_bfd_echo_head &head)
    {
        return sl_bfd_receive_echo(table, bytes.data(), static_cast<uint32_t>(bytes.size()), &head,
                                   now_ns);
    }

    const struct sl_bfd_status &status(uint32_t discriminator = 1) const
    {
        const struct sl_bfd_status *found = sl_bfd_status(table, discriminator);
        static const struct sl_bfd_status none = {};
        EXPECT_NE(found, nullptr);
        return found != nullptr ? *found : none;
    }

    uint64_t now_ns = 5 * BFD_SECOND;
    sl_bfd_sessions *table;
    std::vector<BfdSent> sent;
    std::vector<BfdEcho> echoes;
    std::vector<struct sl_bfd_status> changes;
    std::vector<struct sl_bfd_transition> transitions;
    std::function<void(const BfdSent &)> on_send = [](const BfdSent &) {};
    std::function<void(const BfdEcho &)> on_echo = [](const BfdEcho &) {};
    bool has_buffers = true;

  private:
    static size_t bytes_for(uint32_t capacity)
    {
        sl_arena dry = sl_arena_for_sizing();
        sl_bfd_host none = {};
        EXPECT_EQ(sl_bfd_sessions_create(&dry, capacity, &none, {1, 0}), nullptr);
        return dry.used_bytes;
    }
    static bool alloc_frame(void *context, sl_buffer *buffer)
    {
        auto *self = static_cast<BfdHost *>(context);
        *buffer = {self->buffer, sizeof(self->buffer), nullptr, 0};
        return self->has_buffers;
    }
    static void send(void *context, sl_buffer *buffer, uint32_t length_bytes,
                     const sl_bfd_path *path, uint16_t source_port)
    {
        auto *self = static_cast<BfdHost *>(context);
        BfdSent one = {
            self->now_ns, {buffer->bytes, buffer->bytes + length_bytes}, {}, source_port, *path};
        EXPECT_EQ(sl_bfd_packet_read(buffer->bytes, length_bytes, &one.packet), SL_BFD_ACCEPTED);
        self->sent.push_back(one);
        self->on_send(one);
    }
    static void send_echo(void *context, sl_buffer *buffer, uint32_t length_bytes,
                          const uint8_t remote[16], const sl_bfd_echo_head *head)
    {
        auto *self = static_cast<BfdHost *>(context);
        self->echoes.push_back(
            {self->now_ns, {buffer->bytes, buffer->bytes + length_bytes}, remote[15], *head});
        self->on_echo(self->echoes.back());
    }
    static void changed(void *context, const struct sl_bfd_status *status)
    {
        static_cast<BfdHost *>(context)->changes.push_back(*status);
    }
    static void on_transition(void *context, const struct sl_bfd_transition *transition)
    {
        static_cast<BfdHost *>(context)->transitions.push_back(*transition);
    }

    ArenaMemory memory;
    uint8_t buffer[SL_BFD_PACKET_BYTES_MAX];
};

// One session with discriminator 1 on host 1. The test plays the peer: host 2, with discriminator
// 99.
class BfdSession : public testing::Test, public BfdHost
{
  protected:
    BfdSession()
    {
        peer.my_discriminator = 99;
        peer.desired_min_tx_us = peer.required_min_rx_us = 50000;
        peer.state = SL_BFD_DOWN;
        peer.detect_multiplier = 3;
    }

    sl_bfd_drop receive_state(uint8_t state)
    {
        std::vector<uint8_t> bytes(SL_BFD_PACKET_BYTES);
        peer.state = state;
        sl_bfd_packet_write(bytes.data(), &peer);
        return receive(bytes, from_neighbor, ttl);
    }

    // Runs for `for_ns` while the peer keeps sending its current state.
    void keep_alive(uint64_t for_ns, uint64_t every_ns = 40 * BFD_MS)
    {
        for (uint64_t end_ns = now_ns + for_ns; now_ns < end_ns;) {
            run(std::min(every_ns, end_ns - now_ns));
            receive_state(peer.state);
        }
    }

    void bring_up(const sl_bfd_config &config = bfd_config(1, 2, 1))
    {
        ASSERT_EQ(set(config), 0);
        peer.your_discriminator = 1;
        receive_state(SL_BFD_INIT);
        ASSERT_EQ(status().state, SL_BFD_UP);
    }

    // Receives a packet with the Final bit, followed by one without it.
    void complete_poll()
    {
        peer.final = true;
        receive_state(peer.state);
        peer.final = false;
        receive_state(peer.state);
    }

    sl_bfd_packet peer = {};
    sl_bfd_path from_neighbor = bfd_path(1, 2);
    uint8_t ttl = SL_BFD_TTL_DIRECT;
};
