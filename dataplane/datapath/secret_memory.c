/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/secret_memory.h"

#include <errno.h>
#include <sys/mman.h>

int sl_secret_memory_take(struct sl_secret_memory *memory, size_t bytes)
{
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    *memory = (struct sl_secret_memory){0};
    if (at == MAP_FAILED)
        return -ENOMEM;
    *memory = (struct sl_secret_memory){at, bytes};
    madvise(at, bytes, MADV_DONTDUMP);
    /* An unprivileged process may lock only little memory, so a failure is ignored. */
    (void)mlock2(at, bytes, MLOCK_ONFAULT);
    return 0;
}

void sl_secret_memory_free(struct sl_secret_memory *memory)
{
    if (memory->at != NULL)
        munmap(memory->at, memory->bytes);
    *memory = (struct sl_secret_memory){0};
}
