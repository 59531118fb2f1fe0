// SPDX-License-Identifier: BSD-3-Clause
// The connection with FRR's bfdd, which comes and goes.
#include "ports/modules/bfd/bfdd.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <deque>
#include <map>
#include <string>

#include "ports/modules/bfd/wanted.h"
#include "ports/os/broker.h"
#include "tests/unit/captured_log.h"
#include "tests/unit/modules/bfd/bfdd_messages.h"

namespace
{
struct Judge {
    std::map<uint32_t, sl_bfd_config> sessions;
    std::deque<uint32_t> changed;
    std::map<uint32_t, uint8_t> states; // 0: AdminDown
    int refuses = 0, asked = 0;
    sl_bfd_provider judge = {this, set, remove, status, next_changed};

    static int set(void *context, const sl_bfd_config *config)
    {
        auto *self = static_cast<Judge *>(context);
        self->asked++;
        if (self->refuses == 0)
            self->sessions[config->discriminator] = *config;
        return self->refuses;
    }
    static void remove(void *context, uint32_t discriminator)
    {
        static_cast<Judge *>(context)->sessions.erase(discriminator);
    }
    static bool status(void *context, uint32_t discriminator, struct sl_bfd_status *out)
    {
        auto *self = static_cast<Judge *>(context);
        *out = {};
        out->discriminator = discriminator;
        out->state = self->states[discriminator];
        out->received.packets = 77;
        return self->sessions.count(discriminator) != 0;
    }
    static bool next_changed(void *context, uint32_t *discriminator)
    {
        auto *self = static_cast<Judge *>(context);
        if (self->changed.empty())
            return false;
        *discriminator = self->changed.front();
        self->changed.pop_front();
        return true;
    }
};

// The test is bfdd.
class Bfdd : public CapturedLog
{
  protected:
    Bfdd()
    {
        path = "/tmp/starling-bfdd-" + std::to_string(getpid()) + ".sock";
        listen_again();
        EXPECT_EQ(sl_loop_open(&loop), 0);
        sl_broker_add(sl_bfdd_dial_and_hold, path.c_str(), nullptr);
        EXPECT_EQ(sl_broker_start(getuid()), 0);
        EXPECT_EQ(
            sl_bfdd_open(&bfdd, &loop, path.c_str(), sl_bfdd_dial(path.c_str()), &judge.judge), 0);
    }
    ~Bfdd() override
    {
        sl_loop_close(&loop);
        sl_broker_stop();
        for (int fd : links)
            close(fd);
        stop_listening();
    }

    void listen_again()
    {
        sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        strcpy(address.sun_path, path.c_str());
        listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr *>(&address), sizeof(address)), 0);
        ASSERT_EQ(listen(listener, 8), 0);
    }
    void stop_listening()
    {
        close(listener);
        unlink(path.c_str());
    }

    // Runs the loop until the node has connected.
    int link()
    {
        int fd;
        while ((fd = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)) < 0)
            sl_loop_turn(&loop, 100);
        links.push_back(fd);
        return fd;
    }

    // Whether the node has not connected yet.
    bool bfdd_waits() const
    {
        pollfd dialled = {listener, POLLIN, 0};
        return poll(&dialled, 1, 0) == 0;
    }

    void say(int fd, const Bytes &bytes)
    {
        ASSERT_EQ(send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL), ssize_t(bytes.size()));
    }

    // The next message to bfdd.
    Bytes hear(int fd)
    {
        Bytes out(8);
        size_t at = 0;
        while (at < out.size()) {
            ssize_t got = recv(fd, &out[at], out.size() - at, 0);
            if (got == 0)
                return {};
            if (got < 0)
                sl_loop_turn(&loop, 100);
            else if ((at += size_t(got)) == 8)
                out.resize(sl_be16_load(&out[6]));
        }
        return out;
    }

    // Three messages at once, of which the last one has counters: else bfdd's buffer fills.
    Bytes hear_answer(int fd)
    {
        for (int i = 0; i < 2; i++)
            EXPECT_EQ(sl_be16_load(&hear(fd)[2]), SL_BFDD_ECHO_REPLY);
        return hear(fd);
    }

    void set(int fd, uint32_t discriminator, uint8_t neighbor = 1)
    {
        say(fd, message(1, SL_BFDD_SESSION_SET, 0, session(discriminator, neighbor)));
    }

    const std::string &log()
    {
        for (const std::string &line : lines())
            logged += line + "\n";
        return logged;
    }

    std::string path;
    int listener = -1;
    std::vector<int> links;
    Judge judge;
    struct sl_loop loop = {};
    struct sl_bfdd *bfdd = nullptr;
    std::string logged;
};
} // namespace

