// SPDX-License-Identifier: BSD-3-Clause
#include "ports/programs/web/reader.h"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <cerrno>
#include <cstddef>
#include <iterator>
#include <thread>

namespace
{

// Affects only the calling thread. Unlike RLIMIT_NPROC, it also works for root.
bool make_fork_fail()
{
    sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clone, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAGAIN),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const sock_fprog program = {std::size(filter), filter};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

// Callers kill a reader whose PID is nonzero, and kill(-1) signals every process.
TEST(HttpReader, FailedForkReturnsEagainAndLeavesPidUnset)
{
    std::thread([] {
        if (!make_fork_fail())
            GTEST_SKIP() << "seccomp is not available";
        sl_http_reader reader = {};
        const sl_cli cli = {};
        const sl_http_resource resource = {};
        EXPECT_EQ(sl_http_reader_start(&reader, &cli, &resource, -1), -EAGAIN);
        EXPECT_EQ(reader.pid, 0);
    }).join();
}

} // namespace
