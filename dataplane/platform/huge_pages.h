/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Huge pages of every size that this machine's kernel has. Control code. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_HUGE_PAGE_SIZES_MAX 8 /* arm64 has 4 */

/* Writes the sizes in kB. root: as in kernel_file.h. Returns how many there are. */
uint32_t sl_huge_page_sizes(const char *root, uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX]);

/* Whether this process may have that much memory in huge pages of one size. Takes them for a
 * moment, because only the kernel knows what is free, reserved and allowed. */
bool sl_huge_pages_are_free(uint32_t memory_mb);

__END_DECLS
