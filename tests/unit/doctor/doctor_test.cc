// SPDX-License-Identifier: BSD-3-Clause
// `starling doctor` checks of the host, run against a fake /proc and /sys.
#include <sys/socket.h>
#include <sys/un.h>

#include "tests/unit/doctor/doctor_fixture.h"

#ifdef SL_IPSEC_MB
#include <intel-ipsec-mb.h>
#endif

namespace
{

using namespace doctor_test;

constexpr const char *kMemory = "MemAvailable:    4096000 kB\nHugePages_Total:      20\n"
                                "HugePages_Free:       12\nHugePages_Rsvd:        2\n"
                                "Hugepagesize:       2048 kB\n";

TEST_F(Doctor, SuggestsTrackIpForVipInSmallDualPlaneCluster)
{
    const std::string plane = "[port.b]\ndevice = udp\naddress = 10.1.0.2/24\n";
    const std::string group = "[failover]\nvoters = n, m, w\n[group vip]\ncandidates = n, m\n"
                              "address = 10.0.0.100/24\ninterface = eth0\n";
    configure("udp", plane + group, SL_HAS_NODE);
    d_->sample_count = 3;
    EXPECT_EQ(findings("vip-gateway"), "");
    d_->sample_count = 2;
    expect("vip-gateway", "set track_ip in [group vip]");
    d_->sample_count = 1;
    expect("vip-gateway", "set track_ip in [group vip]");
    configure("udp", plane + group + "track_ip = 10.0.0.1\n", SL_HAS_NODE);
    EXPECT_EQ(findings("vip-gateway"), "");
    configure("udp", group, SL_HAS_NODE);
    EXPECT_EQ(findings("vip-gateway"), "");
}

TEST_F(Doctor, HugePageShortageSuggestsCount)
{
    write_host_file("/proc/meminfo", kMemory);
    configure("ring", "[eal]\nhugepages = yes\nmemory = 64MiB\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("hugepages"),
              "error: eal.memory = 64MiB needs 32 hugepages of 2048 kB, and 10 are free; run "
              "`sysctl vm.nr_hugepages=42`\n");
    write_host_file("/proc/meminfo", "HugePages_Free: 32\nHugepagesize: 2048 kB\n");
    EXPECT_EQ(findings("hugepages"), "");
    write_host_file("/proc/meminfo", kMemory);
    write_host_file("/sys/kernel/mm/hugepages/hugepages-1048576kB/free_hugepages", "1\n");
    EXPECT_EQ(findings("hugepages"), "") << "one page of another size is enough";
}

TEST_F(Doctor, ReportsCgroupHugePageAndCpuLimits)
{
    write_host_file("/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages", "32\n");
    configure("ring", "[eal]\nhugepages = yes\nmemory = 64MiB\n[workers]\ncpus = 3\n",
              SL_HAS_NO_NODE);
    d_->can_allocate_hugepages = [](uint32_t) { return false; };
    d_->find_usable_cpus = [](cpu_set_t *usable) { CPU_ZERO(usable); };
    expect("hugepages", "raise the cgroup's limit");
    expect("cpus", "may not use CPUs 3, which workers.cpus lists");
    d_->can_allocate_hugepages = [](uint32_t) { return true; };
    d_->find_usable_cpus = [](cpu_set_t *usable) { CPU_SET(3, usable); };
    EXPECT_EQ(findings("hugepages") + findings("cpus"), "");
}

TEST_F(Doctor, MissingHugePagesAreReportedOnlyForPciPort)
{
    write_host_file("/proc/meminfo", kMemory);
    configure("pci:0000:3b:00.0", "[eal]\nmemory = 64MiB\n", SL_HAS_NO_NODE);
    expect("hugepages", "notice: ");
    configure("af_packet:eth1", "[eal]\nmemory = 64MiB\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("hugepages"), "");
}

TEST_F(Doctor, ChecksHugePageUsageOfRunningNode)
{
    write_host_file("/proc/meminfo", "Hugepagesize: 2048 kB\nHugePages_Free: 0\n");
    configure("pci:0000:3b:00.0", "", SL_HAS_NODE);
    d_->pid = 7;
    write_host_file("/proc/7/status", "Name:\tstarlingd\nHugetlbPages:\t  131072 kB\n");
    EXPECT_EQ(findings("hugepages"), "");
    write_host_file("/proc/7/status", "Name:\tstarlingd\nHugetlbPages:\t       0 kB\n");
    expect("hugepages", "not using hugepages");
}

TEST_F(Doctor, ReportsInsufficientMemory)
{
    write_host_file("/proc/meminfo", "MemAvailable: 51200 kB\n");
    configure("ring", "[eal]\nhugepages = no\nmemory = 64MiB\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("memory"),
              "error: eal.memory is 64MiB, but this host has only 50 MB available; lower it, or "
              "stop other programs\n");
    write_host_file("/proc/meminfo", "MemAvailable: 65536 kB\n");
    EXPECT_EQ(findings("memory"), "");
}

TEST_F(Doctor, ReportsLowMemlockLimit)
{
    write_host_file("/proc/self/limits",
                    "Max locked memory         8388608      8388608      bytes\n");
    configure("pci:0000:3b:00.0", "[eal]\nmemory = 64MiB\n", SL_HAS_NO_NODE);
    expect("locked-memory", "can lock only 8 MB of memory, but the port needs 64");
    d_->has |= SL_HAS_NODE_USER;
    EXPECT_EQ(findings("locked-memory"), "");
    d_->has = SL_HAS_OPTIONS | SL_HAS_NODE;
    EXPECT_EQ(findings("locked-memory"), "") << "a node that runs has its memory";
}

TEST_F(Doctor, ChecksCpuPresenceIsolationAndGovernor)
{
    write_host_file("/sys/devices/system/cpu/online", "0-3\n");
    write_host_file("/sys/devices/system/cpu/isolated", "2\n");
    write_host_file("/sys/devices/system/cpu/cpu3/cpufreq/scaling_governor", "powersave\n");
    configure("ring", "[workers]\ncount = 3\ncpus = 2,3,9\nidle = busy\n", SL_HAS_NO_NODE);
    expect("cpus", "error: workers.cpus lists CPUs that are missing or offline: 9; choose "
                   "from 0-3");
    expect("cpu-isolation", "CPUs 3,9; boot it with isolcpus=3,9");
    expect("governor", "CPU 3 uses frequency scaling (powersave)");
    configure("ring", "[workers]\ncount = 2\ncpus = 2,3\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("cpus") + findings("cpu-isolation") + findings("governor"), "");
}

TEST_F(Doctor, ReportsOldCipherLibraryWithWorkers)
{
    configure("af_packet:eth1", "", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("cipher-library"), "");
    configure("af_packet:eth1", "[workers]\ncount = 2\n", SL_HAS_NO_NODE);
#if defined(SL_IPSEC_MB) && IMB_VERSION_NUM < 0x10400
    expect("cipher-library", "notice: intel-ipsec-mb is older than 1.4");
#else
    EXPECT_EQ(findings("cipher-library"), "");
#endif
}

TEST_F(Doctor, ReportsCpusOnRemoteNumaNode)
{
    write_host_file("/sys/devices/system/node/node1/cpulist", "4-7\n");
    for (const char *file :
         {"/sys/bus/pci/devices/0000:3b:00.0/numa_node", "/sys/class/net/eth1/device/numa_node"})
        write_host_file(file, "1\n");
    for (const char *port : {"pci:0000:3b:00.0", "af_packet:eth1"}) {
        configure(port, "[workers]\ncount = 2\ncpus = 3,4\n", SL_HAS_NO_NODE);
        expect("numa", "notice: CPUs 3 are not local to the port, which is on NUMA node 1");
        configure(port, "[workers]\ncount = 2\ncpus = 4,7\n", SL_HAS_NO_NODE);
        EXPECT_EQ(findings("numa"), "");
    }
}

TEST_F(Doctor, ReportsThreadsCompetingForNodeCpus)
{
    configure("ring", "[workers]\ncpus = 2\n", SL_HAS_NODE);
    d_->pid = 7;
    thread(7, 8, "worker", 'R', 2);
    thread(90, 91, "a (b) c", 'R', 2);
    thread(90, 92, "sleeper", 'S', 2);
    thread(95, 95, "elsewhere", 'R', 1);
    EXPECT_EQ(findings("cpu-contention"),
              "warning: 1 other thread runs on the CPUs in workers.cpus: a (b) c "
              "(91) on CPU 2; move them (`taskset -pc CPUS THREAD`), or isolate these CPUs\n");
    for (int id = 100; id < 150; id++)
        thread(90, id, "crowd", 'R', 2);
    expect("cpu-contention", "warning: 51 other threads run on the CPUs");
    expect("cpu-contention", "or isolate these CPUs\n");
}

TEST_F(Doctor, PciDeviceNeedsAnIommu)
{
    const std::string device = "/sys/bus/pci/devices/0000:3b:00.0/";
    fs::create_directories(root_ + device);
    fs::create_symlink("../../drivers/vfio-pci", root_ + device + "driver");
    configure("pci:0000:3b:00.0", "", SL_HAS_NO_NODE);
    expect("iommu", "error: port pci:0000:3b:00.0: vfio-pci does not work");
    fs::remove(root_ + device + "driver");
    fs::create_symlink("../../drivers/uio_pci_generic", root_ + device + "driver");
    expect("iommu", "notice: port pci:0000:3b:00.0: no IOMMU restricts");
    fs::remove(root_ + device + "driver");
    fs::create_symlink("../../drivers/vfio-pci", root_ + device + "driver");
    write_host_file("/sys/module/vfio/parameters/enable_unsafe_noiommu_mode", "Y\n");
    expect("iommu", "notice: ");
    write_host_file(device + "iommu_group/type", "DMA\n");
    EXPECT_EQ(findings("iommu"), "");
}

TEST_F(Doctor, ReportsLinkDownAndSmallMtu)
{
    const std::string directory = "/sys/class/net/eth1/";
    write_host_file(directory + "flags", "0x1002\n");
    write_host_file(directory + "operstate", "down\n");
    write_host_file(directory + "mtu", "1200\n");
    configure("af_packet:eth1", "", SL_HAS_NO_NODE);
    expect("link-state",
           "error: interface eth1 is administratively down; run `ip link set eth1 up`");
    expect("mtu", "error: interface eth1 has MTU 1200, but max_udp_payload = 1232 requires 1260");
    write_host_file(directory + "flags", "0x1003\n");
    expect("link-state", "error: interface eth1 has no link");
    write_host_file(directory + "operstate", "lowerlayerdown\n");
    expect("link-state", "error: interface eth1 has no link");
    write_host_file(directory + "operstate", "up\n");
    configure("af_packet:eth1", "mtu = 1500\n", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("mtu"), "") << "the node sets it";
    configure("af_packet:eth1", "", SL_HAS_NO_NODE);
    write_host_file(directory + "mtu", "1260\n");
    EXPECT_EQ(findings("link-state") + findings("mtu"), "");
}

TEST_F(Doctor, ValidatesPortUnlessNodeIsRunning)
{
    configure("af_packet:no-such", "", SL_HAS_NO_NODE | SL_HAS_NODE_USER);
    expect("port", "error: port af_packet:no-such: no interface no-such");
    d_->has = SL_HAS_OPTIONS | SL_HAS_NODE | SL_HAS_NODE_USER;
    EXPECT_EQ(findings("port"), "");
}

TEST_F(Doctor, ReportsKernelDrops)
{
    configure("af_packet:eth1", "", SL_HAS_NODE);
    write_host_file("/proc/net/softnet_stat", "000f4240 00000000 0 0\n000f4240 00000064 0 0\n");
    EXPECT_EQ(findings("kernel-drops"), "");
    write_host_file("/proc/net/softnet_stat", "000f4240 00000000 0 0\n000f4240 000000ff 0 0\n");
    expect("kernel-drops", "dropped 255 of 2000255 packets");
}

TEST_F(Doctor, ReportsSlowOrUnsynchronizedClock)
{
    const char *path = "/sys/devices/system/clocksource/clocksource0/current_clocksource";
    write_host_file(path, "tsc\n");
    EXPECT_EQ(findings("clock-source") + findings("clock-sync"), "");
    for (const std::string source : {"hpet", "acpi_pm"}) {
        write_host_file(path, source + "\n");
        expect("clock-source", "warning: the kernel's clock source is " + source);
    }
    d_->clock_is_unsynced = true;
    expect("clock-sync", "notice: ");
}

TEST_F(Doctor, ValidatesKeyFile)
{
    std::string keys = dir_.write("keys", "nonsense\n");
    chmod(keys.c_str(), 0644);
    configure("ring", "[security]\nkey_file = " + keys + "\n", SL_HAS_NO_NODE | SL_HAS_NODE_USER);
    expect("keys", "run `chmod 600 " + keys + "`");
    configure("ring", "[security]\nkey_file = credential\n", SL_HAS_NO_NODE | SL_HAS_NODE_USER);
    EXPECT_EQ(findings("keys"), "") << "systemd gives it to the node alone";
    configure("ring", "[security]\nencryption = off\n", SL_HAS_NO_NODE | SL_HAS_NODE_USER);
    expect("keys", "notice: security.encryption is off");
    d_->has = SL_HAS_OPTIONS | SL_HAS_NO_NODE;
    EXPECT_EQ(findings("keys"), "");
}

TEST_F(Doctor, ReportsWorldWritableSocket)
{
    configure("ring", "[control]\nsocket = " + dir_.path() + "/s\nmode = 0666\n", SL_HAS_NO_NODE);
    expect("control-socket", "every user on this host");
    for (const char *mode : {"0660", "0664"}) {
        configure("ring", "[control]\nsocket = " + dir_.path() + "/s\nmode = " + mode + "\n",
                  SL_HAS_NO_NODE);
        EXPECT_EQ(findings("control-socket"), "") << mode;
    }
    configure("ring", "[control]\nsocket = " + dir_.write("file", "") + "\n", SL_HAS_NO_NODE);
    expect("control-socket", "not a socket");
}

TEST_F(Doctor, UsesActualModeOfExistingSocket)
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

// The kernel always has 127.0.0.1, but never the configured address.
TEST_F(Doctor, IgnoresUnrelatedKernelAddresses)
{
    configure("af_packet:lo", "", SL_HAS_NO_NODE);
    EXPECT_EQ(findings("address"), "");
}

} // namespace
