// SPDX-License-Identifier: BSD-3-Clause
// The node's statistics in `starling stats`.
#include <fstream>
#include <sstream>

#include "ports/programs/cli/commands/stats.h"
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

json_int_t number_at(const json_t *object, const std::string &path)
{
    size_t dot = path.find('.');
    const json_t *value = json_object_get(object, path.substr(0, dot).c_str());
    if (dot != std::string::npos)
        return number_at(value, path.substr(dot + 1));
    return json_is_integer(value) ? json_integer_value(value) : -1;
}

TEST_F(Cli, StatsWritesLatencyInHdrHistogramFormat)
{
    const std::string path = testing::TempDir() + std::to_string(getpid()) + ".hgrm";
    serve();
    ASSERT_EQ(run({"stats", "--hdr", path}), 0) << err_;
    std::stringstream text;
    text << std::ifstream(path).rdbuf();
    unlink(path.c_str());
    EXPECT_EQ(text.str(), "       Value     Percentile TotalCount 1/(1-Percentile)\n\n"
                          "       0.100 0.250000000000          1           1.33\n"
                          "       2.047 1.000000000000          4\n"
                          "#[Mean    =        1.558, StdDeviation   =        0.842]\n"
                          "#[Max     =        2.047, Total count    =            4]\n"
                          "#[Buckets =           40, SubBuckets     =          256]\n");
}

TEST_F(Cli, StatsRejectsInvalidHistogramPath)
{
    serve();
    EXPECT_EQ(run({"stats", "--hdr", "latency.txt"}), 2);
    EXPECT_NE(err_.find("must end in .hgrm"), std::string::npos) << err_;
    EXPECT_EQ(run({"stats", "--hdr", "/nowhere/latency.hlog"}), 1);
    EXPECT_NE(err_.find("cannot write /nowhere/latency.hlog"), std::string::npos) << err_;
}

// Scripts depend on these JSON keys. Keys may be added, but not removed or moved.
TEST_F(Cli, StatsJsonKeysAreStable)
{
    struct sl_engine_stats &e = fake_.next_stats.engine;
    struct sl_counters &c = fake_.next_stats.counters;
    const std::vector<std::pair<uint64_t *, const char *>> fields = {
        {&e.probes, "probes.started"},
        {&e.probes_failed, "probes.failed"},
        {&e.probes_indirect, "probes.indirect_successes"},
        {&e.suspicions_raised, "suspicions.raised"},
        {&e.suspicions_received, "suspicions.received"},
        {&e.suspicions_refuted, "suspicions.refuted"},
        {&e.confirmations, "suspicions.confirmations"},
        {&e.deaths_declared, "deaths.declared"},
        {&e.deaths_received, "deaths.received"},
        {&e.false_positives, "deaths.false_positives"},
        {&e.refutations, "refutations"},
        {&e.gossip_rounds, "gossip_rounds"},
        {&e.rumors_sent, "rumors_sent"},
        {&e.rumors_queued, "rumors_queued"},
        {&e.syncs_started, "syncs_started"},
        {&e.syncs_finished, "syncs_finished"},
        {&e.syncs_failed, "syncs_failed"},
        {&e.syncs_updates_received, "syncs_updates_received"},
        {&e.join_members, "join_members"},
        {&e.stalls, "stalls"},
        {&e.health, "local_health_score"},
        {&e.path_rtt_ns, "path.rtt_ns"},
        {&e.path_loss_permille, "path.loss_permille"},
        {&e.zone_suspicions, "zones.suspicions"},
        {&e.zones_unreachable, "zones.unreachable"},
        {&e.pmtu_bytes, "pmtu_bytes"},
        {&e.pmtu_black_holes, "pmtu_black_holes"},
        {&e.removals_issued, "removals_issued"},
        {&e.removals_received, "removals_received"},
        {&c.records_stale, "records.stale"},
        {&c.records_new, "records.new"},
        {&c.pings_answered, "records.pings_answered"},
        {&c.relays, "records.relays"},
        {&c.syncs_answered, "records.syncs_answered"},
        {&c.gossip_stale, "records.gossip_stale"},
        {&c.view_comparisons, "view.comparisons"},
        {&c.view_mismatches, "view.mismatches"},
        {&c.charged_bytes, "bandwidth.charged_bytes"},
        {&c.unvalidated_bytes, "bandwidth.unvalidated_bytes"},
        {&c.served_bytes, "bandwidth.served_bytes"},
    };
    for (size_t i = 0; i < fields.size(); i++)
        *fields[i].first = 1001 + i;
    fake_.plain_stats = true;
    serve();
    ASSERT_EQ(run({"stats", "--json", "--interval", "1ms"}), 0) << err_;
    Json shown = parse(out_);
    for (size_t i = 0; i < fields.size(); i++)
        EXPECT_EQ(number_at(shown.get(), fields[i].second), (json_int_t)(1001 + i))
            << fields[i].second;
}

