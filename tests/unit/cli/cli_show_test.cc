// SPDX-License-Identifier: BSD-3-Clause
// `starling info`, `stats` and `events`.
#include <signal.h>

#include <fstream>
#include <sstream>

#include "tests/unit/cli/cli_fixture.h"
#include "tests/unit/cli/terminal.h"

namespace
{

using namespace cli_test;

TEST_F(Cli, InfoPrintsJsonAndText)
{
    fake_.add_member("me", SL_ALIVE);
    serve();
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    Json info = parse(out_);
    EXPECT_EQ(text_of(info.get(), "name"), "me");
    EXPECT_EQ(text_of(info.get(), "phase"), "member");
    EXPECT_EQ(text_of(info.get(), "view_hash"), "0000000000001234");
    EXPECT_EQ(json_integer_value(json_object_get(info.get(), "pid")), getpid());
    json_t *members = json_object_get(info.get(), "members");
    EXPECT_EQ(json_integer_value(json_object_get(members, "alive")), 1);
    ASSERT_EQ(run({"info"}), 0);
    EXPECT_NE(out_.find("members      1 alive; limit 16384\n"), std::string::npos) << out_;
}

TEST_F(Cli, InfoShowsAlarmsWithAdvice)
{
    struct sl_alarm alarm = {1700000000000000000, "seed-unreachable", "a.example",
                             "a.example is \x1b[1mmute", "start it"};
    fake_.add_member("me", SL_ALIVE);
    fake_.alarms.push_back(alarm);
    fake_.alarms.push_back({1700000000000000000, "\x1b[2Jlink", "", "", ""});
    serve();
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    Json info = parse(out_);
    json_t *one = json_array_get(json_object_get(info.get(), "alarms"), 0);
    EXPECT_EQ(text_of(one, "kind"), "seed-unreachable");
    EXPECT_EQ(text_of(one, "subject"), "a.example");
    EXPECT_EQ(text_of(one, "advice"), "start it");
    EXPECT_EQ(json_integer_value(json_object_get(one, "since_ns")), 1700000000000000000);
    ASSERT_EQ(run({"info"}), 0);
    EXPECT_NE(out_.find(": a.example is \\u001b[1mmute; start it\n"), std::string::npos) << out_;
    EXPECT_EQ(out_.find('\x1b'), std::string::npos) << out_;
}

TEST_F(Cli, StatsComputesRatesFromTwoSamples)
{
    serve();
    ASSERT_EQ(run({"stats", "--json", "--interval", "10ms"}), 0) << err_;
    server_.reset();
    EXPECT_EQ(fake_.stats_reads, 2u);
    Json stats = parse(out_);
    EXPECT_EQ(json_real_value(json_object_get(stats.get(), "interval_s")), 1.0); // the node's clock
    json_t *probe = json_array_get(json_object_get(stats.get(), "classes"), SL_CLASS_PROBE);
    EXPECT_EQ(text_of(probe, "class"), "probe");
    EXPECT_EQ(json_real_value(json_object_get(probe, "rx_packets_per_second")), 100.0);
    EXPECT_EQ(json_integer_value(json_object_get(probe, "rx_packets")), 200);
    json_t *drops = json_object_get(stats.get(), "drops");
    EXPECT_EQ(json_array_size(drops), (size_t)SL_DROP_COUNT);
    json_t *checksum = json_array_get(drops, SL_DROP_CHECKSUM);
    EXPECT_EQ(text_of(checksum, "reason"), "CHECKSUM");
    EXPECT_EQ(json_integer_value(json_object_get(checksum, "count")), 6);
    json_t *view = json_object_get(stats.get(), "view");
    EXPECT_NEAR(json_real_value(json_object_get(view, "mismatch_ratio")), 0.1, 1e-9);
    json_t *rtt = json_object_get(stats.get(), "probe_rtt_ns");
    EXPECT_EQ(json_integer_value(json_object_get(rtt, "p99.9")), 4000);
    json_t *worker = json_array_get(json_object_get(stats.get(), "workers"), 0);
    EXPECT_NEAR(json_real_value(json_object_get(worker, "load")), 0.02, 1e-9)
        << "expected the busy time, not the share of nonempty polls";
    json_t *deaths = json_object_get(stats.get(), "deaths");
    EXPECT_EQ(json_integer_value(json_object_get(deaths, "false_positives")), 2);
}

TEST_F(Cli, StatsTextShowsOnlyDropsThatHappened)
{
    serve();
    ASSERT_EQ(run({"stats", "--interval", "10ms"}), 0) << err_;
    EXPECT_NE(out_.find("      6         3.0  bad IP or UDP checksum\n"), std::string::npos)
        << out_;
    EXPECT_EQ(out_.find("own packet looped back"), std::string::npos);
    EXPECT_NE(out_.find("10.000 % of comparisons"), std::string::npos) << out_;
}

TEST_F(Cli, EventsPrintsJsonLines)
{
    fake_.add_event(SL_EVENT_MEMBER_SUSPECT, "x");
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    serve();
    ASSERT_EQ(run({"events", "--json"}), 0) << err_;
    ASSERT_EQ(std::count(out_.begin(), out_.end(), '\n'), 2);
    Json first = parse(out_.substr(0, out_.find('\n')));
    EXPECT_EQ(json_integer_value(json_object_get(first.get(), "time_ns")), 1700000000123456789);
    EXPECT_EQ(text_of(first.get(), "type"), "suspect");
    EXPECT_EQ(text_of(first.get(), "name"), "x");
    EXPECT_EQ(text_of(first.get(), "id"), "0000000000abcdef");
    EXPECT_EQ(text_of(first.get(), "incarnation"), "1700000000.1");
    EXPECT_EQ(text_of(first.get(), "status"), "suspect");
    EXPECT_EQ(text_of(first.get(), "accuser"), "0000000000000077");
    EXPECT_EQ(text_of(first.get(), "accuser_name"), "witness");
    EXPECT_TRUE(json_is_null(json_object_get(first.get(), "previous_status")));
}

TEST_F(Cli, EventsShowsOneCharacterAccuserName)
{
    fake_.accuser = "w";
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    serve();
    ASSERT_EQ(run({"events", "--json"}), 0) << err_;
    EXPECT_EQ(text_of(parse(out_).get(), "accuser_name"), "w");
    ASSERT_EQ(run({"events"}), 0) << err_;
    EXPECT_NE(out_.find("accused by w\n"), std::string::npos) << out_;
}

TEST_F(Cli, JoinEventShowsSeedAddress)
{
    const uint8_t seed[4] = {192, 0, 2, 2};
    struct sl_feed_event joined = {};
    joined.type = SL_EVENT_SELF_JOINED;
    joined.endpoint = sl_endpoint_v4(seed, 7947);
    fake_.add_event(joined);
    serve();
    ASSERT_EQ(run({"events"}), 0) << err_;
    EXPECT_NE(out_.find("  via seed 192.0.2.2:7947\n"), std::string::npos) << out_;
}

TEST_F(Cli, StatsPrintsKeyIdInHex)
{
    fake_.next_stats.keys.used = 0x0a87;
    serve();
    ASSERT_EQ(run({"stats", "--interval", "10ms"}), 0) << err_;
    EXPECT_NE(out_.find(" 0a87 "), std::string::npos) << out_;
}

TEST_F(Cli, EventTextNamesAccuser)
{
    fake_.add_event(SL_EVENT_MEMBER_SUSPECT, "x");
    serve();
    ASSERT_EQ(run({"events"}), 0) << err_;
    EXPECT_NE(out_.find("  suspect           x  accused by witness\n"), std::string::npos) << out_;
}

TEST_F(Cli, DerivedEventsAreHiddenOnlyInPlainTextOnTerminal)
{
    for (auto type : {SL_EVENT_MEMBER_DEAD, SL_EVENT_MEMBER_DOWN, SL_EVENT_UP_SET_CHANGED})
        fake_.add_event(type, "x");
    serve();
    const auto shows = [&](const std::string &arguments, const char *text) {
        Terminal terminal({"sh", "-c", SL_CLI_PROGRAM " events " + arguments},
                          {{"STARLING_SOCKET", path_}});
        EXPECT_EQ(terminal.ends(), 0) << terminal.shown();
        return terminal.shown().find(text) != std::string::npos;
    };
    EXPECT_TRUE(shows("", "dead"));
    for (const char *type : {"down", "up-set-changed"}) {
        EXPECT_FALSE(shows("", type)) << type;
        for (const char *arguments : {"--verbose", "--json", "--exec /bin/cat", "| cat"})
            EXPECT_TRUE(shows(arguments, type)) << arguments << ": " << type;
    }
    EXPECT_TRUE(shows("--up-set", "up-set-changed"));
    EXPECT_TRUE(shows("--verbose", "incarnation 1700000000.1"));
}

TEST_F(Cli, EventAboutAZoneNamesTheZoneAndHasNoStatus)
{
    fake_.add_event(SL_EVENT_ZONE_UNREACHABLE, "east");
    serve();
    ASSERT_EQ(run({"events", "--json"}), 0) << err_;
    Json event = parse(out_);
    EXPECT_EQ(text_of(event.get(), "type"), "zone-unreachable");
    EXPECT_EQ(text_of(event.get(), "name"), "east");
    EXPECT_TRUE(json_is_null(json_object_get(event.get(), "status")));
}

TEST_F(Cli, EventsFollowStreamsUntilDaemonExits)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "early");
    serve();
    start({"--socket", path_, "events", "--follow", "--json"});
    FILE *out = fdopen(dup(out_fd_), "r");
    char line[1024];
    ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
    EXPECT_NE(std::string(line).find("\"early\""), std::string::npos);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "late");
    ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
    EXPECT_NE(std::string(line).find("\"late\""), std::string::npos);
    fclose(out);
    server_.reset();
    EXPECT_EQ(finish(), 3);
    EXPECT_NE(err_.find("the daemon closed the connection"), std::string::npos) << err_;
}

