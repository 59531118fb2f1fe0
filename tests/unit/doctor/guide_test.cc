// SPDX-License-Identifier: BSD-3-Clause
// starling-alarms(7) has a paragraph for everything that a node or `starling doctor` can report.
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <regex>
#include <string>

#include "dataplane/config/option_table.h"
#include "dataplane/doctor/doctor.h"
#include "lib/host/engine_event.h"
#include "ports/management/alarms/alarms.h"
#include "tests/unit/test_paths.h"

namespace
{

struct Paragraph {
    std::string level; // the text in brackets after the name
    std::string text;
};

class AlarmsManPage : public ::testing::Test
{
  protected:
    // Paragraphs of a section begin with: .TP, then .BR name " (level)" or .B name.
    static std::map<std::string, Paragraph> section(const std::string &name)
    {
        std::ifstream page(SL_SOURCE_ROOT "/ports/management/alarms/starling-alarms.7");
        std::map<std::string, Paragraph> all;
        std::string line, current;
        std::smatch found;
        const std::regex head("\\.BR? ([^ ]+)(?: \" \\((\\w+)\\)\")?");
        bool inside = false, begins = false;
        while (std::getline(page, line)) {
            if (line.rfind(".SH ", 0) == 0)
                inside = line == ".SH " + name;
            else if (inside && begins && std::regex_match(line, found, head)) {
                current = std::regex_replace(found[1].str(), std::regex("\\\\-"), "-");
                EXPECT_EQ(all.count(current), 0u) << current << " is there twice";
                all[current].level = found[2];
            } else if (inside && !current.empty() && line != ".TP")
                all[current].text += line + "\n";
            begins = line == ".TP";
        }
        return all;
    }
    // Remove and return a paragraph. Any that remain at the end are obsolete.
    static Paragraph pop_paragraph(std::map<std::string, Paragraph> &all, const std::string &name)
    {
        EXPECT_EQ(all.count(name), 1u) << "starling-alarms.7 has no paragraph about " << name;
        Paragraph one = all[name];
        EXPECT_GT(one.text.size(), 20u) << name;
        all.erase(name);
        return one;
    }
    static void expect_empty(const std::map<std::string, Paragraph> &all)
    {
        for (const auto &one : all)
            ADD_FAILURE() << "starling-alarms.7 describes " << one.first << ", which is gone";
    }
    // Check that the section lists exactly the exit codes that `header` defines, such as
    // SL_EXIT_DONE = 0.
    static void check_exit_codes(const std::string &name, const char *header, const char *prefix)
    {
        auto all = section(name);
        std::ifstream source(std::string(SL_SOURCE_ROOT) + header);
        const std::regex code(std::string(" *") + prefix + "\\w+ = (\\d+),.*");
        std::string line;
        std::smatch found;
        while (std::getline(source, line)) {
            if (std::regex_match(line, found, code))
                pop_paragraph(all, found[1]);
        }
        expect_empty(all);
    }
    static bool is_level(const std::string &word)
    {
        for (int level = SL_LOG_ERROR; level <= SL_LOG_DEBUG; level++) {
            if (word == sl_log_level_name((enum sl_log_level)level))
                return true;
        }
        return false;
    }
};

TEST_F(AlarmsManPage, DocumentsEveryAlarmAndSeverity)
{
    auto all = section("ALARMS");
    for (int kind = 0; kind < SL_ALARM_KINDS; kind++) {
        const char *name = sl_alarm_name((enum sl_alarm_kind)kind);
        EXPECT_EQ(pop_paragraph(all, name).level, sl_log_level_name(sl_alarm_level(name))) << name;
    }
    expect_empty(all);
}

TEST_F(AlarmsManPage, DocumentsEveryEvent)
{
    auto all = section("EVENTS");
    for (uint32_t type = 0; type < SL_EVENT_COUNT; type++)
        EXPECT_TRUE(is_level(pop_paragraph(all, sl_event_name(type)).level)) << sl_event_name(type);
    expect_empty(all);
}

TEST_F(AlarmsManPage, DocumentsEveryDoctorCheck)
{
    auto all = section("CHECKS");
    for (uint32_t i = 0; i < sl_doctor_check_count; i++)
        pop_paragraph(all, sl_doctor_checks[i].name);
    expect_empty(all);
}

TEST_F(AlarmsManPage, DocumentsEveryPrometheusAlert)
{
    auto all = section("ALERTS");
    std::ifstream rules(SL_SOURCE_ROOT "/scripts/packaging/prometheus/alerts.yml");
    const std::regex alert(" *- alert: (\\w+)");
    std::string line;
    std::smatch found;
    while (std::getline(rules, line)) {
        if (!std::regex_match(line, found, alert))
            continue;
        EXPECT_TRUE(is_level(pop_paragraph(all, found[1]).level)) << line;
    }
    expect_empty(all);
}

TEST_F(AlarmsManPage, DocumentsEveryExitCode)
{
    check_exit_codes("EXIT CODES OF STARLINGD", "/dataplane/daemon/daemon.h", "SL_EXIT_");
    check_exit_codes("EXIT CODES OF STARLING", "/ports/programs/cli/cli.h", "SL_CLI_");
}

TEST_F(AlarmsManPage, MentionsOnlyExistingOptions)
{
    std::ifstream page(SL_SOURCE_ROOT "/ports/management/alarms/starling-alarms.7");
    const std::regex word("([a-z]+)\\.([a-z_]+)");
    std::string line;
    int keys = 0;
    while (std::getline(page, line)) {
        for (std::sregex_iterator at(line.begin(), line.end(), word), end; at != end; ++at) {
            std::string name = (*at)[1];
            bool is_section = false;
            for (uint32_t i = 0; i < sl_option_count(); i++)
                is_section |= name == sl_option_by_index(i)->section;
            if (!is_section)
                continue;
            keys++;
            EXPECT_GE(sl_option_find((*at)[1].str().c_str(), (*at)[2].str().c_str()), 0)
                << at->str();
        }
    }
    EXPECT_GT(keys, 20);
}

} // namespace
