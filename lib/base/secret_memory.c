/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/secret_memory.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>

/*
 * Stack depth to wipe, in bytes. It covers the stack frames of HKDF and Ed25519, and the registers
 * that the dynamic linker saves below them.
 */
#define SCRUB_STACK_BYTES 8192

void sl_wipe_on_fork(void *mapping, size_t bytes)
{
    /*
     * Some sandboxes lack MADV_WIPEONFORK, so fall back to not inheriting the mapping. A child that
     * crashes is safer than one that reuses a nonce.
     */
    if (madvise(mapping, bytes, MADV_WIPEONFORK) != 0)
        madvise(mapping, bytes, MADV_DONTFORK);
}

int sl_secret_memory_alloc(struct sl_secret_memory *memory, size_t bytes)
{
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    *memory = (struct sl_secret_memory){0};
    if (at == MAP_FAILED)
        return -ENOMEM;
    *memory = (struct sl_secret_memory){at, bytes};
    madvise(at, bytes, MADV_DONTDUMP);
    sl_wipe_on_fork(at, bytes);
    /* Ignore failure: RLIMIT_MEMLOCK is often small for an unprivileged process. */
    (void)mlock2(at, bytes, MLOCK_ONFAULT);
    return 0;
}

void sl_secret_memory_free(struct sl_secret_memory *memory)
{
    const struct sl_secret_memory mapping = *memory;
    *memory = (struct sl_secret_memory){0};
    if (mapping.addr != NULL)
        munmap(mapping.addr, mapping.bytes);
}

/* Zero the caller-saved vector registers. The ABI requires any others to be preserved. */
static void clear_vector_registers(void)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx512vl"))
        __asm__ volatile(".irp n,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31\n"
                         "vpxord %xmm\\n, %xmm\\n, %xmm\\n\n"
                         ".endr");
    if (__builtin_cpu_supports("avx"))
        __asm__ volatile("vzeroall");
    else
        __asm__ volatile(".irp n,0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15\n"
                         "pxor %xmm\\n, %xmm\\n\n"
                         ".endr");
#elif defined(__aarch64__)
    __asm__ volatile(".irp n,0,1,2,3,4,5,6,7,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31\n"
                     "movi v\\n\\().16b, #0\n"
                     ".endr");
#endif
}

/*
 * This must not be inlined. Because it also calls libc, the compiler assumes that it clobbers all
 * caller-saved registers, so clearing them is safe.
 */
__attribute__((noinline)) void sl_secret_scrub(void)
{
    char stack[SCRUB_STACK_BYTES];
    clear_vector_registers();
    explicit_bzero(stack, sizeof(stack));
}