// Validate the output against the YANG module if yanglint is installed.
TEST_F(Cli, YangExportConformsToModule)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("a \"b\"", SL_DEAD);
    fake_.alarms.push_back(
        {1700000000000000000, "seed-unreachable", "a.example", "mute", "start it"});
    const uint8_t neighbor[4] = {192, 0, 2, 9};
    fake_.bfd.resize(1);
    fake_.bfd[0].remote = sl_endpoint_v4(neighbor, 3784);
    fake_.bfd[0].discriminator = 7;
    fake_.bfd[0].state = 3;
    serve();
    ASSERT_EQ(run({"info", "--yang"}), 0) << err_;
    Json shown = parse(out_);
    json_t *node = json_object_get(shown.get(), "starling:node");
    ASSERT_EQ(json_array_size(json_object_get(node, "member")), 2u);
    ASSERT_EQ(json_array_size(json_object_get(node, "bfd-session")), 1u);
    json_int_t alive = 0;
    for (size_t i = 0; i < json_array_size(json_object_get(node, "zone")); i++)
        alive += json_integer_value(
            json_object_get(json_array_get(json_object_get(node, "zone"), i), "alive"));
    EXPECT_EQ(alive, 1);
    if (std::system("command -v yanglint >/dev/null") != 0)
        GTEST_SKIP() << "yanglint is not installed";
    const std::string data = dir_.file("node.json"),
                      module = SL_SOURCE_ROOT "/ports/programs/cli/starling.yang";
    std::ofstream(data) << out_;
    EXPECT_EQ(std::system(("yanglint -t get -f json -o /dev/null " + module + " " + data).c_str()),
              0);
    std::ofstream(data) << std::string(out_).replace(out_.find("\"alive\""), 7, "\"asleep\"");
    EXPECT_NE(
        std::system(("yanglint -t get -f json -o /dev/null " + module + " " + data + " 2>/dev/null")
                        .c_str()),
        0);
}

} // namespace
