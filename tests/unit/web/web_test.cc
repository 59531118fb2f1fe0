// SPDX-License-Identifier: BSD-3-Clause
// starling-web with a fake node.
#include <list>
#include <set>

#include "tests/unit/web/web_fixture.h"

namespace
{

using namespace web_test;

TEST_F(Web, ResponseMatchesCliJson)
{
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_member("n2", SL_DEAD);
    serve();
    Client client(at_);
    for (const std::string command : {"info", "members", "kv list", "policy"}) {
        EXPECT_EQ(run({command, "--json"}), 0);
        EXPECT_EQ(client.get("/v1/" + command.substr(0, command.find(' '))), 200);
        EXPECT_EQ(client.body, out_);
    }
}

TEST_F(Web, OutputOfFailedCheckIsNotServed)
{
    fake_.alarms = {{0, "check-failed", "db", "check 'db' failed: exit code 1: secret", ""}};
    serve();
    Client client(at_);
    for (const char *path : {"/v1/info", "/v1/problems"}) {
        ASSERT_EQ(client.get(path), 200);
        EXPECT_NE(client.body.find("check 'db' failed\""), std::string::npos) << client.body;
    }
}

TEST_F(Web, UnresponsiveListsOnlySuspectAndDead)
{
    fake_.add_member("lives", SL_ALIVE);
    fake_.add_member("late", SL_SUSPECT);
    fake_.add_member("crashed", SL_DEAD);
    fake_.add_member("ended", SL_LEFT);
    serve();
    Client client(at_);
    ASSERT_EQ(client.get("/v1/members/unresponsive"), 200);
    Json reply = parse(client.body);
    json_t *members = json_object_get(reply.get(), "members");
    ASSERT_EQ(json_array_size(members), 2u);
    EXPECT_EQ(text_of(json_array_get(members, 0), "name"), "crashed");
    EXPECT_EQ(text_of(json_array_get(members, 1), "name"), "late");
}

TEST_F(Web, NodeThatIsItsOnlySeedIsReady)
{
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_seed("pods", SL_NODE_SEED_SKIPPED, 0);
    serve();
    EXPECT_EQ(Client(at_).get("/v1/ready"), 200);
}

TEST_F(Web, NodeIsNotReadyUntilItKnowsEnoughOfItsSeeds)
{
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_member("n2", SL_ALIVE);
    fake_.add_seed("pods", SL_NODE_SEED_ACTIVE, 3);
    serve();
    Client client(at_);
    EXPECT_EQ(client.get("/v1/ready"), 503);
    EXPECT_NE(client.body.find("check that the key"), std::string::npos) << client.body;
}

TEST_F(Web, NodeStaysReadyWhenTheOthersDie)
{
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_member("n2", SL_DEAD);
    fake_.add_seed("pods", SL_NODE_SEED_ACTIVE, 2);
    serve();
    EXPECT_EQ(Client(at_).get("/v1/ready"), 200);
}

TEST_F(Web, JoiningNodeIsNotReady)
{
    fake_.add_member("n1", SL_ALIVE);
    fake_.phase = SL_PHASE_JOINING;
    serve();
    EXPECT_EQ(Client(at_).get("/v1/ready"), 503);
}

TEST_F(Web, UnconfiguredFeatureReturns404WithHint)
{
    serve();
    Client client(at_);
    EXPECT_EQ(client.get("/v1/neighbors"), 404);
    Json error = parse(client.body);
    EXPECT_NE(text_of(json_object_get(error.get(), "error"), "text").find("[neighbors]"),
              std::string::npos);
}

TEST_F(Web, Returns503UntilDaemonStarts)
{
    Client client(at_);
    for (const char *path : {"/metrics", "/v1/info", "/v1/events"}) {
        EXPECT_EQ(client.get(path), 503) << path;
        Json error = parse(client.body);
        EXPECT_NE(text_of(json_object_get(error.get(), "error"), "text").find("start starlingd"),
                  std::string::npos);
    }
    serve();
    while (client.get("/v1/info") == 503) /* Responses are cached for a second. */
        usleep(10000);
    EXPECT_NE(client.head.find("200 OK"), std::string::npos);
}

TEST_F(Web, ConcurrentRequestsShareCachedResponse)
{
    const int clients = 60;
    fake_.add_member("n1", SL_ALIVE);
    serve();
    std::list<Client> all;
    for (int i = 0; i < clients; i++)
        all.emplace_back(at_).send_get("/v1/members");
    for (Client &client : all)
        EXPECT_EQ(client.read_response(), 200);
    EXPECT_LT(fake_.pages, clients / 4u);
}

TEST_F(Web, SupportsPipelining)
{
    serve();
    Client client(at_);
    client.send_get("/v1/kv");
    client.send_get("/nothing");
    client.send_get("/", "Connection: close\r\n");
    EXPECT_EQ(client.read_response(), 200);
    EXPECT_EQ(client.read_response(), 404);
    EXPECT_EQ(client.read_response(), 200);
    EXPECT_EQ(client.read_response(), 0);
}

TEST_F(Web, HeadResponseHasNoBody)
{
    Client client(at_);
    client.send("HEAD / HTTP/1.1\r\nHost: test\r\n\r\n");
    EXPECT_EQ(client.read_to("\r\n\r\n").substr(9, 3), "200");
    EXPECT_EQ(client.get("/nothing"), 404);
}

// Every ClientHello has a line feed: 10 is the number of the extension "supported groups".
TEST_F(Web, ClientThatSpeaksTlsIsRefusedAtOnce)
{
    Client client(at_);
    client.send(std::string("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\x00\x0a", 13));
    const int status = client.read_response();
    EXPECT_TRUE(status == 400 || status == 0) << status;
    EXPECT_EQ(client.read_response(), 0);
}

TEST_F(Web, RejectsInvalidRequestsAndCloses)
{
    const std::string get = "GET / HTTP/1.1\r\n", host = "Host: test\r\n";
    const std::pair<std::string, int> cases[] = {
        {"GET / HTTP/2.0\r\n" + host + "\r\n", 505},
        {get + host + "Content-Length: 4\r\n\r\nbody", 413},
        {get + host + "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n", 413},
        {get + host + "X: " + std::string(40000, 'a'), 431},
        {"GET ftp://other/ HTTP/1.1\r\n" + host + "\r\n", 400},
        {"GET http://" + std::string(300, 'a') + "/ HTTP/1.1\r\n" + host + "\r\n", 400},
        // A reverse proxy might interpret these differently and let them bypass its rules.
        {get + "\r\n", 400},
        {get + host + host + "\r\n", 400},
    };
    for (const auto &[text, status] : cases) {
        Client client(at_);
        client.send(text);
        EXPECT_EQ(client.read_response(), status) << text.substr(0, 80);
        client.read_to("no such text"); // returns only when the server closes
    }
}

TEST_F(Web, AcceptsQueryAbsoluteUrlAndHttp10)
{
    Client client(at_);
    EXPECT_EQ(client.get("/v1/openapi.json?x=1"), 200);
    EXPECT_EQ(client.get("http://n1:80/v1/openapi.json"), 200);
    client.send("GET /v1/openapi.json HTTP/1.0\r\n\r\n");
    EXPECT_EQ(client.read_response(), 200);
    EXPECT_EQ(client.read_response(), 0);
}

TEST_F(Web, RejectsPost)
{
    Client client(at_);
    client.send("POST /v1/info HTTP/1.1\r\nHost: test\r\nContent-Length: 0\r\n\r\n");
    EXPECT_EQ(client.read_response(), 405);
    EXPECT_NE(client.head.find("Allow: GET, HEAD"), std::string::npos);
    EXPECT_EQ(client.read_response(), 0);
}

TEST_F(Web, DrainsBodyOfRejectedRequest)
{
    Client client(at_);
    EXPECT_TRUE(
        client.send("POST /v1/info HTTP/1.1\r\nHost: test\r\nContent-Length: 1000000\r\n\r\n" +
                    std::string(1000000, 'x')));
    EXPECT_EQ(client.read_response(), 405);
    EXPECT_EQ(client.read_response(), 0);
}

// A slow client keeps its connection until another client needs the slot.
TEST_F(Web, SlowClientsDoNotBlockOthers)
{
    fake_.add_member("n1", SL_ALIVE);
    serve();
    std::list<Client> slow;
    for (int i = 0; i < 300; i++) {
        slow.emplace_back(at_).send(i % 2 != 0 ? "GET /v1/mem" : "");
        if (i % 3 == 0)
            slow.back().send("GET / HTTP/1.1\r\nHost: test\r\n\r\n"); /* and never reads */
    }
    Client client(at_);
    EXPECT_EQ(client.get("/v1/members"), 200);
}

TEST_F(Web, DecreasingSinceParameterNeitherHidesChangesNorBypassesCache)
{
    fake_.add_member("n1", SL_ALIVE);
    serve();
    std::list<Client> clients;
    std::set<uint64_t> cursors;
    const time_t start_s = time(nullptr);
    for (int since = 39; since >= 0; since--)
        clients.emplace_back(at_).send_get("/v1/members/changes?since=" + std::to_string(since));
    uint64_t requested = 39;
    for (Client &client : clients) {
        ASSERT_EQ(client.read_response(), 200);
        const uint64_t since =
            json_integer_value(json_object_get(parse(client.body).get(), "since"));
        EXPECT_LE(since, requested--);
        cursors.insert(since);
    }
    EXPECT_LE((time_t)cursors.size(), 4 * (time(nullptr) - start_s + 1));
}

TEST_F(Web, EachFilterGetsItsOwnAnswerButOnlyAFewPerSecond)
{
    fake_.add_member("n1", SL_ALIVE);
    serve();
    std::list<Client> clients;
    const time_t start_s = time(nullptr);
    for (int i = 1; i <= 40; i++)
        clients.emplace_back(at_).send_get("/v1/members/names?name=%3F" + std::to_string(i));
    time_t answered = 0;
    for (Client &client : clients) {
        const int status = client.read_response();
        ASSERT_TRUE(status == 200 || status == 503) << client.body;
        answered += status == 200;
        EXPECT_EQ(client.body.contains("\"n1\""), status == 200 && &client == &clients.front());
    }
    EXPECT_GE(answered, 8);
    EXPECT_LE(answered, 8 * (time(nullptr) - start_s + 1));
}

class WebEventStream : public Web
{
  protected:
    void add(const char *name)
    {
        fake_.add_event(SL_EVENT_MEMBER_DEAD, name);
    }
    // Returns the ID and data of the next server-sent event.
    static std::pair<std::string, std::string> next(Client &client)
    {
        std::string id = client.read_to("\n"), data = client.read_to("\n\n");
        return {id.substr(4, id.size() - 5), data.substr(6, data.size() - 8)};
    }
};

TEST_F(WebEventStream, StreamsEventsAndResumesFromLastEventId)
{
    add("n1");
    add("n2");
    serve();
    Client first(at_), second(at_);
    first.send_get("/v1/events");
    EXPECT_NE(first.read_to("retry: 1000\n\n").find("text/event-stream"), std::string::npos);
    auto n1 = next(first), n2 = next(first);
    EXPECT_EQ(text_of(parse(n1.second).get(), "name"), "n1");
    second.send_get("/v1/events", "Last-Event-ID: " + n1.first + "\r\n");
    second.read_to("retry: 1000\n\n");
    EXPECT_EQ(next(second), n2);
    add("n3");
    EXPECT_EQ(text_of(parse(next(first).second).get(), "name"), "n3");
    EXPECT_EQ(text_of(parse(next(second).second).get(), "name"), "n3");
}

TEST_F(WebEventStream, MessagePayloadsAreOmitted)
{
    sl_feed_event message = {};
    message.type = SL_EVENT_MESSAGE;
    message.payload_bytes = 6;
    memcpy(message.payload, "secret", 6);
    fake_.add_event(message);
    serve();
    Client client(at_);
    client.send_get("/v1/events");
    client.read_to("retry: 1000\n\n");
    const std::string data = next(client).second;
    EXPECT_EQ(text_of(parse(data).get(), "type"), "message");
    EXPECT_EQ(data.find("secret"), std::string::npos);
}

TEST_F(WebEventStream, IgnoresEventIdOfAnotherProcess)
{
    add("n1");
    serve();
    Client first(at_), second(at_);
    first.send_get("/v1/events");
    first.read_to("retry: 1000\n\n");
    auto n1 = next(first);
    second.send_get("/v1/events", "Last-Event-ID: 1" + n1.first + "\r\n");
    second.read_to("retry: 1000\n\n");
    EXPECT_EQ(next(second), n1);
}

TEST_F(WebEventStream, DisablesProxyBuffering)
{
    serve();
    Client client(at_);
    client.send_get("/v1/events");
    EXPECT_NE(client.read_to("\r\n\r\n").find("X-Accel-Buffering: no\r\n"), std::string::npos);
    EXPECT_EQ(Client(at_).get("/v1/info"), 200);
}

TEST_F(WebEventStream, StalledClientsDoNotLockOutNewOnes)
{
    add("n1");
    serve();
    std::list<Client> deaf;
    for (int i = 0; i < 100; i++)
        deaf.emplace_back(at_).send_get("/v1/events");
    Client client(at_);
    ASSERT_EQ(client.get("/v1/events"), 200);
    client.read_to("retry: 1000\n\n");
    EXPECT_EQ(text_of(parse(next(client).second).get(), "name"), "n1");
    add("n2");
    EXPECT_EQ(text_of(parse(next(client).second).get(), "name"), "n2") << "the latest may stay";
    EXPECT_EQ(Client(at_).get("/v1/info"), 200);
}

TEST_F(WebEventStream, UserWithTooManyConnectionsEvictsOnlyItsOwn)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root can become other users";
    serve();
    ASSERT_EQ(chmod(dir_.path().c_str(), 0755), 0);
    ASSERT_EQ(chmod(at_.c_str(), 0666), 0);
    ASSERT_EQ(seteuid(4711), 0);
    Client follower(at_), idle(at_);
    ASSERT_EQ(seteuid(0), 0);
    ASSERT_EQ(idle.get("/v1/info"), 200);
    ASSERT_EQ(follower.get("/v1/events"), 200);
    follower.read_to("retry: 1000\n\n");
    std::list<Client> greedy;
    for (int i = 0; i < 100; i++) {
        greedy.emplace_back(at_);
        greedy.emplace_back(at_).get("/v1/events");
    }
    add("n1");
    EXPECT_NE(follower.read_to("n1").find("n1"), std::string::npos);
    EXPECT_EQ(idle.get("/v1/info"), 200);
}

