/* SPDX-License-Identifier: BSD-3-Clause */
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
constexpr int STARTS = 20; /* use --gtest_repeat=5 for 100 starts */

class Leak : public LabTest
{
  protected:
    static long free_huge_pages()
    {
        std::ifstream file("/proc/meminfo");
        std::string word;
        long pages = 0;
        while (file >> word)
            if (word == "HugePages_Free:")
                file >> pages;
        return pages;
    }

    static std::set<std::string> namespaces_now()
    {
        std::set<std::string> names;
        for (const auto &entry : std::filesystem::directory_iterator("/run/netns"))
            if (entry.path().filename().string().rfind(namespaces(), 0) == 0)
                names.insert(entry.path().filename());
        return names;
    }
};

TEST_F(Leak, RepeatedStartAndStopLeaksNoResources)
{
    build(1);
    Node node(net(), 1);
    auto before = namespaces_now();
    long pages = free_huge_pages();
    std::filesystem::path files = run_dir() + "/run";
    for (int i = 0; i < STARTS; i++) {
        node.start({"--control.socket=" + (files / "socket").string()});
        ASSERT_TRUE(await("it is up", [&] {
            return node.process().err().find("is up") != std::string::npos;
        })) << node.process().err();
        EXPECT_TRUE(std::filesystem::exists(files / "socket"));
        node.process().signal(SIGTERM);
        node.expect_clean_exit();
        EXPECT_EQ(rmdir(files.c_str()), 0) << "only the empty directory stays";
    }
    EXPECT_EQ(namespaces_now(), before);
    /* Pages in use by other processes are freed after a while. */
    EXPECT_TRUE(await("as many huge pages are free", [&] { return free_huge_pages() >= pages; }));
}
} // namespace
} // namespace lab
