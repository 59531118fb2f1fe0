/* SPDX-License-Identifier: BSD-3-Clause */
/* Locks that users without rights can neither take nor keep from others. */
#include "ports/os/lock_file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "ports/control/listen.h"
#include "tests/unit/temp_dir.h"

namespace
{

class LockFile : public testing::Test
{
  protected:
    int take(int patience_ms)
    {
        return sl_lock_file_take(path_.c_str(), patience_ms, &holder_);
    }

    TempDir dir_;
    const std::string path_ = dir_.file("it.lock");
    struct sl_process_name holder_ = {};
};

TEST_F(LockFile, IsHeldByOneProcessAtATimeAndLeavesNothing)
{
    int first = take(0);
    ASSERT_GE(first, 0);
    EXPECT_EQ(take(40), -EBUSY);
    EXPECT_EQ(holder_.text, "process " + std::to_string(getpid()) + " (control-tests)");
    sl_lock_file_release(path_.c_str(), first);
    EXPECT_NE(access(path_.c_str(), F_OK), 0);
    int second = take(0);
    ASSERT_GE(second, 0);
    sl_lock_file_release(path_.c_str(), second);
}

TEST_F(LockFile, IsNoneThatOthersMayOpen)
{
    int fd = take(0);
    struct stat file;
    ASSERT_EQ(fstat(fd, &file), 0);
    EXPECT_EQ(file.st_mode & 0777, 0600u);
    sl_lock_file_release(path_.c_str(), fd);
    dir_.write("it.lock", "");
    ASSERT_EQ(chmod(path_.c_str(), 0644), 0);
    EXPECT_EQ(take(0), -EPERM);
}

/* All who may read a folder can lock it. */
TEST_F(LockFile, TheControlSocketIsMadeWhileSomebodyHoldsItsFolder)
{
    const std::string socket = dir_.file("socket");
    const struct sl_control_place place = {socket.c_str(), "", 0600, ""};
    struct sl_control_listener listener;
    int folder = open(dir_.path().c_str(), O_RDONLY | O_DIRECTORY);
    ASSERT_EQ(flock(folder, LOCK_EX), 0);
    EXPECT_EQ(sl_control_listen(&listener, &place), 0);
    sl_control_listener_close(&listener);
    close(folder);
}

} // namespace
