// SPDX-License-Identifier: BSD-3-Clause
// Queries a fake node through DPDK's telemetry socket.
#include "ports/management/telemetry/telemetry.h"

#include <gtest/gtest.h>
#include <jansson.h>
#include <rte_eal.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <atomic>
#include <memory>
#include <thread>

#include "tests/unit/fake_node.h"

namespace
{

class Telemetry : public testing::Test
{
  protected:
    using Json = std::unique_ptr<json_t, decltype(&json_decref)>;

    // EAL and its telemetry socket can be initialized only once per process.
    Telemetry()
    {
        char program[] = "test", no_huge[] = "--no-huge", no_conf[] = "--no-shconf",
             no_pci[] = "--no-pci", memory[] = "-m64", cores[] = "--lcores=0@0";
        std::string prefix = "--file-prefix=starling-telemetry-test-" + std::to_string(getpid());
        char *arguments[] = {program, no_huge, no_conf, no_pci, memory, cores, prefix.data()};
        atexit([] { rmdir(rte_eal_get_runtime_dir()); }); // after DPDK has removed its socket
        EXPECT_GE(rte_eal_init(7, arguments), 0);
        EXPECT_EQ(sl_loop_open(&loop_), 0);
        EXPECT_EQ(sl_telemetry_open(&loop_, fake_.node()), 0);
        struct sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        snprintf(address.sun_path, sizeof(address.sun_path), "%s/dpdk_telemetry.v2",
                 rte_eal_get_runtime_dir());
        client_ = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
        EXPECT_EQ(connect(client_, (struct sockaddr *)&address, sizeof(address)), 0);
        receive();
    }
    ~Telemetry() override
    {
        close(client_);
        rte_eal_cleanup();
    }

    std::string receive() const
    {
        static char reply[65536];
        ssize_t bytes = recv(client_, reply, sizeof(reply), 0);
        return std::string(reply, bytes > 0 ? (size_t)bytes : 0);
    }

    Json query(const std::string &command) const
    {
        EXPECT_EQ(send(client_, command.data(), command.size(), 0), (ssize_t)command.size());
        std::string reply = receive();
        Json whole(json_loads(reply.c_str(), 0, nullptr), json_decref);
        EXPECT_NE(whole, nullptr) << reply;
        return Json(
            json_incref(json_object_get(whole.get(), command.substr(0, command.find(',')).c_str())),
            json_decref);
    }

    FakeNode fake_;
    struct sl_loop loop_ = {};
    int client_;
};

TEST_F(Telemetry, MemberListWithLongNamesIsPaginatedAndQueriesReturnNullAfterClose)
{
    constexpr size_t MEMBERS = 100;
    for (size_t i = 0; i < MEMBERS; i++) {
        fake_.add_member("", SL_ALIVE);
        memset(fake_.members[i].name, '"', SL_NAME_BYTES_MAX);
        memset(fake_.members[i].zone, '\\', SL_ZONE_BYTES_MAX);
    }
    std::atomic<bool> stop{false};
    std::thread control([&] {
        while (!stop)
            sl_loop_run_once(&loop_, 10);
        sl_loop_close(&loop_);
    });
    size_t seen = 0;
    json_int_t next = 0;
    do {
        Json page = query("/starling/members," + std::to_string(next));
        const json_t *names = json_object_get(page.get(), "name");
        ASSERT_GT(json_array_size(names), 0u);
        for (const char *column : {"status", "zone", "address"})
            EXPECT_EQ(json_array_size(json_object_get(page.get(), column)), json_array_size(names));
        seen += json_array_size(names);
        next = json_integer_value(json_object_get(page.get(), "next"));
    } while (next != 0);
    EXPECT_EQ(seen, MEMBERS);
    EXPECT_EQ(json_integer_value(json_object_get(query("/starling/info").get(), "alive")),
              (json_int_t)MEMBERS);
    stop = true;
    control.join();
    EXPECT_TRUE(json_is_null(query("/starling/info").get()));
}

} // namespace