TEST_F(Bfdd, HearsAtOnceHowItsSessionIs)
{
    judge.states[5] = SL_BFD_UP;
    int fd = link();
    set(fd, 5);
    Bytes told = hear(fd);
    ASSERT_EQ(told.size(), 36u);
    EXPECT_EQ(told[0], 1) << "in bfdd's own version";
    EXPECT_EQ(told[11], 5);
    EXPECT_EQ(told[32], SL_BFD_UP);
    judge.states[5] = SL_BFD_DOWN;
    judge.changed = {5, 6};
    sl_wake_call(&loop.wake);
    EXPECT_EQ(hear(fd)[32], SL_BFD_DOWN);
    say(fd, message(1, SL_BFDD_SESSION_REMOVE, 0, session(5)));
    while (!judge.sessions.empty())
        sl_loop_turn(&loop, 100);
}

TEST_F(Bfdd, GetsAnAnswerToEachQuestion) // it waits for that, and does nothing else
{
    int fd = link();
    set(fd, 5);
    hear(fd);
    for (uint8_t known : {5, 6}) {
        say(fd, message(1, SL_BFDD_COUNTERS_REQUEST, 300, {0, 0, 0, known}));
        Bytes told = hear_answer(fd);
        ASSERT_EQ(told.size(), 80u);
        EXPECT_EQ(sl_be16_load(&told[4]), 300);
        EXPECT_EQ(told[11], known);
        EXPECT_EQ(sl_be64_load(&told[24]), known == 5 ? 77u : 0u);
    }
    say(fd, message(1, SL_BFDD_ECHO_REQUEST, 301, Bytes(16, 9)));
    Bytes told = hear(fd);
    ASSERT_EQ(told.size(), 24u);
    EXPECT_EQ(sl_be16_load(&told[2]), SL_BFDD_ECHO_REPLY);
    EXPECT_EQ(sl_be64_load(&told[16]), 0x0909090909090909u);
}

TEST_F(Bfdd, GetsAllAnswersToMoreQuestionsThanTheLinkHasRoomFor)
{
    const int kQuestions = 680;
    int fd = link();
    Bytes all;
    for (int i = 0; i < kQuestions; i++) {
        Bytes one = message(1, SL_BFDD_COUNTERS_REQUEST, uint16_t(i), {0, 0, 0, 5});
        all.insert(all.end(), one.begin(), one.end());
    }
    say(fd, all);
    for (int i = 0; i < kQuestions; i++)
        ASSERT_EQ(sl_be16_load(&hear_answer(fd)[4]), i);
}

TEST_F(Bfdd, KeepsASessionThatCannotBeChanged)
{
    int fd = link();
    judge.states[5] = SL_BFD_UP;
    set(fd, 5);
    hear(fd);
    judge.refuses = -ENOSPC;
    set(fd, 5, 2);
    EXPECT_EQ(hear(fd)[32], SL_BFD_UP);
    EXPECT_EQ(judge.sessions.size(), 1u);
}

TEST_F(Bfdd, MaySpeakInPieces)
{
    int fd = link();
    Bytes all = message(1, 99, 0, Bytes(500)); // of a later version
    for (uint8_t i = 1; i <= 3; i++) {
        Bytes one = message(1, SL_BFDD_SESSION_SET, 0, session(i, i));
        all.insert(all.end(), one.begin(), one.end());
    }
    for (uint8_t byte : all) {
        say(fd, {byte});
        sl_loop_turn(&loop, 0);
    }
    EXPECT_EQ(judge.sessions.size(), 3u);
}

TEST_F(Bfdd, IsLeftIfItMakesNoSenseAndFoundAgain)
{
    int fd = link();
    set(fd, 5);
    hear(fd);
    say(fd, Bytes(100, 0xff));
    EXPECT_EQ(hear(fd), Bytes());
    EXPECT_NE(log().find("protocol error"), std::string::npos);
    EXPECT_EQ(judge.sessions.count(5), 1u);
    fd = link();
    judge.states[5] = SL_BFD_UP;
    set(fd, 5);
    EXPECT_EQ(hear(fd)[32], SL_BFD_UP);
}

