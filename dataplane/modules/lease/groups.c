/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/lease/groups.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "dataplane/config/option_value.h"
#include "dataplane/modules/lease/group_table.h"
#include "lib/base/assert.h"
#include "lib/wire/identity.h"
#include "ports/os/plain_text.h"

#define WORD "owner"

bool sl_groups_is_section(const char *section)
{
    const size_t length = strlen(WORD);
    return strncmp(section, WORD, length) == 0 &&
           (section[length] == '\0' || isspace((unsigned char)section[length]));
}

static void set_defaults(struct sl_options *o, uint32_t group)
{
    char why[SL_OPTIONS_WHY];
    for (uint32_t i = 0; i < SL_GROUP_KEYS; i++) {
        const struct sl_option row = sl_group_table_row(i, group);
        int error = row.fallback ? sl_option_parse(&row, row.fallback, o, why, sizeof(why)) : 0;
        SL_ASSERT(error == 0);
    }
}

/* Returns the index of the entry's group, which may be a new one; or -EINVAL. */
static int find_group(struct sl_options *o, const char *section, char *why, size_t why_bytes)
{
    const char *name = section + strlen(WORD) + strspn(section + strlen(WORD), " \t");
    uint32_t *count = &o->ownership.group_count;
    if (!sl_name_is_valid(name, strlen(name)) || name[strcspn(name, " \t")] != '\0')
        return sl_option_refuse(why, why_bytes,
                                "a group needs a name without blanks, as in [owner vip-a]; the "
                                "witnesses of all groups belong to [owners]");
    for (uint32_t i = 0; i < *count; i++) {
        if (strcmp(o->leases[i].name, name) == 0)
            return (int)i;
    }
    if (*count == SL_OWNER_GROUPS_MAX)
        return sl_option_refuse(why, why_bytes, "a node can have at most %d groups",
                                SL_OWNER_GROUPS_MAX);
    strcpy(o->leases[*count].name, name);
    set_defaults(o, *count);
    return (int)(*count)++;
}

static int refuse_key(const char *key, char *why, size_t why_bytes)
{
    uint32_t best = sl_typo_tolerance(key) + 1;
    const char *near = NULL;
    if (sl_option_find("owners", key) >= 0)
        return sl_option_refuse(why, why_bytes, "'%s' belongs to [owners], for all groups", key);
    for (uint32_t i = 0; i < SL_GROUP_KEYS; i++) {
        const uint32_t distance = sl_typo_distance(key, sl_group_table[i].key);
        if (distance < best) {
            best = distance;
            near = sl_group_table[i].key;
        }
    }
    if (near != NULL)
        return sl_option_refuse(why, why_bytes, "unknown key '%.60s'; did you mean '%s'?", key,
                                near);
    return sl_option_refuse(why, why_bytes,
                            "unknown key '%.60s'; `starlingd --print-config` shows all keys", key);
}

static int take(struct sl_options *o, const struct sl_config_entry *entry, char *why,
                size_t why_bytes)
{
    char reason[160];
    const int group = find_group(o, entry->section, why, why_bytes);
    const int found = sl_group_table_find(entry->key);
    if (group < 0)
        return group;
    if (found < 0)
        return refuse_key(entry->key, why, why_bytes);
    uint32_t *line = &o->groups[group].lines[found];
    if (*line != 0)
        return sl_option_refuse(why, why_bytes,
                                "duplicate key '%s': line %u sets it already; keep one", entry->key,
                                *line);
    *line = entry->line;
    const struct sl_option row = sl_group_table_row((uint32_t)found, (uint32_t)group);
    if (sl_option_parse(&row, entry->value, o, reason, sizeof(reason)) == 0)
        return 0;
    return sl_option_refuse(why, why_bytes, "%s = %.60s: %s", entry->key, entry->value, reason);
}

int sl_groups_take(struct sl_options *o, const struct sl_config_entry *entry, char *why,
                   size_t why_bytes)
{
    char sentence[256];
    if (take(o, entry, sentence, sizeof(sentence)) == 0)
        return 0;
    return sl_option_refuse(why, why_bytes, "%s:%u: [%s] %s", o->file, entry->line, entry->section,
                            sentence);
}

bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b)
{
    bool are_equal = a->ownership.group_count == b->ownership.group_count;
    for (uint32_t group = 0; group < a->ownership.group_count && are_equal; group++) {
        are_equal = strcmp(a->leases[group].name, b->leases[group].name) == 0;
        for (uint32_t i = 0; i < SL_GROUP_KEYS && are_equal; i++) {
            const struct sl_option row = sl_group_table_row(i, group);
            are_equal = sl_option_is_equal(&row, a, b);
        }
    }
    return are_equal;
}
