/* SPDX-License-Identifier: BSD-3-Clause */
/* The example of a load balancer that embeds the library, between a client and real nodes.
 * `scripts/demos/demo-forward` measures how long it sends packets to a dead one. */
#include <unistd.h>

#include <fstream>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
const std::string SERVICE = "198.51.100.1";
const Flags BACKEND = {"--protocol.max_pause=500ms", "--node.tags=role=backend"};

class Forwarder : public LabTest
{
  protected:
    ~Forwarder() override
    {
        for (int number : {1, 2})
            unlink(file_of(number).c_str());
    }

    std::unique_ptr<Process> in(int number, const Process::Command &command)
    {
        return std::make_unique<Process>(net().inside(std::to_string(number), command));
    }

    std::unique_ptr<Process> forward_py(int number, const Process::Command &arguments)
    {
        Process::Command command = {"python3", SL_SOURCE_ROOT "/scripts/demos/forward.py"};
        command.insert(command.end(), arguments.begin(), arguments.end());
        return in(number, command);
    }

    static std::string file_of(int number)
    {
        return run_dir() + "/backend" + std::to_string(number);
    }

    /* Returns the number of packets that a backend has received. */
    static long received(int number)
    {
        long count = 0;
        std::ifstream(file_of(number)) >> count;
        return count;
    }

    static testing::AssertionResult gets_more(int number, long count = 1)
    {
        const long before = received(number);
        return await("packets come to n" + std::to_string(number),
                     [&] { return received(number) >= before + count; });
    }
};

TEST_F(Forwarder, StopsSendingToDeadBackendUntilItReturns)
{
    build(4);
    Cluster backends = start_cluster(net(), 2, BACKEND);
    ASSERT_TRUE(formed(backends));
    auto first = forward_py(1, {"watch", "eth0", SERVICE, file_of(1)});
    auto second = forward_py(2, {"watch", "eth0", SERVICE, file_of(2)});
    auto forwarder = in(3, {SL_FORWARDER_PROGRAM, "--no-huge", "--no-pci", "--no-shconf",
                            "--no-telemetry", "-m", "128", "--lcores", "0", "--log-level", "error",
                            "--vdev", "net_af_packet0,iface=eth0", "--", "lb", "10.77.0.3",
                            "10.77.0.1", SERVICE, backends[0]->keys});
    auto client = forward_py(4, {"send", "eth0", "02:53:4c:00:00:03", SERVICE});
    EXPECT_TRUE(gets_more(1)) << forwarder->err();
    EXPECT_TRUE(gets_more(2));
    backends[1]->crash();
    EXPECT_TRUE(await("n2 is dead", [&] { return backends[0]->status_of("n2") == "dead"; }));
    /* The forwarder learns of it a little later than n1. */
    EXPECT_TRUE(await("no packet goes to n2 any more", [&] {
        const long last = received(2);
        return gets_more(1, 20) && received(2) == last;
    }));
    backends[1]->start(BACKEND);
    EXPECT_TRUE(gets_more(2)) << "it is back";
    forwarder->signal(SIGTERM);
    EXPECT_EQ(forwarder->wait_exit(), 0) << forwarder->err();
}
} // namespace
} // namespace lab
