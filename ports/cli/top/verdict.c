/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/top/verdict.h"

#include <stdio.h>
#include <string.h>

#include "lib/starling/word.h"
#include "ports/cli/member.h"
#include "ports/cli/top/figures.h"

#define NAMED_MAX 3 /* more are only counted */

static void add_failure(struct sl_top_problem *out, const struct sl_top_node *node)
{
    char when[16];
    sl_top_moment(when, node->read_ns, node->read_ns);
    out->is_grave = true;
    if (node->read_ns == 0)
        snprintf(out->text, sizeof(out->text), "%s", node->failure);
    else
        snprintf(out->text, sizeof(out->text), "%s. The data below are from %s.", node->failure,
                 when);
}

static void add_trouble(struct sl_top_problem *out, const struct sl_trouble *t)
{
    out->is_grave = true;
    snprintf(out->text, sizeof(out->text), "%s: %s; %s", t->kind, t->text, t->advice);
}

/* "n4, n5" or "412 members" of that status; returns how many there are. */
static size_t name_members(char out[256], const struct sl_member_list *members, const char *status)
{
    size_t count = 0, at = 0;
    out[0] = '\0';
    for (size_t i = 0; i < members->count; i++) {
        const struct sl_member_info *m = &members->all[i];
        if (strcmp(sl_member_status(m), status) != 0 || ++count > NAMED_MAX)
            continue;
        at += (size_t)snprintf(out + at, 256 - at, "%s%s", count > 1 ? ", " : "", m->name);
    }
    if (count > NAMED_MAX)
        snprintf(out, 256, "%zu members", count);
    return count;
}

static size_t add_members(struct sl_top_problem *out, const struct sl_member_list *members)
{
    char names[256];
    size_t added = 0, count = name_members(names, members, "dead");
    if (count > 0)
        snprintf(out[added++].text, sizeof(out->text),
                 count == 1 ? "%s is dead; look at the machine, or `starling remove` it if it will "
                              "not come back"
                            : "%s are dead; look at the machines, and at what they have in common",
                 names);
    out[0].is_grave = count > 0;
    count = name_members(names, members, "suspect");
    if (count > 0) {
        out[added].is_grave = false;
        snprintf(out[added++].text, sizeof(out->text),
                 count == 1
                     ? "%s does not answer; it will be declared dead unless it answers soon"
                     : "%s do not answer; they will be declared dead unless they answer soon",
                 names);
    }
    return added;
}

/* Live members that get no traffic. A member in maintenance may even be without power. */
static size_t add_idle_members(struct sl_top_problem *out, const struct sl_member_list *members)
{
    static const char *const statuses[SL_TOP_IDLE_STATUSES] = {"unreachable", "pending",
                                                               "maintenance", "draining"};
    char names[256];
    size_t added = 0;
    for (size_t i = 0; i < SL_TOP_IDLE_STATUSES; i++) {
        const size_t count = name_members(names, members, statuses[i]);
        if (count == 0)
            continue;
        out[added].is_grave = false;
        snprintf(out[added++].text, sizeof(out->text), "%s %s no traffic: %s", names,
                 count == 1 ? "gets" : "get", statuses[i]);
    }
    return added;
}

/* A node that is cut off does not know what has become of the others. */
static bool is_alone(const struct sl_trouble *t)
{
    return strcmp(t->kind, "alone") == 0;
}

static size_t add_troubles(struct sl_top_problem *out, const struct sl_node_info *info,
                           bool about_alone)
{
    size_t count = 0;
    for (uint32_t i = info->trouble_count; i > 0; i--) {
        if (is_alone(&info->troubles[i - 1]) == about_alone)
            add_trouble(&out[count++], &info->troubles[i - 1]);
    }
    return count;
}

size_t sl_top_problems(const struct sl_top_node *node, struct sl_top_problem out[SL_TOP_PROBLEMS])
{
    size_t count = 0;
    if (node->failure[0] != '\0')
        add_failure(&out[count++], node);
    count += add_troubles(&out[count], &node->info, true);
    count += add_troubles(&out[count], &node->info, false);
    count += add_members(&out[count], &node->roster.members);
    return count + add_idle_members(&out[count], &node->roster.members);
}
