/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Fixture that loads a configuration from a file and flags, and captures the error message. */
#include "dataplane/config/options.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "dataplane/config/option_value.h"
#include "dataplane/config/options_load.h"
#include "ports/os/log.h"
#include "tests/unit/temp_dir.h"
#include "tests/unit/test_paths.h"

namespace options_test
{

inline const char *const kMinimalConfig =
    "[cluster]\nname = c\n[node]\nname = n\n[port]\ndevice = ring\n"
    "address = 10.0.0.2/24\n"; // 7 lines

inline std::string printed(void (*print)(FILE *))
{
    char *text = nullptr;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    print(out);
    fclose(out);
    std::string all(text, bytes);
    free(text);
    return all;
}

class Options : public ::testing::Test
{
  protected:
    Options()
    {
        unsetenv("STARLING_SOCKET"); // `starling events --exec` sets it in this process
    }
    int load(const std::string &text, std::vector<std::string> flags = {})
    {
        path_ = dir_.write("c", text);
        flags.insert(flags.begin(), {"starlingd", "--config", path_});
        return load_flags(flags);
    }
    int load_flags(const std::vector<std::string> &flags)
    {
        std::vector<char *> argv;
        for (const std::string &flag : flags)
            argv.push_back(const_cast<char *>(flag.c_str()));
        argv.push_back(nullptr);
        char *text = nullptr;
        size_t bytes = 0;
        FILE *out = open_memstream(&text, &bytes);
        errbuf_[0] = '\0';
        int result = sl_options_load(o_.get(), (int)flags.size(), argv.data(), out, errbuf_,
                                     sizeof(errbuf_));
        fclose(out);
        output_.assign(text, bytes);
        free(text);
        return result;
    }
    std::string last_error() const
    {
        std::string text = errbuf_;
        for (size_t at; !path_.empty() && (at = text.find(path_)) != std::string::npos;)
            text.replace(at, path_.size(), "FILE");
        return text;
    }
    // Loads a minimal valid file with `more` appended, and returns the error message.
    std::string complaint(const std::string &more)
    {
        EXPECT_LT(load(kMinimalConfig + more), 0) << more;
        return last_error();
    }

    TempDir dir_;
    std::unique_ptr<struct sl_options> o_{new struct sl_options};
    std::string path_, output_;
    char errbuf_[SL_OPTIONS_ERRBUF_SIZE];
};

} // namespace options_test
