/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/host_info.h"

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/base/mix.h"
#include "ports/os/own_address.h"

/* ---- the kernel's files ---- */

static FILE *open_file(const char *root, const char *path)
{
    char whole[PATH_MAX];
    snprintf(whole, sizeof(whole), "%s%s", root, path);
    return fopen(whole, "re");
}

bool sl_kernel_file_read(const char *root, const char *path, char *out, size_t out_bytes)
{
    FILE *file = open_file(root, path);
    out[0] = '\0';
    if (file == NULL)
        return false;
    size_t bytes = fread(out, 1, out_bytes - 1, file);
    bool is_read = ferror(file) == 0;
    fclose(file);
    if (bytes > 0 && out[bytes - 1] == '\n')
        bytes--;
    out[bytes] = '\0';
    return is_read;
}

uint64_t sl_kernel_file_read_u64(const char *root, const char *path, const char *field)
{
    uint64_t number = UINT64_MAX;
    char line[256];
    FILE *file = open_file(root, path);
    while (file != NULL && number == UINT64_MAX && fgets(line, sizeof(line), file) != NULL) {
        char *end, *at = line + strlen(field);
        if (strncmp(line, field, strlen(field)) != 0)
            continue;
        uint64_t value = strtoull(at, &end, 10);
        if (end != at)
            number = value;
    }
    if (file != NULL)
        fclose(file);
    return number;
}

/* ---- CPUs ---- */

void sl_cpus_get_usable(cpu_set_t *usable)
{
    cpu_set_t inherited;
    memset(usable, 0xff, sizeof(*usable));
    if (sched_getaffinity(0, sizeof(inherited), &inherited) != 0)
        return;
    sched_setaffinity(0, sizeof(*usable), usable);
    sched_getaffinity(0, sizeof(*usable), usable);
    sched_setaffinity(0, sizeof(inherited), &inherited);
}

/* ---- huge pages ---- */

uint32_t sl_huge_page_sizes(const char *root, uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX])
{
    char path[PATH_MAX];
    uint32_t count = 0;
    snprintf(path, sizeof(path), "%s/sys/kernel/mm/hugepages", root);
    DIR *dir = opendir(path);
    if (dir == NULL)
        return 0;
    for (struct dirent *e = readdir(dir); e != NULL && count < SL_HUGE_PAGE_SIZES_MAX;
         e = readdir(dir))
        count += sscanf(e->d_name, "hugepages-%" SCNu64 "kB", &sizes_kb[count]) == 1;
    closedir(dir);
    return count;
}

/*
 * Try to allocate `bytes` in hugepages. Round up to whole pages, or munmap() would fail and leak
 * them.
 */
static bool can_map_hugepages(uint64_t bytes, uint64_t page_bytes)
{
    size_t whole = (bytes + page_bytes - 1) / page_bytes * page_bytes;
    int size = __builtin_ctzll(page_bytes) << MAP_HUGE_SHIFT;
    void *pages = mmap(NULL, whole, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_HUGETLB | size, -1, 0);
    if (pages == MAP_FAILED)
        return false;
    /*
     * Fault the pages in, because a cgroup limit applies only then. Tolerate EINVAL, because
     * kernels before 5.14 lack MADV_POPULATE_WRITE.
     */
    const bool are_allowed = madvise(pages, whole, MADV_POPULATE_WRITE) == 0 || errno == EINVAL;
    return munmap(pages, whole) == 0 && are_allowed;
}

bool sl_huge_pages_are_free(uint32_t memory_mb)
{
    uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX];
    uint32_t count = sl_huge_page_sizes("", sizes_kb);
    for (uint32_t i = 0; i < count; i++) {
        if (can_map_hugepages((uint64_t)memory_mb << 20, sizes_kb[i] << 10))
            return true;
    }
    return false;
}

/* ---- shared subnets ---- */

struct if_address {
    char interface[IFNAMSIZ]; /* empty if the kernel does not have the address */
    in_addr_t address, mask;
};

static struct if_address find_interface_address(const struct sl_endpoint *claimed,
                                                const struct sl_endpoint *bound)
{
    const struct sl_endpoint *own = sl_endpoint_is_set(bound) ? bound : claimed;
    struct if_address if_address = {.interface = ""};
    if (!sl_endpoint_is_v4(own))
        return if_address;
    struct sl_address_list list = sl_own_address_list(false);
    memcpy(&if_address.address, own->ip + sizeof(SL_V4_PREFIX), sizeof(if_address.address));
    for (uint32_t i = 0; i < list.count; i++) {
        if (memcmp(list.all[i].address.ip, &if_address.address, sizeof(if_address.address)) != 0)
            continue;
        if_address.mask = htonl((uint32_t)(UINT64_MAX << (32 - list.all[i].about.ifa_prefixlen)));
        if_indextoname(list.all[i].about.ifa_index, if_address.interface);
    }
    free(list.all);
    return if_address;
}

/* Return a sysctl's effective value: the maximum of the interface's value and that of "all". */
static long read_ipv4_sysctl(const char *root, const struct if_address *if_address,
                             const char *name)
{
    const char *const scopes[] = {"all", if_address->interface};
    long max = 0;
    for (int i = 0; i < 2; i++) {
        char path[96], text[16];
        snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/%s", scopes[i], name);
        if (sl_kernel_file_read(root, path, text, sizeof(text)) && strtol(text, NULL, 10) > max)
            max = strtol(text, NULL, 10);
    }
    return max;
}

bool sl_has_shared_subnet_problem(const char *root, const struct sl_config *c, char *errbuf,
                                  size_t errbuf_size)
{
    const struct if_address a = find_interface_address(&c->v4, &c->bound_v4),
                            b = find_interface_address(&c->second, &c->bound_second);
    if (a.interface[0] == '\0' || b.interface[0] == '\0' || strcmp(a.interface, b.interface) == 0 ||
        ((a.address ^ b.address) & a.mask & b.mask) != 0)
        return false;
    const bool strict_rp_filter = read_ipv4_sysctl(root, &a, "rp_filter") == 1 ||
                                  read_ipv4_sysctl(root, &b, "rp_filter") == 1;
    const bool arp_flux = read_ipv4_sysctl(root, &a, "arp_ignore") == 0 ||
                          read_ipv4_sysctl(root, &b, "arp_ignore") == 0;
    snprintf(errbuf, errbuf_size,
             "%s and %s are in the same subnet, so the kernel may drop the packets of one plane; "
             "use a separate subnet for each plane, or run `sysctl%s%s`",
             a.interface, b.interface, strict_rp_filter ? " net.ipv4.conf.all.rp_filter=2" : "",
             arp_flux ? " net.ipv4.conf.all.arp_ignore=1" : "");
    return strict_rp_filter || arp_flux;
}

/* ---- VM clock ---- */

/* The relevant fields of the little-endian vmclock page. Many systems lack linux/vmclock-abi.h. */
struct page {
    uint32_t magic, bytes;
    uint8_t constant[8];
    uint64_t disruption; /* changes on migration or restore */
    uint64_t flags;
    uint8_t time[72];
    uint64_t generation; /* changes on restore; newer hypervisors only */
};
static_assert(offsetof(struct page, generation) == 104, "layout must match the kernel ABI");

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
    if (le32toh(page.bytes) < sizeof(page)) /* the device has no generation field */
        page.generation = 0;
    return sl_hash_mix(page.disruption, page.generation) | 1;
}
