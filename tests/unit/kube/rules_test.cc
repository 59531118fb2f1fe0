// SPDX-License-Identifier: BSD-3-Clause
// The rules of starling-kube(8). Each test changes one thing about a power loss among three
// hosts.
#include "ports/programs/kube/rules.h"

#include <gtest/gtest.h>

#include <vector>

namespace
{

using Outcomes = std::vector<sl_kube_outcome>;
constexpr int SECOND = 4; // controller rounds per second

class KubeRules : public testing::Test
{
  protected:
    Outcomes run(int rounds)
    {
        Outcomes outcomes;
        for (int i = 0; i < rounds; i++) {
            sl_kube_evidence seen = world_;
            if (sl_kube_incident_needs_probe(&case_, now_ns_))
                probes_++;
            else
                seen.probe = SL_KUBE_NOT_PROBED;
            now_ns_ += SL_KUBE_ROUND_NS;
            const sl_kube_outcome outcome = sl_kube_incident_advance(&case_, &seen, now_ns_);
            if (outcome != SL_KUBE_NO_OUTCOME)
                outcomes.push_back(outcome);
            writes_ += case_.may_write;
        }
        return outcomes;
    }
    void expect_objection(sl_kube_outcome outcome)
    {
        writes_ = 0;
        EXPECT_EQ(run(100 * SECOND), Outcomes{outcome});
        EXPECT_EQ(writes_, 0);
    }
    void confirm()
    {
        EXPECT_EQ(run(4), Outcomes{SL_KUBE_CONFIRMED});
    }
    bool is_recent() const
    {
        return sl_kube_incident_is_recent(&case_, &world_, now_ns_);
    }
    void leave(sl_kube_probe kubelet)
    {
        world_.is_unresponsive = world_.is_dead = false;
        world_.has_left = true;
        world_.probe = kubelet;
    }
    void live_for_a_round()
    {
        world_.is_unresponsive = world_.is_dead = false;
        run(1);
        world_.is_unresponsive = world_.is_dead = true;
    }