TEST_F(Cli, StatsJsonListsEachTrafficClassDropReasonAndWorker)
{
    fake_.next_stats.counters.drops[SL_DROP_DUPLICATE_NODE] = 12;
    serve();
    ASSERT_EQ(run({"stats", "--json", "--interval", "1ms"}), 0) << err_;
    Json shown = parse(out_);
    json_t *classes = json_object_get(shown.get(), "classes");
    ASSERT_EQ(json_array_size(classes), (size_t)SL_CLASS_COUNT);
    json_t *state_class = json_array_get(classes, SL_CLASS_STATE);
    EXPECT_EQ(text_of(state_class, "class"), "state");
    EXPECT_EQ(number_at(state_class, "tx_bytes"), 10000);
    EXPECT_EQ(json_real_value(json_object_get(state_class, "tx_bytes_per_second")), 5000);
    json_t *twin = json_array_get(json_object_get(shown.get(), "drops"), SL_DROP_DUPLICATE_NODE);
    EXPECT_EQ(text_of(twin, "reason"), "DUPLICATE_NODE");
    EXPECT_EQ(text_of(twin, "text"), sl_drop_text(SL_DROP_DUPLICATE_NODE));
    EXPECT_EQ(number_at(twin, "count"), 12);
    EXPECT_EQ(json_real_value(json_object_get(twin, "per_second")), 0);
    json_t *workers = json_object_get(shown.get(), "workers");
    ASSERT_EQ(json_array_size(workers), 1u);
    json_t *worker = json_array_get(workers, 0);
    EXPECT_EQ(number_at(worker, "worker"), 0);
    EXPECT_EQ(number_at(worker, "cpu"), 1);
    EXPECT_EQ(number_at(worker, "polls"), 2000);
    for (const char *key : {"lcore", "load", "busy_share", "asleep_share", "empty_polls"})
        EXPECT_TRUE(json_is_number(json_object_get(worker, key))) << key;
}

TEST_F(Cli, StatsTextShowsNonzeroMetricsWithHelp)
{
    serve();
    ASSERT_EQ(run({"stats", "--interval", "1ms"}), 0) << err_;
    for (const char *row : {
             " 7         0.0  suspicions.raised ",
             "1.50 ms              path.rtt_ns ",
             " 2.0 %              path.loss_permille ",
             " 2              local_health_score      Lifeguard local health score, from 0 "
             "(healthy) to 7\n",
         })
        EXPECT_NE(out_.find(row), std::string::npos) << row << "\n" << out_;
    EXPECT_EQ(out_.find("suspicions.received"), std::string::npos) << out_;
}

// A daemon that sends arbitrary answers, all prepared in advance.
class ScriptedDaemon : public Cli
{
  protected:
    void add_metric(const char *name, const char *label, const char *item, uint64_t value)
    {
        json_auto_t *metric =
            json_pack("{s:s, s:s, s:s, s:I, s:s, s:b}", "name", name, "label", label, "item", item,
                      "value", (json_int_t)value, "help", "new here", "of_a_later_release", 1);
        char line[256];
        replies_.append(line, json_dumpb(metric, line, sizeof(line), 0)) += '\n';
    }

