/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Runs starling-bench without hugepages or devices. Trials are too short to measure speed. */
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

namespace bench_test
{
struct Outcome {
    int code;
    std::string output; /* stdout and stderr */
};

inline Outcome shell(const std::string &command)
{
    Outcome run{-1, ""};
    FILE *out = popen((command + " 2>&1").c_str(), "r");
    if (out == nullptr)
        return run;
    for (int c; (c = fgetc(out)) != EOF;)
        run.output.push_back((char)c);
    run.code = WEXITSTATUS(pclose(out));
    return run;
}

inline Outcome bench(const std::string &arguments)
{
    return shell(std::string(SL_BENCH_PROGRAM) + " " + arguments);
}

inline const std::string QUICK =
    " --no-huge --members 1000 --in-flight 64 --trial-time 20ms --json ";

inline bool has(const Outcome &run, const std::string &text)
{
    return run.output.find(text) != std::string::npos;
}

/* Returns a field of the first result; NaN if it is missing. */
inline double number(const Outcome &run, const std::string &field)
{
    size_t at = run.output.find("\"" + field + "\":");
    return at == std::string::npos ? NAN : atof(run.output.c_str() + at + field.size() + 3);
}

inline std::string contents(const std::string &path)
{
    std::stringstream text;
    text << std::ifstream(path, std::ios::binary).rdbuf();
    return text.str();
}
} // namespace bench_test
