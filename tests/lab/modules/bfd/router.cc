/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/lab/modules/bfd/router.h"

#include <grp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <regex>

#include "tests/unit/give_up.h"

namespace lab
{
namespace
{
namespace fs = std::filesystem;
constexpr char BFDD[] = "/usr/lib/frr/bfdd", BIRD[] = "/usr/sbin/bird";
const std::string FRR = "/usr/lib/frr/";

std::string make_directory(const Lab &lab, const std::string &node, const char *kind)
{
    std::string made = run_dir() + "/" + kind + "-" + lab.name_of(node);
    fs::create_directories(made);
    return made;
}

/* A socket's file appears before the daemon calls listen(). */
bool is_listening(const std::string &path)
{
    sockaddr_un address = {AF_UNIX, {}};
    path.copy(address.sun_path, sizeof(address.sun_path) - 1);
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool is_connected = connect(fd, (sockaddr *)&address, sizeof(address)) == 0;
    close(fd);
    return is_connected;
}

/* Gives each bfdd its own control socket. FRR 10 removed the socket and rejects the option. */
Process::Command control_socket(const std::string &directory)
{
    bool has_one = run({BFDD, "--help"}).find("--bfdctl") != std::string::npos;
    return has_one ? Process::Command{"--bfdctl", directory + "/control"} : Process::Command{};
}

} // namespace

void give_addresses(const Lab &lab)
{
    lab.bash("for n in $(lab_ports); do\n"
             "    lab_quietly \"$LAB$n\" sysctl -w net.ipv6.conf.eth0.disable_ipv6=0\n"
             "    ip -n \"$LAB$n\" addr add 10.9.0.$n/24 dev eth0\n"
             "    ip -n \"$LAB$n\" addr add fd09::$n/64 dev eth0 nodad\n"
             "done");
}

/* ---- bfdd ---- */

bool Bfdd::is_installed()
{
    return access(BFDD, X_OK) == 0 && getpwnam("frr") != nullptr;
}

Bfdd::Bfdd(const Lab &lab, const std::string &node, const std::string &neighbors,
           bool has_data_plane)
    : directory(make_directory(lab, node, "bfdd"))
{
    const passwd *user = getpwnam("frr");
    if (chown(directory.c_str(), user->pw_uid, user->pw_gid) != 0)
        give_up("chown " + directory);
    std::ofstream(directory + "/conf") << "bfd\n" << neighbors << "\n";
    command =
        lab.inside(node, {BFDD, "-f", directory + "/conf", "-P", "0", "--vty_socket", directory,
                          "-i", directory + "/pid", "-z", directory + "/zebra", "--log", "stdout"});
    for (const std::string &option : control_socket(directory))
        command.push_back(option);
    if (has_data_plane)
        command.insert(command.end(), {"--dplaneaddr", "unix:" + data_plane()});
    restart();
}

Bfdd::~Bfdd()
{
    stop();
    fs::remove_all(directory);
}

void Bfdd::stop()
{
    process.reset();
}

void Bfdd::restart()
{
    process.reset();
    fs::remove(directory + "/bfdd.vty");
    process = std::make_unique<Process>(command);
    EXPECT_TRUE(await("bfdd answers", [&] { return is_listening(directory + "/bfdd.vty"); }))
        << process->out() << process->err();
}

void Bfdd::configure(const std::string &neighbor, const std::string &change)
{
    run({"vtysh", "--vty_socket", directory, "-c", "configure", "-c", "bfd", "-c", neighbor, "-c",
         change});
}

std::string Bfdd::show(const std::string &what) const
{
    return run({"vtysh", "--vty_socket", directory, "-c", "show " + what});
}

std::string Bfdd::field(const std::string &name) const
{
    std::string all = show("bfd peers");
    std::smatch found;
    return std::regex_search(all, found, std::regex("\\s" + name + ": (.*)")) ? found[1].str() : "";
}

/* ---- a whole router ---- */

Frr::Frr(const Lab &lab, int number, int neighbor, bool has_data_plane)
    : lab(lab), node(std::to_string(number)), directory(make_directory(lab, node, "frr")),
      route("10.20" + std::to_string(neighbor) + ".0.0/16")
{
    const passwd *user = getpwnam("frr");
    if (chown(directory.c_str(), user->pw_uid, user->pw_gid) != 0)
        give_up("chown " + directory);
    std::string other = std::to_string(neighbor), peer = " neighbor 10.9.0." + other;
    write("zebra", "");
    write("bfdd", "bfd\n profile quick\n  detect-multiplier 20\n  transmit-interval 50\n"
                  "  receive-interval 50\n");
    write("bgpd", "router bgp 6500" + node + "\n bgp router-id 1.1.1." + node +
                      "\n no bgp ebgp-requires-policy\n no bgp network import-check\n" + peer +
                      " remote-as 6500" + other + "\n" + peer + " bfd\n" + peer +
                      " bfd profile quick\n" + peer +
                      " timers connect 1\n address-family ipv4 unicast\n  network 10.20" + node +
                      ".0.0/16\n exit-address-family\n");
    bfdd_options = control_socket(directory);
    if (has_data_plane)
        bfdd_options.insert(bfdd_options.end(), {"--dplaneaddr", "unix:" + data_plane()});
    zebra = start("zebra", {});
    bfdd = start("bfdd", bfdd_options);
    bgpd = start("bgpd", {});
}

Frr::~Frr()
{
    bgpd.reset();
    bfdd.reset();
    zebra.reset();
    fs::remove_all(directory);
}

void Frr::write(const std::string &daemon, const std::string &configuration) const
{
    std::ofstream(directory + "/" + daemon + ".conf") << configuration << "\n";
}

std::unique_ptr<Process> Frr::start(const std::string &daemon,
                                    const Process::Command &options) const
{
    std::string vty = directory + "/" + daemon + ".vty";
    Process::Command command = {FRR + daemon,
                                "-f",
                                directory + "/" + daemon + ".conf",
                                "-P",
                                "0",
                                "--vty_socket",
                                directory,
                                "-i",
                                directory + "/" + daemon + ".pid",
                                "-z",
                                directory + "/zebra",
                                "--log",
                                "stdout"};
    command.insert(command.end(), options.begin(), options.end());
    fs::remove(vty);
    auto process = std::make_unique<Process>(lab.inside(node, command));
    EXPECT_TRUE(await(daemon + " answers", [&] { return is_listening(vty); }))
        << process->out() << process->err();
    return process;
}

void Frr::restart_bfdd()
{
    bfdd.reset();
    bfdd = start("bfdd", bfdd_options);
}

void Frr::configure(const std::vector<std::string> &lines)
{
    Process::Command command = {"vtysh", "--vty_socket", directory, "-c", "configure"};
    for (const std::string &line : lines)
        command.insert(command.end(), {"-c", line});
    run(command);
}

void Frr::change_session(const std::string &change)
{
    configure({"bfd", "profile quick", change});
}

std::string Frr::show(const std::string &what) const
{
    return run({"vtysh", "--vty_socket", directory, "-c", "show " + what});
}

bool Frr::has_route() const
{
    return !run({"ip", "-n", lab.name_of(node), "route", "show", route}).empty();
}

int Frr::counted(const std::string &name) const
{
    std::string all = show("bfd peers counters");
    size_t at = all.find(name + ": ");
    return at != std::string::npos ? atoi(all.c_str() + at + name.size() + 2) : -1;
}

/* ---- bird ---- */

bool Bird::is_installed()
{
    return access(BIRD, X_OK) == 0;
}

Bird::Bird(const Lab &lab, const std::string &node, const std::string &bfd)
    : directory(make_directory(lab, node, "bird"))
{
    write(bfd);
    command = lab.inside(node, {BIRD, "-f", "-c", directory + "/conf", "-s", directory + "/control",
                                "-P", directory + "/pid"});
    restart();
}

Bird::~Bird()
{
    stop();
    fs::remove_all(directory);
}

void Bird::write(const std::string &bfd) const
{
    std::ofstream(directory + "/conf") << "router id 1.1.1.1;\nprotocol device {}\n"
                                       << "protocol bfd {\n"
                                       << bfd << "\n}\n";
}

void Bird::stop()
{
    process.reset();
}

void Bird::restart()
{
    process.reset();
    fs::remove(directory + "/control");
    process = std::make_unique<Process>(command);
    EXPECT_TRUE(await("bird answers", [&] { return is_listening(directory + "/control"); }))
        << process->err();
}

void Bird::configure(const std::string &bfd)
{
    write(bfd);
    run({"birdc", "-s", directory + "/control", "configure"});
}

std::string Bird::show(const std::string &what) const
{
    return run({"birdc", "-s", directory + "/control", "show " + what});
}
} // namespace lab
