/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Fixture for a group's table. bench/sim/scenarios/table_* cover long sequences of faults. */
#include <starling/state.h>
#include <starling/table.h>

#include "lib/failover/tables/table_state.h"
#include "lib/libstarling/embedded.h"
#include "lib/libstarling/node_state.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/mirror.h"
#include "tests/embed/owner_fixture.h"

namespace owner_test
{
/* Candidates d and e store the table "sessions". */
class Table : public VipLease
{
  protected:
    Table()
    {
        for (Member *member : all) {
            strcpy(member->group.table, "sessions");
            member->group.table_max_keys = 1000;
        }
    }

    void FormPair()
    {
        ConfigurePair();
        d.neighbors = e.neighbors = {};
        all = {&d, &e};
        d.Start();
        e.Start({&d});
        Until([&] { return d.Serves() && IsVerified(e); });
    }

    /* Add c as a third candidate. */
    void FormTrio()
    {
        MakeCandidate("c");
        Form();
        Until([&] { return IsVerified(c) && IsVerified(e); });
    }

    /* Give all members a second group, with the table "other". Return its configuration. */
    sl_group_config &AddOtherTable()
    {
        groups_[0] = d.group;
        groups_[1] = Group("other");
        strcpy(groups_[1].table, "other");
        for (Member *member : all) {
            member->config.groups = groups_;
            member->config.group_count = 2;
            member->config.set_deadline = nullptr;
        }
        return groups_[1];
    }

    /* Limit the rate of all members, in the syntax of a setting. */
    void Limit(const std::string &bandwidth)
    {
        limit_ = "state_bandwidth_limit=" + bandwidth;
        settings_[0] = limit_.c_str();
        for (Member *member : all)
            member->options.settings = settings_;
    }

    void SetQuota(uint32_t keys)
    {
        for (Member *member : all)
            member->group.table_max_keys = keys;
    }

    static sl_table &Internals(const Member &member)
    {
        return const_cast<sl_table &>(*sl_ownership_table(member.node->engine, 0));
    }

    static uint64_t Sweeps(const Member &member)
    {
        return member.node->engine->stats.table_sweeps;
    }

    static sl_table_status Status(const Member &member)
    {
        auto status = Sized<sl_table_status>();
        EXPECT_EQ(sl_table_get_status(member.node, 0, &status), 0);
        return status;
    }

    bool IsVerified(const Member &member) const
    {
        return Status(member).copies[Internals(member).self].state == SL_COPY_VERIFIED;
    }

    int Write(Member &member, sl_write write, uint64_t term = 0, uint32_t group = 0)
    {
        auto status = Sized<sl_table_status>();
        EXPECT_EQ(sl_table_get_status(member.node, group, &status), 0);
        write.table_id = status.id;
        write.term = term != 0 ? term : status.term;
        return SL_MIN(sl_node_write_burst(member.node, network.now_ns, &write, 1), 0);
    }

    /* Set the keys from `first` up to `end`, or delete them if the value is empty. */
    void Fill(Member &member, unsigned first, unsigned end, const std::string &value = "1")
    {
        for (unsigned i = first; i < end; i++) {
            const std::string name = "k" + std::to_string(i);
            const sl_write write = value.empty() ? DeleteWrite(name) : SetWrite(name, value);
            int result = 0;
            ASSERT_TRUE(network.Until([&] { return (result = Write(member, write)) != -EAGAIN; }));
            ASSERT_EQ(result, 0) << i;
        }
    }

    /* Overwrite the backlog, so that a standby that is cut off needs a sweep. */
    void OverwriteBacklog(Member &owner)
    {
        const uint64_t head = Internals(owner).backlog.head;
        const std::string value = Get(owner, "k0");
        while (Internals(owner).backlog.tail <= head && !HasFatalFailure())
            Fill(owner, 0, 1, std::string(1000, '0'));
        Fill(owner, 0, 1, value == "-" ? "" : value);
    }

