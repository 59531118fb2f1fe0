/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reads the configuration again and takes over what a running node can change: the log's level, the
 * seeds, the tags, the certificate, and keys of modules. Notifies the service manager of the
 * reload's start and end. Control thread. */
#include "dataplane/config/options.h"
#include "dataplane/monitor/service_report.h"
#include "lib/api/node_access.h"
#include "ports/dns/joiner.h"

__BEGIN_DECLS

struct sl_reload {
    int argc; /* the program's arguments: flags win over the file again */
    char *const *argv;
    struct sl_options *options; /* those that the node runs with */
    struct sl_joiner *joiner;
    const struct sl_node_access *node;
    struct sl_service_report *service;
    struct sl_options *fresh; /* the new options, until the engine has their tags; or NULL */
    uint32_t next_module;     /* the next one that is to take them over */
    bool again;               /* another reload was requested meanwhile */
    struct sl_node_reloaded result;
    sl_node_reloaded_fn done; /* receives the result; or NULL */
    void *done_context;
};

/* Logs, maybe later, what was applied and what needs a restart. A file that is broken changes
 * nothing. */
void sl_reload(struct sl_reload *reload);

/* Calls sl_reload() and passes the result to `done`, maybe at once. 0; -EINPROGRESS: the previous
 * reload is still running. */
int sl_reload_for(struct sl_reload *reload, sl_node_reloaded_fn done, void *done_context);

/* A module adds a key to reload->result.taken or .waiting. */
void sl_reload_name_key(char names[SL_NODE_KEYS_TEXT_BYTES], const char *section, const char *key);
/* A module calls this when it has applied its keys. */
void sl_reload_continue(struct sl_reload *reload);

__END_DECLS
