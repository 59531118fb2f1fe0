/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Host information from the kernel, for control-path code. `root` is a prefix for /proc and /sys,
 * or "" for the real ones.
 */
#include <sched.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/host/config.h"

__BEGIN_DECLS

/* ---- procfs and sysfs ---- */

/* Read as much of a file as fits, without the trailing newline. Return false on error. */
bool sl_kernel_file_read(const char *root, const char *path, char *out, size_t out_bytes);

/*
 * Return the number on the first line that starts with `field`, such as "MemAvailable:", or
 * UINT64_MAX if there is none.
 */
uint64_t sl_kernel_file_read_u64(const char *root, const char *path, const char *field);

/* ---- CPUs ---- */

/*
 * Get all CPUs on which this thread is allowed to run. Unlike the inherited affinity mask, the
 * result includes isolated CPUs.
 */
void sl_cpus_get_usable(cpu_set_t *usable);

/* ---- Hugepages ---- */

#define SL_HUGE_PAGE_SIZES_MAX 8 /* arm64 has 4 */

/* Store the supported hugepage sizes, in kB, and return their number. */
uint32_t sl_huge_page_sizes(const char *root, uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX]);

/*
 * Return true if this process can allocate `memory_mb` in hugepages of a single size. A trial
 * allocation accounts for reservations and cgroup limits.
 */
bool sl_huge_pages_are_free(uint32_t memory_mb);

/* ---- shared subnets ---- */

/*
 * Return true, with a message in `errbuf`, if both planes are in one IPv4 subnet and rp_filter or
 * arp_ignore would break one of them. Applies only to kernel addresses, not to poll-mode ports.
 */
bool sl_has_shared_subnet_problem(const char *root, const struct sl_config *config, char *errbuf,
                                  size_t errbuf_size);

/* ---- VM clock ---- */

/*
 * Device that reveals snapshot restores and migrations. Requires Linux 6.13 and hypervisor support.
 */
#define SL_VM_CLOCK_PATH "/dev/vmclock0"

/* Return a descriptor, or -errno if the device is missing or unreadable. */
int sl_vm_clock_open(const char *path);

/* Return a value that changes whenever the VM is restored or migrated, or 0 on error. */
uint64_t sl_vm_clock_generation(int fd);

__END_DECLS
