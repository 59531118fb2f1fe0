/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/huge_pages.h"

#include <dirent.h>
#include <inttypes.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mman.h>

uint32_t sl_huge_page_sizes(const char *root, uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX])
{
    char path[PATH_MAX];
    uint32_t count = 0;
    snprintf(path, sizeof(path), "%s/sys/kernel/mm/hugepages", root);
    DIR *folder = opendir(path);
    if (folder == NULL)
        return 0;
    for (struct dirent *e = readdir(folder); e != NULL && count < SL_HUGE_PAGE_SIZES_MAX;
         e = readdir(folder))
        count += sscanf(e->d_name, "hugepages-%" SCNu64 "kB", &sizes_kb[count]) == 1;
    closedir(folder);
    return count;
}

/* Whole pages, because munmap() refuses a part of one: then the pages would stay taken. */
static bool are_free(uint64_t bytes, uint64_t page_bytes)
{
    size_t whole = (bytes + page_bytes - 1) / page_bytes * page_bytes;
    int size = __builtin_ctzll(page_bytes) << MAP_HUGE_SHIFT;
    void *pages = mmap(NULL, whole, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_HUGETLB | size, -1, 0);
    return pages != MAP_FAILED && munmap(pages, whole) == 0;
}

bool sl_huge_pages_are_free(uint32_t memory_mb)
{
    uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX];
    uint32_t count = sl_huge_page_sizes("", sizes_kb);
    for (uint32_t i = 0; i < count; i++) {
        if (are_free((uint64_t)memory_mb << 20, sizes_kb[i] << 10))
            return true;
    }
    return false;
}
