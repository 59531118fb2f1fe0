/* SPDX-License-Identifier: BSD-3-Clause */
/* Screen layout: problems, metrics, members, and events, from top to bottom. */
#include "ports/programs/cli/top/draw.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "ports/os/clocks.h"
#include "ports/programs/cli/member.h"
#include "ports/programs/cli/text.h"
#include "ports/programs/cli/top/screen.h"
#include "ports/programs/cli/top/summary.h"

#define LABEL_COLUMNS    9
#define NAME_COLUMNS_MAX 64

/* ---- Problems ---- */

/* Draw the problem list in at most `rows` rows. Returns the number of rows used. */
static int draw_problems(const struct sl_top_node *node, int rows)
{
    char text[SL_CLI_FAILURE_BYTES + 64];
    const json_t *problems = json_object_get(node->problems, "problems");
    const size_t count = json_array_size(problems);
    int row = 0;
    if (count == 0)
        return sl_screen_draw_wrapped_text(0, rows, SL_STYLE_OK, "No problems detected.");
    for (size_t i = 0; i < count && row < rows; i++) {
        const json_t *problem = json_array_get(problems, i);
        const bool is_last = i + 1 == count;
        if (!is_last && row > 0 && row == rows - 1) {
            snprintf(text, sizeof(text),
                     "%zu more problems are hidden; enlarge the terminal to see them", count - i);
            return row + sl_screen_draw_wrapped_text(row, 1, SL_STYLE_BOLD, text);
        }
        /* Reserve one row for the "more problems" line. */
        const int max_rows = is_last || rows == 1 ? rows - row : rows - row - 1;
        const bool is_severe = json_array_size(json_object_get(problem, "advice")) > 0;
        sl_text_format_problem(text, sizeof(text), problem);
        row += sl_screen_draw_wrapped_text(row, max_rows,
                                           is_severe ? SL_STYLE_ERROR : SL_STYLE_WARNING, text);
    }
    return row;
}

/* ---- Node summary ---- */

/* Draw the node's summary, with the member counts first so that they fit on a narrow terminal. */
static int draw_node(const struct sl_node_info *info, int row)
{
    char counts[SL_MEMBER_COUNTS_BYTES], text[768];
    sl_member_format_status_counts(counts, info);
    snprintf(text, sizeof(text), "%s; %s (%s) in %s, zone %s", counts, info->self.name,
             sl_phase_name(info->phase), info->cluster, info->self.zone);
    sl_screen_draw_text(row, 0, sl_screen_columns(), SL_STYLE_BOLD, text);
    return 1;
}

static void draw_labeled_line(int row, const char *label, enum sl_style style, const char *text)
{
    sl_screen_draw_text(row, 0, LABEL_COLUMNS, SL_STYLE_BOLD, label);
    sl_screen_draw_text(row, LABEL_COLUMNS, sl_screen_columns() - LABEL_COLUMNS, style, text);
}

static int draw_metrics(const struct sl_top_node *node, int row)
{
    int used = 0;
    for (size_t i = 0; i < SL_TOP_SUMMARY_LINES; i++) {
        char text[SL_TOP_LINE_BYTES];
        const char *label = sl_top_format_summary(node, i, text);
        if (label != NULL)
            draw_labeled_line(row + used++, label, SL_STYLE_PLAIN, text);
    }
    return used;
}

/* Draw the tables in at most `rows` rows. Returns the number of rows used. */
static int draw_tables(const json_t *tables, int row, int rows)
{
    char text[SL_TOP_LINE_BYTES];
    const int count = (int)json_array_size(tables);
    for (int i = 0; i < count && i < rows; i++) {
        const bool is_healthy = sl_top_format_table(json_array_get(tables, (size_t)i), text);
        draw_labeled_line(row + i, "table", is_healthy ? SL_STYLE_PLAIN : SL_STYLE_ERROR, text);
    }
    if (count <= rows)
        return count;
    snprintf(text, sizeof(text), "%d more are hidden; `starling group` lists all",
             count - rows + 1);
    draw_labeled_line(row + rows - 1, "table", SL_STYLE_BOLD, text);
    return rows;
}

/* ---- Members ---- */

static const struct {
    const char *heading;
    int min_width; /* in terminal columns */
} columns[SL_TOP_COLUMNS] = {
    {"STATUS", 12}, {"NAME", 18}, {"ZONE", 12}, {"SINCE", 11}, {"ADDRESS", 22},
};