    void add_end(uint64_t time_ns)
    {
        replies_ += R"({"ok": true, "time_ns": )" + std::to_string(time_ns) + "}\n";
    }

    int run_with_replies(std::vector<std::string> arguments)
    {
        arguments.insert(arguments.begin(), command_.begin(), command_.end());
        return run_scripted(arguments, replies_);
    }

    std::string replies_;
    std::vector<std::string> command_ = {"stats", "--interval", "1ms"};
};

TEST_F(ScriptedDaemon, StatsShowsUnknownMetrics)
{
    for (uint64_t second = 1; second <= 2; second++) {
        add_metric("naps", "", "", 3 * second);
        add_metric("workers.naps", "worker", "0", 5 * second);
        add_metric("cats.fed", "cat", "Tom", 7 * second);
        add_end(second * 1000000000);
    }
    ASSERT_EQ(run_with_replies({}), 0) << err_;
    EXPECT_NE(out_.find("    6         3.0  naps            new here\n"), std::string::npos)
        << out_;
    EXPECT_NE(out_.find("   10         5.0  workers.naps 0  new here\n"), std::string::npos)
        << out_;
    ASSERT_EQ(run_with_replies({"--json"}), 0) << err_;
    Json shown = parse(out_);
    EXPECT_EQ(number_at(shown.get(), "naps"), 6);
    json_t *worker = json_array_get(json_object_get(shown.get(), "workers"), 0);
    EXPECT_EQ(number_at(worker, "naps"), 10);
    json_t *tom = json_array_get(json_object_get(shown.get(), "cats"), 0);
    EXPECT_EQ(text_of(tom, "cat"), "Tom");
    EXPECT_EQ(number_at(tom, "fed"), 14);
    EXPECT_EQ(json_real_value(json_object_get(tom, "fed_per_second")), 7);
}

TEST_F(ScriptedDaemon, InconsistentMetricGroupYieldsValidJson)
{
    for (uint64_t second = 1; second <= 2; second++) {
        add_metric("cats", "", "", 1);
        add_metric("cats.fed", "cat", "Tom", 2);
        add_metric("cats.lost", "", "", 3);
        add_metric("cats.cat", "cat", "Tom", 4);
        add_metric("cats.cat", "cat", "Tom", 5);
        add_end(second * 1000000000);
    }
    ASSERT_EQ(run_with_replies({"--json"}), 0) << err_;
    EXPECT_TRUE(json_is_array(json_object_get(parse(out_).get(), "cats"))) << out_;
}

TEST_F(ScriptedDaemon, UnprintableMetricNameIsRejected)
{
    add_metric("\x1b[31mred", "", "", 1);
    add_end(1);
    EXPECT_EQ(run_with_replies({}), 3);
    EXPECT_NE(err_.find("unexpected protocol"), std::string::npos) << err_;
    expect_one_line_of_error();
}

TEST_F(ScriptedDaemon, UnterminatedReplyIsRejected)
{
    for (uint32_t i = 0; i <= SL_STATS_METRICS; i++)
        add_metric("again", "", "", i);
    EXPECT_EQ(run_with_replies({}), 3);
    EXPECT_NE(err_.find("unexpected protocol"), std::string::npos) << err_;
}

TEST_F(ScriptedDaemon, UnknownFieldsArePreserved)
{
    command_ = {};
    replies_ = R"({"type": "moulted", "name": "n1", "feathers": 3, "sequence": 1})"
               "\n{\"ok\": true}\n";
    ASSERT_EQ(run_with_replies({"events"}), 0) << err_;
    EXPECT_NE(out_.find("moulted           n1\n"), std::string::npos) << out_;
    replies_ += replies_; // `group` makes two requests
    for (const char *command : {"events", "members", "kv list", "group"}) {
        ASSERT_EQ(run_with_replies({command, "--json"}), 0) << err_;
        EXPECT_NE(out_.find("\"feathers\":"), std::string::npos) << out_;
    }
}

