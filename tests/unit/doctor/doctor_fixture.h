/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A fake /proc and /sys tree for `starling doctor`. */
#include "dataplane/doctor/doctor.h"

#include <filesystem>

#include "tests/unit/config/options_fixture.h"

namespace doctor_test
{

namespace fs = std::filesystem;

class Doctor : public options_test::Options
{
  protected:
    void SetUp() override
    {
        root_ = dir_.path() + "/root";
        d_->root = root_.c_str();
    }
    void TearDown() override
    {
        fs::remove_all(root_);
    }
    void write_host_file(const std::string &path, const std::string &text)
    {
        fs::create_directories(fs::path(root_ + path).parent_path());
        std::ofstream(root_ + path) << text;
    }
    void configure(const std::string &port, const std::string &more, uint32_t node)
    {
        ASSERT_EQ(load("[cluster]\nname = c\n[node]\nname = n\n[port]\naddress = 10.0.0.2/24\n"
                       "device = " +
                       port + "\n" + more),
                  0)
            << last_error();
        d_->options = *o_;
        d_->has = SL_HAS_OPTIONS | SL_HAS_NODE_NETNS | node;
    }
    // The findings of one check: "level: text", line by line.
    std::string findings(const std::string &check)
    {
        *f_ = {};
        sl_doctor_run_checks(d_.get(), f_.get());
        std::string all;
        for (uint32_t i = 0; i < f_->count; i++) {
            if (check == f_->list[i].check)
                all += std::string(sl_log_level_name(f_->list[i].level)) + ": " + f_->list[i].text +
                       "\n";
        }
        return all;
    }
    void expect(const std::string &check, const std::string &part)
    {
        EXPECT_NE(findings(check).find(part), std::string::npos)
            << check << ": " << findings(check);
    }
    // Create the /proc stat file of a thread.
    void thread(int process, int id, const std::string &name, char state, int cpu)
    {
        std::string text = std::to_string(id) + " (" + name + ") " + state;
        for (int field = 4; field < 39; field++)
            text += " 0";
        write_host_file("/proc/" + std::to_string(process) + "/task/" + std::to_string(id) +
                            "/stat",
                        text + " " + std::to_string(cpu) + " 0 0\n");
    }

    std::string root_;
    std::unique_ptr<struct sl_doctor> d_{new struct sl_doctor()};
    std::unique_ptr<struct sl_findings> f_{new struct sl_findings()};
};

} // namespace doctor_test
