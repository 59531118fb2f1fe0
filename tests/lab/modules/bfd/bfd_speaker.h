/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Runs lib/modules/bfd over kernel UDP sockets in a namespace, on its own thread. It can also act
 * as the data plane of a bfdd.
 */
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "lib/modules/bfd/sessions.h"
#include "ports/modules/bfd/bfdd.h"
#include "ports/os/loop.h"

namespace lab
{
/*
 * Gives a detection time of 1 s at 50 ms, which tolerates a loaded host. At a session's initial
 * interval of 1 s it gives 20 s, which must stay below AWAIT_SECONDS.
 */
constexpr uint8_t BFD_MULTIPLIER = 20;

class BfdSpeaker
{
  public:
    explicit BfdSpeaker(const std::string &name_of_namespace);
    ~BfdSpeaker();
    BfdSpeaker(const BfdSpeaker &) = delete;
    BfdSpeaker &operator=(const BfdSpeaker &) = delete;

    /* The configuration for a neighbor at this address, BFD_MULTIPLIER x 50 ms. */
    static sl_bfd_config neighbor(const std::string &address, uint32_t discriminator = 1);

    void set(const sl_bfd_config &config);
    struct sl_bfd_status status(uint32_t discriminator = 1);
    bool is(uint8_t state, uint32_t discriminator = 1)
    {
        return status(discriminator).state == state;
    }
    /* Return the number of sessions that are up, and the total number of down transitions. */
    size_t up();
    size_t downs();

    /* serve() connects to bfdd's data plane socket. handed_over() counts the current sessions. */
    void serve(const std::string &path);
    size_t handed_over();

  private:
    struct Socket {
        struct sl_source source; /* must be first: cast to Socket */
        BfdSpeaker *speaker;
        bool is_v6;
    };

    void open(bool is_v6);
    void read(const Socket &from);
    void send(const uint8_t *bytes, size_t length, const sl_bfd_path &path);
    void run();

    static uint64_t now()
    {
        return sl_loop_now_ns();
    }

    std::mutex mutex; /* guards the fields below */
    struct sl_loop loop = {};
    Socket sockets[2] = {};
    int senders[2] = {};
    std::unique_ptr<uint8_t, void (*)(void *)> memory;
    sl_bfd_sessions *table = nullptr;
    uint8_t buffer[SL_BFD_PACKET_BYTES_MAX];
    std::deque<uint32_t> changed;
    std::map<uint32_t, uint8_t> states;
    size_t down_count = 0;
    sl_bfdd_ops ops = {};
    std::string path;
    bool is_over = false;
    std::thread thread;
};
} // namespace lab
