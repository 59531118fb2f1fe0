// SPDX-License-Identifier: BSD-3-Clause
// The control socket as a file and as a descriptor.
#include <grp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include <algorithm>
#include <functional>
#include <thread>
#include <utility>

#include "ports/management/control/client.h"
#include "tests/unit/control/control_fixture.h"
#include "tests/unit/control/server_thread.h"

static thread_local std::function<void()> after_bind;

// Overrides libc's bind(), so that a test can simulate an attacker who races with it.
extern "C" int bind(int fd, const struct sockaddr *address, socklen_t bytes) noexcept
{
    const int result = (int)syscall(SYS_bind, fd, address, bytes);
    if (after_bind)
        std::exchange(after_bind, nullptr)();
    return result;
}

namespace
{

using namespace control_test;

int create_at(struct sl_control_server **server, const std::string &path, const FakeNode &fake,
              const char *group = "", uint32_t mode = 0660)
{
    struct sl_control_socket_config socket_config = {path.c_str(), group, mode, ""};
    static struct sl_loop loop; // never run
    return sl_control_server_create(server, &loop, &socket_config, {60000, 60000}, fake.node());
}

TEST_F(Control, SocketIsForOwnerAndGroupOnly)
{
    struct stat file;
    ASSERT_EQ(stat(path_.c_str(), &file), 0);
    EXPECT_EQ(file.st_mode & 0777, 0660u);
}

TEST_F(Control, SecondServerFailsIfSocketIsInUse)
{
    struct sl_control_server *second = nullptr;
    testing::internal::CaptureStderr();
    EXPECT_EQ(create(&second), -EADDRINUSE);
    std::string output = testing::internal::GetCapturedStderr();
    EXPECT_NE(output.find("process " + std::to_string(getpid()) + " (control-tests) listens there"),
              std::string::npos)
        << output;
    send_request(connect_with_hello(), "info");
    EXPECT_EQ(read_reply(fds_.back()).status, 0);
}

TEST_F(Control, DeletedSocketIsRecreatedWithoutDroppingClients)
{
    int before = connect_with_hello();
    check_socket_file();
    ASSERT_EQ(unlink(path_.c_str()), 0);
    testing::internal::CaptureStderr();
    check_socket_file();
    check_socket_file();
    std::string output = testing::internal::GetCapturedStderr();
    EXPECT_NE(output.find(path_ + ": its file was removed and has been recreated\n"),
              std::string::npos)
        << output;
    EXPECT_EQ(std::count(output.begin(), output.end(), '\n'), 1);
    for (int fd : {before, connect_with_hello()}) {
        send_request(fd, "info");
        EXPECT_EQ(read_reply(fd).status, 0);
    }
}

TEST_F(Control, ForeignFileAtSocketPathIsKeptAndLoggedOnce)
{
    ASSERT_EQ(unlink(path_.c_str()), 0);
    ASSERT_EQ(dir_.write("sock", "precious"), path_);
    testing::internal::CaptureStderr();
    check_socket_file();
    check_socket_file();
    std::string output = testing::internal::GetCapturedStderr();
    EXPECT_EQ(std::count(output.begin(), output.end(), '\n'), 1) << output;
    EXPECT_NE(output.find("not a socket is there"), std::string::npos) << output;
    EXPECT_EQ(access(path_.c_str(), F_OK), 0);
}

TEST_F(Control, CloseRemovesOnlyOwnSocketFile)
{
    std::string moved = dir_.file("moved");
    ASSERT_EQ(rename(path_.c_str(), moved.c_str()), 0);
    struct sl_control_server *second = nullptr;
    ASSERT_EQ(create(&second), 0);
    sl_control_server_destroy(server_);
    EXPECT_EQ(access(path_.c_str(), F_OK), 0);
    server_ = second;
    sl_control_server_destroy(server_);
    EXPECT_NE(access(path_.c_str(), F_OK), 0);
    server_ = nullptr;
}

TEST(ControlSocket, GroupAndModeIgnoreUmask)
{
    TempDir dir;
    FakeNode fake;
    std::string path = dir.file("sock"), group = std::to_string(getegid());
    if (geteuid() == 0)
        group = "daemon";
    struct sl_control_server *server = nullptr;
    for (mode_t mask : {0077u, 0u}) {
        mode_t before = umask(mask);
        int error = create_at(&server, path, fake, group.c_str(), 0640);
        EXPECT_EQ(umask(before), mask) << "the process keeps its own";
        ASSERT_EQ(error, 0);
        struct stat file;
        ASSERT_EQ(stat(path.c_str(), &file), 0);
        EXPECT_EQ(file.st_mode & 0777, 0640u);
        gid_t expected = geteuid() == 0 ? getgrnam("daemon")->gr_gid : getegid();
        EXPECT_EQ(file.st_gid, expected);
        sl_control_server_destroy(server);
    }
}

TEST_F(Control, ServerDoesNotChmodFileThatReplacedItsSocket)
{
    const std::string path = dir_.file("second");
    using Put = int (*)(const char *, const char *);
    for (const std::string &victim : {dir_.write("secret", ""), path_}) {
        ASSERT_EQ(chmod(victim.c_str(), 0600), 0);
        for (Put put : std::vector<Put>{symlink, link, rename}) {
            struct sl_control_server *server = nullptr;
            struct stat file = {};
            after_bind = [&] {
                unlink(path.c_str());
                EXPECT_EQ(put(victim.c_str(), path.c_str()), 0);
            };
            EXPECT_LT(create_at(&server, path, fake_, "", 0666), 0);
            EXPECT_EQ(stat(path.c_str(), &file), 0);
            EXPECT_EQ(file.st_mode & 0777, 0600u);
            unlink(path.c_str());
        }
    }
}

TEST(ControlSocket, ServerDoesNotWriteToHardLinkedLockFile)
{
    TempDir dir;
    FakeNode fake;
    struct stat file = {};
    struct sl_control_server *server = nullptr;
    const std::string secret = dir.write("secret", ""), path = dir.file("sock");
    ASSERT_EQ(chmod(secret.c_str(), 0600), 0);
    ASSERT_EQ(link(secret.c_str(), dir.file("sock.lock").c_str()), 0);
    ASSERT_EQ(create_at(&server, path, fake), 0);
    sl_control_server_destroy(server);
    EXPECT_EQ(stat(secret.c_str(), &file), 0);
    EXPECT_EQ(file.st_size, 0);
}

TEST(ControlSocket, UnknownGroupIsRefusedAndLeavesNoFile)
{
    TempDir dir;
    FakeNode fake;
    std::string path = dir.file("sock");
    struct sl_control_server *server = nullptr;
    testing::internal::CaptureStderr();
    EXPECT_EQ(create_at(&server, path, fake, "no-such-group"), -EINVAL);
    std::string output = testing::internal::GetCapturedStderr();
    EXPECT_NE(output.find("no group 'no-such-group' on this host; create it (groupadd), or change "
                          "[control] group"),
              std::string::npos)
        << output;
    EXPECT_NE(access(path.c_str(), F_OK), 0);
}

TEST(ControlSocket, StaleSocketIsReplaced)
{
    TempDir dir;
    FakeNode fake;
    std::string path = dir.file("sock");
    pid_t child = fork();
    if (child == 0) { // dies without closing
        struct sl_control_server *dead;
        _exit(create_at(&dead, path, fake) == 0 ? 0 : 1);
    }
    int status = -1;
    waitpid(child, &status, 0);
    ASSERT_EQ(status, 0);
    ASSERT_EQ(access(path.c_str(), F_OK), 0);
    struct sl_control_server *server = nullptr;
    EXPECT_EQ(create_at(&server, path, fake), 0);
    sl_control_server_destroy(server);
}

TEST(ControlSocket, NonSocketFileIsNotReplaced)
{
    TempDir dir;
    FakeNode fake;
    std::string path = dir.write("sock", "precious");
    struct sl_control_server *server = nullptr;
    testing::internal::CaptureStderr();
    EXPECT_EQ(create_at(&server, path, fake), -EADDRINUSE);
    EXPECT_NE(testing::internal::GetCapturedStderr().find(
                  "not a socket is there; clear the path, or choose another"),
              std::string::npos);
    EXPECT_EQ(access(path.c_str(), F_OK), 0);
}

TEST(ControlSocket, CreatedDirectoryIsKeptOnClose)
{
    TempDir dir;
    FakeNode fake;
    std::string directory = dir.path() + "/run";
    struct sl_control_server *server = nullptr;
    ASSERT_EQ(create_at(&server, directory + "/sock", fake), 0);
    EXPECT_EQ(access(directory.c_str(), F_OK), 0);
    sl_control_server_destroy(server);
    EXPECT_EQ(rmdir(directory.c_str()), 0);
}

constexpr gid_t ADMINS = 54321, OTHERS = 12345;

// Sends a leave request as the given user and groups, and returns the reply status. Raw system
// calls change only one thread's credentials. A forked child could inherit a lock of ASan's
// allocator from the server's thread, and hang.
int status_of_leave(const std::string &path, uid_t user, gid_t group,
                    const std::vector<gid_t> &more)
{
    int status = 99;
    std::thread([&] {
        struct sl_control_client client;
        if (syscall(SYS_setgroups, more.size(), more.data()) != 0 ||
            syscall(SYS_setresgid, group, group, group) != 0 ||
            syscall(SYS_setresuid, user, user, user) != 0 ||
            sl_control_client_open(&client, path.c_str(), 60000) != 0)
            return;
        if (sl_control_transact(&client, "leave", nullptr, nullptr, nullptr) == 0)
            status = client.refusal;
        sl_control_client_close(&client);
    }).join();
    return status;
}

TEST(ControlSocket, OnlyRootDaemonUserAndAdminGroupMayChangeState)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root can become other users";
    TempDir dir;
    FakeNode fake;
    std::string path = dir.file("sock"), admins = std::to_string(ADMINS);
    ASSERT_EQ(chmod(dir.path().c_str(), 0755), 0);
    ServerThread server({path.c_str(), "", 0666, admins.c_str()}, fake);
    std::vector<gid_t> many(300, OTHERS);
    EXPECT_EQ(status_of_leave(path, 0, OTHERS, {}), 0) << "root";
    EXPECT_EQ(status_of_leave(path, 4711, OTHERS, {}), EACCES) << "no admin";
    EXPECT_EQ(status_of_leave(path, 4711, OTHERS, many), EACCES) << "of many groups, none";
    EXPECT_EQ(status_of_leave(path, 4711, ADMINS, {}), 0) << "by its own group";
    many.push_back(ADMINS);
    EXPECT_EQ(status_of_leave(path, 4711, OTHERS, many), 0) << "by one of many groups";
}

