/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Interface through which a module adds configuration options to starlingd (see
 * docs/architecture.md). The values are stored in struct sl_options.
 */
#include <stdio.h>

#include "dataplane/config/config_file.h"
#include "dataplane/config/option_table.h"

struct sl_option_check;

__BEGIN_DECLS

/* X-macro list of modules. Each defines `sl_NAME_config_module`. */
#define SL_CONFIG_MODULES(X) X(fastprobe) X(checks) X(lease) X(authority) X(bfd)

/* The options and parsing callbacks of one module. Any callback may be NULL. */
struct sl_config_module {
    const struct sl_option *options;
    uint32_t option_count;
    /*
     * Cross-check the module's options and fill in options->config. The node name and ports have
     * already been validated. Return 0 or -EINVAL.
     */
    int (*check)(const struct sl_option_check *check);

    /* Callbacks for repeatable sections such as [group NAME], which have no command-line flags. */
    bool (*has_section)(const char *section);
    /* Return 0, or -EINVAL with a message in `errbuf`. The caller adds the file and line. */
    int (*parse_entry)(struct sl_options *options, const struct sl_config_entry *entry,
                       char *errbuf, size_t errbuf_size);
    void (*print_section)(FILE *out); /* prints a sample section for --print-config */
};

#define SL_CONFIG_MODULE_DECLARE(name) \
    extern const struct sl_config_module sl_##name##_config_module;
SL_CONFIG_MODULES(SL_CONFIG_MODULE_DECLARE)

/* NULL-terminated list of the modules in SL_CONFIG_MODULES. */
extern const struct sl_config_module *const sl_config_modules[];

__END_DECLS
