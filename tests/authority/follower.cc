// SPDX-License-Identifier: BSD-3-Clause
#include "tests/authority/follower.h"

#include <algorithm>
#include <cstring>

namespace authority
{
Authority::Authority(const std::string &url, uint8_t number)
{
    uint8_t seed[SL_PRIVATE_KEY_BYTES] = {number};
    EXPECT_TRUE(sl_ed25519_init());
    sl_ed25519_key_from_seed(&key, seed);
    memcpy(store.authority.first, sl_ed25519_public_key(&key), SL_PUBLIC_KEY_BYTES);
    snprintf(store.url, sizeof(store.url), "%s", url.c_str());
    snprintf(store.prefix, sizeof(store.prefix), "%s", SL_ETCD_PREFIX);
    snprintf(store.cluster, sizeof(store.cluster), "murmuration");
    writer.authority = &key;
}

namespace
{
struct sl_policy make_policy(const std::string &policy_key, uint8_t operation,
                             const std::string &value)
{
    struct sl_policy policy = {};
    policy.operation = operation;
    policy.key_bytes = (uint8_t)policy_key.size();
    policy.value_bytes = (uint16_t)value.size();
    memcpy(policy.key, policy_key.data(), policy_key.size());
    memcpy(policy.value, value.data(), value.size());
    return policy;
}
} // namespace

uint64_t Authority::write(const std::string &policy_key, uint8_t operation,
                          const std::string &value)
{
    struct sl_policy policy = make_policy(policy_key, operation, value);
    writer.store = &store;
    int error = -1;
    for (int i = 0; i < tries && error != 0; i++)
        error = sl_writer_put_policy(&writer, &policy);
    EXPECT_EQ(error, 0) << writer.errbuf;
    revisions.push_back(error == 0 ? policy.revision : 0);
    return revisions.back();
}

struct sl_policy Authority::sign(const std::string &policy_key, uint8_t operation,
                                 uint64_t revision, const std::string &cluster) const
{
    struct sl_policy policy = make_policy(policy_key, operation, "");
    const struct sl_cluster of = sl_cluster_from_name(cluster.c_str());
    policy.revision = revision;
    EXPECT_TRUE(sl_policy_sign(&policy, &of, &key));
    return policy;
}

Follower::Follower(const struct sl_authority_store &store)
{
    struct sl_authority_callbacks callbacks = {};
    callbacks.context = this;
    callbacks.policy = [](void *context, const struct sl_policy *policy) {
        static_cast<Follower *>(context)->policies.push_back(*policy);
    };
    callbacks.heartbeat = [](void *context, const struct sl_authority_heartbeat *heartbeat) {
        static_cast<Follower *>(context)->heartbeats.push_back(*heartbeat);
    };
    callbacks.alarm = [](void *context, enum sl_authority_alarm alarm, const char *text,
                         const char *advice) {
        Follower *f = static_cast<Follower *>(context);
        if (text == nullptr)
            f->alarms.erase(alarm);
        else
            f->alarms[alarm] = std::string(text) + "; " + advice;
    };
    EXPECT_EQ(sl_loop_open(&loop), 0);
    EXPECT_EQ(sl_authority_source_open(&source, &loop, &store, &callbacks), 0);
}

Follower::~Follower()
{
    sl_authority_source_close(source);
    sl_loop_close(&loop);
}

testing::AssertionResult Follower::until(const std::string &what,
                                         const std::function<bool()> &condition)
{
    auto end = std::chrono::steady_clock::now() + std::chrono::seconds(AWAIT_SECONDS);
    while (!condition()) {
        if (std::chrono::steady_clock::now() > end) {
            auto failure = testing::AssertionFailure() << "still waiting until: " << what;
            for (const auto &alarm : alarms)
                failure << "; " << alarm.second;
            return failure;
        }
        sl_loop_run_once(&loop, 1000);
    }
    return testing::AssertionSuccess();
}

testing::AssertionResult Follower::await_revision(uint64_t revision)
{
    return until("receives revision " + std::to_string(revision), [&] {
        return std::any_of(policies.begin(), policies.end(),
                           [&](const auto &policy) { return policy.revision == revision; });
    });
}

testing::AssertionResult Follower::await_complete(uint64_t revision)
{
    return until("is complete up to revision " + std::to_string(revision), [&] {
        return !heartbeats.empty() && heartbeats.back().is_complete != 0 &&
               heartbeats.back().revision == revision;
    });
}

testing::AssertionResult Follower::await_alarm(enum sl_authority_alarm alarm,
                                               const std::string &text)
{
    return until("suffers: " + text, [&] {
        auto found = alarms.find(alarm);
        return found != alarms.end() && found->second.find(text) != std::string::npos;
    });
}

testing::AssertionResult Follower::await_alarm_cleared(enum sl_authority_alarm alarm)
{
    return until("recovers", [&] { return alarms.count(alarm) == 0; });
}
} // namespace authority
