// SPDX-License-Identifier: BSD-3-Clause
// Replays a target's corpus, and truncations of it, without libFuzzer. The corpus directory is a
// command-line argument.
#include "tests/fuzz/fuzz.h"

#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <iterator>
#include <memory>
#include <string.h>
#include <string>
#include <vector>

namespace
{
// Short inputs are truncated at every length, longer ones at about this number of lengths.
const size_t kTruncations = 150;

std::string corpus_dir()
{
    const auto &arguments = testing::internal::GetArgvs();
    for (size_t i = 1; i < arguments.size(); i++) {
        if (arguments[i].rfind("-", 0) != 0)
            return arguments[i];
    }
    return "(give the folder)";
}

void replay(const std::vector<char> &bytes, size_t length)
{
    // The block has the exact size, so that AddressSanitizer sees every byte read past the end.
    std::unique_ptr<uint8_t[]> exact(new uint8_t[length]);
    if (length != 0)
        memcpy(exact.get(), bytes.data(), length);
    LLVMFuzzerTestOneInput(exact.get(), length);
}

TEST(FuzzCorpus, InputsAndTheirTruncationsDoNotCrash)
{
    int replayed = 0;
    for (const auto &entry : std::filesystem::directory_iterator(corpus_dir())) {
        std::ifstream file(entry.path(), std::ios::binary);
        std::vector<char> bytes((std::istreambuf_iterator<char>(file)), {});
        // Truncating the input of a whole cluster only shortens the run, and each run is slow.
        const auto corpus = entry.path().parent_path().filename();
        const bool is_run = corpus == "cluster" || corpus == "log" || corpus == "table";
        for (size_t length = 0; !is_run && length < bytes.size();
             length += 1 + bytes.size() / kTruncations)
            replay(bytes, length);
        replay(bytes, bytes.size());
        replayed++;
    }
    EXPECT_GE(replayed, 10) << "corpus missing: " << corpus_dir();
}
} // namespace
