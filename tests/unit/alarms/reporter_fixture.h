// SPDX-License-Identifier: BSD-3-Clause
// Fixture that runs a reporter against a fake node and captures its log.
#pragma once
#include "ports/management/alarms/reporter.h"

#include "tests/unit/captured_log.h"
#include "tests/unit/fake_node.h"

constexpr uint64_t S = 1000000000, TODAY = 1800000000 * S;

using Lines = std::vector<std::string>;

class Reporter : public CapturedLog
{
  protected:
    Reporter()
    {
        fake_.plain_stats = true;
        snprintf(config_.cluster_name, sizeof(config_.cluster_name), "test");
        config_.join_retry_max_ns = 10 * S;
        sl_reporter_open(&r_, fake_.node(), &config_, 10 * S, TODAY + 10 * S);
    }
    void event(enum sl_event_type type, const char *name, uint64_t previous = 0,
               const char *accuser = "")
    {
        struct sl_feed_event e = {};
        e.type = type;
        e.word = sl_word(1700000000, 1, SL_ALIVE);
        e.previous_word = previous;
        snprintf(e.name, sizeof(e.name), "%s", name);
        snprintf(e.accuser, sizeof(e.accuser), "%s", accuser);
        e.accuser_id = *accuser != '\0' ? 7 : 0;
        e.endpoint = endpoint_;
        snprintf(e.detail, sizeof(e.detail), "%s", detail_.c_str());
        fake_.add_event(e);
    }
    Lines poll_at(uint64_t ns)
    {
        sl_reporter_poll(&r_, ns, TODAY + ns);
        return lines();
    }

    FakeNode fake_;
    struct sl_config config_ = {};
    struct sl_endpoint endpoint_ = {};
    std::string detail_;
    struct sl_reporter r_;
};
