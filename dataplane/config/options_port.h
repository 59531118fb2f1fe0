/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The checks of [port] and [port.b], and what they share with the other checks. */
#include "dataplane/config/options.h"

struct sl_option_check {
    struct sl_options *options;
    char *why;
    size_t why_bytes;
};

/* Writes "WHERE: [section] key: sentence", and returns -EINVAL. */
int __attribute__((format(printf, 4, 5)))
sl_option_check_refuse(const struct sl_option_check *c, const char *section, const char *key,
                       const char *format, ...);

/* Checks both ports, and sets the endpoints that the node claims. 0 or -errno. */
int sl_port_check(const struct sl_option_check *c);
/* Is this one host on the link of a port that can send BFD packets? */
bool sl_port_check_is_neighbour(const struct sl_options *options, const struct sl_prefix *peer);
