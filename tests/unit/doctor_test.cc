// SPDX-License-Identifier: BSD-3-Clause
// `starling doctor` on made-up machines.
#include "dataplane/doctor/doctor.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <filesystem>

#include "tests/unit/cli_fixture.h"
#include "tests/unit/options_fixture.h"

namespace
{

namespace fs = std::filesystem;

class Doctor : public options_test::Options
{
  protected:
    void SetUp() override
    {
        root_ = dir_.path() + "/root";
        d_->root = root_.c_str();
    }
    void TearDown() override
    {
        fs::remove_all(root_);
    }
    void machine_says(const std::string &path, const std::string &text)
    {
        fs::create_directories(fs::path(root_ + path).parent_path());
        std::ofstream(root_ + path) << text;
    }
    void configure(const std::string &port, const std::string &more, uint32_t node)
    {
        ASSERT_EQ(load("[cluster]\nname = c\n[node]\nname = n\n[port]\naddress = 10.0.0.2/24\n"
                       "spec = " +
                       port + "\n" + more),
                  0)
            << why();
        d_->options = *o_;
        d_->has = SL_HAS_OPTIONS | node;
    }
    // The findings of one check: "level: text", line by line.
    std::string findings(const std::string &check)
    {
        *f_ = {};
        sl_doctor_examine(d_.get(), f_.get());
        std::string all;
        for (uint32_t i = 0; i < f_->count; i++) {
            if (check == f_->list[i].check)
                all += std::string(sl_log_level_name(f_->list[i].level)) + ": " + f_->list[i].text +
                       "\n";
        }
        return all;
    }
    void expect(const std::string &check, const std::string &part)
    {
        EXPECT_NE(findings(check).find(part), std::string::npos)
            << check << ": " << findings(check);
    }
    // A thread as /proc has it.
    void thread(int process, int id, const std::string &name, char state, int cpu)
    {
        std::string text = std::to_string(id) + " (" + name + ") " + state;
        for (int field = 4; field < 39; field++)
            text += " 0";
        machine_says("/proc/" + std::to_string(process) + "/task/" + std::to_string(id) + "/stat",
                     text + " " + std::to_string(cpu) + " 0 0\n");
    }