TEST_F(WebEventStream, ClosedClientsDoNotEvictActiveOne)
{
    serve();
    Client client(at_);
    ASSERT_EQ(client.get("/v1/events"), 200);
    client.read_to("retry: 1000\n\n");
    for (int i = 0; i < 100; i++)
        ASSERT_EQ(Client(at_).get("/v1/events"), 200);
    add("n1");
    EXPECT_NE(client.read_to("\n\n").find("n1"), std::string::npos);
}

// The idle client stays the oldest, and libmicrohttpd looks for ended connections from the oldest
// on.
TEST_F(WebEventStream, EvictedClientsFreeTheirConnections)
{
    serve();
    Client idle(at_);
    ASSERT_EQ(idle.get("/v1/info"), 200);
    std::list<Client> all;
    for (int i = 0; i < 300; i++) {
        ASSERT_EQ(all.emplace_back(at_).get("/v1/events"), 200);
        all.back().read_to("retry: 1000\n\n");
    }
    EXPECT_EQ(idle.get("/v1/info"), 200);
}

TEST_F(WebEventStream, StreamEndsWithTheDaemon)
{
    add("n1");
    serve();
    Client client(at_);
    client.send_get("/v1/events");
    client.read_to("retry: 1000\n\n");
    next(client);
    server_.reset();
    EXPECT_EQ(client.read_to("more"), "");
    EXPECT_EQ(Client(at_).get("/v1/events"), 503);
}

