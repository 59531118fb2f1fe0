// SPDX-License-Identifier: BSD-3-Clause
// `starling send-event`, `events --user` and `health`.
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliEvent : public Cli
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        fake_.add_member("me", SL_ALIVE);
    }
    void add_user_event(uint64_t lamport_time, const std::string &name, const std::string &payload)
    {
        struct sl_feed_event e = {};
        e.type = SL_EVENT_USER;
        e.time_ns = 1700000000123456789;
        e.lamport_time = lamport_time;
        e.payload_bytes = (uint16_t)payload.size();
        memcpy(e.payload, payload.data(), payload.size());
        memcpy(e.detail, name.data(), name.size());
        snprintf(e.name, sizeof(e.name), "sender");
        fake_.add_event(e);
    }
    // Returns the text that follows the sender on each output line.
    std::string printed_events()
    {
        std::string all;
        for (size_t at = 0; (at = out_.find("  sender  ", at)) != std::string::npos; at += 10)
            all += out_.substr(at + 10, out_.find('\n', at) - at - 9);
        return all;
    }
};

TEST_F(CliEvent, IsSentWithItsPayload)
{
    serve();
    ASSERT_EQ(run({"send-event", "deploy", "v1"}), 0) << err_;
    EXPECT_EQ(out_, "Sent event 'deploy'.\n");
    ASSERT_EQ(run({"send-event", "scale", "-2"}), 0) << err_;
    ASSERT_EQ(run({"send-event", "bare", "--json"}), 0) << err_;
    EXPECT_EQ(out_, "{\"schema\": 1, \"sent\": \"bare\"}\n");
    std::string max(SL_USER_EVENT_BYTES_MAX, '\0');
    ASSERT_EQ(run({"send-event", "most", "--file", dir_.write("payload", max)}), 0) << err_;
    server_.reset();
    EXPECT_EQ(fake_.sent, (std::vector<std::string>{"deployv1", "scale-2", "bare", "most" + max}));
}

TEST_F(CliEvent, RejectsInvalidArguments)
{
    serve();
    const std::pair<std::vector<std::string>, std::string> wrong[] = {
        {{"send-event"}, "missing event name"},
        {{"send-event", "a\nb"}, "an event name must be"},
        {{"send-event", "a", "b", "c"}, "unexpected argument 'c'"},
        {{"send-event", "a", "b", "--file", "/dev/null"},
         "cannot use both 'b' and --file as the payload"},
        {{"send-event", "a", std::string(SL_USER_EVENT_BYTES_MAX + 1, 'p')},
         "longer than 512 bytes"},
        {{"events", "--reorder", "2"},
         "invalid --reorder '2': expected a positive duration of up to 1h"},
        {{"health", "--for", "1m"}, "option '--for'"},
        {{"health", "--check", "serving"}, "unexpected argument 'serving'"},
        {{"drain", "now"}, "unexpected argument 'now'"},
        {{"resume", "--for", "1m"}, "option '--for'"},
        {{"drain", "--for", "25h"},
         "invalid --for '25h': expected a positive duration of up to 24h"},
    };
    for (const auto &[arguments, message] : wrong) {
        EXPECT_EQ(run(arguments), 2);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(message), std::string::npos) << err_;
    }
    server_.reset();
    EXPECT_TRUE(fake_.sent.empty());
}

TEST_F(CliEvent, SendEventErrorsExplainCause)
{
    const std::pair<int, std::string> refusals[] = {
        {-EDQUOT, "this node has reached its event quota"},
        {-ENOSPC, "the cluster has reached its 10-minute event quota"},
        {-EMSGSIZE, "send a shorter payload"},
        {-EOPNOTSUPP, "set protocol.max_events"},
        {-ESHUTDOWN, "leaving the cluster"},
    };
    for (const auto &[status, text] : refusals) {
        fake_.kv.write_status = status;
        serve();
        EXPECT_EQ(run({"send-event", "deploy"}), 1);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(text), std::string::npos) << err_;
        server_.reset();
    }
}