TEST(ControlSocket, AdminGroupDefaultsToSocketGroup)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root can become other users";
    TempDir dir;
    FakeNode fake;
    std::string path = dir.file("sock"), group = std::to_string(ADMINS);
    ASSERT_EQ(chmod(dir.path().c_str(), 0755), 0);
    ServerThread server({path.c_str(), group.c_str(), 0666, ""}, fake);
    EXPECT_EQ(status_of_leave(path, 4711, ADMINS, {}), 0);
    EXPECT_EQ(status_of_leave(path, 4711, OTHERS, {}), EACCES);
}

TEST(ControlSocket, StarlingReadGroupAlwaysHasReadAccess)
{
    TempDir dir;
    const std::string path = dir.file("sock"),
                      groups = dir.write("group", "starling-read:x:777:\n");
    ASSERT_EQ(chmod(dir.path().c_str(), 0755), 0);
    if (getxattr(groups.c_str(), "system.posix_acl_access", nullptr, 0) < 0 && errno != ENODATA)
        GTEST_SKIP() << "the file system has no ACLs";
    std::thread([&] { // the mounts end with the thread
        if (unshare(CLONE_NEWNS) != 0 || mount("", "/", "", MS_REC | MS_PRIVATE, nullptr) != 0 ||
            mount(groups.c_str(), "/etc/group", "", MS_BIND, nullptr) != 0)
            GTEST_SKIP() << "only root can mount another list of groups";
        for (const char *group : {"0", "54321"}) {
            FakeNode fake;
            ServerThread server({path.c_str(), group, 0660, ""}, fake);
            EXPECT_EQ(status_of_leave(path, 4711, OTHERS, {777}), EACCES);
            EXPECT_EQ(status_of_leave(path, 4711, OTHERS, {}), 99) << "it cannot connect";
            EXPECT_EQ(status_of_leave(path, 4711, (gid_t)atoi(group), {}), 0);
        }
    })
        .join();
}

TEST(ControlRights, PrimaryGroupOfProcessIsReadOnly)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root can connect as another user";
    TempDir dir;
    const std::string path = dir.file("sock");
    ASSERT_EQ(chmod(dir.path().c_str(), 0755), 0);
    FakeNode fake;
    ServerThread server({path.c_str(), "", 0660, ""}, fake);
    EXPECT_EQ(status_of_leave(path, 4711, getegid(), {}), EACCES);
}

TEST(ControlRights, OnlyRootDaemonUserAndAdminGroupAreAdmins)
{
    const struct sl_control_rights rights = {100, ADMINS};
    const gid_t some[] = {1, 2}, with[] = {1, ADMINS, 2};
    EXPECT_TRUE(sl_control_user_is_admin(&rights, 0, some, 2));
    EXPECT_TRUE(sl_control_user_is_admin(&rights, 100, some, 2));
    EXPECT_TRUE(sl_control_user_is_admin(&rights, 7, with, 3));
    EXPECT_FALSE(sl_control_user_is_admin(&rights, 7, some, 2));
    EXPECT_FALSE(sl_control_user_is_admin(&rights, 7, with, 1));
    EXPECT_FALSE(sl_control_user_is_admin(&rights, 7, nullptr, 0));
}

} // namespace
