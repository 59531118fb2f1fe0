// SPDX-License-Identifier: BSD-3-Clause
// `starling doctor` on the network around a node, and on what the node reports.
#include "tests/unit/cli/cli_fixture.h"
#include "tests/unit/doctor/doctor_fixture.h"

namespace
{

using namespace doctor_test;

TEST_F(Doctor, ReportsArpTableOverflow)
{
    const std::string start = "entries allocs\n00000400 1 2 3 4 5 6 7 8 9 a b 00000000\n"
                              "00000400 1 2 3 4 5 6 7 8 9 a b ";
    configure("udp", "", SL_HAS_NODE);
    write_host_file("/proc/net/stat/arp_cache", start + "00000000\n");
    EXPECT_EQ(findings("arp-table"), "");
    write_host_file("/proc/net/stat/arp_cache", start + "0000000a\n");
    expect("arp-table", "raise net.ipv4.neigh.default.gc_thresh2");
    configure("af_packet:eth1", "", SL_HAS_NODE);
    EXPECT_EQ(findings("arp-table"), "") << "that port has its own table";
}

TEST_F(Doctor, ReportsUnresolvableSeed)
{
    configure("ring", "[join]\nseeds = 10.0.0.9, nobody.invalid\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("seed-dns"),
              "warning: seed nobody.invalid does not resolve; correct the name, or check "
              "/etc/resolv.conf\n");
}

TEST_F(Doctor, ReportsNodeProblemsBySeverity)
{
    d_->has = SL_HAS_NODE | SL_HAS_OPTIONS;
    d_->info.alarm_count = 2;
    for (const char *kind : {"seed-unreachable", "link-down"}) {
        struct sl_alarm *t = &d_->info.alarms[kind == std::string("link-down")];
        snprintf(t->kind, sizeof(t->kind), "%s", kind);
        snprintf(t->text, sizeof(t->text), "it is bad");
        snprintf(t->advice, sizeof(t->advice), "do it");
    }
    EXPECT_EQ(findings("alarms"),
              "error: link-down: it is bad; do it\nwarning: seed-unreachable: it is bad; do it\n");
    d_->indirect = 2;
    snprintf(d_->indirect_names, sizeof(d_->indirect_names), "a (10.0.0.3)");
    expect("paths", "cannot reach 2 live members, although others can: a (10.0.0.3); check");
    d_->received = 1000000;
    d_->missed = 100;
    EXPECT_EQ(findings("rx-missed"), "");
    d_->missed = 101;
    expect("rx-missed", "lost 101 packets");
}

TEST_F(Doctor, ReportsMissingSeedsUntilAnotherMemberJoins)
{
    configure("ring", "", SL_HAS_NODE);
    d_->info.members_by_status[0] = 1;
    d_->info.phase = SL_PHASE_JOINING;
    expect("seeds", "notice: this node is still joining");
    d_->info.alarm_count = 1;
    EXPECT_EQ(findings("seeds"), "") << "the not-joined alarm has the advice";
    d_->info.phase = SL_PHASE_MEMBER;
    expect("seeds", "join.seeds is empty");
    d_->info.members_by_status[0] = 2;
    EXPECT_EQ(findings("seeds"), "");
    d_->info.members_by_status[0] = 1;
    d_->info.members_by_status[SL_DEAD] = 1;
    EXPECT_EQ(findings("seeds"), "") << "another has been there";
    d_->info.members_by_status[SL_DEAD] = 0;
    configure("ring", "[join]\nseeds = 10.0.0.9\n", SL_HAS_NODE);
    d_->info.members_by_status[0] = 1;
    EXPECT_EQ(findings("seeds"), "");
}

TEST_F(Doctor, AdviceOfMaximumLengthAlarmIsNotTruncated)
{
    d_->has = SL_HAS_NODE;
    d_->info.alarm_count = 1;
    struct sl_alarm *t = &d_->info.alarms[0];
    memset(t->kind, 'k', sizeof(t->kind) - 1);
    memset(t->text, 't', sizeof(t->text) - 1);
    memset(t->advice, 'a', sizeof(t->advice) - 1);
    expect("alarms", std::string("; ") + t->advice + "\n");
}

TEST_F(Doctor, CountsFindingsBeyondCapacity)
{
    d_->has = SL_HAS_NODE;
    d_->neighbors.count = SL_FINDINGS_MAX + 1; /* beside the lack of a configuration */
    for (uint32_t i = 0; i < d_->neighbors.count; i++)
        d_->neighbors.all[i].figures.state = SL_FASTPROBE_DOWN;
    findings("neighbors");
    EXPECT_EQ(f_->count, (uint32_t)SL_FINDINGS_MAX);
    EXPECT_EQ(f_->omitted, 2u);
}

TEST_F(Doctor, ReportsDegradedAndDownNeighbors)
{
    d_->has = SL_HAS_NODE;
    d_->neighbors.count = 3;
    d_->neighbors.all[0] = {{1, SL_FASTPROBE_DEGRADED, 250000, 100000, 12500, 0}, 0, "n2"};
    d_->neighbors.all[1] = {{2, SL_FASTPROBE_UP, 250000, 100000, 0, 0}, 0, "n3"};
    d_->neighbors.all[2] = {{3, SL_FASTPROBE_DOWN, 0, 0, 0, 0}, 0, "n4"};
    expect("neighbors", "n2 loses 1.25 % of packets, and its RTT is 0.250 ms instead of 0.100");
    expect("neighbors", "fast neighbor n4 is not responding");
    EXPECT_EQ(findings("neighbors").find("n3"), std::string::npos);
}

class DoctorCommand : public cli_test::Cli
{
  protected:
    std::string configuration(const std::string &more = "")
    {
        return dir_.write("conf", options_test::kMinimalConfig +
                                      std::string("[security]\nencryption = off\n") + more);
    }
};

TEST_F(DoctorCommand, InvalidConfigurationIsFirstFinding)
{
    EXPECT_EQ(run({"doctor", "--config", configuration("[eal]\nmemory = no\n")}), 1);
    EXPECT_EQ(out_.find("error: configuration: "), 0u) << out_;
    EXPECT_NE(out_.find("memory"), std::string::npos) << out_;
    EXPECT_NE(out_.find("No node is running"), std::string::npos) << out_;
}

TEST_F(DoctorCommand, PrintsNodeFindingsAsJson)
{
    fake_.alarms = {{0, "link-down", "", "the link is down", "see the cable"}};
    serve();
    EXPECT_EQ(run({"doctor", "--json", "--config", configuration()}), 1) << err_;
    cli_test::Json whole = cli_test::parse(out_);
    EXPECT_TRUE(json_is_true(json_object_get(whole.get(), "node")));
    const json_t *first = json_array_get(json_object_get(whole.get(), "findings"), 0);
    EXPECT_EQ(cli_test::text_of(first, "level"), "error");
    EXPECT_EQ(cli_test::text_of(first, "check"), "alarms");
    EXPECT_EQ(cli_test::text_of(first, "text"), "link-down: the link is down; see the cable");
}

TEST_F(DoctorCommand, NoticesDoNotFailCommand)
{
    serve();
    const int code = run({"doctor", "-c", configuration("[join]\nseeds = 192.0.2.1\n")});
    ASSERT_NE(out_.find("notice: "), std::string::npos) << out_;
    // The worst finding comes first, and the host may add warnings of its own.
    EXPECT_EQ(code, out_.find("notice: ") == 0 ? 0 : 1) << out_;
}

TEST_F(DoctorCommand, UsesSocketFromConfiguration)
{
    serve();
    start({"doctor", "--json", "--config", configuration("[control]\nsocket = " + path_ + "\n")});
    finish();
    EXPECT_TRUE(json_is_true(json_object_get(cli_test::parse(out_).get(), "node"))) << err_;
}

TEST_F(DoctorCommand, ReportsIndirectlyReachableMembers)
{
    for (const char *name : {"n1", "n2", "n3"})
        fake_.add_member(name, SL_ALIVE);
    fake_.members[2].indirect = true;
    fake_.members[2].status = SL_STATUS_UNREACHABLE;
    fake_.next_stats.engine.indirect_members = 1;
    serve();
    EXPECT_EQ(run({"doctor", "--config", configuration()}), 1) << err_;
    EXPECT_NE(out_.find("1 live member, although others can: n3 (10.0.0.3); check"),
              std::string::npos)
        << out_;
    EXPECT_EQ(run({"members"}), 0);
    EXPECT_NE(out_.find("n3    unreachable"), std::string::npos) << out_;
}

} // namespace
