/* SPDX-License-Identifier: BSD-3-Clause */
/* Removal of stale files at the path of a new UNIX socket. */
#include "ports/os/socket_file.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "tests/unit/temp_dir.h"

namespace
{

class SocketFile : public testing::Test
{
  protected:
    int serve(int type, int backlog)
    {
        struct sockaddr_un at = {};
        at.sun_family = AF_UNIX;
        path_.copy(at.sun_path, sizeof(at.sun_path) - 1);
        int fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
        EXPECT_EQ(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
        EXPECT_EQ(listen(fd, backlog), 0);
        return fd;
    }

    /* Removes a stale socket file. On failure, `errbuf_` holds the error message. */
    int clear()
    {
        return sl_socket_file_remove_stale(path_.c_str(), errbuf_);
    }

    bool is_there() const
    {
        return std::filesystem::is_symlink(path_) || std::filesystem::exists(path_);
    }

    TempDir dir_;
    const std::string path_ = dir_.file("it");
    char errbuf_[SL_SOCKET_FILE_ERRBUF_SIZE] = "";
};

TEST_F(SocketFile, RemovesStaleSocket)
{
    EXPECT_EQ(clear(), 0) << "nothing is there";
    for (int type : {SOCK_STREAM, SOCK_SEQPACKET}) {
        close(serve(type, 1));
        ASSERT_TRUE(is_there());
        EXPECT_EQ(clear(), 0) << errbuf_;
        EXPECT_FALSE(is_there());
    }
}

TEST_F(SocketFile, KeepsListeningSocketWithFullBacklog)
{
    for (int type : {SOCK_STREAM, SOCK_SEQPACKET}) {
        int server = serve(type, 0);
        for (int i = 0; i < 3; i++) {
            EXPECT_EQ(clear(), -EADDRINUSE);
            EXPECT_NE(std::string(errbuf_).find("listens there"), std::string::npos) << errbuf_;
            EXPECT_TRUE(is_there());
        }
        close(server);
        EXPECT_EQ(clear(), 0);
    }
}

TEST_F(SocketFile, KeepsRegularFileAndSymlink)
{
    dir_.write("it", "precious");
    EXPECT_EQ(clear(), -EADDRINUSE);
    EXPECT_STREQ(errbuf_, "a file that is not a socket is there");
    std::filesystem::rename(path_, dir_.file("other"));
    std::filesystem::create_symlink("other", path_);
    EXPECT_EQ(clear(), -EADDRINUSE);
    EXPECT_TRUE(is_there());
}

} // namespace
