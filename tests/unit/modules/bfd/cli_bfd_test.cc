// SPDX-License-Identifier: BSD-3-Clause
// `starling bfd peers`.
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliBfd : public Cli
{
  protected:
    static struct sl_node_bfd session(uint8_t host)
    {
        struct sl_node_bfd b = {};
        uint8_t address[4] = {192, 0, 2, host};
        b.remote = sl_endpoint_v4(address, 3784);
        b.state = 3;
        b.multiplier = 3;
        b.remote_multiplier = 5;
        b.min_rx_us = 50000;
        b.remote_min_tx_us = 60000;
        b.state_ns = 2000000000;
        b.ups = 2;
        b.downs = 1;
        return b;
    }
};

TEST_F(CliBfd, PrintsPeerTable)
{
    fake_.bfd = {session(9), session(10)};
    fake_.bfd[1].state = 1;
    fake_.bfd[1].diagnostic = 1;
    fake_.bfd[1].is_bfdd = true;
    serve();
    ASSERT_EQ(run({"bfd", "peers"}), 0) << err_;
    EXPECT_EQ(out_,
              "PEER             STATE  UPTIME  DIAG            DETECT TIME  UPS  DOWNS  MODE   "
              "CLIENT\n"
              "192.0.2.9:3784   up     2.00 s  none              300.00 ms    2      1  async  "
              "configuration\n"
              "192.0.2.10:3784  down   2.00 s  control-expiry    300.00 ms    2      1  async  "
              "bfdd\n");
}

TEST_F(CliBfd, ShowsEchoDetectionTime)
{
    fake_.bfd = {session(9)};
    fake_.bfd[0].echo_us = 20000;
    serve();
    ASSERT_EQ(run({"bfd", "peers"}), 0) << err_;
    EXPECT_NE(out_.find("none     60.00 ms    2      1  echo  configuration"), std::string::npos)
        << out_;
    ASSERT_EQ(run({"bfd", "--json"}), 0) << err_;
    Json reply = parse(out_);
    const json_t *peer = json_array_get(json_object_get(reply.get(), "peers"), 0);
    EXPECT_EQ(json_integer_value(json_object_get(peer, "echo_us")), 20000);
    EXPECT_EQ(json_integer_value(json_object_get(peer, "detection_us")), 60000);
}

TEST_F(CliBfd, MergesAllPages)
{
    for (int i = 0; i < 200; i++)
        fake_.bfd.push_back(session((uint8_t)i));
    serve();
    ASSERT_EQ(run({"bfd", "--json"}), 0) << err_;
    Json reply = parse(out_);
    const json_t *peers = json_object_get(reply.get(), "peers");
    ASSERT_EQ(json_array_size(peers), 200u);
    EXPECT_EQ(text_of(json_array_get(peers, 199), "peer"), "192.0.2.199:3784");
    EXPECT_EQ(text_of(json_array_get(peers, 0), "state"), "up");
    EXPECT_EQ(json_integer_value(json_object_get(json_array_get(peers, 0), "detection_us")),
              300000);
}

TEST_F(CliBfd, EventsShowPeerCauseAndDuration)
{
    struct sl_feed_event event = {};
    event.type = SL_EVENT_BFD_DOWN;
    event.endpoint = session(9).remote;
    event.lasted_ns = 90000000000;
    snprintf(event.detail, sizeof(event.detail), "control-expiry");
    fake_.add_event(event);
    event.type = SL_EVENT_BFD_UP;
    event.lasted_ns = 250000000;
    event.detail[0] = '\0';
    fake_.add_event(event);
    serve();
    ASSERT_EQ(run({"events"}), 0) << err_;
    EXPECT_NE(
        out_.find("bfd-down          -  at 192.0.2.9:3784  after 90.00 s up  control-expiry\n"),
        std::string::npos)
        << out_;
    EXPECT_NE(out_.find("bfd-up            -  at 192.0.2.9:3784  after 250.00 ms down\n"),
              std::string::npos)
        << out_;
    ASSERT_EQ(run({"events", "--json"}), 0) << err_;
    Json line = parse(out_.substr(0, out_.find('\n')));
    EXPECT_EQ(text_of(line.get(), "type"), "bfd-down");
    EXPECT_EQ(text_of(line.get(), "cause"), "control-expiry");
    EXPECT_EQ(text_of(line.get(), "endpoint"), "192.0.2.9:3784");
    EXPECT_EQ(json_integer_value(json_object_get(line.get(), "duration_ns")), 90000000000);
}

TEST_F(CliBfd, ExplainsHowToEnableBfd)
{
    serve();
    EXPECT_EQ(run({"bfd"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("bfd.peers"), std::string::npos) << err_;
    EXPECT_EQ(run({"bfd", "pears"}), 2);
}

} // namespace
