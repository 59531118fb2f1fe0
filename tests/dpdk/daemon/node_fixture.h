/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node with a large member table, queried through struct sl_node_access. */
#define SL_TEST_LCORES "(0-1)@0"
#include "dataplane/daemon/node.h"
#include "dataplane/keys/key_epoch_mgr.h"
#include "ports/management/alarms/alarms.h"

#include <urcu/urcu-qsbr.h>

#include <cstring>
#include <fstream>
#include <memory>
#include <set>
#include <vector>

#include "lib/engine/preload.h"
#include "ports/os/files/key_file.h"
#include "ports/packet_io/net/neighbor_table.h"
#include "tests/dpdk/eal_environment.h"
#include "tests/dpdk/test_node.h"
#include "tests/unit/temp_dir.h"

namespace node_test
{
constexpr uint32_t MEMBERS = 30000;

class DaemonNode : public testing::Test
{
  protected:
    DaemonNode()
    {
        urcu_qsbr_register_thread();
        urcu_qsbr_thread_offline();
        ports = std::make_unique<CrossedPorts>(pool.get(), 1);
        node = std::make_unique<TestNode>("n0", ports->port[0], pool.get(), 1, 1, 1,
                                          [](sl_config &c) { c.max_members = MEMBERS; });
        options.config = node->config;
        context.runtime = &node->runtime;
        context.options = &options;
        context.alarms = &alarms;
        context.keys = &mgr;
        api = sl_node_context_init(&context);
    }

    ~DaemonNode() override
    {
        free(context.inspection.accusations);
        node.reset();
        ports.reset();
        sl_key_mgr_close(&mgr);
        urcu_qsbr_unregister_thread();
    }

    void fill(uint32_t count)
    {
        for (uint32_t i = 0; i < count; i++) {
            std::string name = "m" + std::to_string(i);
            sl_identity identity = {};
            const uint8_t address[4] = {10, 1, (uint8_t)(i >> 8), (uint8_t)i};
            identity.v4 = sl_endpoint_v4(address, 7947);
            identity.name = name.c_str();
            identity.name_bytes = (uint8_t)name.size();
            sl_status status = (sl_status)(i % 4);
            sl_preload_member m = {};
            m.id = 0x9e3779b97f4a7c15ull * (i + 1);
            m.word = sl_word(1700000000, 1, status);
            m.identity = &identity;
            ASSERT_EQ(sl_engine_preload(node->runtime.loop.engine, &m, 1), 0) << i;
        }
    }

    void add(const char *name, bool v4, bool v6)
    {
        const uint8_t address4[4] = {10, 2, 0, (uint8_t)name[0]};
        const uint8_t address6[16] = {0xfd, 0, 0, (uint8_t)name[0]};
        sl_identity identity = {};
        if (v4)
            identity.v4 = sl_endpoint_v4(address4, 7947);
        if (v6)
            identity.v6 = sl_endpoint_v6(address6, 7947);
        identity.name = name;
        identity.name_bytes = (uint8_t)strlen(name);
        sl_preload_member m = {};
        m.id = (uint64_t)name[0];
        m.word = sl_word(1700000000, 1, SL_ALIVE);
        m.identity = &identity;
        ASSERT_EQ(sl_engine_preload(node->runtime.loop.engine, &m, 1), 0);
    }

    // Returns the names of unreachable members and of indirectly reachable members.
    std::pair<std::set<std::string>, std::set<std::string>> unreachable()
    {
        std::set<std::string> names, indirect;
        std::vector<sl_member_info> page(96);
        context.inspection.dual_stack_due_ns = 0;
        int count = api.members(api.context, 0, page.data(), 96);
        for (int i = 0; i < count; i++) {
            if (page[(size_t)i].status == SL_STATUS_UNREACHABLE)
                names.insert(page[(size_t)i].name);
            if (page[(size_t)i].indirect)
                indirect.insert(page[(size_t)i].name);
        }
        return {names, indirect};
    }

    // Create and load a key file with one key. Returns the key ID.
    uint16_t seal(const std::string &file)
    {
        sl_cluster_key key;
        EXPECT_EQ(sl_key_file_create(file.c_str(), SL_SUITE_AES_128_GCM, &key), 0);
        snprintf(options.key_file, sizeof(options.key_file), "%s", file.c_str());
        EXPECT_EQ(sl_key_mgr_open(&mgr, &options, getegid(), 1700000000), 0);
        return key.id;
    }

    PacketPool pool;
    std::unique_ptr<CrossedPorts> ports;
    std::unique_ptr<TestNode> node;
    sl_options options = {};
    sl_alarms alarms = {};
    sl_key_mgr mgr = {}; // Has no key until seal() is called.
    sl_node_context context = {};
    sl_node_access api = {};
};
} // namespace node_test
