/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/aead/key_size.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/base/secret_memory.h"

/*
 * Message lengths used to test which bytes of a key the crypto library accesses. The library picks
 * its code path by length, so these cover several rounds of its widest loop (48 blocks) and every
 * size of a partial block.
 */
#define TEXT_BYTES_MAX  2560
#define TEXT_BYTES_STEP 15

static const uint8_t test_key[SL_AEAD_KEY_BYTES_MAX] = {1};

/*
 * Measure how many bytes key expansion writes, rounded up to cache lines. Expand the same key into
 * two buffers with different fill patterns: bytes that still differ were not written.
 */
static uint32_t measure_written_bytes(const struct sl_aead *aead)
{
    alignas(64) uint8_t keys[2][SL_AEAD_PREPARED_BYTES_MAX];
    uint32_t bytes = aead->library->struct_bytes;
    for (int i = 0; i < 2; i++) {
        memset(keys[i], i, sizeof(keys[i]));
        sl_aead_key_set(aead, (struct sl_aead_key *)(void *)keys[i], test_key);
    }
    while (keys[0][bytes - 1] != keys[1][bytes - 1])
        bytes--;
    return (bytes + 63) & ~63u;
}

static void run_cipher_on_test_lengths(const struct sl_aead *aead, struct sl_aead_key *key)
{
    static const uint8_t zeros[TEXT_BYTES_MAX];
    uint8_t text[TEXT_BYTES_MAX] = {0}, tag[SL_AEAD_TAG_BYTES];
    sl_aead_key_set(aead, key, test_key);
    for (uint32_t bytes = 0; bytes <= TEXT_BYTES_MAX; bytes += TEXT_BYTES_STEP) {
        struct sl_aead_op one = {key, zeros, zeros, text, tag, bytes, bytes, false};
        sl_aead_seal_burst(aead, &one, 1);
        sl_aead_open_burst(aead, &one, 1);
    }
}

/*
 * Return whether the page has never been accessed, by checking that reading it causes a minor
 * fault. A PROT_NONE page would need a SIGSEGV handler, which a library must not install, and
 * systemd's usual syscall filter forbids mincore().
 */
static __attribute__((noinline)) bool is_page_untouched(const volatile uint8_t *page)
{
    struct rusage before = {0}, after = {0};
    getrusage(RUSAGE_THREAD, &before);
    (void)*page;
    getrusage(RUSAGE_THREAD, &after);
    return after.ru_minflt > before.ru_minflt;
}

uint32_t sl_aead_trimmed_key_bytes(const struct sl_aead *aead)
{
    const uint32_t full = aead->library->struct_bytes, trimmed = measure_written_bytes(aead);
    const size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    struct sl_secret_memory pages;
    if (trimmed >= full || full > page_bytes || sl_secret_memory_alloc(&pages, 2 * page_bytes) != 0)
        return full;
    /* Disable huge pages, so that touching the key's page does not also map the guard page. */
    madvise(pages.addr, pages.bytes, MADV_NOHUGEPAGE);
    uint8_t *guard = (uint8_t *)pages.addr + page_bytes;
    run_cipher_on_test_lengths(aead, (struct sl_aead_key *)(void *)(guard - trimmed));
    /* Run the check once first, so that page faults on its own code and stack are not counted. */
    (void)is_page_untouched(guard - 1);
    const bool is_safe = is_page_untouched(guard);
    sl_secret_memory_free(&pages);
    return is_safe ? trimmed : full;
}
