/* SPDX-License-Identifier: BSD-3-Clause */
/* The control socket of an embedded node. */
#include <dlfcn.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "lib/gossip/feed/feed.h"
#include "ports/management/control/client.h"
#include "ports/management/control/reports.h"
#include "ports/packet_io/device/ethdev_name.h"
#include "tests/dpdk/libstarling-dpdk/attach_guest_fixture.h"
#include "tests/embed/active_alarms.h"

using namespace attach_test;

static std::atomic<unsigned> umask_calls;

extern "C" mode_t umask(mode_t mask) noexcept
{
    umask_calls++;
    return (mode_t)syscall(SYS_umask, mask);
}

namespace
{
class DpdkAttachControlSocket : public DpdkAttachApi, public testing::WithParamInterface<bool>
{
  protected:
    DpdkAttachControlSocket()
    {
        options[0].control_socket = path.c_str();
        options[0].has_control_loop = GetParam();
    }

    /* Run a control client in another thread while this thread polls the node. */
    void as_operator(const std::function<void()> &use)
    {
        std::atomic<bool> is_done{false};
        std::thread other([&] {
            EXPECT_EQ(sl_control_client_open(&client, path.c_str(), 60000), 0);
            use();
            sl_control_client_close(&client);
            is_done = true;
        });
        until([&] { return (GetParam() && sl_dpdk_control(dpdk[0], 0) != 0) || is_done; });
        other.join();
    }

    /* Returns 0 or the errno value from the error reply. `result` may be NULL. */
    int send_request(const char *request, json_t *arguments = nullptr, json_t **result = nullptr)
    {
        EXPECT_EQ(sl_control_transact(&client, request, arguments, nullptr, result), 0);
        return client.refusal;
    }

    int query_info()
    {
        json_auto_t *result = nullptr;
        const int refusal = send_request("info", nullptr, &result);
        sl_info_from_json(result, &info);
        return refusal;
    }

