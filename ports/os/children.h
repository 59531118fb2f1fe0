/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The processes that the broker (broker.h) starts and restarts for the sandboxed daemon. They are
 * defined before the broker forks, so the daemon can choose when one starts, but not what it runs.
 * A child reports straight to the daemon, and so keeps working while the broker hangs.
 */
#include <stdint.h>
#include <sys/types.h>

#include "ports/os/mailbox.h"

__BEGIN_DECLS

#define SL_ALL_CAPABILITIES UINT64_MAX

struct sl_child {
    const char *name;
    /* The child's main function. It must end when the doorbell of `status` hangs up. */
    void (*run)(const struct sl_child *child);
    void (*handle_exit)(const struct sl_child *child); /* called in the broker; may be NULL */
    void *context;
    uint64_t capabilities; /* stay permitted in the broker, for this child */
    /* The delay before a restart doubles from one second up to this limit. */
    unsigned restart_delay_s_max;
    /* The loader writes the inputs of the other children, and is restarted only if it fails. */
    bool is_loader;
    bool is_replaceable;              /* the daemon may have the child killed if it hangs */
    bool cleans_up;                   /* the child is stopped with SIGTERM instead of SIGKILL */
    size_t status_bytes, input_bytes; /* input_bytes is 0 if the child has no input */

    /* Set by sl_children_add(): */
    uint8_t index;
    struct sl_mailbox status; /* from the child to the daemon */
    struct sl_mailbox input;  /* from the loader to the child; the daemon has neither end */

    /* Set by the broker: */
    pid_t pid;        /* 0 while the child is not running */
    bool is_wanted;   /* the child starts at start_ns, or when the running one has exited */
    bool is_hung;     /* the broker has killed the running child to replace it */
    unsigned delay_s; /* delay of the last restart, or 0 if there was none */
    uint64_t start_ns;
};

/* Define a child and create its mailboxes, before sl_broker_start(). Return 0 or -errno. */
int sl_children_add(struct sl_child *child);

/*
 * Create the loader's mailbox to a process that the daemon forks itself, before sl_broker_start().
 * The daemon keeps only the reader's end. There can be one. Return 0 or -errno.
 */
int sl_children_add_input(struct sl_mailbox *input, size_t bytes);

/* ---- For broker.c ---- */

/* In the daemon, close all ends of the mailboxes, except those for reading each child's status. */
void sl_children_detach(void);

/* In the broker, close all descriptors except `socket` and the children's, and drop privileges. */
void sl_children_attach(int socket, uint64_t broker_capabilities);

/* Schedule the start of a child. Return false if there is no such child. */
bool sl_children_request(unsigned index);

/* Kill a child so that it restarts. Return false if there is no such replaceable child. */
bool sl_children_replace(unsigned index);

/* Start, reap, and restart children until `socket` is readable or the daemon has exited. */
void sl_children_supervise(int socket);

/* End the children. Their doorbells do not hang up if a compromised daemon has passed them on. */
void sl_children_stop(void);

__END_DECLS
