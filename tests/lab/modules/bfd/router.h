/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Runs FRR and BIRD daemons, each in its own directory. A daemon is killed when its object is
 * destroyed.
 */
#include <memory>
#include <string>

#include "tests/lab/fixture/lab.h"
#include "tests/lab/fixture/process.h"

namespace lab
{
/* Assigns 10.9.0.N and fd09::N to the kernel interface of each host N. */
void give_addresses(const Lab &lab);

/*
 * Two hosts with kernel addresses. Skips the test if the daemon is not installed, so a derived
 * SetUp() must check IsSkipped().
 */
template <typename Daemon> class RouterTest : public LabTest
{
  protected:
    void prepare() override
    {
        if (!Daemon::is_installed())
            GTEST_SKIP() << "needs Debian's " << Daemon::PACKAGE;
        build(2);
        give_addresses(net());
    }
};

/* bfdd in a node's namespace. */
class Bfdd
{
  public:
    /* `neighbors` is the text of the `bfd` section of bfdd's configuration. */
    Bfdd(const Lab &lab, const std::string &node, const std::string &neighbors,
         bool has_data_plane = false);
    ~Bfdd();

    void restart();
    void stop();
    /* Runs a command below `bfd`, or a command of vtysh. */
    void configure(const std::string &neighbor, const std::string &command);
    std::string show(const std::string &command) const;
    /* The value of a field, such as "Status", that `show bfd peers` prints for the only
     * neighbor. */
    std::string field(const std::string &name) const;
    std::string data_plane() const
    {
        return directory + "/data-plane";
    }

    static constexpr char PACKAGE[] = "frr";
    static bool is_installed();

  private:
    Process::Command command;
    std::string directory;
    std::unique_ptr<Process> process;
};

/*
 * Runs zebra, bfdd, and bgpd in namespace N, at 10.9.0.N. The router announces 10.20N.0.0/16 to
 * router `neighbor` and expects a BFD packet from it every 50 ms.
 */
class Frr
{
  public:
    Frr(const Lab &lab, int number, int neighbor, bool has_data_plane = false);
    ~Frr();

    void restart_bfdd();
    void configure(const std::vector<std::string> &lines);
    /* Applies a configuration command to the session's BFD profile. */
    void change_session(const std::string &command);
    std::string show(const std::string &command) const;
    std::string data_plane() const
    {
        return directory + "/data-plane";
    }
    /* Whether the kernel has the neighbor's route. */
    bool has_route() const;
    /* Returns a session counter of bfdd, such as "Session down events", or -1 if it is missing. */
    int counted(const std::string &name) const;
    int downs() const
    {
        return counted("Session down events");
    }

  private:
    std::unique_ptr<Process> start(const std::string &daemon,
                                   const Process::Command &options) const;
    void write(const std::string &daemon, const std::string &configuration) const;

    const Lab &lab;
    const std::string node, directory, route;
    Process::Command bfdd_options;
    std::unique_ptr<Process> zebra, bfdd, bgpd;
};

/* BIRD in a node's namespace, running only BFD. */
class Bird
{
  public:
    Bird(const Lab &lab, const std::string &node, const std::string &bfd);
    ~Bird();

    void restart();
    void stop();
    void configure(const std::string &bfd);
    std::string show(const std::string &command) const;

    static constexpr char PACKAGE[] = "bird2";
    static bool is_installed();

  private:
    void write(const std::string &bfd) const;

    Process::Command command;
    std::string directory;
    std::unique_ptr<Process> process;
};
} // namespace lab
