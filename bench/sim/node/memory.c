/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/node/memory.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define PAGE_BYTES 4096ul

/*
 * Largest private region that uses huge pages. Huge pages save TLB misses, but make every reserved
 * byte resident. A node without item stores uses most of its region and stays below this size,
 * whereas item stores reserve far more than they touch.
 */
#define DENSE_BYTES_MAX (256ul << 10)

static size_t round_up_to_page(size_t bytes)
{
    return (bytes + PAGE_BYTES - 1) & ~(PAGE_BYTES - 1);
}

static void *map_private(void *at, size_t bytes, int file)
{
    int flags = MAP_PRIVATE | MAP_NORESERVE;
    flags |= at != NULL ? MAP_FIXED : 0;
    flags |= file < 0 ? MAP_ANONYMOUS : 0;
    void *memory = mmap(at, bytes, PROT_READ | PROT_WRITE, flags, file, 0);
    if (memory == MAP_FAILED)
        return NULL;
    madvise(memory, bytes, MADV_NOHUGEPAGE); /* transparent huge pages may be on by default */
    return memory;
}

bool sim_memory_create(struct sim_memory *memory, uint32_t count, size_t own_bytes,
                       size_t array_bytes)
{
    *memory = (struct sim_memory){
        .own_bytes = round_up_to_page(own_bytes),
        .array_bytes = round_up_to_page(array_bytes),
        .count = count,
        .image = -1,
    };
    memory->own = map_private(NULL, count * memory->own_bytes, -1);
    memory->arrays = map_private(NULL, count * memory->array_bytes, -1);
    if (memory->own == NULL || memory->arrays == NULL)
        return false;
    if (memory->own_bytes <= DENSE_BYTES_MAX)
        madvise(memory->own, count * memory->own_bytes, MADV_HUGEPAGE);
    return true;
}

void sim_memory_destroy(struct sim_memory *memory)
{
    if (memory->own != NULL)
        munmap(memory->own, memory->count * memory->own_bytes);
    if (memory->arrays != NULL)
        munmap(memory->arrays, memory->count * memory->array_bytes);
    if (memory->count != 0 && memory->image >= 0)
        close(memory->image);
    memset(memory, 0, sizeof(*memory));
}

/* Return the size of the arrays without their trailing all-zero pages. */
static size_t bytes_in_use(const uint8_t *arrays, size_t bytes)
{
    static const uint8_t zeroes[PAGE_BYTES];
    while (bytes > PAGE_BYTES && memcmp(arrays + bytes - PAGE_BYTES, zeroes, PAGE_BYTES) == 0)
        bytes -= PAGE_BYTES;
    return bytes;
}

bool sim_memory_save_image(struct sim_memory *memory, uint32_t node)
{
    const uint8_t *arrays = sim_memory_array_region(memory, node);
    memory->image_bytes = bytes_in_use(arrays, memory->array_bytes);
    memory->image = memfd_create("arrays", MFD_CLOEXEC);
    if (memory->image < 0 || ftruncate(memory->image, (off_t)memory->image_bytes) != 0)
        return false;
    void *image =
        mmap(NULL, memory->image_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, memory->image, 0);
    if (image == MAP_FAILED)
        return false;
    memcpy(image, arrays, memory->image_bytes);
    munmap(image, memory->image_bytes);
    return true;
}

bool sim_memory_map_image(struct sim_memory *memory, uint32_t node)
{
    return map_private(sim_memory_array_region(memory, node), memory->image_bytes, memory->image) !=
           NULL;
}

bool sim_memory_clear(struct sim_memory *memory, uint32_t node)
{
    return map_private(sim_memory_private_region(memory, node), memory->own_bytes, -1) != NULL &&
           map_private(sim_memory_array_region(memory, node), memory->array_bytes, -1) != NULL;
}
