/* SPDX-License-Identifier: BSD-3-Clause */
/* Memory and clock. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/doctor/checks_private.h"
#include "dataplane/platform/machine.h"

static uint64_t meminfo(const struct sl_doctor *d, const char *field)
{
    uint64_t number = sl_kernel_file_number(d->root, "/proc/meminfo", field);
    return number == UINT64_MAX ? 0 : number;
}

/* What a node needs if it uses ordinary pages. */
void sl_check_memory(const struct sl_doctor *d, struct sl_findings *f)
{
    uint64_t available_mb = meminfo(d, "MemAvailable:") / 1024;
    if (d->options.huge != SL_HUGE_YES && available_mb != 0 && d->options.memory_mb > available_mb)
        sl_finding_add(f, SL_LOG_ERROR,
                       "eal.memory_mb is %u, but this machine has only %" PRIu64
                       " MB available; lower it, or end other programs",
                       d->options.memory_mb, available_mb);
}

static enum sl_log_level level_without_huge_pages(const struct sl_doctor *d)
{
    return d->options.huge == SL_HUGE_YES ? SL_LOG_ERROR : SL_LOG_NOTICE;
}

/* A node that runs has its pages; they no longer count as free. */
static void check_used_pages(const struct sl_doctor *d, struct sl_findings *f)
{
    char path[64];
    snprintf(path, sizeof(path), "/proc/%u/status", d->pid);
    if (sl_kernel_file_number(d->root, path, "HugetlbPages:") == 0)
        sl_finding_add(
            f, level_without_huge_pages(d),
            "the node's packets are in ordinary pages, which is slower; reserve %u MB of "
            "huge pages (sysctl vm.nr_hugepages) and start the node again",
            d->options.memory_mb);
}

static uint64_t pages(const struct sl_doctor *d, uint64_t size_kb, const char *which)
{
    char path[128];
    snprintf(path, sizeof(path), "/sys/kernel/mm/hugepages/hugepages-%" PRIu64 "kB/%s", size_kb,
             which);
    uint64_t number = sl_kernel_file_number(d->root, path, "");
    return number == UINT64_MAX ? 0 : number;
}

/* Whether huge pages of one size are enough. */
static bool has_free_pages(const struct sl_doctor *d)
{
    uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX];
    uint32_t i = sl_huge_page_sizes(d->root, sizes_kb);
    while (i > 0) {
        uint64_t size_kb = sizes_kb[--i];
        uint64_t free = pages(d, size_kb, "free_hugepages") - pages(d, size_kb, "resv_hugepages");
        if (free * size_kb >= d->options.memory_mb * 1024ull)
            return true;
    }
    return false;
}

static void check_free_pages(const struct sl_doctor *d, struct sl_findings *f)
{
    uint64_t page_kb = meminfo(d, "Hugepagesize:"), free = meminfo(d, "HugePages_Free:");
    uint64_t reserved = meminfo(d, "HugePages_Rsvd:"), total = meminfo(d, "HugePages_Total:");
    uint64_t needed = page_kb == 0 ? 0 : (d->options.memory_mb * 1024ull + page_kb - 1) / page_kb;
    free -= reserved < free ? reserved : free;
    if (has_free_pages(d))
        return;
    if (page_kb == 0)
        sl_finding_add(f, level_without_huge_pages(d),
                       "this kernel has no huge pages; set eal.huge = no, or boot another kernel");
    else if (free < needed)
        sl_finding_add(f, level_without_huge_pages(d),
                       "eal.memory_mb = %u needs %" PRIu64 " huge pages of %" PRIu64
                       " kB, and %" PRIu64 " are free; run `sysctl vm.nr_hugepages=%" PRIu64 "`",
                       d->options.memory_mb, needed, page_kb, free, total + needed - free);
}

/* Huge pages gain little where the kernel copies each packet. So they are checked only for a PCI
 * port, or with eal.huge = yes. */
void sl_check_huge_pages(const struct sl_doctor *d, struct sl_findings *f)
{
    bool is_wanted = d->options.huge == SL_HUGE_YES ||
                     (d->options.huge == SL_HUGE_AUTO && d->options.port.kind == SL_PORT_PCI);
    if (is_wanted && (d->has & SL_HAS_NODE))
        check_used_pages(d, f);
    else if (is_wanted && (d->has & SL_HAS_NO_NODE))
        check_free_pages(d, f);
}

/* Devices reach only locked memory. Root needs no limit; systemd's unit sets its own. */
void sl_check_locked_memory(const struct sl_doctor *d, struct sl_findings *f)
{
    uint64_t limit = sl_kernel_file_number(d->root, "/proc/self/limits", "Max locked memory");
    if (d->options.port.kind == SL_PORT_PCI && !(d->has & SL_HAS_ITS_USER) && limit != UINT64_MAX &&
        limit >> 20 < d->options.memory_mb)
        sl_finding_add(f, SL_LOG_WARNING,
                       "this user may lock %" PRIu64
                       " MB of memory, and the port needs %u; start the node by systemd or as "
                       "root, or raise the limit (ulimit -l)",
                       limit >> 20, d->options.memory_mb);
}

void sl_check_clock(const struct sl_doctor *d, struct sl_findings *f)
{
    if (d->clock_is_alone)
        sl_finding_add(f, SL_LOG_NOTICE,
                       "nothing synchronises this machine's clock, so times in logs of different "
                       "nodes do not fit together; run chrony or systemd-timesyncd");
}

/* The node takes its time from the processor's counter (TSC), as the kernel does if it trusts
 * it. */
void sl_check_clock_source(const struct sl_doctor *d, struct sl_findings *f)
{
    const char *path = "/sys/devices/system/clocksource/clocksource0/current_clocksource";
    char source[32];
    if (sl_kernel_file_read(d->root, path, source, sizeof(source)) &&
        (strcmp(source, "hpet") == 0 || strcmp(source, "acpi_pm") == 0))
        sl_finding_add(f, SL_LOG_WARNING,
                       "the kernel takes its time from %s, because the processor's counter is "
                       "unreliable here; look for \"tsc\" in `dmesg`, and update the firmware",
                       source);
}
