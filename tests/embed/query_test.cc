/* SPDX-License-Identifier: BSD-3-Clause */
/* The query protocol, between engines that are set up like the daemon's. */
#include "lib/host/query.h"

#include <gtest/gtest.h>
#include <starling/state.h>

#include <utility>

#include "lib/engine/message_flow.h"
#include "lib/libstarling/embedded.h"
#include "tests/embed/network.h"

namespace
{

/* Node a asks, and node b answers. */
struct Query : testing::Test {
    void SetUp() override
    {
        Attach(a, "");
        Attach(b, "uptime, load");
        network.Run(2000);
    }
    void Attach(Host &host, const char *names)
    {
        void *zeroed = memory.emplace_back(sl_queries_bytes()).data();
        sl_queries_attach(host.node->engine, static_cast<sl_queries *>(zeroed), names, nullptr);
    }
    int Command(Host &host, sl_command_run_fn run, void *argument)
    {
        return run(host.node->engine, network.now_ns, &argument, sizeof(argument));
    }
    std::unique_ptr<sl_query> Make(uint32_t timeout_ms = 5000, const char *name = "load")
    {
        auto q = std::make_unique<sl_query>();
        strcpy(q->request.name, name);
        q->request.timeout_ms = timeout_ms;
        q->targets[q->target_count++].member_id = b.node->engine->self_id;
        return q;
    }
    /* Run the query, and b's handler, to the end. Return the outcome. */
    int Finish(sl_query &q)
    {
        EXPECT_TRUE(network.Until([&] {
            if (is_handling && Command(b, sl_query_take_job, &job) == 0) {
                runs++;
                Command(b, sl_query_finish_job, &job);
            }
            return Command(a, sl_query_poll, &q) == 0;
        }));
        return q.targets[0].last_reply;
    }
    void RunUntilHandlerStarts(sl_query &q)
    {
        ASSERT_TRUE(network.Until([&] {
            Command(a, sl_query_poll, &q);
            return Command(b, sl_query_take_job, &job) == 0;
        }));
    }
    /* Repeat a request in new frames, which no replay window stops. */
    int Replay(sl_query &q)
    {
        q.deadline_ns = network.now_ns + SL_SECOND_NS;
        q.targets[0].last_reply = SL_QUERY_REQUEST;
        q.targets[0].retry_ns = q.finished_count = 0;
        return Finish(q);
    }

