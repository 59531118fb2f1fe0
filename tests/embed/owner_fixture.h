/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * VIP failover fixture. Members a, b, and c are voters. Members d (higher priority) and e are
 * candidates for the group "vip". The lease duration is 300 ms.
 */
#include <gtest/gtest.h>
#include <starling/group.h>

#include <utility>

#include "lib/host/service.h"
#include "lib/libstarling/embedded.h"
#include "lib/wire/lease_record.h"
#include "tests/embed/credentials.h"
#include "tests/embed/network.h"

#include "lib/failover/lease/lease_private.h"

namespace owner_test
{
const uint64_t MS = 1000000;
inline const char KEYS[] =
    "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n";

inline sl_failover_voters List(uint32_t version, const std::string &letters)
{
    sl_failover_voters list = {version, 0, {}};
    for (char letter : letters)
        list.names[list.count++][0] = letter;
    return list;
}

/* `v4` and `v6` are the last bytes of the group's addresses, or 0 for no address. */
inline sl_group_config Group(const std::string &name, uint8_t v4 = 0, uint8_t v6 = 0)
{
    sl_group_config group = {sizeof(group),
                             "",
                             SL_QUORUM_REQUIRED,
                             0,
                             0,
                             2,
                             {{"d", 200}, {"e", 100}},
                             {},
                             {},
                             "",
                             0,
                             0,
                             0};
    name.copy(group.name, SL_NAME_BYTES_MAX);
    group.address4[3] = v4;
    group.address6[15] = v6;
    return group;
}

struct Member : Host {
    Member(Network &to, char letter)
        : Host(to, std::string(1, letter), (uint8_t)letter), network(to),
          credentials(name, (uint8_t)letter, 1800000000)
    {
        group = Group("vip", 1, 1);
        config = {sizeof(config), 0, List(1, "abc"), &group, 1, this, nullptr, nullptr};
        config.read_clock = [](void *self) { return static_cast<Member *>(self)->network.now_ns; };
        config.set_deadline = [](void *self, uint32_t, uint64_t until_ns) {
            Member *member = static_cast<Member *>(self);
            member->announcements += until_ns == std::exchange(member->fence_ns, until_ns);
            member->keeps_quiet =
                member->node != nullptr && sl_ownership_should_keep_quiet(member->node->engine, 0);
        };
        options.failover = &config;
    }

    /* Start the node, with address probes if it has neighbors. */
    void Start(const std::vector<Host *> &seeds = {})
    {
        inherited_fence_ns = fence_ns;
        Host::Start(seeds);
        if (!neighbors.empty())
            sl_ownership_set_prober(node->engine, 0, {this, SendProbe, CollectAnswer});
    }

    /* Give the only group the addresses of another as well. */
    void AddAlias(const sl_group_config &other)
    {
        const auto change = std::make_unique<sl_group_change>();
        change->count = change->extras[0].alias_count = 1;
        change->groups[0] = group;
        memcpy(change->extras[0].aliases[0].address4, other.address4, sizeof(other.address4));
        memcpy(change->extras[0].aliases[0].address6, other.address6, sizeof(other.address6));
        ASSERT_EQ(sl_ownership_set_groups(node->engine, network.now_ns, change.get()), 0);
    }

    /* Like the real prober, ping only if some host has recently claimed the address. */
    static void SendProbe(void *context, uint32_t, bool is_first)
    {
        Member *self = static_cast<Member *>(context);
        self->probes++;
        if (is_first)
            self->answer = {};
        self->answer.own_mac = self->mac;
        const bool sends_ping = self->pings_left > 0;
        self->pings_left -= sends_ping;
        for (Member *other : self->neighbors) {
            if (self->is_unplugged || other->is_unplugged || !other->Serves())
                continue;
            self->answer.mac = other->mac;
            self->pings_left = 6;
            if (sends_ping && other->AcceptsPing())
                self->answer.echo = SL_ADDRESS_ECHO_COMPLETE;
        }
    }

