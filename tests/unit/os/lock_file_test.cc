/* SPDX-License-Identifier: BSD-3-Clause */
/* Lock files that unprivileged users can neither acquire nor block. */
#include "ports/os/files/lock_file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "ports/management/control/listen.h"
#include "tests/unit/temp_dir.h"

namespace
{

class LockFile : public testing::Test
{
  protected:
    int acquire(int timeout_ms)
    {
        return sl_lock_file_acquire(path_.c_str(), timeout_ms, &holder_);
    }

    TempDir dir_;
    const std::string path_ = dir_.file("it.lock");
    struct sl_process_name holder_ = {};
};

TEST_F(LockFile, IsExclusiveAndRemovedOnRelease)
{
    int first = acquire(0);
    ASSERT_GE(first, 0);
    EXPECT_EQ(acquire(40), -EBUSY);
    EXPECT_EQ(holder_.text, "process " + std::to_string(getpid()) + " (control-tests)");
    sl_lock_file_release(path_.c_str(), first);
    EXPECT_NE(access(path_.c_str(), F_OK), 0);
    int second = acquire(0);
    ASSERT_GE(second, 0);
    sl_lock_file_release(path_.c_str(), second);
}

TEST_F(LockFile, MustNotBeAccessibleToOthers)
{
    int fd = acquire(0);
    struct stat file;
    ASSERT_EQ(fstat(fd, &file), 0);
    EXPECT_EQ(file.st_mode & 0777, 0600u);
    sl_lock_file_release(path_.c_str(), fd);
    dir_.write("it.lock", "");
    ASSERT_EQ(chmod(path_.c_str(), 0644), 0);
    EXPECT_EQ(acquire(0), -EPERM);
}

/* Anyone who can read a directory can flock() it. */
TEST_F(LockFile, LockedDirectoryDoesNotBlockControlSocket)
{
    const std::string socket = dir_.file("socket");
    const struct sl_control_socket_config socket_config = {socket.c_str(), "", 0600, ""};
    struct sl_control_listener listener;
    int directory = open(dir_.path().c_str(), O_RDONLY | O_DIRECTORY);
    ASSERT_EQ(flock(directory, LOCK_EX), 0);
    EXPECT_EQ(sl_control_listen(&listener, &socket_config), 0);
    sl_control_listener_close(&listener);
    close(directory);
}

} // namespace
