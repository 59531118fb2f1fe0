/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Test helpers: an authority that signs policy records, and a reader that watches its store. */
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "lib/modules/authority/policy.h"
#include "ports/modules/authority/source.h"
#include "ports/modules/authority/writer.h"

namespace authority
{
/* Only a failing test waits until this limit. */
constexpr int AWAIT_SECONDS = 30;

struct Authority {
    explicit Authority(const std::string &url, uint8_t number = 1);

    /* Write a policy record and return its revision, or 0 on failure. */
    uint64_t write(const std::string &key, uint8_t operation, const std::string &value = "");
    uint64_t revoke(const std::string &name)
    {
        return write("member/" + name, SL_POLICY_REVOKE);
    }
    /* Return the revision of the n-th record written, counting from 1. */
    uint64_t revision(size_t n) const
    {
        return revisions.at(n - 1);
    }
    /* Signs a policy record for `cluster`, but does not write it. */
    struct sl_policy sign(const std::string &key, uint8_t operation, uint64_t revision,
                          const std::string &cluster = "murmuration") const;

    struct sl_private_key key;
    struct sl_authority_store store = {};
    struct sl_writer writer = {};
    int tries = 1; /* Attempts per write. */

  private:
    std::vector<uint64_t> revisions;
};

class Follower
{
  public:
    explicit Follower(const struct sl_authority_store &store);
    ~Follower();
    Follower(const Follower &) = delete;
    Follower &operator=(const Follower &) = delete;

    /* Run the event loop until `condition` returns true. */
    testing::AssertionResult until(const std::string &what, const std::function<bool()> &condition);
    testing::AssertionResult await_revision(uint64_t revision);
    /* Pretends that other members have delivered the policy records up to `revision`. */
    void set_known_revision(uint64_t revision, uint32_t count = 0)
    {
        sl_authority_source_expect_records(source, revision, count);
    }
    /* Wait for a heartbeat that reports all records up to `revision` as delivered. */
    testing::AssertionResult await_complete(uint64_t revision);
    testing::AssertionResult await_alarm(enum sl_authority_alarm alarm, const std::string &text);
    testing::AssertionResult await_alarm_cleared(enum sl_authority_alarm alarm);

    std::vector<struct sl_policy> policies; /* in order of arrival */
    std::vector<struct sl_authority_heartbeat> heartbeats;
    std::map<int, std::string> alarms;

  private:
    struct sl_loop loop;
    struct sl_authority_source *source = nullptr;
};
} // namespace authority