    /* Let only the first frames of each transfer through, or of those to one member. */
    void LimitTransfers(uint32_t frames, const Member *receiver = nullptr)
    {
        network.filter = [=](const sl_endpoint &to, const std::vector<uint8_t> &frame) {
            const uint8_t *record = frame.data() + SL_HEADER_BYTES;
            sl_table_data data;
            return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG || *record != SL_RECORD_TABLE_DATA ||
                   (receiver != nullptr && !sl_endpoint_equal(&to, &receiver->endpoint)) ||
                   !sl_table_data_read(record, (uint32_t)frame.size() - SL_HEADER_BYTES, &data) ||
                   data.number < frames;
        };
    }

    /* Drop the reports too. */
    void DropTableFrames()
    {
        network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
            return frame[SL_HEADER_TYPE_AT] != SL_FRAME_LOG ||
                   (frame[SL_HEADER_BYTES] != SL_RECORD_TABLE_DATA &&
                    frame[SL_HEADER_BYTES] != SL_RECORD_TABLE_REPORT);
        };
    }

    void Heal()
    {
        network.filter = nullptr;
        network.blocked_links.clear();
    }

    void Block(Member &member, bool is_blocked = true)
    {
        ASSERT_EQ(sl_group_set_blocker(member.node, network.now_ns, 0,
                                       SL_GROUP_BLOCKER_CHECK_FAILED, is_blocked),
                  0);
    }

    /* Count the keys from `first` up to `end` that the member's copy has. */
    static unsigned Count(const Member &member, unsigned first, unsigned end)
    {
        unsigned count = 0;
        for (unsigned i = first; i < end; i++)
            count += Get(member, ("k" + std::to_string(i)).c_str()) != "-";
        return count;
    }

    /* Wait until the standby has the owner's entries, and check that no audit had to repair it. */
    void Converge(Member &owner, Member &standby)
    {
        ASSERT_TRUE(network.Until([&] {
            return IsVerified(owner) && IsVerified(standby) && sl_group_term(owner.node, 0) != 0 &&
                   Status(standby).version == Status(owner).version;
        }));
        EXPECT_EQ(Internals(standby).contents->digest, Internals(owner).contents->digest);
        EXPECT_EQ(standby.node->engine->stats.table_audit_failures, 0u);
    }

    static std::string Get(const Member &member, const char *name)
    {
        char value[SL_VALUE_BYTES_MAX];
        const int bytes =
            sl_node_get(member.node, Status(member).id, name, strlen(name), value, sizeof(value));
        return bytes < 0 ? "-" : std::string(value, (size_t)bytes);
    }

    void Sync(Member &owner)
    {
        const uint64_t version = Status(owner).version;
        ASSERT_TRUE(network.Until([&] { return Status(owner).acknowledged >= version; }));
    }

    void MoveTo(Member &to)
    {
        ASSERT_EQ(sl_group_move((&to == &d ? e : d).node, network.now_ns, 0, to.name.c_str()), 0);
        Until([&] { return to.Serves(); });
    }

    int Drain(Member &member)
    {
        int result = 0;
        Until([&] {
            return (result = sl_node_drain(member.node, network.now_ns, true)) != -EINPROGRESS;
        });
        return result;
    }

    void Reboot(Member &member)
    {
        member.Kill();
        member.fence_ns = 0;
        member.Start({&a});
    }

    uint64_t CountLostAtLeave(Member &member)
    {
        const auto &stats = member.node->engine->stats;
        EXPECT_EQ(sl_node_leave(member.node, network.now_ns), 0);
        EXPECT_TRUE(network.Until([&] { return stats.phase == SL_PHASE_LEFT; }, 120000));
        return stats.leave_unconfirmed_changes;
    }

    bool AwaitAlarm(Member &member, const std::string &name, const std::string &text)
    {
        return network.Until(
            [&] { return AlarmText(member.node, name).find(text) != std::string::npos; });
    }

    bool AwaitNoAlarm(Member &member, const std::string &name)
    {
        return network.Until([&] { return AlarmText(member.node, name).empty(); });
    }

  private:
    sl_group_config groups_[2];
    std::string limit_;
    const char *settings_[2] = {};
};

} // namespace owner_test
