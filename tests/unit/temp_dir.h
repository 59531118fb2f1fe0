// SPDX-License-Identifier: BSD-3-Clause
#pragma once
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

// A temporary directory. The destructor removes it and the files named with file() or write().
class TempDir
{
  public:
    TempDir()
    {
        char pattern[] = "/tmp/starling-test-XXXXXX";
        path_ = mkdtemp(pattern);
    }
    ~TempDir()
    {
        for (const std::string &file : files_)
            unlink(file.c_str());
        rmdir(path_.c_str());
    }
    std::string file(const char *name)
    {
        files_.push_back(path_ + "/" + name);
        return files_.back();
    }
    std::string write(const char *name, const std::string &text)
    {
        std::string where = file(name);
        FILE *out = fopen(where.c_str(), "w");
        fwrite(text.data(), 1, text.size(), out);
        fclose(out);
        return where;
    }
    const std::string &path() const
    {
        return path_;
    }

  private:
    std::string path_;
    std::vector<std::string> files_;
};