    std::string root_;
    std::unique_ptr<struct sl_doctor> d_{new struct sl_doctor()};
    std::unique_ptr<struct sl_findings> f_{new struct sl_findings()};
};

constexpr const char *kMemory = "MemAvailable:    4096000 kB\nHugePages_Total:      20\n"
                                "HugePages_Free:       12\nHugePages_Rsvd:        2\n"
                                "Hugepagesize:       2048 kB\n";

TEST_F(Doctor, HugePagesThatAreTooFewComeWithTheNumberToReserve)
{
    machine_says("/proc/meminfo", kMemory);
    configure("ring", "[eal]\nhuge = yes\nmemory_mb = 64\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("huge-pages"),
              "error: eal.memory_mb = 64 needs 32 huge pages of 2048 kB, and 10 are free; run "
              "`sysctl vm.nr_hugepages=42`\n");
    machine_says("/proc/meminfo", "HugePages_Free: 32\nHugepagesize: 2048 kB\n");
    EXPECT_EQ(findings("huge-pages"), "");
    machine_says("/proc/meminfo", kMemory);
    machine_says("/sys/kernel/mm/hugepages/hugepages-1048576kB/free_hugepages", "1\n");
    EXPECT_EQ(findings("huge-pages"), "") << "one page of another size is enough";
}

TEST_F(Doctor, HugePagesMatterToAPciPortOnly)
{
    machine_says("/proc/meminfo", kMemory);
    configure("pci:0000:3b:00.0", "[eal]\nmemory_mb = 64\n", SL_HAS_NO_NODE);
    expect("huge-pages", "notice: ");
    configure("af_packet:eth1", "[eal]\nmemory_mb = 64\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("huge-pages"), "");
}

TEST_F(Doctor, ANodeThatRunsHasItsHugePagesAlready)
{
    machine_says("/proc/meminfo", "Hugepagesize: 2048 kB\nHugePages_Free: 0\n");
    configure("pci:0000:3b:00.0", "", SL_HAS_NODE);
    d_->pid = 7;
    machine_says("/proc/7/status", "Name:\tstarlingd\nHugetlbPages:\t  131072 kB\n");
    EXPECT_EQ(findings("huge-pages"), "");
    machine_says("/proc/7/status", "Name:\tstarlingd\nHugetlbPages:\t       0 kB\n");
    expect("huge-pages", "ordinary pages");
}

TEST_F(Doctor, MoreMemoryThanTheMachineHasIsAnError)
{
    machine_says("/proc/meminfo", "MemAvailable: 51200 kB\n");
    configure("ring", "[eal]\nhuge = no\nmemory_mb = 64\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("memory"),
              "error: eal.memory_mb is 64, but this machine has only 50 MB available; lower it, or "
              "end other programs\n");
    machine_says("/proc/meminfo", "MemAvailable: 65536 kB\n");
    EXPECT_EQ(findings("memory"), "");
}

TEST_F(Doctor, APortNeedsMemoryThatItsUserMayLock)
{
    machine_says("/proc/self/limits",
                 "Max locked memory         8388608      8388608      bytes\n");
    configure("pci:0000:3b:00.0", "[eal]\nmemory_mb = 64\n", SL_HAS_NO_NODE);
    expect("locked-memory", "may lock 8 MB of memory, and the port needs 64");
    d_->has |= SL_HAS_ITS_USER;
    EXPECT_EQ(findings("locked-memory"), "");
    d_->has = SL_HAS_OPTIONS | SL_HAS_NODE;
    EXPECT_EQ(findings("locked-memory"), "") << "a node that runs has its memory";
}

TEST_F(Doctor, CpusOfTheNodeMustBeThereAndAlone)
{
    machine_says("/sys/devices/system/cpu/online", "0-3\n");
    machine_says("/sys/devices/system/cpu/isolated", "2\n");
    machine_says("/sys/devices/system/cpu/cpu3/cpufreq/scaling_governor", "powersave\n");
    configure("ring", "[workers]\ncount = 2\ncpus = 2,3,9\nidle = busy\n", SL_HAS_NO_NODE);
    expect("cpus", "error: workers.cpus names CPUs that are not there or switched off: 9; choose "
                   "from 0-3");
    expect("isolation", "CPUs 3,9; boot it with isolcpus=3,9");
    expect("governor", "CPU 3 changes its frequency (powersave)");
    configure("ring", "[workers]\ncount = 1\ncpus = 2,3\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("cpus") + findings("isolation") + findings("governor"), "");
}

TEST_F(Doctor, CpusFarFromThePortAreNamed)
{
    machine_says("/sys/devices/system/node/node1/cpulist", "4-7\n");
    for (const char *file :
         {"/sys/bus/pci/devices/0000:3b:00.0/numa_node", "/sys/class/net/eth1/device/numa_node"})
        machine_says(file, "1\n");
    for (const char *port : {"pci:0000:3b:00.0", "af_packet:eth1"}) {
        configure(port, "[workers]\ncount = 1\ncpus = 3,4\n", SL_HAS_NO_NODE);
        expect("numa", "notice: CPUs 3 are far from the port, which is on NUMA node 1");
        configure(port, "[workers]\ncount = 1\ncpus = 4,7\n", SL_HAS_NO_NODE);
        EXPECT_EQ(findings("numa"), "");
    }
}

TEST_F(Doctor, ThreadsOnTheNodesCpusAreNamed)
{
    configure("ring", "[workers]\ncpus = 2\n", SL_HAS_NODE);
    d_->pid = 7;
    thread(7, 8, "worker", 'R', 2);
    thread(90, 91, "a (b) c", 'R', 2);
    thread(90, 92, "sleeper", 'S', 2);
    thread(95, 95, "elsewhere", 'R', 1);
    EXPECT_EQ(findings("company"),
              "warning: 1 other thread runs on CPUs that workers.cpus gives to the node: a (b) c "
              "(91) on CPU 2; move them (`taskset -pc CPUS THREAD`), or isolate these CPUs\n");
    for (int id = 100; id < 150; id++)
        thread(90, id, "crowd", 'R', 2);
    expect("company", "warning: 51 other threads run on CPUs");
    expect("company", "or isolate these CPUs\n");
}

TEST_F(Doctor, APciDeviceNeedsAnIommu)
{
    const std::string device = "/sys/bus/pci/devices/0000:3b:00.0/";
    fs::create_directories(root_ + device);
    fs::create_symlink("../../drivers/vfio-pci", root_ + device + "driver");
    configure("pci:0000:3b:00.0", "", SL_HAS_NO_NODE);
    expect("iommu", "error: port pci:0000:3b:00.0: vfio-pci cannot");
    fs::remove(root_ + device + "driver");
    fs::create_symlink("../../drivers/uio_pci_generic", root_ + device + "driver");
    expect("iommu", "notice: port pci:0000:3b:00.0: no IOMMU keeps");
    fs::remove(root_ + device + "driver");
    fs::create_symlink("../../drivers/vfio-pci", root_ + device + "driver");
    machine_says("/sys/module/vfio/parameters/enable_unsafe_noiommu_mode", "Y\n");
    expect("iommu", "notice: ");
    machine_says(device + "iommu_group/type", "DMA\n");
    EXPECT_EQ(findings("iommu"), "");
}

TEST_F(Doctor, AnInterfaceMustBeUpAndHaveRoomForFrames)
{
    const std::string folder = "/sys/class/net/eth1/";
    machine_says(folder + "flags", "0x1002\n");
    machine_says(folder + "operstate", "down\n");
    machine_says(folder + "mtu", "1200\n");
    configure("af_packet:eth1", "", SL_HAS_NO_NODE);
    expect("link-state", "error: interface eth1 is switched off; run `ip link set eth1 up`");
    expect("mtu", "error: interface eth1 has MTU 1200, and frames of frame_bytes = 1232 need 1260");
    machine_says(folder + "flags", "0x1003\n");
    expect("link-state", "error: interface eth1 has no link");
    machine_says(folder + "operstate", "lowerlayerdown\n");
    expect("link-state", "error: interface eth1 has no link");
    machine_says(folder + "operstate", "up\n");
    configure("af_packet:eth1", "mtu = 1500\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("mtu"), "") << "the node sets it";
    configure("af_packet:eth1", "", SL_HAS_NO_NODE);
    machine_says(folder + "mtu", "1260\n");
    EXPECT_EQ(findings("link-state") + findings("mtu"), "");
}

TEST_F(Doctor, ThePortIsCheckedAsAtTheStart)
{
    configure("af_packet:no-such", "", SL_HAS_NO_NODE | SL_HAS_ITS_USER);
    expect("port", "error: port af_packet:no-such: no interface no-such");
    d_->has = SL_HAS_OPTIONS | SL_HAS_NODE | SL_HAS_ITS_USER;
    EXPECT_EQ(findings("port"), "");
}

TEST_F(Doctor, PacketsThatTheKernelDropsAreAFinding)
{
    configure("af_packet:eth1", "", SL_HAS_NODE);
    machine_says("/proc/net/softnet_stat", "000f4240 00000000 0 0\n000f4240 00000064 0 0\n");
    EXPECT_EQ(findings("kernel-drops"), "");
    machine_says("/proc/net/softnet_stat", "000f4240 00000000 0 0\n000f4240 000000ff 0 0\n");
    expect("kernel-drops", "dropped 255 of 2000255 packets");
}

TEST_F(Doctor, AClockThatNobodyKeepsRightIsAFinding)
{
    const char *path = "/sys/devices/system/clocksource/clocksource0/current_clocksource";
    machine_says(path, "tsc\n");
    EXPECT_EQ(findings("clock-source") + findings("clock-sync"), "");
    for (const std::string source : {"hpet", "acpi_pm"}) {
        machine_says(path, source + "\n");
        expect("clock-source", "warning: the kernel takes its time from " + source);
    }
    d_->clock_is_alone = true;
    expect("clock-sync", "notice: ");
}

TEST_F(Doctor, KeysAreReadAsAtTheStart)
{
    std::string keys = dir_.write("keys", "nonsense\n");
    chmod(keys.c_str(), 0644);
    configure("ring", "[security]\nkeys = " + keys + "\n", SL_HAS_NO_NODE | SL_HAS_ITS_USER);
    expect("keys", "run `chmod 600 " + keys + "`");
    configure("ring", "[security]\nmode = off\n", SL_HAS_NO_NODE | SL_HAS_ITS_USER);
    expect("keys", "notice: security.mode is off");
    d_->has = SL_HAS_OPTIONS | SL_HAS_NO_NODE;
    EXPECT_EQ(findings("keys"), "");
}

TEST_F(Doctor, ASocketForAllIsAFinding)
{
    configure("ring", "[control]\nsocket = " + dir_.path() + "/s\nmode = 0666\n", SL_HAS_NO_NODE);
    expect("control-socket", "every user of this machine");
    for (const char *mode : {"0660", "0664"}) {
        configure("ring", "[control]\nsocket = " + dir_.path() + "/s\nmode = " + mode + "\n",
                  SL_HAS_NO_NODE);
        EXPECT_EQ(findings("control-socket"), "") << mode;
    }
    configure("ring", "[control]\nsocket = " + dir_.write("file", "") + "\n", SL_HAS_NO_NODE);
    expect("control-socket", "no socket");
}

TEST_F(Doctor, ASocketThatIsThereCountsWithTheModeThatItHas)
{
    const std::string path = dir_.file("s");
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path.c_str());
    ASSERT_EQ(bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    chmod(path.c_str(), 0600);
    configure("ring", "[control]\nsocket = " + path + "\nmode = 0666\n", SL_HAS_NODE);
    EXPECT_EQ(findings("control-socket"), "");
    chmod(path.c_str(), 0666);
    expect("control-socket", "(mode 0666)");
    close(fd);
}

// The kernel has 127.0.0.1 everywhere, and the configuration's address nowhere.
TEST_F(Doctor, OtherAddressesOfTheKernelsAreNoFinding)
{
    configure("af_packet:lo", "", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("address"), "");
}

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

static std::string match(const std::string &left, const std::string &right)
{
    return R"({"match": {"op": "==", "left": )" + left + ", \"right\": " + right + "}}";
}

TEST_F(Doctor, AFirewallThatDropsTheNodesFramesIsNamed)
{
    const std::string port = R"({"payload": {"protocol": "udp", "field": "dport"}})";
    const std::string state = R"({"ct": {"key": "state"}})",
                      from = R"({"meta": {"key": "iifname"}})";
    const std::string accept = R"(, {"accept": null})", drop = R"(, {"drop": null})";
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
    };
    configure("udp", "", SL_HAS_NODE);
    for (const auto &c : cases) {
        std::string rules = firewall(c.policy, c.rules);
        d_->firewall = rules.data();
        std::string found = findings("firewall");
        EXPECT_EQ(found.empty(), c.found == nullptr) << rules << found;
        if (c.found != nullptr)
            EXPECT_NE(found.find(c.found), std::string::npos) << found;
    }
    d_->firewall = nullptr;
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
    d_->info.trouble_count = 2;
    for (const char *kind : {"seed", "link"}) {
        struct sl_trouble *t = &d_->info.troubles[kind == std::string("link")];
        snprintf(t->kind, sizeof(t->kind), "%s", kind);
        snprintf(t->text, sizeof(t->text), "it is bad");
        snprintf(t->advice, sizeof(t->advice), "do it");
    }
    EXPECT_EQ(findings("troubles"),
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

TEST_F(Doctor, TheLongestTroubleKeepsItsAdvice)
{
    d_->has = SL_HAS_NODE;
    d_->info.trouble_count = 1;
    struct sl_trouble *t = &d_->info.troubles[0];
    memset(t->kind, 'k', sizeof(t->kind) - 1);
    memset(t->text, 't', sizeof(t->text) - 1);
    memset(t->advice, 'a', sizeof(t->advice) - 1);
    expect("troubles", std::string("; ") + t->advice + "\n");
}

TEST_F(Doctor, FindingsWithoutRoomAreCounted)
{
    d_->has = SL_HAS_NODE;
    d_->neighbour_count = SL_FINDINGS_MAX + 1; /* beside the lack of a configuration */
    for (uint32_t i = 0; i < d_->neighbour_count; i++)
        d_->neighbours[i].figures.state = SL_NEAR_DOWN;
    findings("neighbours");
    EXPECT_EQ(f_->count, (uint32_t)SL_FINDINGS_MAX);
    EXPECT_EQ(f_->left_out, 2u);
}

TEST_F(Doctor, FastNeighboursWithABadPathAreNamed)
{
    d_->has = SL_HAS_NODE;
    d_->neighbour_count = 3;
    d_->neighbours[0] = {{1, SL_NEAR_DEGRADED, 250000, 100000, 12500, 0}, 0, "n2"};
    d_->neighbours[1] = {{2, SL_NEAR_UP, 250000, 100000, 0, 0}, 0, "n3"};
    d_->neighbours[2] = {{3, SL_NEAR_DOWN, 0, 0, 0, 0}, 0, "n4"};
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
    fake_.troubles = {{0, "link", "", "the link is down", "see the cable"}};
    serve();
    EXPECT_EQ(run({"doctor", "--json", "--config", configuration()}), 1) << err_;
    cli_test::Json whole = cli_test::parse(out_);
    EXPECT_TRUE(json_is_true(json_object_get(whole.get(), "node")));
    const json_t *first = json_array_get(json_object_get(whole.get(), "findings"), 0);
    EXPECT_EQ(cli_test::text_of(first, "level"), "error");
    EXPECT_EQ(cli_test::text_of(first, "check"), "troubles");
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
