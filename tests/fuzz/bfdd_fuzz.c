/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the stream from FRR's bfdd. The first byte selects the chunk size. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/modules/bfd/link.h"
#include "ports/os/log.h"
#include "tests/fuzz/fuzz.h"

static int set(void *context, const struct sl_bfd_config *config)
{
    (void)context;
    return config->detect_multiplier != 0 ? 0 : -1;
}

static void end_session(void *context, uint32_t discriminator)
{
    (void)context;
    (void)discriminator;
}

static bool status(void *context, uint32_t discriminator, struct sl_bfd_status *out)
{
    (void)context;
    *out = (struct sl_bfd_status){.discriminator = discriminator, .state = SL_BFD_UP};
    return discriminator % 2 == 0;
}

static bool next_changed(void *context, uint32_t *discriminator)
{
    (void)context;
    (void)discriminator;
    return false;
}

/* The replies must be complete messages. */
static void check_replies(int fd)
{
    static uint8_t replies[65536];
    ssize_t got = recv(fd, replies, sizeof(replies), MSG_DONTWAIT);
    struct sl_bfdd_message message;
    for (size_t at = 0; got > 0 && at < (size_t)got;) {
        int length = sl_bfdd_message_read(replies + at, (size_t)got - at, &message);
        SL_ASSERT(length > 0 && length <= SL_BFDD_REPLY_BYTES_MAX);
        at += (size_t)length;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sl_bfdd_ops ops = {
        .set = set, .remove = end_session, .status = status, .next_changed = next_changed};
    static struct sl_bfd_registry wanted;
    static struct sl_log_rate refusals;
    int ends[2], error = 0;
    if (wanted.memory == NULL)
        SL_ASSERT(sl_bfd_registry_init(&wanted) == 0);
    sl_log_set_level(SL_LOG_ERROR);
    struct sl_bfdd_link *link = calloc(1, sizeof(*link));
    SL_ASSERT(link != NULL && socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    link->source.fd = ends[0];
    link->ops = &ops;
    link->wanted = &wanted;
    link->refusals = &refusals;
    size_t piece = size > 0 ? data[0] + 1u : 0, at = 1;
    while (error == 0 && at < size) {
        size_t bytes = piece < size - at ? piece : size - at;
        SL_ASSERT(send(ends[1], data + at, bytes, MSG_NOSIGNAL) == (ssize_t)bytes);
        error = sl_bfdd_link_serve(link);
        SL_ASSERT(error == 0 || error == -EPROTO);
        check_replies(ends[1]);
        at += bytes;
    }
    close(ends[0]);
    close(ends[1]);
    free(link);
    return 0;
}
