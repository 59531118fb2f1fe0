/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Nodes of an embedder that share a clock and a network in memory, with 1 ms between any two. */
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

struct Seen {
    enum sl_event_type type;
    std::string name, detail, payload;
    uint64_t time_ns;
    bool is_sender_verified;
};

/* One embedder: its services for its node, and the events that it received. */
class Host
{
  public:
    Host(Network &network, const std::string &name, uint8_t number);
    virtual ~Host();
    Host(const Host &) = delete;

    /* Creates the node, by `options`, which a test may change before. */
    void Start(const std::vector<Host *> &seeds = {});
    /* Ends the process like a crash: it sends nothing more. */
    void Kill();
    /* Before Start(): readers hold what the node replaces until LetGo(). */
    void HoldMemory();
    void LetGo();
    bool Sees(const Host &other) const;
    unsigned Count(enum sl_event_type type, const std::string &name) const;

    std::string name;
    struct sl_endpoint endpoint;
    struct sl_node_options options;
    struct sl_node *node = nullptr;
    std::vector<Seen> events;
    uint64_t behind_ns = 0; /* by which its clock went back */

  protected:
    virtual void Send(const void *frame, size_t bytes, const struct sl_endpoint *to);

  private:
    friend class Network;
    Network &network_;
    sl_prng prng_; /* makes runs repeat */
    std::vector<struct sl_retire_ticket *> held_;
};

class Network
{
  public:
    /* Lets time pass until `is_so` holds; false if it did not within `most_ms`. */
    bool Until(const std::function<bool()> &is_so, uint64_t most_ms = 20000);
    void Run(uint64_t ms);
    uint64_t now_ns = 1000000000;
    /* Ways, from one host to another, on which all frames are lost. */
    std::set<std::pair<const Host *, const Host *>> cut;
    bool is_plane_cut[SL_PLANES] = {};
    /* Hosts that receive nothing in one plane, while their own frames get out. */
    std::set<std::pair<const Host *, unsigned>> deaf;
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
    void Turn();
    std::deque<Frame> frames_;
    std::vector<Host *> hosts_;
};

/* Hosts named a, b, c..., that have all found each other. */
std::vector<std::unique_ptr<Host>> Cluster(Network &network, unsigned count);
