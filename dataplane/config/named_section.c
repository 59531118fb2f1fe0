/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/named_section.h"

#include <string.h>

#include "dataplane/config/option_value.h"
#include "dataplane/config/options_load.h"
#include "lib/base/assert.h"
#include "ports/os/plain_text.h"

const char *sl_section_instance_name(const char *section, const char *kind)
{
    const size_t length = strcspn(section, " \t");
    if (length != strlen(kind) || strncmp(section, kind, length) != 0)
        return NULL;
    return section + length + strspn(section + length, " \t");
}

void sl_section_set_defaults(const struct sl_named_section *section, struct sl_options *o,
                             uint32_t index)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    for (uint32_t i = 0; i < section->key_count; i++) {
        const struct sl_option option = section->option_at(i, index);
        int rc = option.fallback
                     ? sl_option_parse(&option, option.fallback, o, errbuf, sizeof(errbuf))
                     : 0;
        SL_ASSERT(rc == 0);
    }
}

static int reject_unknown_option(const struct sl_named_section *section, const char *key,
                                 char *errbuf, size_t size)
{
    uint32_t best = sl_typo_tolerance(key) + 1;
    const char *closest_key = NULL;
    for (uint32_t i = 0; i < section->key_count; i++) {
        const uint32_t distance = sl_typo_distance(key, section->option_at(i, 0).key);
        if (distance < best) {
            best = distance;
            closest_key = section->option_at(i, 0).key;
        }
    }
    if (closest_key != NULL)
        return sl_option_format_error(errbuf, size, "unknown option '%.60s'; did you mean '%s'?",
                                      key, closest_key);
    return sl_option_format_error(errbuf, size, "unknown option '%.60s'" SL_OPTIONS_FIND_KEY, key);
}

int sl_section_parse(const struct sl_named_section *section, struct sl_options *o, uint32_t index,
                     uint32_t *lines, const struct sl_config_entry *entry, char *errbuf,
                     size_t size)
{
    char reason[160];
    for (uint32_t i = 0; i < section->key_count; i++) {
        const struct sl_option option = section->option_at(i, index);
        if (strcmp(option.key, entry->key) != 0)
            continue;
        if (lines[i] != 0)
            return sl_option_format_error(
                errbuf, size, "duplicate option '%s': line %u already sets it; remove one",
                option.key, lines[i]);
        lines[i] = entry->line;
        if (sl_option_parse(&option, entry->value, o, reason, sizeof(reason)) == 0)
            return 0;
        return sl_option_format_error(errbuf, size, "%s = %.60s: %s", option.key, entry->value,
                                      reason);
    }
    return reject_unknown_option(section, entry->key, errbuf, size);
}

void sl_section_print(const struct sl_named_section *section, FILE *out)
{
    for (uint32_t i = 0; i < section->key_count; i++) {
        const struct sl_option option = section->option_at(i, 0);
        const char *value = option.example != NULL ? option.example : option.fallback;
        sl_option_print_help(&option, out);
        fprintf(out, "%s\n#   %s =%s%s\n", option.fallback == NULL ? " Required." : "", option.key,
                value[0] != '\0' ? " " : "", value);
    }
}
