/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/mailbox.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/hash.h"

int sl_mailbox_open(struct sl_mailbox *mailbox, size_t bytes)
{
    char path[32];
    int bell[2];
    const int writer = memfd_create("mailbox", MFD_CLOEXEC);
    if (writer < 0)
        return -errno;
    snprintf(path, sizeof(path), "/proc/self/fd/%d", writer);
    const int reader = open(path, O_RDONLY | O_CLOEXEC);
    if (reader < 0 || fchmod(writer, S_IRUSR) != 0 || ftruncate(writer, (off_t)bytes) != 0 ||
        pipe2(bell, O_CLOEXEC | O_NONBLOCK) != 0) {
        const int error = -errno;
        close(reader);
        close(writer);
        return error;
    }
    *mailbox = (struct sl_mailbox){{reader, bell[0]}, {writer, bell[1]}};
    return 0;
}

void sl_mailbox_close_end(const struct sl_mailbox_end *end)
{
    close(end->memory);
    close(end->bell);
}

/* A checksum follows the value, because a stopped or killed process could keep a lock forever. */
static uint64_t checksum(const void *value, size_t bytes)
{
    return sl_hash(&(struct sl_hash_key){0}, value, bytes);
}

bool sl_mailbox_post(const struct sl_mailbox *mailbox, const void *value, size_t bytes)
{
    const struct sl_mailbox_end *end = &mailbox->writer;
    const uint64_t sum = checksum(value, bytes);
    return pwrite(end->memory, value, bytes, 0) == (ssize_t)bytes &&
           pwrite(end->memory, &sum, sizeof(sum), (off_t)bytes) == sizeof(sum) &&
           (write(end->bell, "", 1) == 1 || errno == EAGAIN);
}

bool sl_mailbox_read(const struct sl_mailbox *mailbox, void *value, size_t bytes)
{
    const struct sl_mailbox_end *end = &mailbox->reader;
    char rings[64];
    uint64_t sum;
    while (read(end->bell, rings, sizeof(rings)) == sizeof(rings))
        continue;
    return pread(end->memory, value, bytes, 0) == (ssize_t)bytes &&
           pread(end->memory, &sum, sizeof(sum), (off_t)bytes) == sizeof(sum) &&
           sum == checksum(value, bytes);
}
