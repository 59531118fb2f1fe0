/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* How a module adds keys to starlingd's configuration (docs/architecture.md). Their fields are in
 * struct sl_options. */
#include <stdbool.h>
#include <stdio.h>

#include "dataplane/config/config_file.h"
#include "dataplane/config/option_table.h"

struct sl_option_check;

__BEGIN_DECLS

/* The one list: X(name). The module defines `sl_NAME_config_module`. */
#define SL_CONFIG_MODULES(X) X(fastprobe) X(checks) X(lease) X(authority) X(bfd)

/* Any function may be NULL. */
struct sl_config_module {
    const struct sl_option *options;
    uint32_t option_count;
    /* Checks how the keys fit together, and completes options->config. The node's name and ports
     * have passed their checks. 0 or -EINVAL. */
    int (*check)(const struct sl_option_check *check);

    /* Sections that a file may have many of, such as [vip NAME]. Their keys have no flags. */
    bool (*has_section)(const char *section);
    /* 0, or -EINVAL and a message in `errbuf`, to which the caller adds the location. */
    int (*take_entry)(struct sl_options *options, const struct sl_config_entry *entry, char *errbuf,
                      size_t why_bytes);
    void (*print_section)(FILE *out); /* for the example file */
};

#define SL_CONFIG_MODULE_DECLARE(name) \
    extern const struct sl_config_module sl_##name##_config_module;
SL_CONFIG_MODULES(SL_CONFIG_MODULE_DECLARE)

/* Ends with NULL. */
extern const struct sl_config_module *const sl_config_modules[];

__END_DECLS
