/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reads the configuration again and takes over what a running node can change: the log's level, the
 * seeds, the tags and most of [bfd]. Notifies the service manager of the reload's start and end.
 * Control thread. */
#include "dataplane/config/options.h"
#include "dataplane/daemon/joiner.h"
#include "dataplane/monitor/service_report.h"
#include "lib/api/node_access.h"

#include "dataplane/modules/bfd/bfd_keeper.h"

__BEGIN_DECLS

struct sl_reload {
    int argc; /* the program's arguments: flags win over the file again */
    char *const *argv;
    struct sl_options *options; /* those that the node runs with */
    struct sl_joiner *joiner;
    const struct sl_node_access *node;
    struct sl_bfd_keeper *bfd;
    struct sl_owner_witnesses *witnesses; /* the list that the engine uses */
    struct sl_service_report *service;
    struct sl_options *fresh; /* the new options, until the engine has their tags; or NULL */
    bool again;               /* another reload was requested meanwhile */
    struct sl_node_reloaded result;
    sl_node_reloaded_fn done; /* receives the result; or NULL */
    void *done_context;
};

/* Logs, maybe later, what was taken over and what needs a restart. A file that is broken changes
 * nothing. */
void sl_reload(struct sl_reload *reload);

/* Calls sl_reload() and passes the result to `done`, maybe at once. 0; -EINPROGRESS: the previous
 * reload is still running. */
int sl_reload_for(struct sl_reload *reload, sl_node_reloaded_fn done, void *done_context);

__END_DECLS