    std::deque<std::vector<char>> memory;
    Network network;
    std::vector<std::unique_ptr<Host>> hosts = Cluster(network, 2);
    Host &a = *hosts[0], &b = *hosts[1];
    sl_query_job job = {};
    bool is_handling = true;
    unsigned runs = 0;
};

TEST_F(Query, CompletesAndRunsOnceDespiteLoss)
{
    sl_prng prng = {1};
    network.filter = [&](auto &, auto &) { return sl_prng_next(&prng) % 5 != 0; };
    for (unsigned i = 1; i <= 40; i++) {
        ASSERT_EQ(Finish(*Make()), SL_QUERY_DONE);
        ASSERT_EQ(runs, i);
    }
    EXPECT_EQ(a.Count(SL_EVENT_MESSAGE, "b") + b.Count(SL_EVENT_MESSAGE, "a"), 0u);
}

TEST_F(Query, UnlistedNameOrEmbeddedMemberHasNoHandler)
{
    for (const char *name : {"", "loa", "loads", "uptime, load"})
        EXPECT_EQ(Finish(*Make(5000, name)), SL_QUERY_NO_HANDLER) << name;
    b.node->engine->messages->queries = nullptr;
    is_handling = false;
    EXPECT_EQ(Finish(*Make()), SL_QUERY_NO_HANDLER);
}

TEST_F(Query, ReplayDoesNotRunHandlerBeforeOrAfterExpiry)
{
    auto q = Make();
    ASSERT_EQ(Finish(*q), SL_QUERY_DONE);
    EXPECT_EQ(Replay(*q), SL_QUERY_DONE);
    network.Run(5000);
    EXPECT_EQ(Replay(*q), SL_QUERY_INTERRUPTED);
    EXPECT_EQ(runs, 1u);
}

TEST_F(Query, FullCacheRefusesNewQueriesInsteadOfForgetting)
{
    auto first = Make(10000);
    ASSERT_EQ(Finish(*first), SL_QUERY_DONE);
    while (runs < SL_QUERY_CACHE_MAX / 2)
        ASSERT_EQ(Finish(*Make(10000)), SL_QUERY_DONE);
    EXPECT_EQ(Finish(*Make(500)), SL_QUERY_BUSY);
    EXPECT_EQ(Replay(*first), SL_QUERY_DONE);
    EXPECT_EQ(runs, SL_QUERY_CACHE_MAX / 2u);
    EXPECT_EQ(Finish(*Make(15000)), SL_QUERY_DONE) << "it is retried until an entry expires";
}

TEST_F(Query, BusyMemberLeavesOthersHalfOfCacheAndEveryOtherTurn)
{
    Host greedy(network, "greedy", 3);
    greedy.Start({&a});
    Attach(greedy, "");
    network.Run(2000);
    for (int i = 0; i < SL_QUERY_CACHE_MAX; i++) {
        const auto q = Make(10000);
        for (int ms = 0; ms < 4; ms++, network.Run(1))
            Command(greedy, sl_query_poll, q.get());
    }
    is_handling = false;
    const auto own = Make(10000);
    for (int ms = 0; ms < 10; ms++, network.Run(1))
        Command(a, sl_query_poll, own.get());
    for (const char *sender : {"greedy", "a", "greedy"}) {
        ASSERT_EQ(Command(b, sl_query_take_job, &job), 0);
        EXPECT_STREQ(job.sender, sender);
    }
}

TEST_F(Query, FloodOfRepliesDoesNotDisplaceOthers)
{
    Host greedy(network, "greedy", 3);
    greedy.Start({&a});
    network.Run(2000);
    sl_engine *e = a.node->engine;
    const uint32_t slot = sl_view_find(e->view, greedy.node->engine->self_id, nullptr);
    const uint8_t reply[24] = {SL_QUERY_DONE};
    const auto q = Make(1000, "unlisted");
    while (Command(a, sl_query_poll, q.get()) != 0) {
        network.Run(5);
        for (int i = 0; i < 500; i++)
            sl_query_receive(e, slot, "", 0, reply, sizeof(reply));
    }
    EXPECT_EQ(q->targets[0].last_reply, SL_QUERY_NO_HANDLER);
}

TEST_F(Query, FloodOfRequestsLeavesOthersTheirReplies)
{
    Host greedy(network, "greedy", 3);
    greedy.Start({&a});
    network.Run(2000);
    sl_engine *e = b.node->engine;
    e->fast.message_bandwidth_limit = 50000;
    const uint32_t slot = sl_view_find(e->view, greedy.node->engine->self_id, nullptr);
    const uint8_t request[24] = {SL_QUERY_REQUEST};
    const auto q = Make(1000, "unlisted");
    /* The flood arrives just before each other frame. */
    network.filter = [&](const sl_endpoint &to, const std::vector<uint8_t> &) {
        e->now_ns = network.now_ns;
        for (int i = 0; i < 100 && sl_endpoint_equal(&to, &b.endpoint); i++)
            sl_query_receive(e, slot, "x", 1, request, sizeof(request));
        return true;
    };
    EXPECT_EQ(Finish(*q), SL_QUERY_NO_HANDLER);
}

TEST_F(Query, RetryDoesNotRunHandlerAfterNodeRestart)
{
    auto q = Make(15000);
    RunUntilHandlerStarts(*q);
    b.Kill();
    b.Start({&a});
    Attach(b, "load");
    EXPECT_EQ(Finish(*q), SL_QUERY_INTERRUPTED);
    EXPECT_EQ(runs, 0u);
}

TEST_F(Query, AbandonedJobIsInterruptedInsteadOfRepeated)
{
    auto q = Make();
    RunUntilHandlerStarts(*q);
    EXPECT_EQ(Finish(*q), SL_QUERY_INTERRUPTED);
    EXPECT_EQ(runs, 0u);
}

TEST_F(Query, HandlerDoesNotStartAfterTimeout)
{
    is_handling = false;
    EXPECT_EQ(Finish(*Make(500)), SL_QUERY_TICKET);
    network.Run(10);
    EXPECT_EQ(Command(b, sl_query_take_job, &job), -EAGAIN);
}

TEST_F(Query, HandlerDoesNotStartAfterSenderIsRevoked)
{
    auto q = Make();
    sl_engine *responder = b.node->engine;
    ASSERT_TRUE(network.Until([&] {
        Command(a, sl_query_poll, q.get());
        return sl_queries_may_have_job(responder->messages->queries);
    }));
    uint64_t filter = 0, ids[8] = {};
    sl_denied revoked = {&filter, ids, 63, 7, 0};
    ASSERT_TRUE(sl_denied_set(&revoked, a.node->engine->self_id, true));
    const auto original = std::exchange(responder->fast.denied, &revoked);
    EXPECT_EQ(Command(b, sl_query_take_job, &job), -EAGAIN);
    responder->fast.denied = original;
}

TEST_F(Query, IsNotBlockedBySlowConsumerOfMessages)
{
    b.node->engine->host.message_space = [](void *, uint64_t) { return uint64_t{0}; };
    const auto send = [&] { return sl_node_send(a.node, 0, b.node->engine->self_id, "", 0, 0); };
    ASSERT_TRUE(network.Until([&] { return send() == -EAGAIN; }));
    EXPECT_EQ(Finish(*Make(50)), SL_QUERY_DONE);
    EXPECT_EQ(send(), -EAGAIN);
}

} // namespace
