/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sandbox of a node started as root: what injected code cannot do, and what the broker does on
 * the node's behalf.
 */
#include <linux/landlock.h>
#include <pwd.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/lab/fixture/inside.h"

namespace lab
{
namespace
{
class Sandbox : public LabTest
{
  protected:
    void prepare() override
    {
        if (SL_SANITIZED)
            GTEST_SKIP() << "a build with a sanitizer has no sandbox";
        build(1);
        node.emplace(net(), 1, "udp");
        std::filesystem::create_directory(root_only_dir);
        chmod(root_only_dir.c_str(), 0700);
        chmod(node->config.c_str(), 0600);
    }

    void TearDown() override
    {
        node.reset();
        std::filesystem::remove_all(root_only_dir);
    }

    testing::AssertionResult starts(const Flags &flags = {}, const Process::Command &wrapper = {})
    {
        node->start(flags, wrapper);
        return node->logs("is up on");
    }

    /* The real, effective, saved and file system id. */
    static std::string format_ids(unsigned id)
    {
        const std::string one = std::to_string(id);
        return one + "\t" + one + "\t" + one + "\t" + one;
    }

    static unsigned default_uid()
    {
        const passwd *entry = getpwnam("starling");
        return entry != nullptr ? entry->pw_uid : 65534;
    }

    std::string status(const std::string &key)
    {
        return status_of(node->process().pid(), key);
    }

    pid_t child(const std::string &name)
    {
        return std::stoi(run({"pgrep", "-P", std::to_string(node->process().pid()), name}));
    }

    void configure(const std::string &lines)
    {
        std::ofstream(node->config, std::ios::app) << lines;
    }

    std::string reload()
    {
        auto reply = node->run_cli({"reload"});
        return reply->out() + reply->err();
    }

    /* Return a listening socket that never accepts. */
    static int listen_as_manager(const Inside &inside, mode_t mode)
    {
        sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        strcpy(address.sun_path, (inside.directory + "/manager").c_str());
        const int manager = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        EXPECT_EQ(bind(manager, reinterpret_cast<sockaddr *>(&address), sizeof(address)), 0);
        EXPECT_EQ(listen(manager, 1), 0);
        chmod(address.sun_path, mode);
        return manager;
    }

    void expect_all_refused(const std::string &unless = "none")
    {
        ASSERT_TRUE(node->logs("inside: done"));
        std::istringstream log(node->process().err());
        for (std::string line; std::getline(log, line);)
            EXPECT_TRUE(line.find("WORKS") == std::string::npos ||
                        line.find(unless) != std::string::npos)
                << line;
    }