TEST_F(CliEvent, PrintsUserEventsWithTimeAndPayload)
{
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "x");
    add_user_event(7, "deploy", "two\nlines");
    add_user_event(8, "bare", "");
    add_user_event(9, "key", std::string("\0\xff", 2));
    serve();
    ASSERT_EQ(run({"events", "--user"}), 0) << err_;
    EXPECT_EQ(printed_events(),
              "deploy  time 7  two\\u000alines\nbare  time 8\nkey  time 9  (binary, 2 bytes)\n");
    EXPECT_EQ(std::count(out_.begin(), out_.end(), '\n'), 3) << out_;
    ASSERT_EQ(run({"events", "--user", "--json"}), 0) << err_;
    Json first = parse(out_.substr(0, out_.find('\n')));
    EXPECT_EQ(text_of(first.get(), "event"), "deploy");
    EXPECT_EQ(text_of(first.get(), "name"), "sender");
    EXPECT_EQ(text_of(first.get(), "payload"), "two\nlines");
    EXPECT_EQ(json_integer_value(json_object_get(first.get(), "lamport_time")), 7);
    EXPECT_NE(out_.find("\"payload\":null,\"base64\":\"AP8=\""), std::string::npos) << out_;
}

TEST_F(CliEvent, ReorderOptionSortsEventsByLamportTime)
{
    add_user_event(3, "c", "");
    add_user_event(1, "a", "");
    add_user_event(2, "b", "");
    serve();
    ASSERT_EQ(run({"events", "--reorder", "1ms"}), 0) << err_;
    EXPECT_EQ(printed_events(), "a  time 1\nb  time 2\nc  time 3\n");
}

TEST_F(CliEvent, ReorderOptionPrintsPastEventsWithoutDelay)
{
    add_user_event(2, "b", "");
    add_user_event(1, "a", "");
    serve();
    ASSERT_EQ(run({"events", "--reorder", "1h"}), 0) << err_;
    EXPECT_EQ(printed_events(), "a  time 1\nb  time 2\n");
    start({"--socket", path_, "events", "--follow", "--reorder", "1h"});
    FILE *out = fdopen(dup(out_fd_), "r");
    char line[1024];
    for (const char *name : {"a", "b"}) {
        ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
        EXPECT_NE(std::string(line).find(std::string("  ") + name + "  time"), std::string::npos)
            << line;
    }
    fclose(out);
    server_.reset();
    EXPECT_EQ(finish(), 3);
}

TEST_F(CliEvent, MaintenanceDrainAndResumeSetServiceState)
{
    serve();
    ASSERT_EQ(run({"maintenance"}), 0) << err_;
    EXPECT_EQ(out_.find("State: maintenance until 20"), 0u) << out_;
    EXPECT_EQ(fake_.service.service, (uint32_t)SL_SERVICE_MAINTENANCE);
    EXPECT_EQ(fake_.service.for_ns, 0u);
    ASSERT_EQ(run({"drain", "--for", "5m", "--json"}), 0) << err_;
    EXPECT_GT(json_integer_value(json_object_get(parse(out_).get(), "until_ns")),
              1700000000000000000);
    EXPECT_EQ(fake_.service.for_ns, 300000000000u);
    ASSERT_EQ(run({"resume"}), 0) << err_;
    EXPECT_EQ(out_, "State: serving\n");
    fake_.service.service = SL_SERVICE_MAINTENANCE;
    ASSERT_EQ(run({"health"}), 0) << err_;
    EXPECT_EQ(out_, "State: serving\n");
    EXPECT_EQ(fake_.service.service, (uint32_t)SL_SERVICE_MAINTENANCE)
        << "a query must not change the state";
}

TEST_F(CliEvent, HealthCheckSucceedsOnlyWhenServing)
{
    fake_.phase = SL_PHASE_JOINING;
    serve();
    EXPECT_EQ(run({"health", "--check"}), 1);
    EXPECT_NE(err_.find("not a cluster member (phase: joining)"), std::string::npos) << err_;
    server_.reset();
    fake_.phase = SL_PHASE_MEMBER;
    serve();
    ASSERT_EQ(run({"health", "--check"}), 0) << err_;
    server_.reset();
    fake_.members[0].service = SL_SERVICE_DRAINING;
    serve();
    EXPECT_EQ(run({"health", "--check"}), 1);
    EXPECT_NE(err_.find("state: draining"), std::string::npos) << err_;
}

TEST_F(CliEvent, HealthCheckFailsWhileEngineIsStalled)
{
    fake_.alarms.push_back({1, "engine-stalled", "", "", ""});
    serve();
    EXPECT_EQ(run({"health", "--check"}), 1);
    EXPECT_NE(err_.find("has stalled"), std::string::npos) << err_;
}

TEST_F(CliEvent, HealthCheckFailsWithAnExpiredCertificate)
{
    fake_.phase = SL_PHASE_MEMBER;
    fake_.members[0].status = SL_STATUS_EXPIRED;
    serve();
    EXPECT_EQ(run({"health", "--check"}), 1);
    EXPECT_NE(err_.find("certificate has expired"), std::string::npos) << err_;
}

} // namespace
