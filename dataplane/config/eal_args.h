/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Inspection of eal.args: EAL arguments that are separated by spaces, without quoting. */
#include <stddef.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/* Return true if `args` contains `option`, such as "-l" or "--socket-mem". */
bool sl_eal_args_has(const char *args, const char *option);

/* Return true if `args` adds a device to the EAL's allowlist. */
bool sl_eal_args_allows_device(const char *args);

/*
 * Reject arguments that would bypass the daemon's own options. Return 0, or -EINVAL with a message
 * in `errbuf`.
 */
int sl_eal_args_check(const char *args, char *errbuf, size_t errbuf_size);

/*
 * Check that the host uses none of the NICs that `args` allows. Return 0, or a negative errno value
 * with a message in `errbuf`.
 */
int sl_eal_args_check_devices_unused(const char *args, char *errbuf, size_t errbuf_size);

__END_DECLS
