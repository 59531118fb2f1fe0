// SPDX-License-Identifier: BSD-3-Clause
// Structured logging: event IDs, fields, JSON, and RFC 5424.
#include <jansson.h>

#include <map>
#include <memory>
#include <set>

#include "ports/os/log.h"
#include "ports/os/log_rate.h"
#include "tests/unit/captured_log.h"

namespace
{

constexpr struct timespec WHEN = {1700000000, 7999999};

std::string format_line(enum sl_log_form form, const struct sl_log_event &event, const char *text,
                        bool is_for_journal = false)
{
    char out[SL_LOG_BUFFER_SIZE];
    const struct sl_log_message message = {
        form, SL_LOG_WARNING, is_for_journal, WHEN, &event, "edge-7", 42, text};
    size_t bytes = sl_log_message_format(out, &message);
    EXPECT_EQ(bytes, strlen(out));
    return out;
}

struct sl_log_event make_dead_event()
{
    struct sl_log_event event = {SL_LOG_ID_MEMBER_DEAD, 0, ""};
    sl_log_add_field(&event, "member", "%s", "a\"b\\c]\n");
    sl_log_add_field(&event, "accuser", "%s", "");
    sl_log_add_number_field(&event, "more", 3);
    return event;
}

class LogEvent : public CapturedLog
{
  protected:
    LogEvent()
    {
        setenv("TZ", "IST-5:30", 1);
        tzset();
    }
    ~LogEvent() override
    {
        sl_log_set_output_format(SL_LOG_TEXT);
        unsetenv("TZ");
        tzset();
    }
};

// Log consumers depend on these IDs, so they must never change.
TEST_F(LogEvent, IdsAndNamesAreUniqueAndStable)
{
    const std::pair<int, const char *> rows[] = {
#define ROW(name, number, text) {number, text},
        SL_LOG_EVENTS(ROW)
#undef ROW
    };
    std::set<int> numbers;
    std::set<std::string> names;
    for (const auto &[number, name] : rows) {
        EXPECT_TRUE(numbers.insert(number).second) << number << " is there twice";
        EXPECT_TRUE(names.insert(name).second) << name << " is there twice";
        EXPECT_LE(strlen(name), 32u) << "RFC 5424 allows no longer MSGID than this: " << name;
        EXPECT_EQ(sl_log_event_name((enum sl_log_id)number), std::string(name));
    }
    const std::map<int, std::string> kept = {
        {1, "other"},         {6, "reload-failed"},      {103, "dead"},
        {132, "neighbor-ok"}, {201, "alarm-not-joined"}, {231, "alarm-revoked"}};
    for (const auto &[number, name] : kept)
        EXPECT_EQ(sl_log_event_name((enum sl_log_id)number), name) << "a number has moved";
}

TEST_F(LogEvent, JsonFormatIncludesFields)
{
    EXPECT_EQ(format_line(SL_LOG_JSON, make_dead_event(), "say \"hi\"\n"),
              "{\"time\":\"2023-11-15T03:43:20.007+05:30\",\"level\":\"warning\",\"id\":103,"
              "\"event\":\"dead\",\"text\":\"say \\\"hi\\\"?\",\"member\":\"a\\\"b\\\\c]?\","
              "\"more\":3}\n");
}

TEST_F(LogEvent, SyslogFormatUsesStructuredData)
{
    EXPECT_EQ(format_line(SL_LOG_RFC5424, make_dead_event(), "say \"hi\"\n"),
              "<28>1 2023-11-15T03:43:20.007+05:30 edge-7 starlingd 42 dead "
              "[starling@32473 id=\"103\" member=\"a\\\"b\\\\c\\]?\" more=\"3\"] say \"hi\"?\n");
}

TEST_F(LogEvent, TextFormatOmitsIdAndFields)
{
    EXPECT_EQ(format_line(SL_LOG_TEXT, make_dead_event(), "x"),
              "2023-11-15T03:43:20.007+05:30 warning starlingd: x\n");
}

TEST_F(LogEvent, JournalPriorityPrefixesEveryFormat)
{
    EXPECT_EQ(format_line(SL_LOG_TEXT, make_dead_event(), "x", true), "<4>starlingd: x\n");
    EXPECT_EQ(format_line(SL_LOG_JSON, make_dead_event(), "x", true).substr(0, 12),
              "<4>{\"time\":\"");
    EXPECT_EQ(format_line(SL_LOG_RFC5424, make_dead_event(), "x", true).substr(0, 9), "<4><28>1 ");
}

TEST_F(LogEvent, LongestLineIsWellFormed)
{
    struct sl_log_event event = {SL_LOG_ID_OTHER, 0, ""};
    sl_log_add_field(&event, "long", "%s", std::string(SL_LOG_FIELDS_BYTES - 7, '"').c_str());
    sl_log_add_field(&event, "left_out", "x");
    std::string text(2 * SL_LOG_LINE_BYTES_MAX, '\\');
    std::string line = format_line(SL_LOG_JSON, event, text.c_str());
    std::unique_ptr<json_t, decltype(&json_decref)> json(json_loads(line.c_str(), 0, nullptr),
                                                         json_decref);
    ASSERT_NE(json, nullptr) << line;
    EXPECT_EQ(json_string_length(json_object_get(json.get(), "text")), SL_LOG_LINE_BYTES_MAX - 1u);
    EXPECT_EQ(json_string_length(json_object_get(json.get(), "long")), SL_LOG_FIELDS_BYTES - 7u);
    EXPECT_EQ(json_object_get(json.get(), "left_out"), nullptr);
    EXPECT_EQ(format_line(SL_LOG_RFC5424, event, text.c_str()).back(), '\n');
}

TEST_F(LogEvent, SuppressedLineCountIsAField)
{
    struct sl_log_rate rate = {};
    struct sl_log_event event = {SL_LOG_ID_DROPS, 0, ""};
    sl_log_set_output_format(SL_LOG_JSON);
    for (uint64_t i = 0; i < 4; i++)
        sl_log_rate_limited_line(&rate, 1 + i, SL_LOG_ERROR, &event, "x");
    sl_log_rate_force_flush(&rate);
    SL_LOG(SL_LOG_ERROR, "plain");
    std::vector<std::string> output = lines();
    ASSERT_EQ(output.size(), 3u);
    EXPECT_NE(output[0].find("\"id\":8,\"event\":\"drops\",\"text\":\"x\"}"), std::string::npos)
        << output[0];
    EXPECT_NE(output[1].find("(and 2 more like it)\",\"more\":2}"), std::string::npos) << output[1];
    EXPECT_NE(output[2].find("\"id\":1,\"event\":\"other\""), std::string::npos) << output[2];
}

} // namespace
