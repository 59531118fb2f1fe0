/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A one-way mailbox between processes: shared memory that holds the latest value, and a pipe as its
 * doorbell. Neither side ever blocks, and the value outlives its writer.
 */
#include <stddef.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_mailbox_end {
    int memory; /* a memfd, which is read-only at the reader's end */
    int bell;   /* readable after a post; hangs up when no process has the other end */
};

struct sl_mailbox {
    struct sl_mailbox_end reader, writer;
};

/* Create a zero-filled mailbox for values of `bytes` bytes. Return 0 or -errno. */
int sl_mailbox_open(struct sl_mailbox *mailbox, size_t bytes);

void sl_mailbox_close_end(const struct sl_mailbox_end *end);

/* Replace the value and ring the doorbell. Return false if there is no memory for it. */
bool sl_mailbox_post(const struct sl_mailbox *mailbox, const void *value, size_t bytes);

/*
 * Silence the doorbell and copy the value. Return false, with garbage in `value`, if there is none
 * yet or a post is in progress. That post rings the doorbell again.
 */
bool sl_mailbox_read(const struct sl_mailbox *mailbox, void *value, size_t bytes);

__END_DECLS