    /* Limit the rate like a firewall, with a token bucket that holds five pings. */
    bool AcceptsPing()
    {
        if (drops_pings || bucket_full_ns > network.now_ns + 4 * ping_interval_ns)
            return false;
        bucket_full_ns = std::max(bucket_full_ns, network.now_ns) + ping_interval_ns;
        return true;
    }

    static bool CollectAnswer(void *context, uint32_t, sl_address_answer *out)
    {
        Member *self = static_cast<Member *>(context);
        if (!self->is_prober_hung)
            *out = std::exchange(self->answer, {});
        return !self->is_prober_hung;
    }

    /* The fence outlives the node, like the kernel's. */
    bool Serves() const
    {
        return network.now_ns < fence_ns;
    }

    sl_group_report Report() const
    {
        auto report = Sized<sl_group_report>();
        EXPECT_EQ(sl_group_list(node, &report, 1), 1);
        return report;
    }

    std::string Reason() const
    {
        return sl_group_reason_name(Report().reason);
    }

    std::string Last(sl_event_type type) const
    {
        std::string last;
        for (const RecordedEvent &seen : events)
            last = seen.type == type ? seen.name + " " + seen.detail + " " + seen.payload : last;
        return last;
    }

    bool NeedsNoVotes() const
    {
        const sl_lease *lease = node->engine->lease;
        return sl_tracking_hears_nobody(lease, &lease->groups[0]);
    }

    void Send(const void *frame, size_t bytes, const sl_endpoint *to) override
    {
        const uint8_t *record = static_cast<const uint8_t *>(frame) + SL_HEADER_BYTES;
        const uint32_t length = (uint32_t)bytes - SL_HEADER_BYTES;
        sl_ask ask;
        if (options.keys == nullptr && sl_is_lease_record(record, length)) {
            EXPECT_FALSE(sl_ask_record_read(record, length, &ask) && Serves() && !NeedsNoVotes() &&
                         fence_ns != inherited_fence_ns && !sl_group_bits_test(&ask.wanted, 0))
                << "the fence must be closed before an ASK gives the group up";
            grants += sl_grant_record_read(record, length, &grant);
            lease_frames.push_back({*to, {record - SL_HEADER_BYTES, record + length}});
        }
        Host::Send(frame, bytes, to);
    }

    Network &network;
    Credentials credentials;
    sl_group_config group;
    sl_failover_config config;
    uint64_t fence_ns = 0;
    uint64_t inherited_fence_ns = 0; /* the deadline that the previous process left behind */
    /* The clients' network, which blocked links do not affect. */
    std::vector<Member *> neighbors;
    uint64_t mac = (uint64_t)name[0];
    bool is_unplugged = false, is_prober_hung = false, drops_pings = false;
    uint64_t ping_interval_ns = 0, bucket_full_ns = 0;
    bool keeps_quiet = false; /* as of the last renewal, like in starlingd */
    unsigned probes = 0, pings_left = 0, announcements = 0;
    sl_address_answer answer = {};
    sl_grant grant = {}; /* last GRANT sent */
    unsigned grants = 0;
    struct Sent {
        sl_endpoint to;
        std::vector<uint8_t> bytes;
    };
    std::vector<Sent> lease_frames; /* unencrypted lease frames sent */
};

class VipLease : public testing::Test
{
  protected:
    void Start()
    {
        for (Member *member : all)
            member->Start(member == &a ? std::vector<Host *>{} : std::vector<Host *>{&a});
    }

    /* Advance time until `condition` holds. Returns the milliseconds without an owner. */
    unsigned Until(const std::function<bool()> &condition)
    {
        unsigned gap_ms = 0;
        EXPECT_TRUE(network.Until([&] {
            EXPECT_FALSE(d.Serves() && e.Serves());
            gap_ms += !d.Serves() && !e.Serves();
            return condition();
        }));
        return gap_ms;
    }

    unsigned Run(uint64_t ms)
    {
        const uint64_t end_ns = network.now_ns + ms * MS;
        return Until([&] { return network.now_ns >= end_ns; });
    }

    void Form()
    {
        Start();
        Until([&] { return d.Serves(); });
        Run(400);
    }

