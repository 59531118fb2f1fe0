/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Finds the rule of this machine's nftables that drops the node's frames. A rule whose conditions
 * cannot be judged here, such as on the sender's address, may let them in, and then nothing is
 * found. Control code. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_firewall_ports {
    uint32_t first, last; /* UDP ports */
    bool has_v4, has_v6;
};

struct sl_firewall_drop {
    char what[160]; /* the ports, and the rule or chain */
    char advice[240];
};

/* Returns the output of `nft -j list ruleset`, which the caller frees; NULL if it is not known.
 * Only root may read the rules. */
char *sl_firewall_read(void);

/* Returns whether `rules` surely drop a member's first frame to one of the ports, and then fills
 * `drop`. rules: from sl_firewall_read(). */
bool sl_firewall_drops(const char *rules, const struct sl_firewall_ports *ports,
                       struct sl_firewall_drop *drop);

__END_DECLS
