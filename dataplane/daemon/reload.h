/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Configuration reload. Applies the log level, seeds, tags, certificate, and reloadable module
 * options, and notifies the service manager. The loader (loader.h) reads the files, and the control
 * thread applies them.
 */
#include "dataplane/config/options.h"
#include "dataplane/inspection/service_report.h"
#include "lib/host/node_access.h"
#include "ports/os/dns/joiner.h"
#include "ports/os/files/credential_file.h"

__BEGIN_DECLS

/* Everything that a reload reads from files. */
struct sl_reload_files {
    char error[SL_OPTIONS_ERRBUF_SIZE]; /* why the whole reload is rejected, or empty */
    struct sl_options options;
    struct sl_credential certificate;
    char certificate_error[SL_OPTIONS_ERRBUF_SIZE]; /* empty unless reading it has failed */
    struct sl_bfd_loaded_password bfd;
};

enum sl_reload_state {
    SL_RELOAD_IDLE,
    SL_RELOAD_LOADING,
    SL_RELOAD_APPLYING,
};

struct sl_reload {
    int argc; /* original command line, whose flags still override the file */
    char *const *argv;
    struct sl_options *options; /* options in effect */
    struct sl_joiner *joiner;
    const struct sl_node_access *node;
    struct sl_service_report *service;
    /* Arrange for sl_reload_load() and then sl_reload_apply() to be called. Return 0 or -errno. */
    int (*start_loader)(struct sl_reload *reload);
    enum sl_reload_state state;
    struct sl_reload_files files;
    struct sl_options *fresh; /* points to files.options */
    uint32_t next_module;     /* index of the next module to apply the new options */
    bool again;               /* another reload was requested during this one */
    bool is_forced;           /* the client that is waiting has said so */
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
int sl_reload_with_callback(struct sl_reload *reload, bool is_forced, sl_node_reloaded_fn done,
                            void *done_context);

/* Fill in reload->files. This blocks and needs privileges, so only the loader calls it. */
void sl_reload_load(struct sl_reload *reload);

/* Start applying reload->files. */
void sl_reload_apply(struct sl_reload *reload);

/*
 * If the files have not arrived, report `error` to the client. They are still applied if they do.
 */
void sl_reload_stop_waiting(struct sl_reload *reload, const char *error);

/* Append "section.key" to one of the option lists in reload->result. */
void sl_reload_append_option(char names[SL_NODE_KEYS_TEXT_BYTES], const char *section,
                             const char *key);
/* Log why a part of the reload has failed. The client receives the first such message. */
void sl_reload_report_error(struct sl_reload *reload, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Resume the reload with the next module. A module calls this after applying its options. */
void sl_reload_continue(struct sl_reload *reload);

__END_DECLS
