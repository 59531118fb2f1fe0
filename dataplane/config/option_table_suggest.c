/* SPDX-License-Identifier: BSD-3-Clause */
/* Suggestions for a mistyped section or key. */
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/config/option_table.h"
#include "ports/os/plain_text.h"

static bool is_section(const char *section)
{
    bool known = false;
    for (uint32_t i = 0; i < sl_option_count; i++)
        known |= strcmp(sl_option_table[i].section, section) == 0;
    return known;
}

/* [port2], [plane.b] and the like. */
static bool means_second_port(const char *section)
{
    const size_t length = strlen(section);
    return strncmp(section, "plane", 5) == 0 ||
           (strncmp(section, "port", 4) == 0 && strchr("2bB", section[length - 1]) != NULL);
}

static const char *nearest_section(const char *section)
{
    if (means_second_port(section))
        return "port.b";
    uint32_t best = sl_typo_tolerance(section) + 1;
    const char *found = NULL;
    for (uint32_t i = 0; i < sl_option_count; i++) {
        uint32_t d = sl_typo_distance(section, sl_option_table[i].section);
        if (d < best) {
            best = d;
            found = sl_option_table[i].section;
        }
    }
    return found;
}

/* Finds a key that contains `key`, as gossip_fanout contains "fanout". section: NULL means any. */
static const struct sl_option *longer_key(const char *section, const char *key)
{
    for (uint32_t i = 0; i < sl_option_count && strlen(key) >= 4; i++) {
        const struct sl_option *o = &sl_option_table[i];
        if ((section == NULL || strcmp(o->section, section) == 0) && strstr(o->key, key) != NULL)
            return o;
    }
    return NULL;
}

/* Finds the most similar key. A key of another section counts only if its name is equal and
 * `section` has no such key. section: NULL means any. */
static const struct sl_option *nearest_key(const char *section, const char *key)
{
    uint32_t best = 2 * sl_typo_tolerance(key) + 2;
    const struct sl_option *found = NULL;
    for (uint32_t i = 0; i < sl_option_count; i++) {
        const struct sl_option *o = &sl_option_table[i];
        uint32_t d = sl_typo_distance(key, o->key);
        bool here = section == NULL || strcmp(o->section, section) == 0;
        uint32_t cost = 2 * d + !here;
        if (cost < best && (here || d == 0)) {
            best = cost;
            found = o;
        }
    }
    return found != NULL ? found : longer_key(section, key);
}

static void suggest_section(const char *section, const char *key, char *out, size_t out_bytes)
{
    const char *near = nearest_section(section);
    const struct sl_option *option = nearest_key(NULL, key);
    if (near != NULL)
        snprintf(out, out_bytes, "; did you mean [%s]?", near);
    else if (option != NULL)
        snprintf(out, out_bytes, ": there is no such section; did you mean '%s' in [%s]?",
                 option->key, option->section);
    else
        snprintf(out, out_bytes,
                 ": there is no such section; `starlingd --print-config` shows all");
}

void sl_option_suggest(const char *section, const char *key, char *out, size_t out_bytes)
{
    const struct sl_option *option = nearest_key(section, key);
    if (!is_section(section))
        suggest_section(section, key, out, out_bytes);
    else if (option == NULL)
        snprintf(out, out_bytes, "; `starlingd --print-config` shows all keys");
    else if (strcmp(option->section, section) == 0)
        snprintf(out, out_bytes, "; did you mean '%s'?", option->key);
    else
        snprintf(out, out_bytes, "; it belongs to [%s]", option->section);
}

void sl_option_suggest_flag(const char *section, const char *key, char *out, size_t out_bytes)
{
    if (section != NULL && !is_section(section))
        section = nearest_section(section);
    const struct sl_option *option = nearest_key(section, key);
    if (option != NULL)
        snprintf(out, out_bytes, "; did you mean --%s.%s?", option->section, option->key);
    else
        snprintf(out, out_bytes, "; `starlingd --help` lists them");
}
