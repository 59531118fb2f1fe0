/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Configuration reload. Applies the log level, seeds, tags, certificate, and reloadable module
 * options, and notifies the service manager. Runs on the control thread.
 */
#include "dataplane/config/options.h"
#include "dataplane/monitor/service_report.h"
#include "lib/api/node_access.h"
#include "ports/dns/joiner.h"

__BEGIN_DECLS

struct sl_reload {
    int argc; /* original command line, whose flags still override the file */
    char *const *argv;
    struct sl_options *options; /* options in effect */
    struct sl_joiner *joiner;
    const struct sl_node_access *node;
    struct sl_service_report *service;
    struct sl_options *fresh; /* new options, or NULL if no reload is in progress */
    uint32_t next_module;     /* index of the next module to apply the new options */
    bool again;               /* another reload was requested during this one */
    struct sl_node_reloaded result;
    sl_node_reloaded_fn done; /* optional completion callback */
    void *done_context;
};

/*
 * Start a reload, which may complete asynchronously. It logs which options were applied and which
 * need a restart. An invalid file changes nothing.
 */
void sl_reload(struct sl_reload *reload);

/*
 * Like sl_reload(), but pass the result to `done`, possibly before returning. Return 0, or
 * -EINPROGRESS if a reload is already running.
 */
int sl_reload_with_callback(struct sl_reload *reload, sl_node_reloaded_fn done, void *done_context);

/* Append "section.key" to one of the option lists in reload->result. */
void sl_reload_append_option(char names[SL_NODE_KEYS_TEXT_BYTES], const char *section,
                             const char *key);
/* Resume the reload with the next module. A module calls this after applying its options. */
void sl_reload_continue(struct sl_reload *reload);

__END_DECLS