    const std::string root_only_dir = run_dir() + "/roots";
    std::optional<Node> node;
};

TEST_F(Sandbox, NodeSwitchesToDefaultOrConfiguredUser)
{
    ASSERT_TRUE(starts({}, {"setpriv", "--groups=0,4", "bash", "-c",
                            "exec {fd}<\"$0\"; exec /proc/self/fd/$fd \"$@\""}));
    EXPECT_EQ(status("Name"), "starlingd") << "however the program was named at its start";
    EXPECT_EQ(status("Uid"), format_ids(default_uid()));
    EXPECT_EQ(status("Groups").find_first_of("0123456789"), std::string::npos);
    EXPECT_EQ(status_of(child("starling-broker"), "CapEff"), "0000000000000003");
    EXPECT_EQ(status_of(child("starling-broker"), "CapPrm"), "00000000000020e3") << "for checks";
    node->crash();
    ASSERT_TRUE(starts({"--security.user=54321"}));
    EXPECT_EQ(status("Uid"), format_ids(54321));
    EXPECT_EQ(status("Gid"), format_ids(54321));
    node->crash();
    node->start({"--security.user=no-such-user"});
    EXPECT_EQ(node->process().wait_exit(), 2);
    EXPECT_TRUE(node->logs("no user 'no-such-user'"));
}

TEST_F(Sandbox, FailedUserSwitchIsFatalOnlyIfUserIsConfigured)
{
    for (const Process::Command &container :
         {Process::Command{"setpriv", "--bounding-set=-all"}, {"unshare", "--map-root-user"}}) {
        ASSERT_TRUE(starts({}, container));
        EXPECT_TRUE(node->logs("the node stays root"));
        EXPECT_EQ(status("Seccomp"), "2");
        node->process().signal(SIGTERM);
        node->expect_clean_exit();
        node->start({"--security.user=54321"}, container);
        EXPECT_EQ(node->process().wait_exit(), 1);
    }
}

TEST_F(Sandbox, InjectedCodeCannotAccessRootFilesOrSockets)
{
    Inside inside;
    const int manager = listen_as_manager(inside, 0770);
    run({"install", "-m", "660", "/dev/null", inside.directory + "/secret"});
    ASSERT_TRUE(starts({}, inside.wrapper));
    inside.attack("files");
    expect_all_refused();
    close(manager);
}

TEST_F(Sandbox, InjectedCodeCannotAccessProcessesOfSameUser)
{
    Inside inside;
    Process victim({"setpriv", "--reuid=54321", "--regid=54321", "--clear-groups", "sleep", "100"});
    ASSERT_TRUE(await("it sleeps", [&] { return status_of(victim.pid(), "Name") == "sleep"; }));
    ASSERT_TRUE(starts({"--security.user=54321"}, inside.wrapper));
    inside.attack("process", (uint64_t)victim.pid());
    const bool has_landlock =
        syscall(SYS_landlock_create_ruleset, nullptr, 0, LANDLOCK_CREATE_RULESET_VERSION) > 0;
    expect_all_refused(has_landlock ? "none" : "read its memory");
}

TEST_F(Sandbox, InjectedCodeCannotMakeHookProcessKillOtherProcesses)
{
    Inside inside;
    Process victim({"setsid", "sleep", "100"});
    ASSERT_TRUE(starts({"--hook.program=/bin/true"}, inside.wrapper));
    ASSERT_TRUE(await("the follower runs", [&] {
        return Process({"pgrep", "-P", std::to_string(child("starling-broker"))}).wait_exit() == 0;
    }));
    inside.attack("memory", (uint64_t)victim.pid() * 0x100000001);
    EXPECT_EQ(node->process().wait_exit(), 0);
    EXPECT_TRUE(await("the hook has ended with the node",
                      [&] { return net().bash("ip netns pids \"${LAB}1\"").empty(); }));
    victim.signal(SIGTERM);
    EXPECT_EQ(victim.wait_exit(), 128 + SIGTERM);
}

TEST_F(Sandbox, InjectedCodeCannotMakePrivilegedProcessesOutliveDaemon)
{
    Inside inside;
    const int manager = listen_as_manager(inside, 0777);
    configure("[hook]\nprogram = /bin/true\n[check web]\ncommand = true\n"
              "[failover]\nvoters = n1\n[group web]\ncandidates = n1\nrequire_quorum = "
              "no\nstate_file = " +
              root_only_dir + "/vip\n");
    ASSERT_TRUE(starts({}, inside.wrapper));
    ASSERT_TRUE(await("the hook and the checks run", [&] {
        Process pgrep({"pgrep", "-c", "-P", std::to_string(child("starling-broker"))});
        return pgrep.wait_exit() == 0 && pgrep.out() == "2\n";
    }));
    ASSERT_GT(child("starling-vip"), 0);
    inside.attack("descriptors");
    EXPECT_TRUE(await("all processes have ended",
                      [&] { return net().bash("ip netns pids \"${LAB}1\"").empty(); }));
    close(manager);
}

TEST_F(Sandbox, DaemonHasOnlyReadAccessToItsChildrensStatus)
{
    ASSERT_TRUE(starts({"--hook.program=/bin/true"}));
    std::vector<mode_t> modes;
    for (const auto &fd : std::filesystem::directory_iterator(
             "/proc/" + std::to_string(node->process().pid()) + "/fd")) {
        std::error_code closed; /* the daemon also opens files briefly */
        struct stat link;
        if (std::filesystem::read_symlink(fd, closed).string().rfind("/memfd:mailbox", 0) == 0 &&
            lstat(fd.path().c_str(), &link) == 0)
            modes.push_back(link.st_mode & 0777);
    }
    EXPECT_EQ(modes, std::vector<mode_t>(3, 0500));
}

TEST_F(Sandbox, KeyFileInRootOnlyDirectoryIsReloaded)
{
    const std::string keys = root_only_dir + "/keys";
    run({"install", "-m", "640", "-g", "54321", node->keys, keys}); /* the node's own group */
    ASSERT_TRUE(starts({"--security.key_file=" + keys, "--security.user=54321"}));
    run({SL_CLI_PROGRAM, "keygen", root_only_dir + "/next"});
    std::filesystem::rename(root_only_dir + "/next", keys);
    EXPECT_TRUE(node->logs("has changed: this node encrypts with"));
}

TEST_F(Sandbox, KeyFileReadableByNogroupIsRejected)
{
    ASSERT_EQ(chown(node->keys.c_str(), 0, 65534) | chmod(node->keys.c_str(), 0640), 0);
    node->start({"--security.user=65534"});
    EXPECT_TRUE(node->logs("others may read or write it"));
}

TEST_F(Sandbox, ReloadReadsRootOnlyFiles)
{
    run({"install", "-m", "700", "/bin/true", root_only_dir + "/hook"});
    configure("[hook]\nprogram = " + root_only_dir + "/hook\n[bfd]\npeers = 10.77.0.9\n");
    ASSERT_TRUE(starts({"--port.device=af_packet:eth0", "--port.address=10.77.0.8/24"}));
    std::ofstream(root_only_dir + "/password") << "secret\n";
    configure("auth = sha1\npassword_file = " + root_only_dir + "/password\n");
    EXPECT_NE(reload().find("bfd.password_file"), std::string::npos);
    EXPECT_EQ(node->run_cli({"reload"})->wait_exit(), 0);
}

TEST_F(Sandbox, ReloadRotatesBfdPasswordOnlyIfReadable)
{
    const std::string file = root_only_dir + "/password";
    std::ofstream(file) << "old\n";
    configure("[bfd]\npeers = 10.77.0.9\nauth = sha1\npassword_file = " + file + "\n");
    ASSERT_TRUE(starts({"--port.device=af_packet:eth0", "--port.address=10.77.0.8/24"}));
    std::ofstream(file) << "new\n";
    EXPECT_NE(reload().find("bfd.password_file"), std::string::npos);
    std::filesystem::remove(file);
    configure("key_id = 9\nmultiplier = 9\n");
    EXPECT_NE(reload().find(file), std::string::npos);
    EXPECT_TRUE(node->logs("bfd.multiplier"));
    EXPECT_EQ(node->process().err().find("bfd.key_id"), std::string::npos);
    std::ofstream(file) << "new\n";
    EXPECT_EQ(reload(), "applied:         bfd.key_id\n");
}

TEST_F(Sandbox, BrokerRejectsDirectoriesAndUntrustedSymlinks)
{
    ASSERT_TRUE(starts({"--security.user=54321"}));
    std::filesystem::rename(node->config, root_only_dir + "/real");
    std::filesystem::create_symlink(root_only_dir + "/real", node->config);
    EXPECT_EQ(node->run_cli({"reload"})->wait_exit(), 0) << reload();
    ASSERT_EQ(lchown(node->config.c_str(), 54321, 54321), 0);
    EXPECT_NE(reload().find("symbolic links"), std::string::npos) << reload();
    std::filesystem::remove(node->config);
    std::filesystem::create_symlink(root_only_dir, node->config);
    EXPECT_NE(reload().find("cannot open: Is a directory"), std::string::npos) << reload();
}

TEST_F(Sandbox, NodeSurvivesHungBrokerAndExitsIfItDies)
{
    ASSERT_EQ(chown(node->keys.c_str(), 0, 54321) | chmod(node->keys.c_str(), 0640), 0);
    ASSERT_TRUE(starts({"--security.user=54321"}));
    const pid_t broker = child("starling-broker");
    kill(broker, SIGSTOP);
    EXPECT_TRUE(node->logs("starling-broker is not responding")) << "it opens the key file, too";
    EXPECT_TRUE(
        await("the reload fails", [&] { return reload().find("timed out") != std::string::npos; }));
    EXPECT_NE(node->phase(), "");
    kill(broker, SIGCONT);
    EXPECT_TRUE(
        await("a reload works", [&] { return node->run_cli({"reload"})->wait_exit() == 0; }));
    kill(broker, SIGKILL);
    EXPECT_EQ(node->process().wait_exit(), 1);
    EXPECT_TRUE(node->logs("starling-broker exited unexpectedly"));
}

TEST_F(Sandbox, RecreatedControlSocketDoesNotMakeDaemonUserAdmin)
{
    ASSERT_TRUE(starts({"--security.user=54321", "--control.mode=0666"}));
    std::filesystem::remove(node->socket);
    ASSERT_TRUE(node->logs("has been recreated"));
    Process other({"setpriv", "--reuid=54321", "--regid=54321", "--clear-groups",
                   "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search", SL_CLI_PROGRAM,
                   "--socket", node->socket, "leave"});
    EXPECT_NE(other.wait_exit(), 0);
    EXPECT_NE(other.err().find("admin_group"), std::string::npos) << other.err();
}
} // namespace
} // namespace lab
