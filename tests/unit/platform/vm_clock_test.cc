/* SPDX-License-Identifier: BSD-3-Clause */
/* The hypervisor's vmclock device, simulated by a file. */
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstring>
#include <fstream>
#include <set>
#include <string>

#include "dataplane/platform/host_info.h"
#include "tests/unit/temp_dir.h"

namespace
{

/* The device's page, as linux/vmclock-abi.h describes it. */
void write_page(const std::string &path, uint32_t bytes, uint64_t disruption, uint64_t generation)
{
    char page[4096] = "VCLK";
    memcpy(page + 4, &bytes, sizeof(bytes));
    memcpy(page + 16, &disruption, sizeof(disruption));
    memcpy(page + 104, &generation, sizeof(generation));
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
}

TEST(VmClock, GenerationChangesOnMigrationOrRestore)
{
    TempDir dir;
    const std::string path = dir.file("vmclock0");
    write_page(path, 112, 1, 1);
    const int fd = sl_vm_clock_open(path.c_str());
    ASSERT_GE(fd, 0);
    std::set<uint64_t> seen = {sl_vm_clock_generation(fd)};
    EXPECT_EQ(seen.count(0), 0u);
    EXPECT_EQ(seen.count(sl_vm_clock_generation(fd)), 1u);
    write_page(path, 112, 2, 1);
    EXPECT_TRUE(seen.insert(sl_vm_clock_generation(fd)).second);
    write_page(path, 112, 2, 2);
    EXPECT_TRUE(seen.insert(sl_vm_clock_generation(fd)).second);
    close(fd);
}

TEST(VmClock, MissingOrInvalidDeviceHasGenerationZero)
{
    TempDir dir;
    const std::string path = dir.file("other");
    EXPECT_EQ(sl_vm_clock_open(path.c_str()), -ENOENT);
    EXPECT_EQ(sl_vm_clock_generation(-ENOENT), 0u);
    std::ofstream(path) << std::string(4096, 'x');
    const int fd = sl_vm_clock_open(path.c_str());
    EXPECT_EQ(sl_vm_clock_generation(fd), 0u);
    close(fd);
}

} // namespace
