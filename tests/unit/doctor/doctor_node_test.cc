// SPDX-License-Identifier: BSD-3-Clause
// `starling doctor` on the network around a node, and on what the node reports.
#include "tests/unit/cli/cli_fixture.h"
#include "tests/unit/doctor/doctor_fixture.h"

namespace
{

using namespace doctor_test;

// The output of `nft -j list ruleset` for a chain "input" with this policy and these rules.
static std::string firewall(const std::string &policy, const std::vector<std::string> &rules)
{
    std::string all = R"({"nftables": [{"chain": {"family": "inet", "table": "filter", )"
                      R"("name": "input", "hook": "input", "policy": ")" +
                      policy + "\"}}";
    int handle = 5;
    for (const std::string &rule : rules)
        all += R"(, {"rule": {"family": "inet", "table": "filter", "chain": "input", "handle": )" +
               std::to_string(handle++) + ", \"expr\": [" + rule + "]}}";
    return all + "]}";
}

static std::string match(const std::string &left, const std::string &right,
                         const std::string &op = "==")
{
    return R"({"match": {"op": ")" + op + R"(", "left": )" + left + ", \"right\": " + right + "}}";
}

TEST_F(Doctor, AFirewallThatDropsTheNodesFramesIsNamed)
{
    const std::string port = R"({"payload": {"protocol": "udp", "field": "dport"}})";
    const std::string state = R"({"ct": {"key": "state"}})",
                      from = R"({"meta": {"key": "iifname"}})";
    const std::string accept = R"(, {"accept": null})", drop = R"(, {"drop": null})";
    const std::string tcp = R"({"payload": {"protocol": "tcp", "field": "dport"}})";
    auto map = [](const std::string &key, const std::string &value) {
        return R"({"vmap": {"key": )" + key + R"(, "data": {"set": [[)" + value +
               R"(, {"accept": null}]]}}})";
    };
    const struct {
        std::string policy;
        std::vector<std::string> rules;
        const char *found; // NULL: nothing
    } cases[] = {
        {"accept", {}, nullptr},
        {"drop", {}, "chain input of table inet filter, by its policy"},
        {"drop", {match(port, "7947") + accept}, nullptr},
        {"drop", {match(port, R"({"set": [53, {"range": [7000, 8000]}]})") + accept}, nullptr},
        {"drop", {match(port, "53") + accept}, "by its policy"},
        {"drop", {match(state, R"(["established", "related"])") + accept}, "by its policy"},
        {"drop", {match(from, "\"lo\"") + accept}, "by its policy"},
        {"drop", {match(from, "\"eth0\"") + accept}, nullptr}, // perhaps they come by it
        {"accept", {match(port, "53") + drop, match(port, "7947") + drop}, "handle 6"},
        {"accept", {match(port, "7947") + accept, match(port, "7947") + drop}, nullptr},
        {"accept", {match(tcp, "22", "!=") + drop}, nullptr},
        {"accept", {match(port, "53", "!=") + drop}, "handle 5"},
        {"accept", {match(from, "\"lo\"", "!=") + drop}, "handle 5"},
        {"drop", {match(port, "1023", ">") + accept}, nullptr},
        {"drop", {match(port, "7947", ">") + accept}, "by its policy"},
        {"drop", {match(port, "1024", "<") + accept}, "by its policy"},
        {"accept", {match(port, "7947", "<=") + drop}, "handle 5"},
        {"accept", {R"({"return": null})", R"({"drop": null})"}, nullptr},
        {"drop", {R"({"return": null})", R"({"accept": null})"}, "by its policy"},
        {"drop", {map(from, "\"eth0\"")}, nullptr},
        {"drop", {map(state, "\"established\"")}, "by its policy"},
    };
    configure("udp", "", SL_HAS_NODE);
    for (const auto &c : cases) {
        std::string rules = firewall(c.policy, c.rules);
        d_->firewall = rules.data();
        std::string found = findings("firewall");
        EXPECT_EQ(found.empty(), c.found == nullptr) << rules << found;
        if (c.found != nullptr) {
            EXPECT_NE(found.find(c.found), std::string::npos) << found;
        }
    }
    d_->firewall = nullptr;
}

