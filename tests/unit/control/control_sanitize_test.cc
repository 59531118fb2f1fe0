// SPDX-License-Identifier: BSD-3-Clause
// How a client sanitizes an answer.
#include "ports/control/sanitize.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <cstring>
#include <string>

namespace
{

// A program that is not the daemon may send anything.
TEST(ControlClean, StringsEndWhateverCame)
{
    struct sl_node_info info;
    memset(&info, 0xff, sizeof(info));
    sl_control_sanitize_info(&info);
    for (const char *end :
         {&info.self.name[63], &info.self.zone[63], &info.self.tags[256], &info.self.accuser[63],
          &info.cluster[63], &info.profile[7], &info.port[63], &info.version[15], &info.link[7],
          &info.troubles[23].kind[23], &info.troubles[23].text[239]})
        EXPECT_EQ(*end, '\0');
    EXPECT_EQ(info.trouble_count, SL_NODE_TROUBLES_MAX);
    struct sl_node_event event;
    memset(&event, 0xff, sizeof(event));
    sl_control_sanitize_event(&event);
    EXPECT_EQ(event.name[63], '\0');
    EXPECT_EQ(event.accuser[63], '\0');
}

int check(const char *name, const char *label = "", const char *item = "")
{
    struct sl_control_metric metric = {};
    snprintf(metric.name, sizeof(metric.name), "%s", name);
    snprintf(metric.label, sizeof(metric.label), "%s", label);
    snprintf(metric.item, sizeof(metric.item), "%s", item);
    return sl_control_check_metric(&metric);
}

TEST(ControlClean, AFigureNeedsANameThatCanBeShown)
{
    EXPECT_EQ(check("new_here"), 0);
    EXPECT_EQ(check("cats.fed", "cat", "Tom"), 0);
    for (const char *name : {"", "a b", "a\n", "\x1b[1m", "caf\xc3\xa9", "\x7f"})
        EXPECT_EQ(check(name), -EPROTO) << name;
    EXPECT_EQ(check("cats", "cat", "Tom"), -EPROTO) << "of several, but in no group";
    EXPECT_EQ(check("cats.fed", "cat", ""), -EPROTO);
    EXPECT_EQ(check("cats.fed", "", "Tom"), -EPROTO);
    EXPECT_EQ(check("cats.fed", "a cat", "Tom"), -EPROTO);
    EXPECT_EQ(check("cats.fed", "cat", "T\tom"), -EPROTO);
}

TEST(ControlClean, AFiguresTextsEnd)
{
    struct sl_control_metric metric;
    memset(&metric, 'x', sizeof(metric));
    metric.name[3] = '.';
    EXPECT_EQ(sl_control_check_metric(&metric), 0);
    EXPECT_EQ(strlen(metric.unit), sizeof(metric.unit) - 1);
    EXPECT_EQ(strlen(metric.name), sizeof(metric.name) - 1);
    EXPECT_EQ(strlen(metric.label), sizeof(metric.label) - 1);
    EXPECT_EQ(strlen(metric.item), sizeof(metric.item) - 1);
    EXPECT_EQ(strlen(metric.help), sizeof(metric.help) - 1);
}

TEST(ControlClean, AResponseMustBeOursAndFit)
{
    struct sl_control_response response = {7, 0, 0, 100};
    EXPECT_EQ(sl_control_check_response(&response, 7, 100), 0);
    EXPECT_EQ(sl_control_check_response(&response, 7, 99), -EPROTO);
    EXPECT_EQ(sl_control_check_response(&response, 8, 100), -EPROTO);
    response.for_id = 0;
    EXPECT_EQ(sl_control_check_response(&response, 8, 100), 0);
}

} // namespace
