/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What the kernel says about this machine, for control code. `root` is a folder with proc/ and sys/
 * in it; "" is this machine's. */
#include <sched.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/config.h"

__BEGIN_DECLS

/* ---- files of /proc and /sys ---- */

/* Copies the beginning of a file, without the newline at its end. false: it cannot be read. */
bool sl_kernel_file_read(const char *root, const char *path, char *out, size_t out_bytes);

/* The number behind the first `field` (such as "MemAvailable:") in a file of lines; UINT64_MAX:
 * there is none. */
uint64_t sl_kernel_file_number(const char *root, const char *path, const char *field);

/* ---- CPUs ---- */

/* Finds the CPUs to which the kernel lets this thread move. They include isolated ones, which the
 * affinity that a process inherits leaves out. */
void sl_cpus_usable(cpu_set_t *usable);

/* ---- huge pages of every size ---- */

#define SL_HUGE_PAGE_SIZES_MAX 8 /* arm64 has 4 */

/* Writes the sizes in kB. root: as above. Returns how many there are. */
uint32_t sl_huge_page_sizes(const char *root, uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX]);

/* Whether this process may have that much memory in huge pages of one size. Takes them for a
 * moment, because only the kernel knows what is free, reserved and allowed. */
bool sl_huge_pages_are_free(uint32_t memory_mb);

/* ---- shared subnets ---- */

/* Returns whether a setting of the kernel breaks one of two planes whose interfaces are in one IPv4
 * subnet, and then writes a sentence about it to `errbuf`. Only addresses that the kernel has
 * count, so polled ports never have such a setting. */
bool sl_shared_subnet_breaks(const char *root, const struct sl_config *config, char *errbuf,
                             size_t why_bytes);

/* ---- a hypervisor's clock ---- */

/* Whether the host has put this virtual machine back to a snapshot, or moved it. Linux shows that
 * in /dev/vmclock0 (since 6.13), if the hypervisor has the device. Control thread. */
#define SL_VM_CLOCK_PATH "/dev/vmclock0"

/* A descriptor, or -errno: this machine has no such device, or does not let the node read it. */
int sl_vm_clock_open(const char *path);

/* Returns a number that changes each time the machine is restored or moved; 0: it cannot be
 * read. */
uint64_t sl_vm_clock_generation(int fd);

__END_DECLS
