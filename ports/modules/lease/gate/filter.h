/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The gate as two tc filters on an interface's clsact hook. Filters outlive their process, which a
 * bpf_link does not. Filters of other programs are never changed. Because such a filter may accept
 * a frame for good, the gate takes a free priority before all of them. If priority 1 is taken by
 * BPF filters, it joins them under a handle of its own: the newest of them runs first.
 */
#include <stdbool.h>

#include "ports/modules/lease/gate/program.h"

__BEGIN_DECLS

enum sl_filter_state {
    SL_FILTER_MISSING,
    SL_FILTER_BEHIND, /* a program of somebody else runs first, and may let frames bypass it */
    SL_FILTER_FIRST,
};

struct sl_filter_place {
    enum sl_filter_state state; /* the worse of both ways */
    uint32_t priority;          /* on the way in */
    uint32_t mark;              /* as in struct sl_gate */
};

/* Looks for this gate on the interface with index `link`; gate NULL: for any gate. Needs no
 * rights. */
struct sl_filter_place sl_filter_find(int netlink, uint32_t link, const struct sl_gate *gate);

/* Attaches the gate as far ahead as possible, unless it is there. Then it removes all other gates,
 * so that the interface is never without one. 0 or -errno. */
int sl_filter_attach(int netlink, uint32_t link, const struct sl_gate *gate);

/* Removes all gates from the interface. Returns the number of filters, or -errno. */
int sl_filter_detach(int netlink, uint32_t link);

__END_DECLS
