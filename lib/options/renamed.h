/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Obsolete names, which are rejected with an error that gives the replacement. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_rename {
    /* The section that contains a renamed option, or the option that takes a renamed value. */
    const char *scope;
    const char *old_name, *new_name;
};

/** Return the replacement for a section, or NULL. Anything after the first word is ignored. */
const char *sl_renamed_section(const char *section);

/** Look up an obsolete option in @p section, or in any section if it is NULL. May return NULL. */
const struct sl_rename *sl_renamed_option(const char *section, const char *name);

/** Return the replacement for a value of @p option, or NULL. */
const char *sl_renamed_value(const char *option, const char *value);

__END_DECLS
