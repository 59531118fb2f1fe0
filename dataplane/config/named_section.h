/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Parsing shared by the sections that can appear many times, such as [check NAME]. */
#include "dataplane/config/config_file.h"
#include "dataplane/config/option_table.h"

__BEGIN_DECLS

struct sl_named_section {
    uint32_t key_count;
    /* Return option number `key`, with its field offset adjusted for section instance `index`. */
    struct sl_option (*option_at)(uint32_t key, uint32_t index);
};

/** Return the NAME in "KIND NAME", which may be empty, or NULL for another kind of section. */
const char *sl_section_instance_name(const char *section, const char *kind);

void sl_section_set_defaults(const struct sl_named_section *section, struct sl_options *options,
                             uint32_t index);

/**
 * Parse an entry of section instance `index`, and store its line number in `lines`, which is
 * indexed by option. Return 0, or -EINVAL with a message in `errbuf`.
 */
int sl_section_parse(const struct sl_named_section *section, struct sl_options *options,
                     uint32_t index, uint32_t *lines, const struct sl_config_entry *entry,
                     char *errbuf, size_t errbuf_size);

/** Print the options as comments for the example file. */
void sl_section_print(const struct sl_named_section *section, FILE *out);

__END_DECLS