TEST_F(ScriptedDaemon, ControlCharactersNeverReachTerminal)
{
    std::string fields;
    for (const char *name : {"name", "type", "status", "state", "reason", "text", "key", "value",
                             "owner", "member", "change", "group", "client", "freshness",
                             "authority", "store", "zone", "phase", "tags_text"})
        fields += '"' + std::string(name) + R"(": "\u001b[2J\u009b", )";
    for (const char *end : {"true", "false"}) {
        replies_ = "{" + fields + "\"raw\": \"\xc2\x9b\"}\n{" + fields + "\"ok\": " + end + "}\n";
        for (const auto &command : std::vector<std::vector<std::string>>{{"members"},
                                                                         {"events"},
                                                                         {"kv list"},
                                                                         {"kv watch"},
                                                                         {"bfd"},
                                                                         {"neighbors"},
                                                                         {"group"},
                                                                         {"policy", "status"},
                                                                         {"keyring"},
                                                                         {"tags"},
                                                                         {"reload"}}) {
            SCOPED_TRACE(command[0]);
            command_ = command;
            for (const char *form : {"--json", "--timeout=5s"}) {
                EXPECT_GE(run_with_replies({form}), 0);
                EXPECT_NE(out_ + err_, "");
                EXPECT_EQ((out_ + err_).find_first_of("\x1b\x9b"), std::string::npos);
            }
        }
    }
}

TEST_F(Cli, InfoAndStatsSummarizeKvState)
{
    fake_.add_member("me", SL_ALIVE);
    serve();
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_EQ(out_.find("wall clock"), std::string::npos) << "no value has come\n" << out_;
    server_.reset();
    fake_.next_stats.engine.state_keys = 12;
    fake_.next_stats.engine.state_bytes = 340;
    fake_.next_stats.engine.state_future_timestamps = 2;
    fake_.next_stats.counters.drops[SL_DROP_STATE_FULL] = 5;
    fake_.next_stats.times[SL_HISTOGRAM_STATE_AGE] = {9, 3000000, 0, 40000000, 0, 0, 0, {}};
    const std::string age =
        "p50 3.00 ms, p99 40.00 ms by wall clock; 2 of 11 had a future timestamp";
    serve();
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_NE(out_.find("kv           12 keys, 340 bytes; 5 remote values rejected\n"),
              std::string::npos)
        << out_;
    EXPECT_NE(out_.find("age          " + age + "\n"), std::string::npos) << out_;
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    Json info = parse(out_);
    json_t *state = json_object_get(info.get(), "kv");
    EXPECT_EQ(json_integer_value(json_object_get(state, "refused")), 5);
    EXPECT_EQ(json_integer_value(json_object_get(state, "age_p99_ns")), 40000000);
    ASSERT_EQ(run({"stats", "--interval", "10ms"}), 0) << err_;
    EXPECT_NE(out_.find("\nValue age on arrival: " + age + ".\n"), std::string::npos) << out_;
}

TEST_F(Cli, InfoAndStatsShowPropagationDelay)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.next_stats.engine.state_propagation_ns = 9000000000;
    fake_.next_stats.engine.state_throttle_delay_ns = 8000000000;
    const std::string text = "updates reach 99% of members in about 9.00 s; a backlog "
                             "delays updates by up to 8.00 s";
    serve();
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_NE(out_.find("propagation  " + text + "\n"), std::string::npos) << out_;
    ASSERT_EQ(run({"stats", "--interval", "10ms"}), 0) << err_;
    EXPECT_NE(out_.find("\nPropagation: " + text + ".\n"), std::string::npos) << out_;
}

} // namespace
