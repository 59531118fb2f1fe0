/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Nodes on the model NIC (model_nic.c). Host 3 is a client with the address 10.77.0.3. */
#include <signal.h>

#include <fstream>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
class ModelNic : public LabTest
{
  protected:
    void prepare() override
    {
        if (SL_SANITIZED)
            GTEST_SKIP() << "the sanitizer runtime must be the first library";
        build(3);
        shell("3", "ip address add 10.77.0.3/24 dev eth0");
    }

    std::string shell(const std::string &host, const std::string &script)
    {
        return run(net().inside(host, {"bash", "-ec", script}));
    }

    static void append_config(const Node &node, const std::string &lines)
    {
        std::ofstream(node.config, std::ios::app) << lines;
    }

    /* Starts the node with the model loaded. `flags` must select the device. */
    static void start_with_model(Node &node, const std::string &traits, Flags flags)
    {
        flags.push_back(LONG_MAX_PAUSE);
        node.start(flags, {"env", "MODEL_NIC=" + traits, "LD_PRELOAD=" SL_MODEL_NIC_LIBRARY});
    }

    static void start_on_nic(Node &node, const std::string &traits = "", Flags flags = {})
    {
        flags.emplace_back("--port.device=pci:0000:3b:00.0");
        start_with_model(node, traits, flags);
    }

    static bool has_logged(Node &node, const std::string &words)
    {
        return node.process().err().contains(words);
    }

    static testing::AssertionResult meet(const Node &node, const Node &peer)
    {
        return await("the nodes meet",
                     [&] { return node.alive({"n1", "n2"}) && peer.alive({"n1", "n2"}); });
    }

    /* Stops the daemon, which checks that all mbufs are back in their pools. */
    static void stop(Node &node)
    {
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
    }

    /* Sets the switch's end of the node's cable "up" or "down". */
    void set_cable(const Node &node, const std::string &state)
    {
        shell("sw", "ip link set p" + node.name.substr(1) + " " + state);
    }

    /* Waits until the client resolves the address anew, and a ping with these arguments succeeds.
     */
    testing::AssertionResult answers(const std::string &ping_arguments)
    {
        const std::string script = "ip neigh flush all; ping -c 1 -W 0.3 " + ping_arguments;
        return await("ping " + ping_arguments + " succeeds", [&] {
            return Process(net().inside("3", {"sh", "-c", script})).wait_exit() == 0;
        });
    }

    /* Sends pings as fast as they are answered, until more than a TX ring's worth have been. */
    Process::Command fill_tx_ring(const std::string &address)
    {
        return net().inside("3",
                            {"ping", "-q", "-f", "-l", "8", "-c", "1100", "-w", "25", address});
    }
};
} // namespace lab