TEST_F(Doctor, AFirewallCountsWhereTheNodesFramesPass)
{
    auto finds = [&](const std::string &old, const std::string &replacement) {
        std::string rules = firewall("drop", {});
        rules.replace(rules.find(old), old.size(), replacement);
        d_->firewall = rules.data();
        bool is_found = findings("firewall") != "";
        d_->firewall = nullptr;
        return is_found;
    };
    configure("udp", "", SL_HAS_NODE);
    EXPECT_TRUE(finds("inet", "ip"));
    EXPECT_FALSE(finds("inet", "ip6")) << "the node has no address of that family";
    EXPECT_TRUE(finds(R"("hook": "input")", R"("hook": "prerouting")"));
    EXPECT_FALSE(finds(R"("hook": "input")", R"("hook": "forward")"));
    EXPECT_FALSE(
        finds("[", R"([{"table": {"family": "inet", "name": "filter", "flags": ["dormant"]}}, )"));
}

TEST_F(Doctor, AFirewallMustLetThePortOfEachWorkerIn)
{
    const std::string port = R"({"payload": {"protocol": "udp", "field": "dport"}})";
    std::string rules = firewall("drop", {match(port, "7947") + R"(, {"accept": null})"});
    configure("udp", "[workers]\ncount = 1\n", SL_HAS_NODE);
    d_->firewall = rules.data();
    expect("firewall", "udp dport 7947-7948 accept");
    d_->firewall = nullptr;
}

TEST_F(Doctor, ATableOfNeighboursThatWasFullIsAFinding)
{
    const std::string start = "entries allocs\n00000400 1 2 3 4 5 6 7 8 9 a b 00000000\n"
                              "00000400 1 2 3 4 5 6 7 8 9 a b ";
    configure("udp", "", SL_HAS_NODE);
    machine_says("/proc/net/stat/arp_cache", start + "00000000\n");
    EXPECT_EQ(findings("arp-table"), "");
    machine_says("/proc/net/stat/arp_cache", start + "0000000a\n");
    expect("arp-table", "raise net.ipv4.neigh.default.gc_thresh2");
    configure("af_packet:eth1", "", SL_HAS_NODE);
    EXPECT_EQ(findings("arp-table"), "") << "that port has its own table";
}

TEST_F(Doctor, ASeedWithoutAnAddressIsNamed)
{
    configure("ring", "[join]\nseeds = 10.0.0.9, nobody.invalid\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("seed-names"),
              "warning: seed nobody.invalid has no address; correct the name, or see "
              "/etc/resolv.conf\n");
}

TEST_F(Doctor, WhatTheNodeReportsComesWorstFirst)
{
    d_->has = SL_HAS_NODE | SL_HAS_OPTIONS;
    d_->info.alarm_count = 2;
    for (const char *kind : {"seed", "link"}) {
        struct sl_alarm *t = &d_->info.alarms[kind == std::string("link")];
        snprintf(t->kind, sizeof(t->kind), "%s", kind);
        snprintf(t->text, sizeof(t->text), "it is bad");
        snprintf(t->advice, sizeof(t->advice), "do it");
    }
    EXPECT_EQ(findings("alarms"),
              "error: link: it is bad; do it\nwarning: seed: it is bad; do it\n");
    d_->indirect = 2;
    snprintf(d_->indirect_names, sizeof(d_->indirect_names), "a (10.0.0.3)");
    expect("paths", "does not reach 2 live members, although others do: a (10.0.0.3); compare");
    d_->received = 1000000;
    d_->missed = 100;
    EXPECT_EQ(findings("missed"), "");
    d_->missed = 101;
    expect("missed", "lost 101 packets");
}

