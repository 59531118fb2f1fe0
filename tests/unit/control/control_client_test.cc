// SPDX-License-Identifier: BSD-3-Clause
// Client-side parsing of replies from a daemon that may be hostile or of another release.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <string>
#include <thread>

#include "lib/wire/placeholder.h"
#include "ports/management/control/client.h"
#include "ports/management/control/reports.h"

namespace
{

// Return the result of sl_control_receive() when the daemon sends `bytes` and closes.
int receive(const std::string &bytes, int *refusal = nullptr)
{
    int ends[2];
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    std::thread daemon([&] {
        send(ends[1], bytes.data(), bytes.size(), MSG_NOSIGNAL);
        close(ends[1]);
    });
    struct sl_control_client client = {};
    client.fd = ends[0];
    client.in = (char *)malloc(SL_CONTROL_LINE_BYTES_MAX);
    json_auto_t *line = nullptr;
    errno = EINTR; // Stale errno from an interrupted call.
    const int status = sl_control_receive(&client, &line);
    if (refusal != nullptr)
        *refusal = client.refusal;
    sl_control_client_close(&client);
    daemon.join();
    return status;
}

TEST(ControlClient, AcceptsOnlyCompleteJsonObjectLines)
{
    EXPECT_EQ(receive("{}\n"), 1);
    EXPECT_EQ(receive("{\"ok\": true}\n"), 0);
    EXPECT_EQ(receive(""), -ECONNRESET);
    EXPECT_EQ(receive("{}"), -ECONNRESET);
    for (const char *line :
         {"\n", "[]\n", "{} {}\n", "{\r}\n", "{\"a\": \"\x1b\"}\n", "{\"\xff\": 1}\n"})
        EXPECT_EQ(receive(line), -EPROTO) << line;
    EXPECT_EQ(receive(std::string("{}\0\x1b\n", 5)), -EPROTO);
    EXPECT_EQ(receive(std::string(SL_CONTROL_LINE_BYTES_MAX - 3, ' ') + "{}\n"), 1);
    EXPECT_EQ(receive(std::string(SL_CONTROL_LINE_BYTES_MAX - 2, ' ') + "{}\n"), -EPROTO);
}

TEST(ControlClient, UnknownErrorNameIsStillAnError)
{
    int refusal;
    ASSERT_EQ(receive("{\"ok\": false, \"error\": \"ENOENT\"}\n", &refusal), 0);
    EXPECT_EQ(refusal, ENOENT);
    ASSERT_EQ(receive("{\"ok\": false, \"error\": \"ETIRED\"}\n", &refusal), 0);
    EXPECT_NE(refusal, 0);
}

TEST(ControlReports, TruncatesOversizedStringsAndArrays)
{
    const std::string text(1000, 'x');
    json_t *alarms = json_array();
    for (int i = 0; i <= SL_NODE_ALARMS_MAX; i++)
        json_array_append_new(alarms, json_pack("{s:s}", "advice", text.c_str()));
    json_auto_t *json =
        json_pack("{s:s, s:i, s:s, s:s, s:b, s:o}", "name", text.c_str(), "zone", 7, "status",
                  "napping", "service", "napping", "up", 1, "alarms", alarms);
    struct sl_node_info info;
    sl_info_from_json(json, &info);
    EXPECT_EQ(info.self.name, text.substr(0, SL_NAME_BYTES_MAX));
    EXPECT_STREQ(info.self.zone, "");
    EXPECT_EQ(info.self.status, SL_STATUS_ALIVE) << "because it is up";
    EXPECT_EQ(info.self.service, SL_SERVICE_SERVING);
    EXPECT_EQ(info.alarm_count, (uint32_t)SL_NODE_ALARMS_MAX);
    EXPECT_EQ(strlen(info.alarms[SL_NODE_ALARMS_MAX - 1].advice), 239u);
}

TEST(ControlReports, MemberAddressesOfBothPlanesRoundTrip)
{
    const uint8_t a[4] = {10, 0, 0, 1}, b[4] = {10, 1, 0, 1};
    struct sl_member_info sent = {}, read;
    sent.id = 0xfedcba9876543210;
    sent.word = sl_word(1700000000, 3, SL_DEAD);
    sent.status = SL_STATUS_DEAD;
    sent.second = sl_endpoint_v4(b, 7);
    sent.paths[1] = SL_PATH_DOWN;
    const struct sl_endpoint v6 = {{0x20, 0x01, 0x0d, 0xb8, 1}, 9, 0};
    for (const bool has_a : {true, false}) {
        sent.v4 = has_a ? sl_endpoint_v4(a, 7) : sl_placeholder_address(sent.id, 7);
        sent.v6 = has_a ? v6 : sl_endpoint{};
        json_auto_t *json = sl_member_to_json(&sent);
        sl_member_from_json(json, &read);
        EXPECT_EQ(memcmp(&sent, &read, sizeof(sent)), 0) << has_a;
    }
}

int parse_metric(const char *name, const char *label = "", const char *item = "")
{
    struct sl_control_metric metric;
    json_auto_t *json = json_pack("{s:s, s:s, s:s}", "name", name, "label", label, "item", item);
    return sl_metric_from_json(json, &metric);
}

TEST(ControlReports, RejectsMalformedMetricNames)
{
    EXPECT_EQ(parse_metric("new_here"), 0);
    EXPECT_EQ(parse_metric("cats.fed", "cat", "Tom"), 0);
    for (const char *name : {"", "a b", "a\n", "\x1b[1m", "caf\xc3\xa9", "\x7f"})
        EXPECT_EQ(parse_metric(name), -EPROTO) << name;
    EXPECT_EQ(parse_metric("cats", "cat", "Tom"), -EPROTO) << "of several, but in no group";
    EXPECT_EQ(parse_metric("cats.fed", "cat", ""), -EPROTO);
    EXPECT_EQ(parse_metric("cats.fed", "", "Tom"), -EPROTO);
    EXPECT_EQ(parse_metric("cats.fed", "a cat", "Tom"), -EPROTO);
    EXPECT_EQ(parse_metric("cats.fed", "cat", "T\tom"), -EPROTO);
}

} // namespace