    const std::string path = testing::TempDir() + "guest" + std::to_string(getpid()) + ".sock";
    sl_control_client client;
    sl_node_info info;
};

INSTANTIATE_TEST_SUITE_P(ControlLoop, DpdkAttachControlSocket, testing::Bool());

TEST_P(DpdkAttachControlSocket, KeyringListsMemberWithoutNewKey)
{
    const std::string one = "AES-128-GCM " + std::string(64, '1') + "\n";
    const std::string both = one + "AES-128-GCM " + std::string(64, '2');
    json_auto_t *keys = nullptr;
    const auto wait_for_key_holders = [&](uint32_t count) {
        as_operator([&] {
            const time_t end = time(nullptr) + 30;
            do {
                json_decref(keys);
            } while (send_request("keyring", nullptr, &keys) == 0 &&
                     sl_json_get_u64(json_array_get(json_object_get(keys, "keys"), 1),
                                     "accepted_by") != count &&
                     time(nullptr) < end);
        });
    };
    node[0].keys = both.c_str();
    node[1].keys = one.c_str();
    form_cluster();
    wait_for_key_holders(1);
    ASSERT_EQ(sl_json_get_u64(keys, "out_of_sync"), 1u);
    EXPECT_STREQ(
        sl_json_get_text(json_array_get(json_object_get(keys, "out_of_sync_members"), 0), "name"),
        "b");
    ASSERT_EQ(sl_node_set_cluster_keys(sl_dpdk_node(dpdk[1]), both.c_str(), nullptr), 0);
    wait_for_key_holders(2);
    EXPECT_EQ(sl_json_get_u64(keys, "out_of_sync"), 0u);
}

TEST_P(DpdkAttachControlSocket, ServesInfoAndTagsButRejectsDaemonOnlyRequests)
{
    form_cluster();
    as_operator([&] {
        ASSERT_EQ(send_request("replace-tags", json_pack("{s:s}", "tags_text", "role=edge\n")), 0);
        ASSERT_EQ(query_info(), 0);
        for (const char *request : {"reload", "join", "seeds", "leave", "policy", "authority"})
            EXPECT_EQ(send_request(request), ENOSYS) << request;
        EXPECT_EQ(send_request("group"), EOPNOTSUPP) << "the node has no groups";
    });
    EXPECT_STREQ(info.self.name, "a");
    EXPECT_NE(strstr(info.self.tags, "role=edge"), nullptr);
    EXPECT_EQ(strstr(info.port, "embedded:"), info.port);
    EXPECT_NE(urcu_qsbr_read_ongoing(), 0) << "this thread is still a reader";
    EXPECT_EQ(sl_dpdk_detach(dpdk[0]), 0);
    EXPECT_NE(access(path.c_str(), F_OK), 0);
}

TEST_P(DpdkAttachControlSocket, ChangeInSetOfUpMembersProducesEvent)
{
    form_cluster();
    sl_event_cursor cursor = {};
    const auto received_event = [&](const char *text) {
        sl_feed_event event;
        if (GetParam())
            sl_dpdk_control(dpdk[0], 0);
        return sl_feed_next(dpdk[0]->runtime.feed, &cursor, &event) &&
               event.type == SL_EVENT_UP_SET_CHANGED && strcmp(event.detail, text) == 0;
    };
    ASSERT_TRUE(until([&] { return received_event("2 members are up"); }));
    ASSERT_EQ(sl_node_leave(sl_dpdk_node(dpdk[1]), 0), 0);
    EXPECT_TRUE(until([&] { return received_event("1 member is up"); }));
}

TEST_P(DpdkAttachControlSocket, SettingsApplyAndAlarmsAreListed)
{
    const char *settings[] = {"max_members=64", "max_pause=1234ms", "dscp=46", "start_drained=yes",
                              nullptr};
    node[1].settings = settings;
    start(0);
    ASSERT_EQ(sl_node_join(sl_dpdk_node(dpdk[0]), 0, nullptr, 0), 0);
    start(1);
    join();
    ASSERT_TRUE(until([&] {
        if (GetParam())
            sl_dpdk_control(dpdk[0], 0);
        return sees(1, "a") && !AlarmText(sl_dpdk_node(dpdk[0]), "config-mismatch").empty();
    }));
    ASSERT_GE(sl_node_alarms(sl_dpdk_node(dpdk[1]), nullptr, 0), 0) << "it has no log or socket";
    EXPECT_TRUE(
        until([&] { return !AlarmText(sl_dpdk_node(dpdk[1]), "config-mismatch").empty(); }));
    EXPECT_EQ(dpdk[0]->runtime.net.dscp, 48);
    EXPECT_EQ(dpdk[1]->runtime.net.dscp, 46);
    EXPECT_FALSE(sees(0, "b"));
    ASSERT_EQ(sl_node_drain(sl_dpdk_node(dpdk[1]), 0, false), 0);
    EXPECT_TRUE(until([&] { return sees(0, "b"); }));
}

TEST_P(DpdkAttachControlSocket, FatalErrorIsReportedAsAlarm)
{
    start(0);
    break_engine();
    as_operator([&] {
        while (query_info() == 0 && info.alarm_count == 0)
            continue;
    });
    EXPECT_STREQ(info.alarms[0].kind, "node-failed");
    EXPECT_NE(strstr(info.alarms[0].text, "assertion failed"), nullptr);
}

TEST_P(DpdkAttachControlSocket, DeviceRemovalRaisesAlarmUntilTrafficResumes)
{
    const auto has_alarm = [&] {
        as_operator([&] { query_info(); });
        return std::any_of(info.alarms, info.alarms + info.alarm_count, [](const auto &alarm) {
            return strstr(alarm.text, "the device was removed") != nullptr;
        });
    };
    const auto report = reinterpret_cast<void (*)(const char *, rte_dev_event_type)>(
        dlsym(RTLD_DEFAULT, "rte_dev_event_callback_process"));
    char name[RTE_ETH_NAME_MAX_LEN];
    ASSERT_EQ(sl_ethdev_get_name(options[0].port_id, name), 0);
    start(0);
    report(name, RTE_DEV_EVENT_REMOVE);
    ASSERT_TRUE(until(has_alarm));
    start(1);
    join();
    EXPECT_TRUE(until([&] { return !has_alarm(); }));
}

TEST_P(DpdkAttachControlSocket, LogCallbackCannotDetachTheNode)
{
    static std::atomic<int> result;
    result = 1;
    options[0].context = &dpdk[0];
    options[0].log = [](void *one, int, const char *line) {
        if (strstr(line, "stopped after a fatal error") != nullptr)
            result = sl_dpdk_detach(*(sl_dpdk **)one);
    };
    ASSERT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], nullptr), 0);
    break_engine();
    EXPECT_EQ(sl_node_leave(sl_dpdk_node(dpdk[0]), 0), -ENOTRECOVERABLE);
    is_paused[0] = true;
    until([&] { return (GetParam() && sl_dpdk_control(dpdk[0], 0) != 0) || result != 1; });
    EXPECT_EQ(result, -EDEADLK);
}

/* The umask is process-wide, so changing it would affect files created by other threads. */
TEST_P(DpdkAttachControlSocket, SetsSocketModeWithoutUmask)
{
    struct stat file;
    const unsigned before = umask_calls;
    start(0);
    EXPECT_EQ(umask_calls, before);
    ASSERT_EQ(stat(path.c_str(), &file), 0);
    EXPECT_EQ(file.st_mode & 0777, 0660u);
}

TEST_P(DpdkAttachControlSocket, CapturesOnlyThePacketsOfTheNode)
{
    const Bytes theirs = datagram(from_peer("10.0.0.9"), 1, 80, {2});
    form_cluster();
    sl_capture *capture;
    const sl_node_access &access = dpdk[0]->control->embedded.access;
    ASSERT_EQ(access.capture(access.context, &capture), 0);
    rte_mbuf *m = pool.allocate(theirs);
    rte_pktmbuf_free_bulk(&m, sl_dpdk_rx(dpdk[0], 0, &m, 1));
    EXPECT_EQ(access.captured(access.context, capture), nullptr);
    bool has_seen[2] = {};
    EXPECT_TRUE(until([&] {
        if (const sl_node_packet *packet = access.captured(access.context, capture))
            has_seen[packet->is_sent] = true;
        return has_seen[0] && has_seen[1];
    }));
    access.capture_end(access.context, capture);
}

TEST_P(DpdkAttachControlSocket, SocketInUseFailsAttach)
{
    char errbuf[SL_ERRBUF_SIZE] = "";
    start(0);
    options[1].control_socket = path.c_str();
    testing::internal::CaptureStderr();
    EXPECT_EQ(sl_dpdk_attach(&options[1], &dpdk[1], errbuf), -EADDRINUSE);
    EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
    EXPECT_NE(strstr(errbuf, path.c_str()), nullptr) << errbuf;
}
} // namespace
