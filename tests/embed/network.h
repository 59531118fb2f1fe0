/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* An in-memory network of embedded nodes, with a shared virtual clock and 1 ms latency. */
#include <starling/members.h>
#include <starling/node.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "bench/prng.h"
#include "tests/embed/sized_struct.h"

class Network;

struct RecordedEvent {
    enum sl_event_type type;
    std::string name, detail, payload;
    uint64_t time_ns;
    bool is_sender_verified;
    uint64_t term;
};

/* An application that embeds one node: supplies its callbacks and records its events. */
class Host
{
  public:
    Host(Network &network, const std::string &name, uint8_t number);
    virtual ~Host();
    Host(const Host &) = delete;

    /* Create the node from `options` and join through `seeds`. */
    void Start(const std::vector<Host *> &seeds = {});
    /* Simulate a crash: destroy the node without leaving. */
    void Kill();
    /* Simulate readers that hold retired memory until ReleaseMemory(). Call before Start(). */
    void HoldMemory();
    void ReleaseMemory();
    bool Sees(const Host &other) const;
    unsigned Count(enum sl_event_type type, const std::string &name) const;

    std::string name;
    struct sl_endpoint endpoint;
    struct sl_node_options options;
    uint32_t max_members = 64; /* Start() adds it to options.settings. */
    struct sl_node *node = nullptr;
    std::vector<RecordedEvent> events;
    uint64_t behind_ns = 0; /* How far this host's clock lags the network's. */

  protected:
    virtual void Send(const void *frame, size_t bytes, const struct sl_endpoint *to);

  private:
    friend class Network;
    Network &network_;
    sl_prng prng_; /* Makes runs reproducible. */
    std::vector<struct sl_retire_ticket *> held_;
};

class Network
{
  public:
    /* Advance time until `condition` holds. Returns false on timeout. */
    bool Until(const std::function<bool()> &condition, uint64_t timeout_ms = 20000);
    void Run(uint64_t ms);
    /* Like Run(), but skips the time in which no frame or timer is due. */
    void FastForward(uint64_t ms);
    uint64_t now_ns = 1000000000;
    /* (Sender, receiver) pairs whose frames are dropped. */
    std::set<std::pair<const Host *, const Host *>> blocked_links;
    bool is_plane_down[SL_PLANES] = {};
    /* Hosts that receive nothing in one plane, while their own frames get out. */
    std::set<std::pair<const Host *, unsigned>> rx_blocked;
    /* Sees every frame on arrival, and drops it by returning false. */
    std::function<bool(const sl_endpoint &to, const std::vector<uint8_t> &frame)> filter;

  private:
    friend class Host;
    struct Frame {
        uint64_t at_ns;
        const Host *sender;
        struct sl_endpoint from, to;
        std::vector<uint8_t> bytes;
    };
    void Step();
    std::deque<Frame> frames_;
    std::vector<Host *> hosts_;
};

/* Start hosts a, b, c, ... and wait until all see each other as up. */
std::vector<std::unique_ptr<Host>> Cluster(Network &network, unsigned count);