TEST_F(Web, MetricsFormatFollowsAcceptHeader)
{
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_member("peer-17", SL_DEAD);
    serve();
    Client client(at_);
    EXPECT_EQ(client.get("/metrics"), 200);
    EXPECT_NE(client.head.find("text/plain; version=0.0.4"), std::string::npos);
    EXPECT_NE(client.body.find("# TYPE starling_suspicions_raised_total counter\n"),
              std::string::npos);
    EXPECT_EQ(client.get("/metrics", "Accept: application/openmetrics-text\r\n"), 200);
    EXPECT_NE(client.head.find("application/openmetrics-text"), std::string::npos);
    EXPECT_NE(client.body.find("# TYPE starling_suspicions_raised counter\n"), std::string::npos);
    EXPECT_NE(client.body.find("starling_suspicions_raised_total 7\n"), std::string::npos);
    EXPECT_NE(client.body.find("starling_members{status=\"alive\"} 1\n"), std::string::npos);
    EXPECT_NE(client.body.find("starling_path_rtt_seconds 0.0015\n"), std::string::npos);
    EXPECT_NE(client.body.find("starling_probe_rtt_seconds_bucket{le=\"+Inf\"} 9\n"),
              std::string::npos);
    EXPECT_EQ(client.body.substr(client.body.size() - 6), "# EOF\n");
    EXPECT_EQ(client.body.find("peer-17"), std::string::npos) << "10,000 members would be too much";
}