    /* Change the voter list as the daemon does, retrying while replies are missing. */
    int Reload(Member &member, const sl_failover_voters &list)
    {
        int result = sl_failover_set_voters(member.node, network.now_ns, &list);
        for (int tries = 0; result == -EHOSTUNREACH && tries < 10; tries++) {
            EXPECT_EQ(Run(10), 0u);
            result = sl_failover_set_voters(member.node, network.now_ns, &list);
        }
        return result;
    }

    /* Make d and e the only voters of a group that needs no quorum, on one network with clients. */
    void ConfigurePair()
    {
        for (Member *member : {&d, &e}) {
            member->config.voters = List(1, "de");
            member->group.quorum = SL_QUORUM_OPTIONAL;
        }
        d.neighbors = {&e};
        e.neighbors = {&d};
    }

    /* Add a third candidate with the lowest priority. */
    void MakeCandidate(const std::string &name)
    {
        for (Member *member : all)
            member->group.candidates[member->group.candidate_count++] = {{name[0]}, 50};
    }

    void Isolate(Member &member)
    {
        for (Member *other : all)
            network.blocked_links.insert({{&member, other}, {other, &member}});
    }

    /* Inject an ASK from `from` into voter a. Returns whether a grants its vote. */
    bool InjectVoteRequest(const Member &from, uint64_t instance, uint32_t number, bool is_wanted,
                           const sl_group_config &group = Group("other"), bool is_by_group = false)
    {
        sl_ask ask = {sl_node_member_id(a.node, "a"),
                      instance,
                      number,
                      1,
                      300,
                      0,
                      {},
                      {1, {Id(group)}},
                      false,
                      0,
                      SL_INTENT_STAY,
                      0,
                      1,
                      false};
        uint8_t record[SL_FRAME_BYTES];
        for (const char *voter : {"a", "b", "c"})
            ask.voters_hash += sl_node_member_id(a.node, voter);
        if (is_wanted)
            sl_group_bits_add(&ask.wanted, 0);
        a.grant = {};
        InjectRecord(a, from, record, sl_ask_record_write(record, &ask), is_by_group);
        return sl_group_bits_test(&a.grant.granted, 0);
    }

    sl_group_id Id(const sl_group_config &group) const
    {
        return sl_group_id_from_config(&a.node->engine->cluster, &group);
    }

    /* Inject a record from `from` into the engine of `to`, as gossip or as a sync reply. */
    void InjectRecord(Member &to, const Member &from, const uint8_t *record, uint32_t bytes,
                      bool is_by_group = false, uint32_t sync_number = 0)
    {
        std::vector<uint64_t> storage(sl_input_bytes(SL_FRAME_BYTES) / 8 + 1);
        sl_input *input = reinterpret_cast<sl_input *>(storage.data());
        input->header.type = sync_number != 0 ? SL_FRAME_SYNC : SL_FRAME_GOSSIP;
        input->header.probe =
            sync_number != 0 ? sync_number : sl_engine_timestamp_s(to.node->engine);
        input->header.sender_id = sl_node_member_id(to.node, from.name.c_str());
        input->from = from.endpoint;
        input->used_cluster_key = is_by_group;
        input->reply_credit_bytes = SL_HEADER_BYTES + bytes;
        input->records_bytes = (uint16_t)bytes;
        memcpy(input->records, record, bytes);
        sl_node_poll(to.node, network.now_ns);
        sl_engine_step(to.node->engine, network.now_ns, input);
    }

    /* Passes a frame to `to`, from the address of `from`. */
    void Deliver(Member &to, const Member &from, std::vector<uint8_t> frame)
    {
        const size_t bytes = frame.size();
        frame.resize(SL_FRAME_BYTES);
        sl_node_receive(to.node, network.now_ns, frame.data(), bytes, frame.size(), &from.endpoint);
    }

    Network network;
    Member a{network, 'a'}, b{network, 'b'}, c{network, 'c'}, d{network, 'd'}, e{network, 'e'};
    std::vector<Member *> all = {&a, &b, &c, &d, &e};
};

} // namespace owner_test