static void set_column_widths(int widths[SL_TOP_COLUMNS])
{
    int left = sl_screen_columns();
    for (int i = 0; i < SL_TOP_COLUMNS; i++) {
        widths[i] = columns[i].min_width;
        left -= widths[i];
    }
    if (left <= 0)
        return;
    int for_names = SL_MIN(left * 2 / 3, NAME_COLUMNS_MAX);
    widths[SL_TOP_NAME] += for_names;
    widths[SL_TOP_ZONE] += (left - for_names) / 2;
    widths[SL_TOP_ADDRESS] += left; /* clipped at the edge of the screen */
}

static void draw_headings(int row, enum sl_top_column order, const int widths[SL_TOP_COLUMNS])
{
    for (int i = 0, at = 0; i < SL_TOP_COLUMNS; at += widths[i++]) {
        char text[16];
        snprintf(text, sizeof(text), "%s%s", columns[i].heading, i == (int)order ? " v" : "");
        sl_screen_draw_text(row, at, widths[i], SL_STYLE_REVERSE, text);
    }
}

static enum sl_style member_style(const struct sl_member_info *m)
{
    static const enum sl_style styles[] = {[SL_TEXT_GREEN] = SL_STYLE_OK,
                                           [SL_TEXT_YELLOW] = SL_STYLE_WARNING,
                                           [SL_TEXT_RED] = SL_STYLE_ERROR,
                                           [SL_TEXT_FAINT] = SL_STYLE_PLAIN};
    return styles[sl_member_color(m)];
}

static void draw_member(int row, const struct sl_top_row *r, const int widths[SL_TOP_COLUMNS],
                        bool is_selected, uint64_t now_ns)
{
    const struct sl_member_info *m = r->member;
    char since[16], endpoint[SL_ENDPOINT_TEXT_BYTES], name[SL_NAME_BYTES_MAX + 3];
    sl_top_format_timestamp(since, r->since_ns, now_ns);
    sl_text_format_endpoint(endpoint, sl_member_endpoint(m));
    snprintf(name, sizeof(name), "%s%s", m->name, m->self ? " *" : "");
    const char *texts[SL_TOP_COLUMNS] = {sl_member_status(m), name, m->zone, since, endpoint};
    for (int i = 0, at = 0; i < SL_TOP_COLUMNS; at += widths[i++]) {
        enum sl_style style = i == SL_TOP_STATUS ? member_style(m) : SL_STYLE_PLAIN;
        sl_screen_draw_text(row, at, widths[i] - 1, is_selected ? SL_STYLE_REVERSE : style,
                            texts[i]);
    }
}

/*
 * Keep the same member selected when rows move, unless the first row is selected. Then scroll the
 * selection into view.
 */
static void update_selection(struct sl_top_view *view, const struct sl_top_row *rows, size_t count,
                             size_t page)
{
    for (size_t i = 0; view->selected > 0 && view->id != 0 && i < count; i++) {
        if (rows[i].member->id == view->id) {
            view->selected = i;
            break;
        }
    }
    if (view->selected >= count)
        view->selected = count > 0 ? count - 1 : 0;
    view->id = count > 0 ? rows[view->selected].member->id : 0;
    view->page = page > 0 ? page : 1;
    view->first = SL_MIN(view->first, view->selected);
    if (view->first + view->page <= view->selected)
        view->first = view->selected - view->page + 1;
    if (view->first + view->page > count)
        view->first = count > view->page ? count - view->page : 0;
}

/* Draw the detail line for the selected member. */
static void draw_member_details(int row, const struct sl_top_row *r)
{
    const struct sl_member_info *m = r->member;
    char text[640], incarnation[SL_INCARNATION_TEXT_BYTES];
    sl_text_format_incarnation(incarnation, m->word);
    int at = snprintf(text, sizeof(text), "%s: incarnation %s", m->name, incarnation);
    if (m->accuser[0] != '\0')
        at += snprintf(text + at, sizeof(text) - (size_t)at, ", accused by %s", m->accuser);
    if (m->tags[0] != '\0')
        snprintf(text + at, sizeof(text) - (size_t)at, ", tags %s", m->tags);
    for (char *end = text; (end = strchr(end, '\n')) != NULL;)
        *end = ',';
    sl_screen_draw_text(row, 0, sl_screen_columns(), SL_STYLE_PLAIN, text);
}