TEST_F(Web, MetricsAreInBaseUnits)
{
    fake_.next_stats.times[SL_HISTOGRAM_PROBE_RTT].up_to[9] = 4; /* 1 ms */
    serve();
    Client client(at_);
    EXPECT_EQ(client.get("/metrics"), 200);
    for (const char *line :
         {"starling_uptime_seconds 5\n", "starling_path_loss_ratio 0.02\n",
          "starling_probe_rtt_seconds_bucket{le=\"0.001\"} 4\n",
          "starling_probe_rtt_seconds_bucket{le=\"60\"} 0\n", "starling_probe_rtt_seconds_sum "})
        EXPECT_NE(client.body.find(line), std::string::npos) << line;
}

// One malformed line makes Prometheus reject the whole scrape.
TEST_F(Web, MetricsEscapeLabelValues)
{
    fake_.add_member("a\"b\\c\nd", SL_ALIVE);
    serve();
    Client client(at_);
    EXPECT_EQ(client.get("/metrics"), 200);
    EXPECT_NE(client.body.find(R"(name="a\"b\\c\nd")"), std::string::npos);
}

TEST_F(Web, MetricsIncludeInactiveAlarmKinds)
{
    struct sl_alarm alarm = {};
    for (const char *kind :
         {"isolated", "seed-unreachable", "seed-unreachable", "of-a-newer-node"}) {
        snprintf(alarm.kind, sizeof(alarm.kind), "%s", kind);
        fake_.alarms.push_back(alarm);
    }
    serve();
    Client client(at_);
    EXPECT_EQ(client.get("/metrics"), 200);
    for (const char *line :
         {"isolated\"} 1\n", "seed-unreachable\"} 2\n", "link-down\"} 0\n", "other\"} 1\n"})
        EXPECT_NE(client.body.find(std::string("\nstarling_alarms{kind=\"") + line),
                  std::string::npos)
            << line;
}

TEST_F(Web, MetricsOfUnusedModulesAppearOnlyOnRequest)
{
    fake_.plain_stats = true;
    fake_.authority_status = -EOPNOTSUPP;
    serve();
    Client used(at_), all(at_);
    ASSERT_EQ(used.get("/metrics"), 200);
    ASSERT_EQ(all.get("/metrics/all"), 200);
    for (const std::string module : {"bfd", "checks", "neighbor", "group", "plane", "policy"}) {
        EXPECT_EQ(used.body.find("starling_" + module), std::string::npos) << module;
        EXPECT_NE(all.body.find("starling_" + module), std::string::npos) << module;
    }
}

TEST_F(Web, MetricsOfUsedModulesIncludeZeros)
{
    fake_.plain_stats = true;
    fake_.next_stats.daemon.checks = fake_.next_stats.daemon.bfd_up = 1;
    serve();
    Client client(at_);
    ASSERT_EQ(client.get("/metrics"), 200);
    for (const char *line : {"\nstarling_checks_failing 0\n", "\nstarling_bfd_sessions_down 0\n",
                             "\nstarling_policy_freshness{state=\"stale\"} 0\n"})
        EXPECT_NE(client.body.find(line), std::string::npos) << line;
}

TEST_F(Web, MetricsExposeStatesAndKeyIdAsLabels)
{
    fake_.plain_stats = true;
    fake_.next_stats.engine.phase = SL_PHASE_JOINING;
    fake_.next_stats.engine.policy_freshness = 2;
    fake_.next_stats.keys.used = 0xabc;
    serve();
    Client client(at_);
    ASSERT_EQ(client.get("/metrics"), 200);
    for (uint32_t phase = 0; phase <= SL_PHASE_LEFT; phase++) {
        const std::string line = std::string("\nstarling_phase{phase=\"") + sl_phase_name(phase) +
                                 (phase == SL_PHASE_JOINING ? "\"} 1\n" : "\"} 0\n");
        EXPECT_NE(client.body.find(line), std::string::npos) << line;
    }
    for (const char *line : {"\nstarling_policy_freshness{state=\"fresh\"} 0\n",
                             "\nstarling_policy_freshness{state=\"stale\"} 1\n",
                             "\nstarling_primary_key_info{id=\"0abc\"} 1\n"})
        EXPECT_NE(client.body.find(line), std::string::npos) << line;
}

} // namespace
