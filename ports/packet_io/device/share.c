/* SPDX-License-Identifier: BSD-3-Clause */
/* Preparation of the XDP program for shared interfaces. */
#include "ports/packet_io/device/share.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/os/log.h"

/* Object code of share.bpf.c. The array is empty if clang was not available at build time. */
static const uint8_t program[] = {
#include "ports/packet_io/device/share_program.inc"
};

#define PLACEHOLDER       "the node's addresses"
#define PLACEHOLDER_BYTES (sizeof(PLACEHOLDER) - 1) /* an IPv4 and an IPv6 address */

/* Write the patched program to a memfd, because the af_xdp driver loads it from a path. */
static int write_patched_program_to_memfd(const uint8_t addresses[PLACEHOLDER_BYTES])
{
    const uint8_t *placeholder = memmem(program, sizeof(program), PLACEHOLDER, PLACEHOLDER_BYTES);
    SL_ASSERT(placeholder != NULL);
    int fd = memfd_create("starling_share", MFD_CLOEXEC);
    if (fd < 0)
        return -errno;
    if (write(fd, program, sizeof(program)) == (ssize_t)sizeof(program) &&
        pwrite(fd, addresses, PLACEHOLDER_BYTES, placeholder - program) ==
            (ssize_t)PLACEHOLDER_BYTES)
        return fd;
    int error = errno;
    close(fd);
    return -error;
}

int sl_share_prepare_xdp_program(struct sl_port_spec *spec, const uint8_t v4[4],
                                 const uint8_t v6[16])
{
    uint8_t addresses[PLACEHOLDER_BYTES] = {0};
    if (!spec->is_shared)
        return 0;
    if (sizeof(program) == 0) {
        SL_LOG(SL_LOG_ERROR,
               "port %s: this starlingd was built without the XDP program for shared interfaces; "
               "rebuild it with clang and libbpf-dev installed, or use af_packet:%s",
               spec->text, spec->device);
        return -ENOTSUP;
    }
    if (v4 != NULL)
        memcpy(addresses, v4, 4);
    if (v6 != NULL)
        memcpy(addresses + 4, v6, 16);
    int fd = write_patched_program_to_memfd(addresses);
    if (fd < 0) {
        SL_LOG(SL_LOG_ERROR, "port %s: cannot create the XDP program file: %s", spec->text,
               strerror(-fd));
        return fd;
    }
    snprintf(spec->program, sizeof(spec->program), "/proc/self/fd/%d", fd);
    return 0;
}