    sl_kube_evidence world_ = {.is_unresponsive = true,
                               .is_dead = true,
                               .has_left = false,
                               .probe = SL_KUBE_NO_RESPONSE,
                               .reference_responded = true,
                               .live = 2,
                               .recent = 1};
    sl_kube_incident case_ = {};
    uint64_t now_ns_ = 100 * SL_SECOND_NS;
    int writes_ = 0, probes_ = 0;
};

TEST_F(KubeRules, DeathIsConfirmedByTheThirdUnansweredProbe)
{
    confirm();
    EXPECT_EQ(probes_, 3);
    EXPECT_EQ(writes_, 1);
}

TEST_F(KubeRules, ProbesFailedDuringSuspicionCountTowardConfirmingDeath)
{
    world_.is_dead = false;
    EXPECT_EQ(run(4), Outcomes{});
    world_.is_dead = true;
    EXPECT_EQ(run(1), Outcomes{SL_KUBE_CONFIRMED});
}

TEST_F(KubeRules, SuspicionAloneDoesNotConfirmDeath)
{
    world_.is_dead = false;
    expect_objection(SL_KUBE_NOT_DEAD);
}

TEST_F(KubeRules, ReachableKubeletIsProbedEverySecondUntilItFails)
{
    world_.probe = SL_KUBE_RESPONDED;
    expect_objection(SL_KUBE_KUBELET_REACHABLE);
    EXPECT_EQ(probes_, 100);
    world_.probe = SL_KUBE_NO_RESPONSE;
    EXPECT_EQ(run(2 * SECOND), Outcomes{SL_KUBE_CONFIRMED});
    EXPECT_TRUE(is_recent());
}

TEST_F(KubeRules, UnsentProbeDoesNotCountAsFailure)
{
    run(3);
    world_.probe = SL_KUBE_NOT_PROBED;
    run(1);
    world_.probe = SL_KUBE_NO_RESPONSE;
    EXPECT_EQ(run(2), Outcomes{});
    world_.probe = SL_KUBE_NOT_PROBED;
    expect_objection(SL_KUBE_ERROR);
}

TEST_F(KubeRules, ConfirmingDeathRequiresReplyFromThirdHost)
{
    world_.reference_responded = false;
    expect_objection(SL_KUBE_CONTROLLER_ISOLATED);
}

// When the controller's own network recovers, some hosts reply sooner than others.
TEST_F(KubeRules, ProbeFailuresCountOnlyWhileThirdHostReplies)
{
    world_.reference_responded = false;
    run(3 * SECOND);
    world_.reference_responded = true;
    EXPECT_EQ(run(2), Outcomes{});
    EXPECT_EQ(run(1), Outcomes{SL_KUBE_CONFIRMED});
}

TEST_F(KubeRules, MoreThanOneThirdDownIsMassFailure)
{
    world_.recent = 2;
    world_.live = 4;
    confirm();
    world_.live = 3;
    expect_objection(SL_KUBE_MASS_FAILURE);
}

TEST_F(KubeRules, SilentMemberCountsAsRecentFailureForAMinute)
{
    EXPECT_TRUE(is_recent());
    run(60 * SECOND);
    EXPECT_TRUE(is_recent());
    run(1);
    EXPECT_FALSE(is_recent());
}

TEST_F(KubeRules, ApiWritesStopWhenMemberRecovers)
{
    confirm();
    world_.is_unresponsive = world_.is_dead = false;
    expect_objection(SL_KUBE_RECOVERED);
}

TEST_F(KubeRules, ApiWritesStopOnceKubeletReplies)
{
    confirm();
    world_.probe = SL_KUBE_RESPONDED;
    expect_objection(SL_KUBE_KUBELET_REACHABLE);
    world_.probe = SL_KUBE_NO_RESPONSE;
    EXPECT_EQ(run(100 * SECOND), Outcomes{});
}

TEST_F(KubeRules, SecondDeathOfMemberIsConfirmedOnlyAfterCooldown)
{
    confirm();
    live_for_a_round();
    expect_objection(SL_KUBE_COOLDOWN);
    live_for_a_round();
    confirm();
}

TEST_F(KubeRules, ApiWritesEndAfterTwentySeconds)
{
    EXPECT_EQ(run(20 * SECOND), Outcomes{SL_KUBE_CONFIRMED});
    EXPECT_TRUE(case_.may_write);
    expect_objection(SL_KUBE_ERROR);
}

TEST_F(KubeRules, MemberThatLeftIsTreatedAsFailedOnlyAfterKubeletFallsSilent)
{
    leave(SL_KUBE_RESPONDED);
    EXPECT_FALSE(is_recent());
    EXPECT_EQ(run(30 * SECOND), Outcomes{});
    EXPECT_FALSE(is_recent());
    world_.probe = SL_KUBE_NO_RESPONSE;
    EXPECT_TRUE(is_recent());
    EXPECT_EQ(run(2 * SECOND), Outcomes{SL_KUBE_CONFIRMED});
    EXPECT_TRUE(is_recent());
}

TEST_F(KubeRules, MemberThatLeftIsIgnoredIfKubeletNeverAnswered)
{
    world_.is_dead = false;
    run(2 * SECOND); // Unanswered probes from a suspicion must not carry over.
    leave(SL_KUBE_NO_RESPONSE);
    EXPECT_EQ(run(30 * SECOND), Outcomes{});
    EXPECT_FALSE(is_recent());
}

TEST_F(KubeRules, MemberThatLeftIsWatchedForFiveMinutes)
{
    leave(SL_KUBE_RESPONDED);
    run(400 * SECOND);
    world_.probe = SL_KUBE_NO_RESPONSE;
    EXPECT_EQ(run(100 * SECOND), Outcomes{});
    EXPECT_EQ(probes_, 300);
}

TEST_F(KubeRules, MassShutdownIsLeftToKubernetes)
{
    leave(SL_KUBE_RESPONDED);
    run(SECOND);
    world_.probe = SL_KUBE_NO_RESPONSE;
    world_.recent = 2;
    expect_objection(SL_KUBE_MASS_FAILURE);
}

int requests_at(sl_kube_limit *limit, uint64_t now_ns)
{
    int count = 0;
    sl_kube_limit_begin_round(limit, now_ns);
    for (int i = 0; i < 100; i++)
        count += sl_kube_limit_try_acquire(limit, now_ns);
    return count;
}

TEST(KubeApiRateLimit, PauseFollowsRetryAfterWithinBounds)
{
    for (const auto &[retry_after_s, pause_s] :
         {std::pair<uint64_t, uint64_t>{0, 1}, {7, 7}, {UINT64_MAX, 300}}) {
        sl_kube_limit limit = {};
        EXPECT_EQ(requests_at(&limit, 0), 12);
        sl_kube_limit_pause(&limit, retry_after_s, 0);
        EXPECT_EQ(requests_at(&limit, pause_s * SL_SECOND_NS - 1), 0);
        EXPECT_EQ(requests_at(&limit, pause_s * SL_SECOND_NS), 12);
    }
}

TEST(KubeApiRateLimit, RejectsRequestsAfterRoundEnds)
{
    sl_kube_limit limit = {};
    EXPECT_TRUE(sl_kube_limit_try_acquire(&limit, SL_KUBE_ROUND_NS - 1));
    EXPECT_FALSE(sl_kube_limit_try_acquire(&limit, SL_KUBE_ROUND_NS));
}

} // namespace
