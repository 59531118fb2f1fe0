/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The disk with a node's files, which the test can stop. */
#include <unistd.h>

#include <fstream>

#include "test_paths.h"
#include "tests/lab/lab.h"

namespace lab
{
class HungDisk
{
  public:
    HungDisk()
    {
        std::ofstream(path) << '0';
    }
    ~HungDisk()
    {
        hangs(false);
        unlink(path.c_str());
    }
    /* Returns the wrapper that Node::start() needs. */
    Process::Command wrapper() const
    {
        return {"env", "HUNG_DISK=" + path, "LD_PRELOAD=" SL_HUNG_DISK_LIBRARY};
    }
    void hangs(bool does) const
    {
        std::fstream(path) << (does ? '1' : '0');
    }

  private:
    const std::string path = folder() + "/hung";
};
} // namespace lab