// bfdd moves its sessions from a link that ends to another one, and does not notify BGP.
TEST_F(Bfdd, HasALinkLeftWhenTheNodeHasEnded)
{
    int first = link();
    set(first, 5);
    hear(first);
    int newest = link();
    sl_loop_close(&loop);
    sl_broker_stop();
    EXPECT_EQ(sl_loop_open(&loop), 0);
    EXPECT_EQ(hear(first), Bytes());
    set(newest, 5);
    EXPECT_EQ(hear(newest), Bytes()) << "its own software needs the sessions now";
}

// A bfdd that refuses data planes does this.
TEST_F(Bfdd, ThatEndsEachLinkIsDialledOnceASecond)
{
    link();
    uint64_t earliest_ns = 0;
    for (int i = 0; i < 2; i++) {
        close(links.back());
        links.pop_back();
        uint64_t before_ns;
        do {
            before_ns = sl_loop_now_ns();
            sl_loop_turn(&loop, 100);
        } while (bfdd_waits());
        link();
        EXPECT_GE(sl_loop_now_ns(), earliest_ns) << i;
        earliest_ns = before_ns + SL_BFDD_RETRY_NS;
    }
}

TEST_F(Bfdd, MayRestartWhileSessionsGoOn)
{
    int fd = link();
    set(fd, 5);
    hear(fd);
    stop_listening();
    close(links.back());
    links.pop_back();
    while (log().find("start it with --dplaneaddr unix:" + path) == std::string::npos)
        sl_loop_turn(&loop, 100);
    judge.changed = {5};
    judge.states[5] = SL_BFD_UP;
    listen_again();
    fd = link();
    set(fd, 5);
    EXPECT_EQ(hear(fd)[32], SL_BFD_UP);
    EXPECT_EQ(judge.sessions.size(), 1u);
}

TEST_F(Bfdd, HasMoreLinksIfOneIsTooShortForItsSessions)
{
    int fd = link();
    set(fd, 1, 1);
    hear(fd);
    int second = link();
    set(second, 2, 2);
    hear(second);
    link(); // brings none
    judge.changed = {1, 2};
    sl_wake_call(&loop.wake);
    EXPECT_EQ(hear(fd)[11], 1);
    EXPECT_EQ(hear(fd)[11], 2) << "any link will do";
    EXPECT_EQ(judge.sessions.size(), 2u);
}

TEST_F(Bfdd, HandsOverThousandsOfSessionsAFewOnEachLink)
{
    const uint32_t kSessions = 4000;
    for (uint32_t next = 1; next <= kSessions;) {
        int fd = link();
        for (uint32_t i = 0; i < SL_BFDD_LINK_FILL && next <= kSessions; i++) {
            Bytes body = session(next);
            sl_be32_store(&body[20], next++); // each has a neighbor of its own
            say(fd, message(1, SL_BFDD_SESSION_SET, 0, body));
        }
        sl_loop_turn(&loop, 100);
    }
    while (judge.sessions.size() < kSessions)
        sl_loop_turn(&loop, 100);
}

// A session of the link before makes the node look again each second.
TEST_F(Bfdd, ThatHandsOverNothingIsSaidOnce)
{
    const std::string said = "received no sessions";
    int fd = link();
    set(fd, 5);
    hear(fd);
    stop_listening();
    close(links.back());
    links.pop_back();
    while (log().find("cannot connect") == std::string::npos)
        sl_loop_turn(&loop, 100);
    listen_again();
    link();
    while (log().find(said) == std::string::npos)
        sl_loop_turn(&loop, 100);
    for (uint64_t end_ns = sl_loop_now_ns() + 2 * SL_BFDD_RETRY_NS; sl_loop_now_ns() < end_ns;)
        sl_loop_turn(&loop, 100);
    EXPECT_EQ(log().find(said), log().rfind(said));
}

// Otherwise bfdd's own software would take over, and report the sessions as down to the neighbors.
TEST_F(Bfdd, HandsSessionsOverAgainOnTheSpareLinkWhenTheirsEnds)
{
    int first = link();
    judge.states[1] = SL_BFD_UP;
    set(first, 1, 1);
    hear(first);
    int spare = link();
    close(first);
    links.erase(links.begin());
    set(spare, 1, 1);
    EXPECT_EQ(hear(spare)[11], 1);
    link(); // is the next spare
}