static void draw_members(const struct sl_top_node *node, struct sl_top_view *view, int row,
                         int lines)
{
    int widths[SL_TOP_COLUMNS];
    struct sl_top_row *rows = calloc(node->roster.count + 1, sizeof(*rows));
    if (rows == NULL || lines < 2)
        return free(rows);
    const size_t wanted = view->selected + 2 * (size_t)lines;
    size_t count =
        sl_top_roster_select_rows(&node->roster, view->filter, view->order, wanted, rows);
    uint64_t now_ns = sl_time_ns(CLOCK_REALTIME);
    update_selection(view, rows, count, (size_t)lines - 2);
    /* Sort all rows if the view has scrolled past the ones that were sorted. */
    if (view->first + view->page > wanted) {
        sl_top_roster_select_rows(&node->roster, view->filter, view->order, count, rows);
        update_selection(view, rows, count, (size_t)lines - 2);
    }
    set_column_widths(widths);
    draw_headings(row, view->order, widths);
    for (size_t i = 0; i < view->page && view->first + i < count; i++)
        draw_member(row + 1 + (int)i, &rows[view->first + i], widths,
                    view->first + i == view->selected, now_ns);
    if (count > 0)
        draw_member_details(row + lines - 1, &rows[view->selected]);
    else
        sl_screen_draw_text(row + 1, 0, sl_screen_columns(), SL_STYLE_PLAIN,
                            "No member matches the filter.");
    free(rows);
}

/* ---- Events and help ---- */

static void draw_events(const struct sl_top_events *events, int row, int lines)
{
    uint64_t now_ns = sl_time_ns(CLOCK_REALTIME);
    sl_screen_draw_text(row, 0, sl_screen_columns(), SL_STYLE_REVERSE, "EVENTS (newest first)");
    for (int i = 0; i + 1 < lines; i++) {
        const struct sl_top_event *event = sl_top_events_get_recent(events, (size_t)i);
        char when[16], text[sizeof(when) + sizeof(event->text) + 1];
        if (event == NULL)
            return;
        sl_top_format_timestamp(when, event->time_ns, now_ns);
        snprintf(text, sizeof(text), "%-10s %s", when, event->text);
        sl_screen_draw_sanitized_text(row + 1 + i, 0, sl_screen_columns(), SL_STYLE_PLAIN, text);
    }
}

static void draw_footer(const struct sl_top_view *view, int row)
{
    char text[SL_TOP_FILTER_BYTES + 64];
    if (view->is_typing)
        snprintf(text, sizeof(text), "Filter: %s_   Enter: apply   Esc: clear", view->filter);
    else if (view->filter[0] != '\0')
        snprintf(text, sizeof(text), "Filtered by '%s'   Esc: clear   /: edit", view->filter);
    else
        snprintf(text, sizeof(text), "q: quit   ?: help   /: filter   left, right: sort");
    sl_screen_draw_text(row, 0, sl_screen_columns(), SL_STYLE_BOLD, text);
}

static void draw_help(void)
{
    static const char *const lines[] = {
        "up, down, page up, page down   select a member and show its details",
        "home                           select the first member",
        "left, right                    change the sort column (marked 'v')",
        "/                              filter members by name, zone,",
        "                               status, address or tags",
        "Enter, Esc                     apply or clear the filter",
        "q                              quit",
        "",
        "Press any key to return.",
    };
    for (int i = 0; i < (int)(SL_COUNT_OF(lines)); i++)
        sl_screen_draw_text(i, 0, sl_screen_columns(), SL_STYLE_PLAIN, lines[i]);
}

/* Draw what is true now, in the first `rows` rows. */
static void draw_state(const struct sl_top_node *node, struct sl_top_view *view, int rows)
{
    const int part = SL_MAX(sl_screen_rows() / 6, 1);
    if (node->failure[0] != '\0') {
        sl_screen_draw_wrapped_text(0, rows, SL_STYLE_ERROR, node->failure);
    } else if (node->read_ns != 0) {
        int row = draw_problems(node, part);
        row += draw_node(&node->info, row);
        row += draw_metrics(node, row);
        row += draw_tables(node->lists[SL_TOP_TABLES], row, part);
        draw_members(node, view, row, rows - row);
    }
}

void sl_top_draw(const struct sl_top_node *node, struct sl_top_view *view)
{
    int rows = sl_screen_rows(), events = rows / 5 > 2 ? rows / 5 + 1 : 0;
    sl_screen_clear();
    if (view->shows_help) {
        draw_help();
    } else {
        draw_state(node, view, rows - events - 1);
        if (node->read_ns != 0 && events > 0)
            draw_events(&node->events, rows - events - 1, events);
        draw_footer(view, rows - 1);
    }
    sl_screen_refresh();
}
