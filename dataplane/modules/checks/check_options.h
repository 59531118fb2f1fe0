/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The [check NAME] sections of the configuration. */
#include <stdint.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

#define SL_CHECKS_MAX      90 /* enough for one health check per failover group */
#define SL_CHECK_NAME_SIZE 32
#define SL_CHECK_TAG_SIZE  64
#define SL_CHECK_LIST_MAX  8
#define SL_CHECK_KEYS      15

/* Unused bytes are zero, so memcmp() can compare two checks. */
struct sl_check_config {
    char name[SL_CHECK_NAME_SIZE];
    char pid_file[256], tcp[256], http[256], command[256]; /* exactly one is set */
    char host[256], ca_file[256];                          /* only with http */
    char user[64];
    char tag[SL_CHECK_TAG_SIZE]; /* key of the only tag that a failure affects, or empty */
    uint64_t interval_ns, timeout_ns;
    uint32_t rise, fall;
    uint32_t is_group_only, skips_tls_verify;
    uint32_t only_impairs;
};

struct sl_check_options {
    uint32_t count;
    struct sl_check_config all[SL_CHECKS_MAX];
    uint32_t lines[SL_CHECKS_MAX][SL_CHECK_KEYS]; /* line number of each option, or 0 if unset */
};

/* The checks that a failover group depends on. */
struct sl_check_list {
    uint32_t count;
    char names[SL_CHECK_LIST_MAX][SL_NAME_BYTES_MAX + 1];
};

bool sl_check_is_listed(const struct sl_check_list *list, const char *name);

/** Return the first name in the list that is not a defined check, or NULL. */
const char *sl_check_find_undefined(const struct sl_check_options *checks,
                                    const struct sl_check_list *list);

/** Return the index of the check with this name, or -1. */
int sl_check_find(const struct sl_check_options *checks, const char *name);

__END_DECLS
