/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Runs the attacks of inside.c within a node. */
#include <filesystem>
#include <fstream>

#include "tests/lab/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
class Inside
{
  public:
    /* Everybody may write the folder, so that only the sandbox protects what is in it. */
    Inside()
    {
        std::filesystem::create_directory(place);
        std::filesystem::permissions(place, std::filesystem::perms::all);
    }
    ~Inside()
    {
        std::filesystem::remove_all(place);
    }

    void attack(const std::string &name, uint64_t number = 0) const
    {
        std::ofstream(place + "/next") << name << " " << number;
        std::filesystem::permissions(place + "/next", std::filesystem::perms::all);
        std::filesystem::rename(place + "/next", place + "/go");
    }

    const std::string place = folder() + "/inside";
    const Process::Command wrapper = {"env", "INSIDE=" + place, "LD_PRELOAD=" SL_INSIDE_LIBRARY};
};

/* A line of /proc/PID/status, such as "CapPrm", without its name. */
inline std::string status_of(pid_t pid, const std::string &key)
{
    std::ifstream file("/proc/" + std::to_string(pid) + "/status");
    for (std::string line; std::getline(file, line);) {
        if (line.rfind(key + ":\t", 0) == 0)
            return line.substr(key.size() + 2);
    }
    return "";
}
} // namespace lab