// BGP still holds it up, as it was before the restart.
TEST_F(Bfdd, HearsOnlyAfterAWhileThatASessionDidNotComeUpAgain)
{
    int fd = link();
    judge.states[5] = SL_BFD_DOWN;
    set(fd, 5);
    judge.changed = {5};
    uint64_t begun_ns = sl_loop_now_ns();
    sl_wake_call(&loop.wake);
    EXPECT_EQ(hear(fd)[32], SL_BFD_DOWN);
    EXPECT_GE(sl_loop_now_ns() - begun_ns, SL_BFD_DOWN_HELD_NS - 1000000000);
}

TEST_F(Bfdd, HearsOfAllOtherSessionsAgainWhenALinkEnds) // what was on its way may be lost
{
    int first = link();
    judge.states = {{1, SL_BFD_UP}, {2, SL_BFD_UP}};
    set(first, 1, 1);
    hear(first);
    int second = link();
    set(second, 2, 2);
    hear(second);
    judge.states[2] = SL_BFD_DOWN;
    judge.changed = {2};
    sl_wake_call(&loop.wake);
    sl_loop_turn(&loop, 100);
    close(first);
    links.erase(links.begin());
    Bytes told = hear(second);
    EXPECT_EQ(told[11], 2);
    EXPECT_EQ(told[32], SL_BFD_DOWN);
}

// bfdd loses messages when many sessions change, and then takes some for down.
TEST_F(Bfdd, HearsAllStatesAgainNowAndThen)
{
    int fd = link();
    judge.states = {{5, SL_BFD_UP}, {6, SL_BFD_UP}};
    set(fd, 5, 1);
    set(fd, 6, 2);
    for (int round = 0; round < 2; round++) {
        EXPECT_EQ(hear(fd)[11], 5);
        EXPECT_EQ(hear(fd)[11], 6);
    }
}

TEST_F(Bfdd, WantsAnOldSessionUnderANewNumberAfterARestart)
{
    int fd = link();
    set(fd, 5);
    hear(fd);
    close(fd);
    links.pop_back();
    fd = link();
    judge.states[9] = SL_BFD_UP;
    set(fd, 9);
    EXPECT_EQ(hear(fd)[11], 9);
    EXPECT_EQ(judge.sessions.count(5), 0u) << "it is the same one";
}

TEST_F(Bfdd, ThatDoesNotReadLosesNoState)
{
    const int kChanges = 60000; // more than the socket and the link hold
    int fd = link();
    set(fd, 5);
    hear(fd);
    judge.changed.assign(kChanges, 5);
    sl_wake_call(&loop.wake);
    for (int i = 0; i < 100; i++)
        sl_loop_turn(&loop, 0);
    EXPECT_GT(judge.changed.size(), 0u);
    for (int i = 0; i < kChanges; i++)
        ASSERT_EQ(hear(fd).size(), 36u) << i;
    EXPECT_TRUE(judge.changed.empty());
}

// It is an alarm, which is in the log as well.
TEST_F(Bfdd, WhatTheJudgeItselfSaysOfASessionIsNotSaidTwice)
{
    int fd = link();
    uint8_t neighbor = 1;
    for (int refuses : {-ENODEV, -EAFNOSUPPORT, -EINVAL}) {
        judge.refuses = refuses;
        set(fd, neighbor, neighbor);
        while (judge.asked < neighbor)
            sl_loop_turn(&loop, 100);
        neighbor++;
    }
    while (log().find("rejected the session with 10.9.0.3") == std::string::npos)
        sl_loop_turn(&loop, 100);
    EXPECT_EQ(log().find("with 10.9.0.1"), std::string::npos) << log();
    EXPECT_EQ(log().find("with 10.9.0.2"), std::string::npos) << log();
}

TEST_F(Bfdd, IsToldInTheLogOfASessionThatCannotBe)
{
    judge.refuses = -EINVAL;
    int fd = link();
    set(fd, 5);
    while (log().find("rejected the session with 10.9.0.1") == std::string::npos)
        sl_loop_turn(&loop, 100);
}
