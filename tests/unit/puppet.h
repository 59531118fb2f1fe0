// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A scripted member without an engine. Tests build its frames and inspect the replies.
#include <string>
#include <vector>

#include "lib/host/word.h"
#include "lib/wire/record.h"
#include "tests/unit/cluster.h"

class Puppet
{
  public:
    Puppet(Cluster &cluster, int number, const std::string &name);
    ~Puppet();
    Puppet(const Puppet &) = delete;
    Puppet &operator=(const Puppet &) = delete;

    uint64_t id_of(const std::string &name) const;
    // Builds an ALIVE record for any member, with the address of node `number`.
    std::vector<uint8_t> alive(const std::string &name, uint64_t word, int number,
                               const std::string &zone = "") const;
    std::vector<uint8_t> left(const std::string &name, uint64_t word) const;
    // Builds a SUSPECT, DEAD or REMOVED record, depending on the word's status.
    std::vector<uint8_t> accusation(const std::string &name, uint64_t word,
                                    const std::string &accuser) const;

    // Delivers a GOSSIP frame with these records to the node at once.
    void gossip(ClusterNode &to, const std::vector<std::vector<uint8_t>> &records);
    // Delivers the records in a SYNC frame that answers request number `probe`.
    void sync(ClusterNode &to, uint32_t probe, const std::vector<std::vector<uint8_t>> &records);
    void probe_frame(ClusterNode &to, sl_frame_type type, uint32_t number,
                     const sl_probe_body &body);
    // Sends the puppet's own ALIVE record to the node.
    void introduce(ClusterNode &to);

    bool acks = false;  // reply to PING with ACK
    bool nacks = false; // reply to PING_REQ with NACK
    uint64_t word = sl_word(1000, 0, SL_ALIVE);
    std::vector<sl_header> received; // headers of all received frames
    std::string name;
    int number;
    sl_endpoint endpoint;

  private:
    std::vector<uint8_t> make_frame(sl_frame_type type, uint32_t probe);
    void deliver(ClusterNode &to, std::vector<uint8_t> frame,
                 const std::vector<std::vector<uint8_t>> &records = {});
    void handle_packet(const ClusterPacket &packet);

    Cluster &cluster_;
    sl_cluster hash_;
    uint64_t counter_ = 0;
};