TEST_F(Doctor, ANodeWithoutSeedsIsAFindingUntilOthersHaveJoinedIt)
{
    configure("ring", "", SL_HAS_NODE);
    d_->info.members_by_status[0] = 1;
    expect("seeds", "join.seeds names no other");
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

TEST_F(Doctor, TheLongestAlarmKeepsItsAdvice)
{
    d_->has = SL_HAS_NODE;
    d_->info.alarm_count = 1;
    struct sl_alarm *t = &d_->info.alarms[0];
    memset(t->kind, 'k', sizeof(t->kind) - 1);
    memset(t->text, 't', sizeof(t->text) - 1);
    memset(t->advice, 'a', sizeof(t->advice) - 1);
    expect("alarms", std::string("; ") + t->advice + "\n");
}

TEST_F(Doctor, FindingsWithoutRoomAreCounted)
{
    d_->has = SL_HAS_NODE;
    d_->neighbours.count = SL_FINDINGS_MAX + 1; /* beside the lack of a configuration */
    for (uint32_t i = 0; i < d_->neighbours.count; i++)
        d_->neighbours.all[i].figures.state = SL_FASTPROBE_DOWN;
    findings("neighbours");
    EXPECT_EQ(f_->count, (uint32_t)SL_FINDINGS_MAX);
    EXPECT_EQ(f_->left_out, 2u);
}

TEST_F(Doctor, FastNeighboursWithABadPathAreNamed)
{
    d_->has = SL_HAS_NODE;
    d_->neighbours.count = 3;
    d_->neighbours.all[0] = {{1, SL_FASTPROBE_DEGRADED, 250000, 100000, 12500, 0}, 0, "n2"};
    d_->neighbours.all[1] = {{2, SL_FASTPROBE_UP, 250000, 100000, 0, 0}, 0, "n3"};
    d_->neighbours.all[2] = {{3, SL_FASTPROBE_DOWN, 0, 0, 0, 0}, 0, "n4"};
    expect("neighbours", "n2 loses 1.25 % of the frames, and takes 0.250 ms instead of 0.100");
    expect("neighbours", "fast neighbour n4 does not answer");
    EXPECT_EQ(findings("neighbours").find("n3"), std::string::npos);
}

class DoctorCommand : public cli_test::Cli
{
  protected:
    std::string configuration(const std::string &more = "")
    {
        return dir_.write("conf",
                          options_test::kLeast + std::string("[security]\nmode = off\n") + more);
    }
};

TEST_F(DoctorCommand, AWrongConfigurationIsTheFirstFinding)
{
    EXPECT_EQ(run({"doctor", "--config", configuration("[eal]\nmemory_mb = no\n")}), 1);
    EXPECT_EQ(out_.find("error: configuration: "), 0u) << out_;
    EXPECT_NE(out_.find("memory_mb"), std::string::npos) << out_;
    EXPECT_NE(out_.find("No node runs"), std::string::npos) << out_;
}

TEST_F(DoctorCommand, AsksTheNodeAndSaysWhatWasFoundAsJson)
{
    fake_.alarms = {{0, "link", "", "the link is down", "see the cable"}};
    serve();
    EXPECT_EQ(run({"doctor", "--json", "--config", configuration()}), 1) << err_;
    cli_test::Json whole = cli_test::parse(out_);
    EXPECT_TRUE(json_is_true(json_object_get(whole.get(), "node")));
    const json_t *first = json_array_get(json_object_get(whole.get(), "findings"), 0);
    EXPECT_EQ(cli_test::text_of(first, "level"), "error");
    EXPECT_EQ(cli_test::text_of(first, "check"), "alarms");
    EXPECT_EQ(cli_test::text_of(first, "text"), "link: the link is down; see the cable");
}

TEST_F(DoctorCommand, AsksTheNodeAtTheSocketOfTheConfiguration)
{
    serve();
    start({"doctor", "--json", "--config", configuration("[control]\nsocket = " + path_ + "\n")});
    finish();
    EXPECT_TRUE(json_is_true(json_object_get(cli_test::parse(out_).get(), "node"))) << err_;
}

TEST_F(DoctorCommand, MembersThatOnlyOthersReachAreNamed)
{
    for (const char *name : {"n1", "n2", "n3"})
        fake_.add_member(name, SL_ALIVE);
    fake_.members[2].indirect = true;
    fake_.members[2].status = SL_STATUS_UNREACHABLE;
    fake_.next_stats.engine.detours = 1;
    serve();
    EXPECT_EQ(run({"doctor", "--config", configuration()}), 1) << err_;
    EXPECT_NE(out_.find("1 live member, although others do: n3 (10.0.0.3); compare"),
              std::string::npos)
        << out_;
    EXPECT_EQ(run({"members"}), 0);
    EXPECT_NE(out_.find("n3    unreachable"), std::string::npos) << out_;
}

} // namespace
