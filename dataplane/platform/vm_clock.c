/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/vm_clock.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/mix.h"

/* The parts of the device's page that matter here (linux/vmclock-abi.h, which many systems lack),
 * little endian. */
struct page {
    uint32_t magic, bytes;
    uint8_t constant[8];
    uint64_t disruption; /* changes when the machine is moved or put back */
    uint64_t flags;
    uint8_t time[72];
    uint64_t generation; /* changes when it is put back; later hypervisors only */
};
_Static_assert(offsetof(struct page, generation) == 104, "as the kernel has it");

#define MAGIC 0x4b4c4356u

int sl_vm_clock_open(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

uint64_t sl_vm_clock_generation(int fd)
{
    struct page page;
    if (fd < 0 || pread(fd, &page, sizeof(page), 0) != (ssize_t)sizeof(page) ||
        le32toh(page.magic) != MAGIC)
        return 0;
    if (le32toh(page.bytes) < sizeof(page)) /* what follows is not the device's */
        page.generation = 0;
    return sl_mix(page.disruption, page.generation) | 1;
}
