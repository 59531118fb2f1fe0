/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Agents on loopback UDP sockets. */
#include <poll.h>
#include <starling/agent.h>
#include <starling/group.h>

#include <atomic>
#include <cstring>
#include <string>

#include "ports/os/clocks.h"
#include "tests/embed/pools.h"

constexpr int kTimeoutMs = 30000;
const std::string kOld = "AES-128-GCM " + std::string(64, '1') + "\n";
const std::string kNew = "AES-128-GCM " + std::string(64, '2') + "\n";

struct Agent {
    explicit Agent(const char *name)
    {
        node.size_bytes = sizeof(node);
        node.cluster = "test";
        node.name = name;
        node.keys = kOld.c_str();
        static const char *const small_table[] = {"max_members=64", nullptr};
        node.settings = small_table;
        options.size_bytes = sizeof(options);
        options.node = &node;
        options.listen = "127.0.0.1:0";
    }
    ~Agent()
    {
        sl_agent_destroy(agent);
    }
    int Start(const std::string &seed = "")
    {
        const char *seeds[] = {seed.empty() ? nullptr : seed.c_str(), nullptr};
        options.seeds = seeds;
        return sl_agent_start(&options, &agent, errbuf);
    }
    int Wait()
    {
        return sl_agent_wait_joined(agent, kTimeoutMs, errbuf);
    }
    sl_node *Node() const
    {
        return sl_agent_node(agent);
    }
    uint64_t Id() const
    {
        return sl_node_member_id(Node(), node.name);
    }
    sl_endpoint Claimed() const
    {
        auto self = Sized<sl_member>();
        sl_node_member(Node(), Id(), &self);
        return self.v4.port != 0 ? self.v4 : self.v6;
    }
    std::string At(const std::string &host = "127.0.0.1") const
    {
        return host + ":" + std::to_string(Claimed().port);
    }
    sl_pool *Pool(const char *tag = nullptr) const
    {
        sl_pool *pool;
        CreatePool(sl_agent_node(agent), &pool, tag, true);
        return pool;
    }
    /* Reads events up to one of this type that has the text in its name or payload. */
    bool WaitForEvent(uint32_t type, const char *text = "")
    {
        for (auto e = Sized<sl_node_event>(); sl_agent_next_event(agent, kTimeoutMs, &e) == 0;) {
            if (e.type == type && (strstr(e.name, text) || strstr((char *)e.payload, text)))
                return true;
        }
        return false;
    }

    sl_node_options node = {};
    sl_agent_options options = {};
    sl_agent *agent = nullptr;
    char errbuf[SL_ERRBUF_SIZE] = "";
};

/* A group with a table, of which the agent "a" is the only candidate and voter. */
struct SoleOwner : Agent {
    SoleOwner() : Agent("a")
    {
        strcpy(group.name, "pair");
        strcpy(group.table, "sessions");
        strcpy(group.candidates[0].name, "a");
        group.candidate_count = 1;
        group.quorum = SL_QUORUM_OPTIONAL;
        group.table_max_keys = 64;
        failover.voters = {1, 1, {"a"}};
        failover.groups = &group;
        failover.group_count = 1;
        failover.read_clock = [](void *) { return sl_time_ns(CLOCK_BOOTTIME) + skipped_ns; };
        node.failover = &failover;
    }
    /* Skips the 4 s for which a voter that has just started grants nothing. */
    bool Acquire()
    {
        skipped_ns += SL_FAILOVER_LEASE_NS_MAX;
        for (int ms = 0; sl_group_term(Node(), 0) == 0 && ms < kTimeoutMs; ms++)
            poll(nullptr, 0, 1);
        return sl_group_term(Node(), 0) != 0;
    }
    /* Sets "k" among the member's own keys and in the table. */
    int Write(const std::string &value)
    {
        sl_write writes[2] = {};
        for (sl_write &write : writes) {
            write.key = "k";
            write.key_bytes = 1;
            write.value = value.data();
            write.value_bytes = (uint32_t)value.size();
        }
        writes[1].table_id = TableId();
        writes[1].term = sl_group_term(Node(), 0);
        return sl_node_write_burst(Node(), 0, writes, 2);
    }
    uint64_t TableId() const
    {
        auto status = Sized<sl_table_status>();
        sl_table_get_status(Node(), 0, &status);
        return status.id;
    }

    static inline std::atomic<uint64_t> skipped_ns;
    sl_group_config group = Sized<sl_group_config>();
    sl_failover_config failover = Sized<sl_failover_config>();
};
